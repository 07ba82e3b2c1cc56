package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/raftstore"
	"rollcall/server/internal/access"
	"rollcall/server/internal/cluster/backup"
)

// backupSource implements [backup.Source].
type backupSource struct{ *backups }

func (b backupSource) IDs() (cluster, node string) {
	s := b.persistent.State()
	cluster, _, _ = strings.Cut(s.Cluster, "-") // 32 random bits keep the names of files short
	return cluster, s.ID
}

func (b backupSource) DataLost() bool { return b.persistent.DataLost() }

func (b backupSource) Save(ctx context.Context, w io.Writer) error {
	err := b.backups.Save(ctx, w, false)
	if errors.Is(err, consistency.ErrNoLeader) {
		return consistency.ErrNoLeader // without the advice for callers of the API
	}
	return err
}

func (b backupSource) State() backup.State {
	store, global := b.persistent, naming.ServiceKey{}
	index := store.AppliedIndex()
	keys := slices.Concat(store.Records(global, access.CollectionKeys), store.Records(global, consistency.CollectionDataKey))
	return backupState(index, keys, store.Audit())
}

func (backupSource) Inspect(r io.Reader) (backup.State, error) {
	file, err := readBackup(r)
	if err != nil {
		return backup.State{}, err
	}
	return backupState(file.Index, file.Content(), file.Audit()), nil
}

func (b backupSource) Verify(r io.Reader) (backup.State, error) {
	file, err := readBackup(r)
	if err != nil {
		return backup.State{}, err
	}
	if file.Cluster == "" || !hasData(file.Backup) { // a new leader records a loss of data first, and then the ID
		return backup.State{}, backup.ErrEmpty
	}
	keys, err := openBackup(file, b.network, nil)
	if err != nil {
		return backup.State{}, err
	}
	if lost := nameSealed(keys.Sealed); lost != "" {
		return backup.State{}, errors.New(whySealed(keys, lost))
	}
	return backupState(file.Index, file.Content(), file.Audit()), nil
}

// backupState returns the state of some records, which must include the keys.
func backupState(index uint64, records []consistency.Record, audit []*raftstore.AuditLine) backup.State {
	var versions []uint64
	for _, r := range records {
		if r.Collection == access.CollectionKeys || r.Collection == consistency.CollectionDataKey {
			versions = append(versions, r.Version)
		}
	}
	slices.Sort(versions)
	s := backup.State{Index: index, Keys: fmt.Sprint(versions)}
	for _, line := range audit {
		if line.GetCollection() == consistency.CollectionBackups {
			s.Restore = line.GetId()
		}
	}
	return s
}

// hasData reports whether a backup has anything but the records that a new cluster writes by itself. An unknown
// collection counts as data.
func hasData(b raftstore.Backup) bool {
	own := []string{access.CollectionKeys, consistency.CollectionDataKey, "ephemeral", "outages", "removed-nodes", "webhooks"}
	for collection := range b.Records {
		if !slices.Contains(own, collection) {
			return true
		}
	}
	return b.Instances > 0
}
