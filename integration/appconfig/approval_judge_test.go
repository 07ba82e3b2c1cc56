package appconfig

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"rollcall/api"
)

// approvalEvidence has what the clients of one namespace and group were told, and what the cluster shows afterwards.
type approvalEvidence struct {
	approvers []string
	proposals map[string]*seenProposal // by ID
	written   []api.ConfigState        // reported as written: data ID, number, user, checksum and proposal
	refused   []string                 // checksums of contents that were refused for lack of approval
	received  []receivedContent

	audit    []api.AuditLine              // the oldest first
	versions map[string][]api.ConfigState // by data ID, from version 1
}

// seenProposal is a proposal as its author has sent and read it.
type seenProposal struct {
	author  string
	changes []api.ProposedChange
	// acknowledged has the newest acknowledged version of each configuration when the first approval was sent.
	acknowledged       map[string]int64
	approved, rejected bool // a caller was told so
}

// receivedContent identifies the content that a listener has read.
type receivedContent struct {
	dataID, md5 string
	release     string // that applies to the listener
}

// approvalJudge replays the audit, which has all changes in the order of the log.
type approvalJudge struct {
	*approvalEvidence
	on         bool
	last       map[string]int64 // the number of versions, by data ID
	states     map[string]*proposalState
	counts     map[string]int
	violations []string
}

// proposalState is a proposal at one point of the audit.
type proposalState struct {
	base               map[string]int64 // the number of versions when it was stored, by data ID
	written            map[string]bool
	approved, rejected bool
	emergency          bool
}

// judgeApprovals returns the violations of the rules of approval, and counts what has happened.
func judgeApprovals(e *approvalEvidence) (violations []string, counts map[string]int) {
	j := &approvalJudge{approvalEvidence: e, last: map[string]int64{}, states: map[string]*proposalState{}, counts: map[string]int{}}
	for _, l := range e.audit {
		switch role := gjson.GetBytes(l.After, "approvers"); {
		case l.Kind == api.AuditNamespace && (role.Exists() || gjson.GetBytes(l.Before, "approvers").Exists()):
			j.on = role.String() != ""
			j.counts["toggles"]++
		case l.Kind == api.AuditProposal:
			j.proposalEntry(l)
		case l.Kind == api.AuditConfiguration:
			j.versionEntry(l)
		}
	}
	j.reports()
	return j.violations, j.counts
}

func (j *approvalJudge) require(ok bool, format string, args ...any) bool {
	if !ok {
		j.violations = append(j.violations, fmt.Sprintf(format, args...))
	}
	return ok
}

func (j *approvalJudge) proposalEntry(l api.AuditLine) {
	id := l.Name
	p, s := j.proposals[id], j.states[id]
	j.counts[l.Action]++
	switch {
	case p == nil: // its author got no answer, so nobody decides it
	case l.Action == "proposed":
		s = &proposalState{base: map[string]int64{}, written: map[string]bool{}}
		for _, c := range p.changes {
			s.base[c.DataID] = j.last[c.DataID]
		}
		j.states[id] = s
	case !j.require(s != nil, "%s was decided before it was proposed", id):
	case l.Action == "approved":
		j.require(!s.rejected, "%s was approved after its rejection", id)
		j.require(!s.approved, "%s was approved twice", id)
		s.approved, s.emergency = true, gjson.GetBytes(l.After, "emergency").Exists()
		j.requireApprover(id, l.Actor)
		for dataID, base := range s.base {
			j.require(p.acknowledged[dataID] <= base, "%s was approved although %s was outdated before", id, dataID)
		}
	default:
		j.require(!s.rejected, "%s was rejected twice", id)
		j.require(len(s.written) < len(p.changes), "%s was rejected after it was completely written", id)
		if s.rejected = true; s.approved {
			j.counts["closed after an approval"]++
		}
	}
}

func (j *approvalJudge) requireApprover(id, name string) {
	j.require(slices.Contains(j.approvers, name), "%s was approved by %s, who lacks the role", id, name)
	j.require(name != j.proposals[id].author || j.states[id].emergency, "%s was approved by its author", id)
}

