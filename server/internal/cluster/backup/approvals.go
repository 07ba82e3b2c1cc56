package backup

import (
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/config/approval"
)

// skipOrphanedApprovals gives a backup the present approval of each namespace whose saved one names a role that the
// cluster lacks. It is for a restore that keeps the roles, after which nobody could approve a change there.
func (b *Data) skipOrphanedApprovals(keys openedBackup) (skipped []api.SkippedApproval) {
	roles := make(map[string]bool)
	for _, role := range b.guard.Roles() {
		roles[role.Name] = true
	}
	isOrphaned := func(r consistency.Record) bool {
		return r.Collection == consistency.CollectionApproval && !roles[approval.Read(r).Approvers]
	}
	var present []consistency.Record
	for _, r := range keys.Records {
		if !isOrphaned(r) {
			continue
		}
		skipped = append(skipped, api.SkippedApproval{Namespace: r.Name, Approvers: approval.Read(r).Approvers})
		if record := b.persistent.Record(r.RecordKey); record.Version != 0 {
			present = append(present, record)
		}
	}
	keys.Records = append(slices.DeleteFunc(keys.Records, isOrphaned), present...)
	slices.SortFunc(skipped, func(a, b api.SkippedApproval) int { return strings.Compare(a.Namespace, b.Namespace) })
	return skipped
}
