package backup

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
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
	out.Change = api.BackupChange(b.persistent.Compare(f))
	savedLegacyKey, _ := keys.Derive(appconfig.Collection)
	out.Differences, err = b.differences(ctx, f, savedKey, savedLegacyKey, out.KeepsAccess)
	return err
}

// differences lists the items that a file with some keys changes.
func (b *Data) differences(
	ctx context.Context, f *raftstore.BackupFile, savedKey, savedLegacyKey []byte, keepsAccess bool,
) ([]api.BackupDifference, error) {
	// A missing key makes the configurations that need it unreadable.
	dataKey, _, _ := b.guard.DataKey()
	legacyKey, _ := b.guard.Derive(appconfig.Collection)
	describeConfig := appconfig.RestoreDescriber(dataKey, legacyKey, savedKey, savedLegacyKey)

	out := []api.BackupDifference{}
	for before, after := range b.persistent.Differences(f) {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		before = credentials.Decrypted(before, dataKey)
		after = credentials.Decrypted(after, savedKey)
		d, listed := differenceOf(before, after), false
		switch cmp.Or(before.Collection, after.Collection) {
		case consistency.CollectionClusters:
			listed = !bytes.Equal(before.Value, after.Value) // otherwise only the key of the credentials differs
		case consistency.CollectionDataKey: // a kept one only gains the key of the backup, until the contents are encrypted again
			listed = !keepsAccess && access.DescribeRestore(&d, before, after)
		case appconfig.CollectionVersions: // they are part of their configuration
		case appconfig.CollectionProposed, proposal.CollectionProgress: // they are part of their proposal
		case consistency.CollectionApproval, proposal.Collection:
			proposal.DescribeRestore(&d, before, after)
			listed = true
		case appconfig.Collection:
			var err error
			if listed, err = describeConfig(&d, before, after); err != nil {
				return nil, err
			}
		case "appconfig-seed", "withdrawals": // they describe no item that a user has made
		default:
			listed = !isBookkeeping(cmp.Or(before.Collection, after.Collection)) && access.DescribeRestore(&d, before, after)
		}
		if listed {
			out = append(out, d)
		}
	}
	slices.SortFunc(out, func(a, b api.BackupDifference) int {
		return cmp.Or(cmp.Compare(b.Action, a.Action), cmp.Compare(a.Kind, b.Kind),
			min(len(b.Grants), 1)-min(len(a.Grants), 1), cmp.Compare(a.Name, b.Name))
	})
	return out, nil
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
