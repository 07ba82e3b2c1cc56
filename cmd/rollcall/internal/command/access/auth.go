package access

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
)

func Auth(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	c := &cobra.Command{Use: "auth", Short: "List refused callers, and replace the key that signs logins"}
	t.Flags(c)
	t.ReadFlags(c)
	var now bool
	rotate := t.Act("rotate", "Replace the key that signs logins", `Replace the key that signs the tokens of logins. The cluster does so every 30 days by itself. Present
logins stay valid, unless --now is set: then every client has to log in again, which some do only
when their token would have ended.`,
		cobra.NoArgs, func(c *cobra.Command, cl *client.Admin, _ []string) (string, error) {
			if now {
				if err := t.ConfirmOnTerminal(c, "This ends all logins"); err != nil {
					return "", err
				}
			}
			return "replaced", cl.ReplaceKey(c.Context(), now)
		})
	rotate.Flags().BoolVar(&now, "now", false, "end all logins")
	report := &cobra.Command{
		Use: "report", Short: "List callers without a login or permission, on all nodes", Args: cobra.NoArgs,
		Long: `List the callers that the nodes have refused since their start, because they had no login or no
permission. Nodes with --auth observe-clients have served the clients among them, and nodes with
--auth observe all. When the list stays empty, set enforce.`,
		RunE: func(c *cobra.Command, _ []string) error { return report(t, c) },
	}
	t.YesFlag(rotate)
	t.Watchable(report)
	c.AddCommand(report, rotate)
	return c
}

// refusals returns the refused callers of all nodes, and an error for each node that is missing. A node of
// an earlier release answers no other node, so it is called directly, where the operator's token does not count.
func refusals(t *cli.Tool, c *cobra.Command) (all []api.Refusal, missing []error, err error) {
	cl, err := t.Client()
	if err != nil {
		return nil, nil, err
	}
	list, err := cl.Refusals(c.Context())
	earlier := client.LacksRoute(err)
	if !earlier && (err != nil || len(list.Missing) == 0) {
		return list.Items, nil, err
	}
	nodes, err := cl.Nodes(c.Context())
	if err != nil {
		return nil, nil, err
	}
	if earlier {
		list.Missing = cli.NamesOf(nodes, func(n api.NodeState) string { return n.Name })
	}
	all = append([]api.Refusal{}, list.Items...)
	for _, name := range list.Missing {
		found, err := refusedAt(t, c.Context(), cl, nodes, name)
		if err != nil {
			missing = append(missing, fmt.Errorf("node %s is missing in the report: %w", name, err))
		}
		for _, r := range found {
			all = append(all, api.Refusal{Node: name, Refused: r})
		}
	}
	return all, missing, nil
}

// refusedAt calls the node with a name. cl is the client of the node that has listed the nodes.
func refusedAt(t *cli.Tool, ctx context.Context, cl *client.Admin, nodes []api.NodeState, name string) (_ []api.Refused, err error) {
	switch at := slices.IndexFunc(nodes, func(n api.NodeState) bool { return n.Name == name }); {
	case at < 0 || !nodes[at].Self && nodes[at].Address == "":
		return nil, errors.New("it does not answer; see `rollcall node list`")
	case !nodes[at].Self:
		if cl, err = t.ClientOf(ctx, t.AddressOf(nodes[at])); err != nil {
			return nil, err
		}
	}
	return cl.Refused(ctx)
}

// report prints the refused callers of all nodes.
func report(t *cli.Tool, c *cobra.Command) error {
	all, missing, err := refusals(t, c)
	if err != nil {
		return err
	}
	err = t.Print(c.OutOrStdout(), all, func(w io.Writer) {
		_, _ = fmt.Fprintln(w, "LAST\tCOUNT\tSINCE\tADDRESS\tCLIENT\tUSER\tREASON\tPERMISSION\tSERVICE\tNODE\tSERVED")
		for _, r := range all {
			cli.Printf(w, "%s\t%d\t%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\n", r.Last.Format(time.DateTime), r.Count, r.Since.Format(time.DateTime),
				r.Address, r.Agent, r.User, r.Reason, r.Permission, r.Service, r.Node, map[bool]string{true: "yes"}[r.Served])
		}
	})
	return errors.Join(append(missing, err)...)
}
