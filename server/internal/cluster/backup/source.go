package backup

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
)

// source implements [Source].
type source struct{ *Data }

func (b source) IDs() (cluster, node string) {
	s := b.persistent.State()
	cluster, _, _ = strings.Cut(s.Cluster, "-") // 32 random bits keep the names of files short
	return cluster, s.ID
}

func (b source) DataLost() bool { return b.persistent.DataLost() }

func (b source) FreeBytes(dir string) (free int64, shared bool) { return b.persistent.FreeBytes(dir) }

func (b source) Save(ctx context.Context, w io.Writer) error {
	err := b.Data.Save(ctx, w, false)
	if errors.Is(err, consistency.ErrNoLeader) {
		return consistency.ErrNoLeader // without the advice for callers of the API
	}
	return err
}

func (b source) State() State {
	store, global := b.persistent, naming.ServiceKey{}
	index := store.AppliedIndex()
	keys := slices.Concat(store.Records(global, access.CollectionKeys), store.Records(global, consistency.CollectionDataKey))
	return stateOf(index, keys, store.Audit())
}

func (source) Inspect(r io.Reader) (State, error) {
	file, err := read(r)
	if err != nil {
		return State{}, err
	}
	return stateOf(file.Index, file.Content(), file.Audit()), nil
}

func (b source) Verify(r io.Reader) (State, error) {
	file, err := read(r)
	if err != nil {
		return State{}, err
	}
	if file.Cluster == "" || !hasData(file.Backup) { // a new leader records a loss of data first, and then the ID
		return State{}, ErrEmpty
	}
	keys, err := openBackup(file, b.network, nil)
	if err != nil {
		return State{}, err
	}
	if lost := nameSealed(keys.Sealed); lost != "" {
		return State{}, errors.New(whySealed(keys, lost))
	}
	return stateOf(file.Index, file.Content(), file.Audit()), nil
}

// stateOf returns the state of some records, which must include the keys.
func stateOf(index uint64, records []consistency.Record, audit []*raftstore.AuditLine) State {
	var versions []uint64
	for _, r := range records {
		if r.Collection == access.CollectionKeys || r.Collection == consistency.CollectionDataKey {
			versions = append(versions, r.Version)
		}
	}
	slices.Sort(versions)
	s := State{Index: index, Keys: fmt.Sprint(versions)}
	for _, line := range audit {
		if line.GetCollection() == consistency.CollectionBackups {
			s.Restore = line.GetId()
		}
	}
	return s
}

// isBookkeeping reports whether a collection has only what the nodes note for themselves.
func isBookkeeping(collection string) bool {
	return slices.Contains([]string{
		consistency.CollectionRecovery, consistency.AwaitRestoreRecord().Collection,
		"ephemeral", "outages", "removed-nodes", "webhooks",
	}, collection)
}

// hasData reports whether a backup has anything but the records that a new cluster writes by itself. An unknown
// collection counts as data.
func hasData(b raftstore.Backup) bool {
	for collection := range b.Records {
		if collection != access.CollectionKeys && collection != consistency.CollectionDataKey && !isBookkeeping(collection) {
			return true
		}
	}
	return b.Instances > 0
}
