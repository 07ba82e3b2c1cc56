package appconfig

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/text/hint"
	"rollcall/naming"
)

// approveCommand has the options of proposal approve.
type approveCommand struct {
	*cli.Tool
	approval api.ProposalApproval
	wait     *listenerWait
}

func newApprove(t *cli.Tool) *cobra.Command {
	a := &approveCommand{Tool: t, wait: newListenerWait(t)}
	c := t.Command(cli.Spec{
		Name:  "approve",
		Args:  proposalArg(t, api.ProposalOpen),
		Short: "Approve a proposal, and publish its changes",
		Long: `Approve a proposal, and publish its changes. You need the role of the namespace's approvers, and the
permission to read and write each configuration. Nothing is published if one of them has changed since the proposal.

If an approval is interrupted, repeat the command: it writes only the rest.

You can approve your own proposal only with --emergency. The history, the audit and webhooks show that.`,
		Example: `  rollcall proposal approve k7m2qd4x --wait
  rollcall proposal approve k7m2qd4x --emergency 'checkout is down'`,
		Check: a.check,
		Call:  a.run,
	})
	c.Flags().StringVar(&a.approval.Emergency, "emergency", "", "approve your own proposal, for this reason")
	a.wait.addFlag(c)
	a.wait.addRolloutFlags(c)
	return c
}

func (a *approveCommand) check(c *cobra.Command, _ []string) error {
	if c.Flags().Changed("emergency") && strings.TrimSpace(a.approval.Emergency) == "" {
		return cli.Usagef("--emergency is empty: give the reason why no second person can approve")
	}
	return nil
}

func (a *approveCommand) run(c *cobra.Command, cl *admin.Client, args []string) error {
	id := args[0]
	if err := a.beginWait(c, cl, id); err != nil {
		return err
	}
	a.approval.RolloutOptions = a.wait.rollout.options()
	r, err := cl.ApproveProposal(c.Context(), id, a.approval)
	switch e, refused := errors.AsType[*api.Error](err); {
	case err == nil:
	case !refused || e.Code == api.CodeUnavailable:
		return cli.WithNextStep(err, "Some changes may be published: "+hint.Proposal("get", id)+" shows them. Approving again writes the rest")
	case e.Code == api.CodeForbidden && e.Field == "emergency":
		const text = "you cannot approve your own proposal. Ask another approver, or add --emergency REASON"
		return cli.Reword(err, errors.New(text))
	default:
		return err
	}
	if err := a.PrintList(c, r, []string{r.ID}, func(w io.Writer) { writeApproved(revealingWriter{w}, r) }); err != nil {
		return err
	}
	var versions []api.ConfigVersion
	for _, change := range r.Changes.Items {
		if change.Release == "" {
			mentionReleases(c, change.ConfigKey(), change.Gray)
		}
		versions = append(versions, api.ConfigVersion{ConfigName: change.ConfigName, Number: change.Number, MD5: &change.MD5})
	}
	if r.Batch != "" && !r.Repeated && r.Rollout == "" && !a.Structured() {
		mentionUndo(c, r.Batch)
	}
	return a.wait.endRollout(c, cl, r.Rollout, versions...)
}

// beginWait is [listenerWait.begin] for the configurations of a proposal.
func (a *approveCommand) beginWait(c *cobra.Command, cl *admin.Client, id string) error {
	if *a.wait.limit == 0 {
		return nil
	}
	r, err := cl.Consistent().ReadProposal(c.Context(), api.ProposalQuery{ID: id})
	if err != nil {
		return err
	}
	var keys []naming.ServiceKey
	for _, change := range r.Changes.Items {
		keys = append(keys, change.ConfigKey())
	}
	return a.wait.begin(c, cl, keys...)
}

// writeApproved writes a line for each published change. The names of author and approver end the last line.
func writeApproved(w io.Writer, r api.ProposalReview) {
	if r.Repeated && r.Rollout != "" {
		cli.Printf(w, "nothing was published now: %s has already approved %s, which began a rollout\n", r.Approved.By, r.ID)
		return
	}
	if r.Repeated {
		cli.Printf(w, "nothing was published now: %s has already approved %s, and its changes were written then\n", r.Approved.By, r.ID)
		return
	}
	done := "published"
	if r.Rollout != "" {
		done = "rolling out"
	}
	var lines []string
	for _, change := range r.Changes.Items {
		name := strings.TrimPrefix(change.Group+"/", naming.DefaultGroup+"/") + change.DataID
		if change.Release != "" {
			name = "gray release " + change.Release + " of " + name
		}
		if change.Action == "removed" || change.Action == "stopped" {
			lines = append(lines, change.Action+" "+name)
		} else {
			lines = append(lines, fmt.Sprintf("%s %s as version %d", done, name, change.Number))
		}
	}
	if len(lines) != 1 {
		lines = append(lines, cli.Counted(r.Written, "change"))
	}
	last := len(lines) - 1
	lines[last] += ", proposed by " + r.Author
	if d := r.Approved; d != nil {
		lines[last] += ", approved by " + d.By + emergencyText(d.Reason)
	}
	for _, line := range lines {
		cli.Printf(w, "%s\n", line)
	}
}

// emergencyText follows the name of an approver; it is empty without a reason.
func emergencyText(reason string) string {
	if reason == "" {
		return ""
	}
	return " (emergency: " + reason + ")"
}

func newReject(t *cli.Tool) *cobra.Command {
	var rejection api.ProposalRejection
	c := t.Command(cli.Spec{
		Name:     "reject",
		Args:     proposalArg(t, api.ProposalOpen),
		Short:    "Reject a proposal, or withdraw your own",
		Keywords: []string{"withdraw", "close", "cancel"},
		Long: `Reject a proposal, or withdraw your own, so that nobody can approve it. Its author, the approvers and
administrators may do that. After an interrupted approval, the changes that are written stay published.`,
		Example: `  rollcall proposal reject k7m2qd4x
  rollcall proposal reject k7m2qd4x --note 'the database allows only 40 connections'`,
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			r, err := cl.RejectProposal(c.Context(), args[0], rejection)
			if err != nil {
				return err
			}
			done, published := "rejected", "Nothing was published"
			if r.Own && isWithdrawn(r.Proposal) {
				done = "withdrew"
			}
			if r.Written > 0 {
				published = fmt.Sprintf("%d of %d changes were written before, and stay published", r.Written, r.Size)
			}
			return t.PrintList(c, r, []string{r.ID}, func(w io.Writer) { cli.Printf(w, "%s %s. %s\n", done, r.ID, published) })
		},
	})
	c.Flags().StringVar(&rejection.Reason, "note", "", "reason for the rejection, which the author sees")
	return c
}
