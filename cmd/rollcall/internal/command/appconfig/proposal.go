package appconfig

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
)

// Proposal returns the command proposal.
func Proposal(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	return t.Top(cli.Spec{
		Name:     "proposal",
		Short:    "Review, approve and reject proposed changes of configurations",
		Keywords: []string{"proposals", "approval"},
		Long: `In a namespace with approvers, a change of configurations is published only when a second person has
approved it. The commands of appconfig propose a change with --propose.

  rollcall namespace set prod --approvers ops
  rollcall appconfig set shop.yaml ./shop.yaml -n prod --propose --note 'larger pool'
  rollcall proposal get k7m2qd4x
  rollcall proposal approve k7m2qd4x --wait`,
		Options:  cli.Output,
		Commands: []*cobra.Command{newProposalList(t), newProposalGet(t), newApprove(t), newReject(t)},
	})
}

// proposalArg returns the argument PROPOSAL. It completes those of all namespaces that are in a state; empty: in any.
func proposalArg(t *cli.Tool, state string) []cli.Arg {
	complete := func(ctx context.Context, cl *admin.Client, _ []string, _ string) ([]string, error) {
		list, err := cl.All(ctx, endpoint.ListProposals, api.ProposalsQuery{Namespace: api.AllNamespaces, State: state})
		return cli.NamesOf(list.Items, proposalID), err
	}
	return []cli.Arg{{Name: "PROPOSAL", Complete: t.Completion(complete)}}
}

func proposalID(p api.Proposal) string { return p.ID }

func newProposalList(t *cli.Tool) *cobra.Command {
	var all bool
	c := t.Command(cli.Spec{
		Name:  "list",
		Short: "List the open proposals of a namespace, the newest first",
		Long: `List the open proposals of a namespace, the newest first, and those whose approval was interrupted. You see
your own proposals, and those whose configurations you may all read. Each is deleted after 7 days.`,
		Example: `  rollcall proposal list -A
  rollcall proposal list -n prod --all`,
		Options: cli.Namespace,
		Call: func(c *cobra.Command, cl *admin.Client, _ []string) error {
			q, what := api.ProposalsQuery{Namespace: t.ListedNamespace()}, "proposal"
			if !all {
				q.State, what = api.ProposalOpen, "open proposal"
			}
			list, err := cl.All(c.Context(), endpoint.ListProposals, q)
			if err != nil {
				return err
			}
			if len(list.Items) == 0 && !t.Structured() {
				cli.Printf(c.ErrOrStderr(), "note: you can see no %s in %s\n", what, cli.ScopeText(q.Namespace, ""))
			}
			return t.PrintList(c, list, cli.NamesOf(list.Items, proposalID), func(w io.Writer) {
				proposalTable(t).Write(revealingWriter{w}, t.Wide(), list.Items)
			})
		},
	})
	c.Flags().BoolVar(&all, "all", false, "also list the approved and the rejected ones")
	t.AllNamespacesFlag(c)
	t.Watchable(c)
	return c
}

func proposalTable(t *cli.Tool) cli.Table[api.Proposal] {
	return cli.Table[api.Proposal]{
		{Header: "ID", Cell: func(p api.Proposal) any { return p.ID }},
		{Header: "NAMESPACE", Omit: !t.AllNamespaces, Cell: func(p api.Proposal) any { return p.Namespace }},
		{Header: "STATE", Cell: func(p api.Proposal) any { return proposalState(p) }},
		{Header: "AUTHOR", Cell: func(p api.Proposal) any { return p.Author }},
		{Header: "AGE", Cell: func(p api.Proposal) any { return cli.Elapsed(p.Created) }},
		{Header: "CHANGES", Cell: func(p api.Proposal) any {
			names := strings.Join(p.DataIDs, ", ")
			if more := p.Size - len(p.DataIDs); more > 0 {
				return fmt.Sprintf("%s and %d more", names, more)
			}
			return names
		}},
		{Header: "APPROVERS", Wide: true, Cell: func(p api.Proposal) any { return p.Approvers }},
		{Header: "NOTE", Cell: func(p api.Proposal) any { return p.Note }},
	}
}

func newProposalGet(t *cli.Tool) *cobra.Command {
	var showSecrets bool
	c := t.Command(cli.Spec{
		Name:     "get",
		Args:     proposalArg(t, ""),
		Short:    "Show a proposal with its note, its whole diffs and its listeners",
		Keywords: []string{"review", "diff"},
		Long: `Show a proposal with its note, its whole diffs and its listeners. A proposal never changes, so approving
its ID publishes exactly what you have read.

Characters that would be invisible or would control the terminal are shown as escapes, such as \r or \u200b.
-o json has the text as it is. Passwords are masked and secret contents left out, unless you add --show-secrets.`,
		Example: `  rollcall proposal get k7m2qd4x
  rollcall proposal get k7m2qd4x --jq '.changes.items[].dataId'`,
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			r, err := cl.ReadProposal(c.Context(), api.ProposalQuery{ID: args[0], ShowSecrets: showSecrets})
			if err != nil {
				return err
			}
			return printReview(t, c, r)
		},
	})
	showSecretsFlag(c, &showSecrets)
	return c
}
