package appconfig

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/naming"
)

// proposeFlag adds --propose to a command that writes configurations and has --note. The command must make its whole
// change in one request, so that a refusal leaves nothing half done.
func proposeFlag(t *cli.Tool, c *cobra.Command, propose *bool) {
	c.Flags().BoolVar(propose, "propose", false, "store the change for a second person to approve, and publish nothing; needs --note")
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		switch {
		case *propose && hasWait(c):
			return cli.Usagef("--propose publishes nothing to wait for: leave out --wait, and add it to rollcall proposal approve")
		case *propose && !hasNote(c):
			return cli.Usagef("--propose needs --note, which tells the approver the reason for the change")
		}
		err := run(c, args)
		if cli.LacksApproval(err) {
			return errNeedsApproval(c, t.Namespace)
		}
		return err
	}
}

func hasNote(c *cobra.Command) bool { return strings.TrimSpace(c.Flag("note").Value.String()) != "" }

func hasWait(c *cobra.Command) bool {
	f := c.Flag("wait")
	return f != nil && f.Value.String() != ""
}

// errNeedsApproval returns the refusal of a change, with the flags that make the command propose it.
func errNeedsApproval(c *cobra.Command, namespace string) error {
	step := "Add --propose"
	if !hasNote(c) {
		step += " and --note"
	}
	if f := c.Flag("rollout"); f != nil && f.Changed {
		step += ", and move --rollout to the approval"
	} else if hasWait(c) {
		step += ", and leave out --wait"
	}
	return cli.Reword(&api.Error{Code: api.CodeApprovalRequired}, fmt.Errorf("%s. %s", approvalText(namespace), step))
}

func approvalText(namespace string) string {
	if namespace == api.AllNamespaces {
		return "changes in some of these namespaces need approval, and a proposal covers only one"
	}
	return "changes in " + cmp.Or(namespace, naming.DefaultNamespace) + " need approval"
}

// isProposing reports whether a command has --propose set.
func isProposing(c *cobra.Command) bool {
	f := c.Flag("propose")
	return f != nil && f.Value.String() == "true"
}

// mentionApproval follows a dry run or a comparison whose changes would be refused.
func mentionApproval(c *cobra.Command, namespace string) {
	if !isProposing(c) {
		cli.Printf(c.ErrOrStderr(), "note: %s, so publishing this takes --propose and --note\n", approvalText(namespace))
	}
}

// reportProposed prints a proposal that was just stored. result is the answer of the server, for JSON and YAML.
func reportProposed(t *cli.Tool, c *cobra.Command, cl *admin.Client, p api.Proposal, result any) error {
	return t.PrintList(c, result, []string{p.ID}, func(w io.Writer) {
		approver := "a second person"
		open, _ := cl.All(c.Context(), endpoint.ListProposals,
			api.ProposalsQuery{Namespace: p.Namespace, State: api.ProposalOpen}) // only for the role
		if n := slices.IndexFunc(open.Items, func(o api.Proposal) bool { return o.ID == p.ID }); n >= 0 {
			approver = "a member of " + open.Items[n].Approvers
		}
		cli.Printf(w, "proposed %s: %s. Nothing is published until %s approves\n", p.ID, cli.Counted(p.Size, "change"), approver)
	})
}

// printsProposalID reports whether the command has --propose and -o name. A script then reads its output as the ID
// of the proposal, so it must print nothing else.
func printsProposalID(t *cli.Tool, c *cobra.Command) bool {
	return isProposing(c) && t.Output == "name"
}

// printWithoutProposal prints the result of a write that has stored no proposal.
func printWithoutProposal(t *cli.Tool, c *cobra.Command, result any, fill func(io.Writer)) error {
	if printsProposalID(t, c) {
		return nil
	}
	return t.Print(c.OutOrStdout(), result, fill)
}

// reportProposedPlan is [reportProposed] for an apply or an undo, which may have found nothing to change.
func reportProposedPlan(t *cli.Tool, c *cobra.Command, cl *admin.Client, plan api.Imported) error {
	warnOf(c, plan)
	if plan.Proposal == "" {
		return t.PrintList(c, plan, nil, func(w io.Writer) { cli.Printf(w, "nothing was proposed, because nothing would change\n") })
	}
	p := api.Proposal{ID: plan.Proposal, Namespace: plan.Namespace}
	for _, i := range plan.Items {
		if slices.Contains([]string{api.ImportCreated, api.ImportChanged, api.ImportRemoved}, i.Action) {
			p.Size++
		}
		if i.Problem != "" {
			cli.Printf(c.ErrOrStderr(), "warning: %s (%s): %s\n", importedName(i), i.Action, i.Problem)
		}
		mentionReleases(c, itemName(plan, i).ConfigKey(), i.Gray)
	}
	return reportProposed(t, c, cl, p, plan)
}
