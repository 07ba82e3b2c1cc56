package webhook

import (
	"cmp"
	"fmt"
	"iter"
	"strings"

	"github.com/tidwall/gjson"

	"rollcall/api"
	"rollcall/internal/text/printable"
)

const (
	maxProposalsPerMessage = 20  // notices; a chat message has space for the IDs of so many
	maxFirstDataIDBytes    = 100 // leaves space in the line for the note or the reason
)

// describeProposal completes the notice of a proposal or a decision.
func describeProposal(n *notice, l *api.AuditLine) {
	d, after := &n.Data, gjson.ParseBytes(l.After)
	d.Proposal, d.Author, d.Approvers = l.Name, after.Get("author").String(), after.Get("approvers").String()
	d.DataID, d.Changes, d.Note = after.Get("dataId").String(), after.Get("changes").Int(), after.Get("note").String()
	emergency := after.Get("emergency").String()
	d.Emergency, d.Reason = emergency != "", cmp.Or(emergency, after.Get("reason").String())

	subject := printable.Clip(d.DataID, maxFirstDataIDBytes)
	if d.Changes > 1 {
		subject += fmt.Sprintf(" and %d more", d.Changes-1)
	}
	subject = "(" + subject + placeText(d.Namespace, "") + ")"
	var text string
	n.Type = typeDecided
	switch {
	case d.Action == "proposed":
		n.Type, text = typeProposed, fmt.Sprintf("proposed %s %s for approval by %s", d.Proposal, subject, d.Approvers)
	case d.Action == "withdrawn":
		text = fmt.Sprintf("withdrew the proposal %s %s", d.Proposal, subject)
	case d.Emergency:
		text = fmt.Sprintf("approved their own proposal %s in an EMERGENCY %s", d.Proposal, subject)
	default:
		text = fmt.Sprintf("%s the proposal %s of %s %s", d.Action, d.Proposal, d.Author, subject)
	}
	d.Text = actorText(l) + " " + text
	if why := cmp.Or(d.Reason, d.Note); why != "" {
		d.Text += ": " + why
	}
}

// proposalSummary returns what a chat shows of a proposal or a decision that gets no line of its own.
func proposalSummary(d *data) string {
	if d.Emergency {
		return d.Proposal + " approved in an EMERGENCY"
	}
	return d.Proposal + " " + d.Action
}

// oneMessage returns the first notices, as many as one chat message can cover without leaving out the ID of a proposal
// or the name of a problem.
func oneMessage(notices iter.Seq[notice]) iter.Seq[notice] {
	return func(yield func(notice) bool) {
		proposals := 0
		var problems []notice
		for n := range notices {
			if n.isProposal() {
				proposals++
			}
			if n.Type == typeStarted || n.Type == typeEnded {
				// Other news gets a message of its own, so that its first problem has space for the details.
				isOtherNews := len(problems) > 1 && n.Data.Code != "" && n.headline() != problems[len(problems)-1].headline()
				problems = append(problems, n)
				if isOtherNews || len(strings.Join(nameProblems(problems), "\n")) > maxNamesBytes {
					return
				}
			}
			if proposals > maxProposalsPerMessage || !yield(n) {
				return
			}
		}
	}
}
