package proposal

import (
	"encoding/json"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/config/approval"
)

// DescribeRestore marks the change of a proposal or of a namespace's approval if a restore takes protection away with
// it. A missing record is zero.
func DescribeRestore(d *api.BackupDifference, before, after consistency.Record) {
	open := func(r consistency.Record) bool {
		var p proposal
		return json.Unmarshal(r.Value, &p) == nil && p.state() == api.ProposalOpen
	}
	switch {
	case before.Collection == consistency.CollectionApproval && after.Collection == "":
		d.Grants = []string{"changes without approval"}
	case before.Collection == consistency.CollectionApproval:
		var was, is approval.Setting
		_, _ = json.Unmarshal(before.Value, &was), json.Unmarshal(after.Value, &is) // as in approval.Read
		if is.Approvers != was.Approvers {
			d.Grants = append(d.Grants, "approval by "+is.Approvers)
		}
		for group := range strings.SplitSeq(is.Except, ",") {
			if group != "" && !slices.Contains(strings.Split(was.Except, ","), group) {
				d.Grants = append(d.Grants, "changes without approval in "+group)
			}
		}
	case after.Collection == Collection && open(after) && !open(before):
		d.Fields, d.Grants = nil, []string{"the open proposal"}
	}
}
