package access

import (
	"bytes"
	"slices"
	"time"

	"rollcall/consistency"
	"rollcall/server/internal/cluster/datakey"
)

// KeepAccess replaces the accounts and keys of a backup of this cluster by the present ones, so that its restore
// neither revives nor ends any access. It returns the collections that must stay exactly as they are.
func (g *Guard) KeepAccess(backup *BackupKeys) (kept []string, err error) {
	kept = []string{
		collectionUsers, collectionRoles, collectionSecrets,
		collectionLogouts, collectionIdentityLogouts, collectionIdentityNames, collectionLoginGroups,
	}
	keys, complete := g.keysAfterRestore(backup)
	backup.Records = slices.DeleteFunc(backup.Records, func(r consistency.Record) bool {
		return r.Collection == collectionKeys || r.Collection == collectionSecretUses || slices.Contains(kept, r.Collection)
	})
	backup.Records = append(backup.Records, keys...)
	backup.Records = append(backup.Records, g.records(collectionSecretUses)...) // a later use need not stop the restore
	for _, collection := range kept {
		backup.Records = append(backup.Records, g.records(collection)...)
	}
	if complete {
		kept = append(kept, collectionKeys)
	}
	return kept, g.keepDataKey(backup)
}

// keysAfterRestore returns the present CA and signing keys, and updates what the backup reports as lost. A key that
// this node cannot decrypt is taken from the backup, or dropped. complete is true if there is no such key.
func (g *Guard) keysAfterRestore(backup *BackupKeys) (keys []consistency.Record, complete bool) {
	complete = true
	backup.Sealed.Authority, backup.Sealed.TokenKeys, backup.authority = false, 0, nil
	for _, r := range g.records(collectionKeys) {
		if _, _, ok := g.sealer.Reveal(decode[keyRecord](r).Secret); ok || !isKey(r) {
			keys = append(keys, r)
			continue
		}
		complete = false
		n := slices.IndexFunc(backup.Records, func(saved consistency.Record) bool { return saved.RecordKey == r.RecordKey })
		switch {
		case n >= 0:
			keys = append(keys, backup.Records[n])
		case isAuthority(r):
			backup.Sealed.Authority = true
		default:
			backup.Sealed.TokenKeys++
		}
	}
	for _, r := range keys {
		if r.RecordKey == keyKey(authorityKey) {
			backup.authority, _, _ = g.sealer.Reveal(decode[keyRecord](r).Secret)
		}
	}
	return keys, complete
}

// keepDataKey puts the present data key before those of the backup, which may have been replaced because they leaked.
// The nodes then complete that replacement as they do an interrupted one.
func (g *Guard) keepDataKey(backup *BackupKeys) error {
	present := g.currentDataKey()
	n := slices.IndexFunc(backup.Records, isDataKey)
	if n < 0 || present == nil || len(present.secret) < datakey.Size {
		return nil
	}
	newest := present.secret[:datakey.Size]
	if bytes.HasPrefix(backup.data, newest) {
		return nil
	}
	backup.data = slices.Concat(newest, backup.data)
	r := &backup.Records[n]
	fields, err := consistency.Fields(seal(g.sealer, max(time.Now().UnixMilli(), present.madeMs+1), backup.data))
	if err != nil {
		return err
	}
	r.Value, err = (&consistency.Update{RecordKey: r.RecordKey, Set: fields}).Apply(r.Value)
	return err
}
