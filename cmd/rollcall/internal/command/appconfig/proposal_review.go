package appconfig

import (
	"fmt"
	"io"
	"strings"
	"time"
	"unicode"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/text/hint"
	"rollcall/internal/text/printable"
)

// printReview prints a proposal for the person who decides on it. A pipe gets the escapes too, as it may be a pager.
func printReview(t *cli.Tool, c *cobra.Command, r api.ProposalReview) error {
	err := t.PrintList(c, r, []string{r.ID}, func(w io.Writer) { writeProposal(revealingWriter{w}, r.Proposal) })
	if err != nil || t.Structured() || t.Output == "name" {
		return err
	}
	for _, change := range r.Changes.Items { // outside the table, which would align the tabs of a diff
		writeChange(revealingWriter{c.OutOrStdout()}, change)
	}
	cli.WarnOfMissing(c, r.Changes.Missing, "the listeners there are not counted")
	return nil
}

func writeProposal(w io.Writer, p api.Proposal) {
	at := func(t time.Time) string { return t.Local().Format(time.DateTime) }
	var approved, rejected, reason string
	if d := p.Approved; d != nil {
		approved = at(d.Time) + " by " + d.By + emergencyText(d.Reason)
	}
	if d := p.Rejected; d != nil {
		rejected, reason = at(d.Time)+" by "+d.By, d.Reason
	}
	cli.PrintFacts(w,
		"proposal:", p.ID, "namespace:", p.Namespace, "state:", proposalState(p), "note:", p.Note,
		"proposed:", at(p.Created)+" by "+p.Author, "approved:", approved, "rejected:", rejected, "reason:", reason,
		"expires:", at(p.Expires), "changes:", fmt.Sprint(p.Size), "next step:", nextStep(p))
}

func isWithdrawn(p api.Proposal) bool { return p.Rejected != nil && p.Rejected.By == p.Author }

// isPending reports whether a proposal has changes that are neither written nor rejected.
func isPending(p api.Proposal) bool { return p.State != api.ProposalRejected && p.Written < p.Size }

func proposalState(p api.Proposal) string {
	state := p.State
	switch {
	case isWithdrawn(p):
		state = "withdrawn"
	case p.Outdated && isPending(p):
		state = "outdated"
	}
	if p.Approved != nil && p.Written < p.Size {
		state += fmt.Sprintf(", %d of %d written", p.Written, p.Size)
	}
	return state
}

// nextStep returns what a pending proposal waits for; it is empty for the others.
func nextStep(p api.Proposal) string {
	approve, reject := hint.Proposal("approve", p.ID), hint.Proposal("reject", p.ID)
	switch {
	case !isPending(p):
		return ""
	case p.Outdated:
		return "a configuration has changed since: propose the change again, and close this proposal with " + reject
	case p.Approved != nil:
		return approve + " writes the rest, and " + reject + " closes it"
	case p.Own && p.MayApprove:
		return "another member of " + p.Approvers + " runs " + approve
	}
	return "a member of " + p.Approvers + " runs " + approve
}

// writeChange writes one change of a proposal. Each line of a diff begins with a sign or a space, so that content
// cannot pass for one of the other lines.
func writeChange(w io.Writer, change api.ProposedChange) {
	name := change.Group + "/" + change.DataID
	if change.Action == "" && change.Outdated { // the key that has encrypted it is gone
		cli.Printf(w, "\n%s: outdated, because the proposed content is lost\n", name)
		return
	}
	cli.Printf(w, "\n%s: %s\n", name, changeSummary(change))
	say := func(applies bool, text string) {
		if applies {
			cli.Printf(w, "%s: %s\n", name, text)
		}
	}
	if rule, previous := ruleText(change.Rule), ruleText(change.PreviousRule); previous != "" && rule != "" && previous != rule {
		say(true, "the rule changes from "+previous+" to "+rule)
	} else {
		say(rule != "", "for the clients with "+rule)
	}
	if gray := change.Gray; gray != nil {
		say(gray.Ended, "this also ends "+releasesText(gray))
		say(!gray.Ended, "it also has "+releasesText(gray)+", whose clients may not get this change")
	}
	say(change.Outdated, "outdated, because the configuration has a newer version")
	say(change.Broken, "the content has a syntax error")
	say(change.Encrypted, "the content cannot be reviewed, because a client has encrypted it")
	if change.Diff == nil {
		say(true, "the diff is not shown, because you may not read this configuration")
		return
	}
	say(change.Diff.Truncated, fmt.Sprintf("the history no longer has version %d, so all lines are shown as new", change.Seen))
	say(change.Diff.Secret, "the content is secret: add --show-secrets to review it")
	say(change.Diff.Content == "" && !change.Diff.Truncated && !change.Diff.Secret, "the content stays the same")
	writeDiff(w, true, name, change.Diff.Attributes, change.Diff.Content)
	writeConflict(w, "discards", change.Discarded)
}

// changeSummary describes a change as a plan does, such as "changed (version 7, 2 listeners)".
func changeSummary(change api.ProposedChange) string {
	text := change.Action
	if change.Release != "" {
		text = "gray release " + change.Release + " " + text
	}
	if change.Origin != 0 {
		text += fmt.Sprint(" version ", change.Origin)
	}
	var facts []string
	if change.Seen != 0 {
		facts = append(facts, fmt.Sprint("compared with version ", change.Seen))
	}
	if change.Listeners != nil {
		facts = append(facts, cli.Counted(*change.Listeners, "listener"))
	}
	if change.Number != 0 {
		facts = append(facts, fmt.Sprint("written as version ", change.Number))
	}
	if len(facts) == 0 {
		return text
	}
	return text + " (" + strings.Join(facts, ", ") + ")"
}

func ruleText(r api.ConfigRule) string {
	switch {
	case r.Addresses != "":
		return "the addresses " + r.Addresses
	case r.Labels != "":
		return "the labels " + r.Labels
	case r.Tag != "":
		return "the tag " + r.Tag
	}
	return ""
}

// revealingWriter escapes the characters that have no width or look like a space. It leaves control characters to
// [printable.Writer]. Each write must hold whole characters.
type revealingWriter struct{ to io.Writer }

func (w revealingWriter) Write(p []byte) (int, error) {
	var text strings.Builder
	for _, r := range string(p) {
		if r > unicode.MaxASCII && printable.IsInvisible(r) {
			text.WriteString(strings.Trim(fmt.Sprintf("%+q", r), "'"))
		} else {
			text.WriteRune(r)
		}
	}
	if _, err := io.WriteString(w.to, text.String()); err != nil {
		return 0, err
	}
	return len(p), nil
}
