package backup

import (
	"crypto/rand"
	"encoding/json"
	"slices"

	"rollcall/consistency"
	"rollcall/raftstore"
	"rollcall/server/internal/config/appconfig"
)

// lineage is the value of [consistency.RestoredRecord]. It is zero while no restore has replaced the accounts.
type lineage struct {
	ID        string     `json:"id,omitempty"`        // of the restore that has last replaced them
	Ancestors []ancestor `json:"ancestors,omitempty"` // the backups of other clusters from which they descend
}

// ancestor is the state of the accounts in a backup.
type ancestor struct {
	Cluster string `json:"cluster"`
	ID      string `json:"id,omitempty"` // of its lineage
	Index   uint64 `json:"index"`
}

func lineageOf(r consistency.Record) (l lineage) {
	_ = json.Unmarshal(r.Value, &l) // the record may be missing
	return l
}

// follows reports whether a state is another one, or a later one with the same history.
func (a ancestor) follows(o ancestor) bool {
	return a.Cluster == o.Cluster && a.ID == o.ID && a.Index >= o.Index
}

// chooseAccounts changes the records of a backup to those that the cluster has after its restore, and returns the
// collections that stay as they are. The node must have all acknowledged writes.
//
// The present accounts and keys stay if they descend from those of the backup, also through a recovery. They do not if
// the backup is newer than the data, as after the restore of a disk, or if a restore has replaced them since. The
// last rule lets the backup from before a wrong restore undo all of it.
func (b *Data) chooseAccounts(file raftstore.Backup, keys openedBackup) (kept []string, err error) {
	var next lineage
	keys.Records = slices.DeleteFunc(keys.Records, func(r consistency.Record) bool {
		if r.RecordKey == consistency.RestoredRecord() {
			next = lineageOf(r)
		}
		return r.Collection == consistency.CollectionRecovery
	})
	present := lineageOf(b.persistent.Record(consistency.RestoredRecord()))
	now := ancestor{b.persistent.State().Cluster, present.ID, b.persistent.AppliedIndex()}
	saved := ancestor{file.Cluster, next.ID, file.Index}
	descends := now.follows(saved) || slices.ContainsFunc(present.Ancestors, func(a ancestor) bool { return a.follows(saved) })
	switch {
	case descends && !b.persistent.AwaitsRestore():
		next = present
		if kept, err = b.keepAccess(keys); err != nil {
			return nil, err
		}
	case saved.Cluster != now.Cluster:
		next = lineage{rand.Text(), append(next.Ancestors, saved)}
	}
	value, _ := json.Marshal(next) // it has only texts and numbers
	keys.Records = append(keys.Records, consistency.Record{RecordKey: consistency.RestoredRecord(), Value: value})
	return kept, nil
}

// keepAccess is [access.Guard.KeepAccess] that keeps readable what the CA of the backup has encrypted.
func (b *Data) keepAccess(keys openedBackup) (kept []string, err error) {
	before, _ := keys.Derive(appconfig.Collection) // without a CA, the backup has no such record
	if kept, err = b.guard.KeepAccess(keys.BackupKeys); err != nil {
		return nil, err
	}
	after, _ := keys.Derive(appconfig.Collection)
	return kept, appconfig.ReplaceLegacyKey(keys.Records, before, after)
}
