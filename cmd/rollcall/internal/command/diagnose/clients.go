package diagnose

import (
	"cmp"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/naming"
)

func Clients(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	var q api.ClientsQuery
	c := &cobra.Command{
		Use:     "clients [ID]",
		Short:   "List the clients of all nodes, or show what one publishes and subscribes to",
		Example: "  rollcall clients --search Java-Client:v1.\n  rollcall clients 1767225600000_10.0.0.9_51234",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) == 1 && q.Text+q.Node != "" {
				return cli.Usagef("--search and --node filter the list: leave them out, or leave out the ID")
			}
			cl, err := t.Client()
			if err != nil {
				return err
			}
			if len(args) == 1 {
				one, err := cl.Client(c.Context(), args[0])
				if err != nil {
					return err
				}
				return t.PrintList(c, one, []string{one.Client.Client}, func(w io.Writer) { clientDetails(t, w, one) })
			}
			list, err := cl.Clients(c.Context(), q)
			if err != nil {
				return err
			}
			if len(list.Items) == 0 && !t.Structured() {
				cli.Printf(c.ErrOrStderr(), "note: no client was found; the list has gRPC connections, UDP subscribers and senders of heartbeats\n")
			}
			ids := cli.NamesOf(list.Items, func(one api.Client) string { return one.Client })
			return cmp.Or(t.PrintList(c, list, ids, func(w io.Writer) { clientTable(t, w, list.Items...) }), clientsMissing(list.Missing))
		},
	}
	t.Flags(c)
	t.ReadFlags(c)
	t.Watchable(c)
	c.Flags().StringVar(&q.Text, "search", "", "part of the id, the address, the application, or the SDK with its version")
	c.Flags().StringVar(&q.Node, "node", "", "only the clients of this node")
	return c
}

func clientTable(t *cli.Tool, w io.Writer, all ...api.Client) {
	cli.Printf(w, "CLIENT\tIP\tAPP\tAGENT\tNODE\tPUBLISHES\tSUBSCRIBES\tLISTS")
	if t.Wide() {
		cli.Printf(w, "\tTRANSPORT\tAGE\tIDLE\tLAST ACK")
	}
	for _, c := range all {
		lists := "-"
		if c.Subscriptions > 0 {
			lists = listState(c.Outdated == 0, c.BehindMs)
		}
		cli.Printf(w, "\n%s\t%s\t%s\t%s\t%s\t%d\t%d\t%s", c.Client, c.IP, cmp.Or(c.App, "-"), cmp.Or(c.Agent, "-"), c.Node, c.Publications, c.Subscriptions, lists)
		if t.Wide() {
			cli.Printf(w, "\t%s\t%s\t%s\t%s", c.Transport, cli.AgeOrDash(c.Since), cli.AgeOrDash(c.LastActive), cli.AgeOrDash(c.LastAck))
		}
	}
	cli.Printf(w, "\n")
}

func clientDetails(t *cli.Tool, w io.Writer, c api.ClientDetails) {
	clientTable(t, w, c.Client)
	if len(c.Publishes) > 0 {
		cli.Printf(w, "\nPUBLISHES\tNAMESPACE\tINSTANCES\n")
	}
	for _, p := range c.Publishes {
		cli.Printf(w, "%s\t%s\t%s\n", serviceArgument(p.Group, p.Service), p.Namespace, strings.Join(p.Addresses, " "))
	}
	if len(c.Subscribes) > 0 {
		cli.Printf(w, "\nSUBSCRIBES\tNAMESPACE\tCLUSTERS\tLIST\n")
	}
	for _, s := range c.Subscribes {
		cli.Printf(w, "%s\t%s\t%s\t%s\n", serviceArgument(s.Group, s.Service), s.Namespace, cmp.Or(s.Clusters, "all"), subscriptionState(s))
	}
}

// serviceArgument returns a service as commands read it, without the default group.
func serviceArgument(group, name string) string {
	if group == naming.DefaultGroup {
		return name
	}
	return group + naming.Separator + name
}
