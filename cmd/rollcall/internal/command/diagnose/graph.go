package diagnose

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/internal/text/printable"
	"rollcall/naming"
)

// Graph returns the command graph.
func Graph(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	var depth int
	var svc naming.ServiceKey
	c := t.Top(cli.Spec{
		Name:  "graph",
		Args:  []cli.Arg{t.ServiceArg()},
		Short: "Show who calls a service, and what it calls",
		Reads: true,
		Long: `Show who calls a service, and what it calls.

A client that subscribes to a service or polls it counts as its caller. It is named after the service
that its connection publishes, else after its application, else after its address.`,
		Example: "  rollcall graph orders\n  rollcall graph orders --depth 2",
		Options: cli.Output | cli.Scope,
		Check: func(_ *cobra.Command, args []string) (err error) {
			if depth < 1 || depth > api.MaxGraphDepth {
				return cli.Usagef("depth is %d: it must be from 1 to %d", depth, api.MaxGraphDepth)
			}
			svc, err = t.Service(args[0])
			return err
		},
		Call: func(c *cobra.Command, cl *admin.Client, _ []string) error {
			q := api.GraphQuery{ServiceName: api.ServiceNameOf(svc), Depth: depth}
			g, err := cl.Call(c.Context(), endpoint.GetGraph, q, nil)
			if err != nil {
				return err
			}
			if slices.ContainsFunc(g.Callers, func(n api.Neighbor) bool { return n.Kind == api.NeighborHidden }) {
				defer cli.NoteHiddenClients(c)
			}
			var names []string
			for _, n := range slices.Concat(g.Callers, g.Callees) {
				switch {
				case n.Kind != api.NeighborService: // the next command would take an application for a service
				case n.Namespace != g.Namespace && t.Output == "name":
					return cli.Usagef("-o name prints no namespaces, and %s is in the namespace %s: use -o json",
						printable.Text(n.Name), n.Namespace)
				default:
					names = append(names, t.RelativeName(n.Group, n.Name))
				}
			}
			slices.Sort(names)
			return cmp.Or(t.PrintList(c, g, slices.Compact(names), func(w io.Writer) { writeGraph(w, g) }), clientsMissing(g.Missing))
		},
	})
	t.Watchable(c)
	c.Flags().IntVar(&depth, "depth", 1, "2 and 3 add the callers of callers and the callees of callees")
	return c
}

func writeGraph(w io.Writer, g api.Graph) {
	cli.Printf(w, "%s: %d of %d instances healthy", serviceArgument(g.Group, g.Service), g.Healthy, g.Instances)
	if g.Disabled > 0 {
		cli.Printf(w, ", and %d drained or disabled", g.Disabled)
	}
	cli.Printf(w, "\n")
	writeNeighbors(w, g, g.Callers, "CALLER", "CALLS", "No client subscribes to it or polls it.")
	writeNeighbors(w, g, g.Callees, "CALLEE", "CALLED BY", "Its providers subscribe to no other service.")
	if g.Truncated {
		cli.Printf(w, "\nOnly the first %d in each direction are shown.\n", api.MaxNeighbors)
	}
}

func writeNeighbors(w io.Writer, g api.Graph, all []api.Neighbor, role, relation, none string) {
	if len(all) == 0 {
		cli.Printf(w, "\n%s\n", none)
		return
	}
	cli.Printf(w, "\n")
	neighborTable(g, role, relation).Write(w, false, all)
}

func neighborTable(g api.Graph, role, relation string) cli.Table[api.Neighbor] {
	return cli.Table[api.Neighbor]{
		{Header: role, Cell: func(n api.Neighbor) any { return neighborName(g, n) }},
		{Header: "KIND", Cell: func(n api.Neighbor) any { return n.Kind }},
		{Header: "HEALTHY", Cell: func(n api.Neighbor) any {
			if n.Kind != api.NeighborService {
				return "-"
			}
			return fmt.Sprintf("%d/%d", n.Healthy, n.Instances)
		}},
		{Header: relation, Cell: func(n api.Neighbor) any {
			return neighborName(g, api.Neighbor{Kind: api.NeighborService, Namespace: n.Of.Namespace, Group: n.Of.Group, Name: n.Of.Service})
		}},
		{Header: "CLIENTS", Cell: func(n api.Neighbor) any { return n.Clients }},
	}
}

func neighborName(g api.Graph, n api.Neighbor) string {
	switch {
	case n.Kind != api.NeighborService:
		return n.Name
	case n.Namespace != g.Namespace:
		return serviceArgument(n.Group, n.Name) + " in " + n.Namespace
	}
	return serviceArgument(n.Group, n.Name)
}
