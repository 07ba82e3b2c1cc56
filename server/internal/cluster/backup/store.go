package backup

import (
	"context"
	"io"
	"slices"

	"rollcall/consistency"
	"rollcall/consistency/peernet"
	"rollcall/naming"
	"rollcall/raftstore"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
)

// Store is the persistent store as the leader of a restore uses it.
type Store struct {
	*raftstore.Store
	network *peernet.Network
	guard   *access.Guard
}

// NewStore returns the Store of a node.
func NewStore(persistent *raftstore.Store, network *peernet.Network, guard *access.Guard) *Store {
	return &Store{Store: persistent, network: network, guard: guard}
}

// Restore is [raftstore.Store.Restore] of a file that [Data.Restore] has prepared. Only an earlier state of this
// cluster keeps collections. It also keeps the drains and the history, as they are when all other writes have stopped.
func (s *Store) Restore(
	ctx context.Context, r io.Reader, keep ...string,
) (raftstore.Backup, raftstore.BackupChange, error) {
	if len(keep) == 0 {
		return s.Store.Restore(ctx, r)
	}
	return s.RestoreRevised(ctx, r, keep, func(file *raftstore.BackupFile) error {
		if _, err := s.chooseDrains(file, false); err != nil {
			return err
		}
		_, err := s.continueHistory(file)
		return err
	})
}

// continueHistory gives a backup the present history of configurations, followed by its own contents as new versions.
// It returns the data key that the file has then.
func (s *Store) continueHistory(file *raftstore.BackupFile) (dataKey []byte, err error) {
	keys, err := access.OpenKeys(file.Content(), s.network, s.network)
	if err != nil {
		return nil, err
	}
	present := appconfig.State{Records: slices.Concat(
		s.Records(naming.ServiceKey{}, appconfig.Collection),
		s.Records(naming.ServiceKey{}, appconfig.CollectionVersions),
	)}
	present.DataKey, _, _ = s.guard.DataKey()
	if present.DataKey == nil { // there is no history that this node can read
		return keys.DataKey(), nil
	}
	saved := appconfig.State{Records: file.Content(), DataKey: keys.DataKey()}
	saved.LegacyKey, _ = keys.Derive(appconfig.Collection) // without a CA, the backup has no legacy record
	if saved.DataKey == nil {
		saved.DataKey = present.DataKey
		saved.Records = append(slices.Clip(saved.Records), s.Record(consistency.DataKeyRecord()))
	}
	author := appconfig.Write{Note: effectText(file)}
	author.User, author.From = file.Restorer()
	records, notes, err := appconfig.ContinueHistory(present, saved, author)
	if err != nil {
		return nil, err
	}
	file.SetContent(records)
	file.NoteEffects(notes)
	return saved.DataKey, nil
}