func (j *approvalJudge) versionEntry(l api.AuditLine) {
	all, number := j.versions[l.Name], gjson.GetBytes(l.After, "version").Int()
	previous := j.last[l.Name]
	j.last[l.Name] = number
	if !j.require(number == previous+1 && number <= int64(len(all)), "the audit has %s %d after %d", l.Name, number, previous) {
		return
	}
	switch v, before := all[number-1], all[:number-1]; {
	case v.Approval.Proposal != "":
		j.counts["versions of proposals"]++
		j.approvedVersion(v, before)
	case !j.on:
		j.counts["versions without approval"]++
	default:
		j.counts["exempt versions"]++
		j.require(v.Action == "stopped" || undoesTheLastChange(v, before), "%s %d was written without approval", v.DataID, number)
	}
}

func (j *approvalJudge) approvedVersion(v api.ConfigState, before []api.ConfigState) {
	id, name := v.Approval.Proposal, fmt.Sprint(v.DataID, " ", v.Number)
	p, s := j.proposals[id], j.states[id]
	if !j.require(s != nil && s.approved, "%s was written before %s was approved", name, id) {
		return
	}
	j.requireApprover(id, v.Approval.Approver)
	j.require(!s.rejected, "%s was written after %s was rejected", name, id)
	j.require(!s.written[v.DataID], "%s repeats a change of %s", name, id)
	j.require(s.emergency == (v.Approval.Emergency != ""), "%s and the audit disagree about an emergency", name)
	s.written[v.DataID] = true
	n := slices.IndexFunc(p.changes, func(c api.ProposedChange) bool {
		return c.DataID == v.DataID && c.MD5 == v.MD5 && c.Release == v.Release && c.Rule == v.Rule && c.Action == v.Action
	})
	if j.require(n >= 0 && v.User == p.author, "%s is not what %s proposes", name, id) {
		replaced := cmp.Or(liveNumber(before, v.Release), liveNumber(before, ""))
		j.require(p.changes[n].Seen == replaced && s.base[v.DataID] == v.Number-1,
			"%s follows a version that %s has not seen", name, id)
	}
}

// liveNumber returns the live version of the main content or of the only gray release; 0: there is none.
func liveNumber(versions []api.ConfigState, release string) (number int64) {
	for _, v := range versions {
		switch {
		case v.Action == "removed", release != "" && (v.Action == "stopped" || v.Action == "promoted"):
			number = 0
		case v.Release == release:
			number = v.Number
		}
	}
	return number
}

// undoesTheLastChange reports whether a version rolls the main content back by one change, which is no rollback itself.
func undoesTheLastChange(v api.ConfigState, before []api.ConfigState) bool {
	main := slices.DeleteFunc(slices.Clone(before), func(v api.ConfigState) bool { return v.Release != "" })
	n := len(main)
	if n < 2 || main[n-1].Action == "restored" || main[n-1].Batch.Kind == api.BatchUndo {
		return false
	}
	return v.Action == "restored" && v.MD5 == main[n-2].MD5
}

// reports compares what the clients were told with the histories and the audit.
func (j *approvalJudge) reports() {
	for dataID, all := range j.versions {
		j.require(j.last[dataID] == int64(len(all)), "the audit lacks %s %d", dataID, len(all))
		for _, v := range all {
			j.require(!slices.Contains(j.refused, v.MD5), "%s %d has content that was refused", dataID, v.Number)
		}
	}
	for _, w := range j.written {
		j.require(slices.ContainsFunc(j.versions[w.DataID], func(v api.ConfigState) bool {
			return v.Number == w.Number && v.MD5 == w.MD5 && v.User == w.User && v.Approval.Proposal == w.Approval.Proposal
		}), "%s %d was reported as written, and is not in the history", w.DataID, w.Number)
	}
	for id, p := range j.proposals {
		if s := j.states[id]; j.require(s != nil, "%s was reported as proposed, and is not in the audit", id) {
			j.require(!p.approved || len(s.written) == len(p.changes), "%s was reported as approved, and is not written", id)
			j.require(!p.rejected || s.rejected, "%s was reported as rejected, and is not in the audit", id)
			j.require(!p.approved || !p.rejected, "%s was reported as approved and as rejected", id)
		}
	}
	for _, r := range j.received {
		j.require(slices.ContainsFunc(j.versions[r.dataID], func(v api.ConfigState) bool {
			return v.MD5 == r.md5 && (v.Release == "" || v.Release == r.release)
		}), "a listener of %s received %s, which was not published for it", r.dataID, r.md5)
	}
	j.counts["reported writes"], j.counts["refusals"], j.counts["received"] = len(j.written), len(j.refused), len(j.received)
}

