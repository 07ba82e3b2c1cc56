package backup

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/raftstore"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/proposal"
	"rollcall/server/internal/monitor/audit"
	"rollcall/server/internal/service/credentials"
)

// preview adds to a result what the restore of a file would change. It revises the file as the leader will.
func (b *Data) preview(ctx context.Context, out *api.Restored, f *raftstore.BackupFile, keys openedBackup) (err error) {
	savedKey := keys.DataKey()
	if out.KeepsAccess {
		if savedKey, err = b.persistent.continueHistory(f); err != nil {
			return err
		}
	}
	savedLegacyKey, _ := keys.Derive(appconfig.Collection)
	// A missing key makes the configurations that need it unreadable.
	dataKey, _, _ := b.guard.DataKey()
	legacyKey, _ := b.guard.Derive(appconfig.Collection)
	c := comparison{
		dataKey: dataKey, savedKey: savedKey, keepsAccess: out.KeepsAccess,
		describeConfig: appconfig.RestoreDescriber(dataKey, legacyKey, savedKey, savedLegacyKey),
	}
	var changed map[consistency.RecordKey]bool
	if out.Differences, changed, err = b.differences(ctx, f, c); err != nil {
		return err
	}
	for _, d := range out.Differences {
		switch d.Action {
		case api.BackupAdded:
			out.Change.Added++
		case api.BackupRemoved:
			out.Change.Removed++
		default:
			out.Change.Altered++
		}
	}
	out.Change.Unchanged, err = c.countUnchanged(ctx, f, changed)
	return err
}

// planOf returns a digest of the items that a restore changes.
func planOf(differences []api.BackupDifference) string {
	digest := sha256.New()
	for _, d := range differences {
		if d.Kind != api.AuditHealth { // checks change it at any time, and write it again after a restore
			_, _ = fmt.Fprintf(digest, "%q\n", d) // a hash has no error
		}
	}
	return fmt.Sprintf("%.8x", digest.Sum(nil))
}

// comparison describes records of the cluster and of a backup as the items that users know.
type comparison struct {
	dataKey, savedKey []byte
	keepsAccess       bool
	describeConfig    func(d *api.BackupDifference, before, after consistency.Record) (bool, error)
}

// describe returns the change of a record, and whether it changes an item. A missing record is zero.
func (c comparison) describe(before, after consistency.Record) (d api.BackupDifference, listed bool, err error) {
	before = credentials.Decrypted(before, c.dataKey)
	after = credentials.Decrypted(after, c.savedKey)
	d = differenceOf(before, after)
	switch collection := cmp.Or(before.Collection, after.Collection); collection {
	case consistency.CollectionClusters:
		listed = !bytes.Equal(before.Value, after.Value) // otherwise only the key of the credentials differs
	case consistency.CollectionDataKey:
		// A kept one only gains the key of the backup, until the contents are encrypted again.
		listed = !c.keepsAccess && access.DescribeRestore(&d, before, after)
	case appconfig.CollectionVersions: // they are part of their configuration
	case appconfig.CollectionProposed, proposal.CollectionProgress: // they are part of their proposal
	case consistency.CollectionApproval, proposal.Collection:
		proposal.DescribeRestore(&d, before, after)
		listed = true
	case appconfig.Collection:
		listed, err = c.describeConfig(&d, before, after)
	case "appconfig-seed", "withdrawals": // they describe no item that a user has made
	default:
		listed = !isBookkeeping(collection) && access.DescribeRestore(&d, before, after)
	}
	return d, listed, err
}

// countUnchanged counts the items of a file that are not among the changed ones. A record is an item if its restore
// into an empty cluster would be listed.
func (c comparison) countUnchanged(
	ctx context.Context, f *raftstore.BackupFile, changed map[consistency.RecordKey]bool,
) (count int, err error) {
	for r := range f.Restorable() {
		if err := ctx.Err(); err != nil {
			return 0, err
		}
		if changed[r.RecordKey] {
			continue
		}
		// An unreadable record that the restore leaves as it is does not stop it.
		if _, listed, _ := c.describe(consistency.Record{}, r); listed {
			count++
		}
	}
	return count, nil
}

// differences lists the items that a file changes, and returns the keys of their records.
func (b *Data) differences(
	ctx context.Context, f *raftstore.BackupFile, c comparison,
) ([]api.BackupDifference, map[consistency.RecordKey]bool, error) {
	out := []api.BackupDifference{}
	changed := make(map[consistency.RecordKey]bool)
	for before, after := range b.persistent.Differences(f) {
		if err := ctx.Err(); err != nil {
			return nil, nil, err
		}
		d, listed, err := c.describe(before, after)
		if err != nil {
			return nil, nil, err
		}
		if listed {
			out = append(out, d)
			changed[cmp.Or(before.RecordKey, after.RecordKey)] = true
		}
	}
	slices.SortFunc(out, func(a, b api.BackupDifference) int {
		return cmp.Or(cmp.Compare(b.Action, a.Action), cmp.Compare(a.Kind, b.Kind),
			min(len(b.Grants), 1)-min(len(a.Grants), 1), cmp.Compare(a.Name, b.Name))
	})
	return out, changed, nil
}

// differenceOf describes the change of any record. It shows no values, because they may be secrets.
func differenceOf(before, after consistency.Record) api.BackupDifference {
	key := cmp.Or(before.RecordKey, after.RecordKey)
	d := api.BackupDifference{Action: api.BackupAltered, Kind: audit.KindOf(key.Collection), Name: key.Name}
	if s := key.Service; s != (naming.ServiceKey{}) {
		if i, err := naming.ParseInstanceKey(key.Name); err == nil {
			d.Name = i.Address() + " " + i.Cluster
		}
		d.Name = strings.TrimSpace(s.Namespace + "/" + s.Group + "/" + s.Name + " " + d.Name)
	}
	switch {
	case key.Collection == appconfig.CollectionSettings: // the namespace exists without this record
		d.Fields = []string{"syntax"}
	case key.Collection == consistency.CollectionApproval:
		d.Fields = []string{"approval"}
	case before.Collection == "":
		d.Action = api.BackupAdded
	case after.Collection == "":
		d.Action = api.BackupRemoved
	default:
		d.Fields = changedFields(before.Value, after.Value)
	}
	switch key.Collection {
	case consistency.CollectionSettings: // a service can exist without this record
		d.Kind = "service-settings"
	case "default-namespace": // it always exists
		d = api.BackupDifference{Action: api.BackupAltered, Kind: api.AuditNamespace, Name: naming.DefaultNamespace, Fields: []string{"production"}}
	}
	return d
}

// changedFields returns the sorted names of the fields in which two JSON objects differ; none for other values.
func changedFields(before, after []byte) (names []string) {
	var was, is map[string]json.RawMessage
	if json.Unmarshal(before, &was) != nil || json.Unmarshal(after, &is) != nil {
		return nil
	}
	for _, fields := range []map[string]json.RawMessage{was, is} {
		for name := range fields {
			if !slices.Equal(was[name], is[name]) {
				names = append(names, name)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
