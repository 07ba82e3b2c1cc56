package backup

import (
	"bytes"
	"crypto/rand"
	"slices"

	"rollcall/consistency"
	"rollcall/raftstore"
	"rollcall/server/internal/config/appconfig"
)

// firstAccounts is the value of [consistency.RestoredRecord] while no restore has replaced the accounts.
const firstAccounts = "first"

// accountsOf returns the value of a [consistency.RestoredRecord], which may be missing.
func accountsOf(r consistency.Record) []byte {
	if r.Value == nil {
		return []byte(firstAccounts)
	}
	return r.Value
}

// chooseAccounts changes the records of a backup to those that the cluster has after its restore, and returns the
// collections that stay as they are. The node must have all acknowledged writes.
//
// The present accounts and keys stay if they descend from those of the backup. They do not if the backup is of another
// cluster, if it is newer than the data, as after the restore of a disk, or if a restore has replaced them since. The
// last rule lets the backup from before a wrong restore undo all of it.
func (b *Data) chooseAccounts(file raftstore.Backup, keys openedBackup) (kept []string, err error) {
	saved := []byte(firstAccounts)
	keys.Records = slices.DeleteFunc(keys.Records, func(r consistency.Record) bool {
		if r.RecordKey == consistency.RestoredRecord() {
			saved = r.Value
		}
		return r.Collection == consistency.CollectionRecovery
	})
	present := accountsOf(b.persistent.Record(consistency.RestoredRecord()))
	switch {
	case file.Cluster != b.persistent.State().Cluster:
		saved = []byte(rand.Text())
	case bytes.Equal(saved, present) && file.Index <= b.persistent.AppliedIndex() && !b.persistent.AwaitsRestore():
		if kept, err = b.keepAccess(keys); err != nil {
			return nil, err
		}
	}
	keys.Records = append(keys.Records, consistency.Record{RecordKey: consistency.RestoredRecord(), Value: saved})
	keys.Records = b.persistent.WithClosedAccess(keys.Records) // a leader of release 0.6.0 does not do this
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
