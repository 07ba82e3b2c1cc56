package proposal

import (
	"encoding/json"

	"rollcall/api"
	"rollcall/consistency"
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
	case after.Collection == Collection && open(after) && !open(before):
		d.Fields, d.Grants = nil, []string{"the open proposal"}
	}
}
