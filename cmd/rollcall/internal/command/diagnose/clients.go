package diagnose

import (
	"cmp"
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

// Clients returns the command clients.
func Clients(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	var q api.ClientsQuery
	c := t.Top(cli.Spec{
		Name:  "clients",
		Lists: true,
		Args:  []cli.Arg{cli.Arg{Name: "ID", InUse: cli.NeverAVerb}.Optional()},
		Short: "List the clients of all nodes, or show what one publishes and subscribes to",
		Reads: true,
		Long: `List the clients of all nodes, or show what one publishes and subscribes to. An application that
reports no name has that of the service which it registers. SDKs open a second connection for
configurations, which -o wide and -o json also list.`,
		Example: "  rollcall clients --search Java-Client:v1.\n  rollcall clients 1767225600000_10.0.0.9_51234",
		Options: cli.Output,
		Check: func(_ *cobra.Command, args []string) error {
			if len(args) == 1 && q.Text+q.Node != "" {
				return cli.Usagef("--search and --node filter the list: leave them out, or leave out the ID")
			}
			return nil
		},
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			if len(args) == 1 {
				one, err := cl.Call(c.Context(), endpoint.GetClient, api.ClientQuery{ID: args[0]}, nil)
				if err != nil {
					return err
				}
				return t.PrintList(c, one, []string{one.Client.Client}, func(w io.Writer) { clientDetails(t, w, one) })
			}
			list, err := cl.All(c.Context(), endpoint.ListClients, q)
			if err != nil {
				return err
			}
			if len(list.Items) == 0 && !t.Structured() {
				cli.Printf(c.ErrOrStderr(), "note: no client was found; "+
					"the list has gRPC connections, UDP subscribers and senders of heartbeats\n")
			}
			rows := list.Items
			if !t.Wide() {
				rows = withoutSecondConnections(rows)
			}
			ids := cli.NamesOf(list.Items, func(one api.Client) string { return one.Client })
			err = t.PrintList(c, list, ids, func(w io.Writer) { clientTable().Write(w, t.Wide(), rows) })
			return cmp.Or(err, clientsMissing(list.Missing))
		},
	})
	t.Watchable(c)
	c.Flags().StringVar(&q.Text, "search", "", "part of the id, the address, the application, or the SDK with its version")
	c.Flags().StringVar(&q.Node, "node", "", "only the clients of this node")
	return c
}

// withoutSecondConnections shows each application once. For each connection for services, it leaves out one for
// configurations that has the same address and SDK, unless that names another application. An HTTP client that several
// nodes know is shown at the first.
func withoutSecondConnections(all []api.Client) []api.Client {
	type process struct{ ip, agent string }
	unpaired := make(map[process][]string) // the applications of the connections for services
	for _, c := range all {
		if c.Transport == api.TransportGRPC && !c.ConfigOnly {
			unpaired[process{c.IP, c.Agent}] = append(unpaired[process{c.IP, c.Agent}], c.App)
		}
	}
	var shown []api.Client
	seen := make(map[string]bool)
	for _, c := range all {
		if c.Transport == api.TransportHTTP && seen[c.Client] {
			continue
		}
		seen[c.Client] = true
		p := process{c.IP, c.Agent}
		n := slices.IndexFunc(unpaired[p], func(app string) bool { return c.App == "" || c.App == app })
		if c.ConfigOnly && n >= 0 {
			unpaired[p] = slices.Delete(unpaired[p], n, n+1)
		} else {
			shown = append(shown, c)
		}
	}
	return shown
}

func clientTable() cli.Table[api.Client] {
	return cli.Table[api.Client]{
		{Header: "CLIENT", Cell: func(c api.Client) any { return c.Client }},
		{Header: "IP", Cell: func(c api.Client) any { return c.IP }},
		{Header: "APP", Cell: func(c api.Client) any { return cmp.Or(c.App, "-") }},
		{Header: "AGENT", Cell: func(c api.Client) any { return cmp.Or(c.Agent, "-") }},
		{Header: "NODE", Cell: func(c api.Client) any { return c.Node }},
		{Header: "PUBLISHES", Cell: func(c api.Client) any { return c.Publications }},
		{Header: "SUBSCRIBES", Cell: func(c api.Client) any { return c.Subscriptions }},
		{Header: "LISTS", Cell: func(c api.Client) any {
			if c.Subscriptions == 0 {
				return "-"
			}
			return listState(c.Outdated == 0, c.BehindMs)
		}},
		{Header: "CONFIGURATIONS", Wide: true, Cell: func(c api.Client) any { return c.Listens }},
		{Header: "TRANSPORT", Wide: true, Cell: func(c api.Client) any { return c.Transport }},
		{Header: "AGE", Wide: true, Cell: func(c api.Client) any { return cli.Elapsed(c.Since) }},
		{Header: "IDLE", Wide: true, Cell: func(c api.Client) any { return cli.Elapsed(c.LastActive) }},
		{Header: "LAST ACK", Wide: true, Cell: func(c api.Client) any { return cli.Elapsed(c.LastAck) }},
	}
}

func clientDetails(t *cli.Tool, w io.Writer, c api.ClientDetails) {
	clientTable().Write(w, t.Wide(), []api.Client{c.Client})
	if len(c.Publishes) > 0 {
		cli.Printf(w, "\n")
		publicationTable().Write(w, t.Wide(), c.Publishes)
	}
	if len(c.Subscribes) > 0 {
		cli.Printf(w, "\n")
		subscriptionTable().Write(w, t.Wide(), c.Subscribes)
	}
}

func publicationTable() cli.Table[api.Publication] {
	return cli.Table[api.Publication]{
		{Header: "PUBLISHES", Cell: func(p api.Publication) any { return serviceArgument(p.Group, p.Service) }},
		{Header: "NAMESPACE", Cell: func(p api.Publication) any { return p.Namespace }},
		{Header: "INSTANCES", Cell: func(p api.Publication) any { return strings.Join(p.Addresses, " ") }},
	}
}

func subscriptionTable() cli.Table[api.Subscriber] {
	return cli.Table[api.Subscriber]{
		{Header: "SUBSCRIBES", Cell: func(s api.Subscriber) any { return serviceArgument(s.Group, s.Service) }},
		{Header: "NAMESPACE", Cell: func(s api.Subscriber) any { return s.Namespace }},
		{Header: "CLUSTERS", Cell: func(s api.Subscriber) any { return cmp.Or(s.Clusters, "all") }},
		{Header: "LIST", Cell: func(s api.Subscriber) any { return subscriptionState(s) }},
	}
}

// serviceArgument returns a service as commands read it, without the default group.
func serviceArgument(group, name string) string {
	if group == naming.DefaultGroup {
		return name
	}
	return group + naming.Separator + name
}
