package diagnose

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/printable"
)

func Graph(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	var depth int
	c := &cobra.Command{
		Use:   "graph SERVICE",
		Short: "Show who calls a service, and what it calls",
		Long: `Show who calls a service, and what it calls.

A client that subscribes to a service or polls it counts as its caller. It is named after the service
that its connection publishes, else after its application, else after its address.`,
		Example:           "  rollcall graph orders\n  rollcall graph orders --depth 2",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: t.CompleteServices,
		RunE: func(c *cobra.Command, args []string) error {
			if depth < 1 || depth > api.MaxGraphDepth {
				return cli.Usagef("depth is %d: it must be from 1 to %d", depth, api.MaxGraphDepth)
			}
			cl, svc, err := clientForService(t, args[0])
			if err != nil {
				return err
			}
			g, err := cl.Graph(c.Context(), api.GraphQuery{ServiceName: svc, Depth: depth})
			if err != nil {
				return err
			}
			var names []string
			for _, n := range slices.Concat(g.Callers, g.Callees) {
				switch {
				case n.Kind != api.NeighborService: // the next command would take an application for a service
				case n.Namespace != g.Namespace && t.Output == "name":
					return cli.Usagef("-o name prints no namespaces, and %s is in the namespace %s: use -o json", printable.Text(n.Name), n.Namespace)
				default:
					names = append(names, t.RelativeName(n.Group, n.Name))
				}
			}
			slices.Sort(names)
			return cmp.Or(t.PrintList(c, g, slices.Compact(names), func(w io.Writer) { graphTables(w, g) }), clientsMissing(g.Missing))
		},
	}
	t.Flags(c)
	t.ReadFlags(c)
	t.ScopeFlags(c)
	t.Watchable(c)
	c.Flags().IntVar(&depth, "depth", 1, "2 and 3 add the callers of callers and the callees of callees")
	return c
}

func graphTables(w io.Writer, g api.Graph) {
	cli.Printf(w, "%s: %d of %d instances healthy", serviceArgument(g.Group, g.Service), g.Healthy, g.Instances)
	if g.Disabled > 0 {
		cli.Printf(w, ", and %d drained or disabled", g.Disabled)
	}
	cli.Printf(w, "\n")
	neighborTable(w, g, g.Callers, "CALLER", "CALLS", "No client subscribes to it or polls it.")
	neighborTable(w, g, g.Callees, "CALLEE", "CALLED BY", "No connection that publishes it uses a service.")
	if g.Truncated {
		cli.Printf(w, "\nOnly the first %d in each direction are shown.\n", api.MaxNeighbors)
	}
}

func neighborTable(w io.Writer, g api.Graph, all []api.Neighbor, role, relation, none string) {
	if len(all) == 0 {
		cli.Printf(w, "\n%s\n", none)
		return
	}
	cli.Printf(w, "\n%s\tKIND\tHEALTHY\t%s\tCLIENTS\n", role, relation)
	for _, n := range all {
		healthy := "-"
		if n.Kind == api.NeighborService {
			healthy = fmt.Sprintf("%d/%d", n.Healthy, n.Instances)
		}
		of := api.Neighbor{Kind: api.NeighborService, Namespace: n.Of.Namespace, Group: n.Of.Group, Name: n.Of.Service}
		cli.Printf(w, "%s\t%s\t%s\t%s\t%d\n", neighborName(g, n), n.Kind, healthy, neighborName(g, of), n.Clients)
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