// scriptedEvidence returns the evidence of steps on the configuration c, whose contents are letters. The proposal p
// of ann replaces version 1 with x.
func scriptedEvidence(steps string) *approvalEvidence {
	change := api.ProposedChange{ConfigName: api.ConfigName{DataID: "c"}, Action: "changed", MD5: "x", Seen: 1}
	e := &approvalEvidence{
		approvers: []string{"ann", "ben"}, versions: map[string][]api.ConfigState{},
		proposals: map[string]*seenProposal{},
	}
	audit := func(kind, action, name, actor, after string) {
		e.audit = append(e.audit, api.AuditLine{Kind: kind, Action: action, Name: name, Actor: actor, After: json.RawMessage(after)})
	}
	write := func(v api.ConfigState) {
		v.DataID, v.User, v.Number = "c", "ann", int64(len(e.versions["c"])+1)
		e.versions["c"] = append(e.versions["c"], v)
		audit(api.AuditConfiguration, v.Action, "c", "ann", fmt.Sprintf(`{"version":%d}`, v.Number))
	}
	for step := range strings.FieldsSeq(steps) {
		switch verb, arg, _ := strings.Cut(step, ":"); verb {
		case "role":
			audit(api.AuditNamespace, "changed", "prod", "root", fmt.Sprintf(`{"approvers":%q}`, arg))
		case "proposed":
			e.proposals["p"] = &seenProposal{author: "ann", changes: []api.ProposedChange{change}}
			audit(api.AuditProposal, verb, "p", "ann", "{}")
		case "approved", "rejected":
			audit(api.AuditProposal, verb, "p", arg, "{}")
		case "emergency":
			audit(api.AuditProposal, "approved", "p", arg, `{"emergency":"outage"}`)
		case "item":
			write(api.ConfigState{Action: "changed", MD5: arg, Approval: api.Approval{Proposal: "p", Approver: "ben"}})
		case "set":
			write(api.ConfigState{Action: "changed", MD5: arg})
		case "rollback":
			write(api.ConfigState{Action: "restored", MD5: arg})
		case "acknowledged":
			e.proposals["p"].acknowledged = map[string]int64{"c": int64(len(e.versions["c"]))}
		case "told-approved":
			e.proposals["p"].approved = true
		case "told-rejected":
			e.proposals["p"].rejected = true
		case "told-written":
			e.written = append(e.written, api.ConfigState{DataID: "c", Number: 1, User: "ann", MD5: arg})
		case "told-refused":
			e.refused = append(e.refused, arg)
		case "received":
			e.received = append(e.received, receivedContent{dataID: "c", md5: arg})
		}
	}
	return e
}

func TestJudgeApprovals(t *testing.T) {
	t.Parallel()
	for steps, want := range map[string]string{
		"proposed approved:ben item:x told-approved told-written:a received:x rollback:a": "",
		"proposed approved:ben rejected:ann told-rejected role: set:b":                    "",
		"proposed emergency:ann": "",

		"set:b": "c 2 was written without approval",
		"role: set:b role:ops rollback:a rollback:b":     "c 4 was written without approval",
		"role: set:b set:d role:ops rollback:a":          "c 4 was written without approval",
		"proposed item:x":                                "c 2 was written before p was approved",
		"proposed approved:ann":                          "p was approved by its author",
		"proposed approved:eve":                          "p was approved by eve, who lacks the role",
		"proposed approved:ben approved:ben":             "p was approved twice",
		"proposed approved:ben item:y":                   "c 2 is not what p proposes",
		"proposed approved:ben item:x item:x":            "c 3 repeats a change of p",
		"proposed approved:ben role: set:b item:x":       "c 3 follows a version that p has not seen",
		"proposed role: set:b acknowledged approved:ben": "p was approved although c was outdated before",
		"proposed rejected:ben approved:ben":             "p was approved after its rejection",
		"proposed approved:ben rejected:ann item:x":      "c 2 was written after p was rejected",
		"proposed approved:ben item:x rejected:ann":      "p was rejected after it was completely written",
		"proposed approved:ben told-approved":            "p was reported as approved, and is not written",
		"proposed told-rejected":                         "p was reported as rejected, and is not in the audit",
		"told-written:b":                                 "c 1 was reported as written, and is not in the history",
		"told-refused:a":                                 "c 1 has content that was refused",
		"proposed received:x":                            "a listener of c received x, which was not published for it",
	} {
		violations, _ := judgeApprovals(scriptedEvidence("set:a role:ops " + steps))
		if want == "" {
			require.Empty(t, violations, steps)
		} else {
			require.Contains(t, violations, want, steps)
		}
	}
}
