package diagnose

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/netip"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/text/selection"
)

// maxChains is the number of instances up to which the table shows the steps of each.
const maxChains = 5

// Explain returns the command explain.
func Explain(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	var q api.ExplainQuery
	var meanings []api.ExplainQuery
	c := t.Top(cli.Spec{
		Name:  "explain",
		Args:  []cli.Arg{t.ServiceArg().Named("SERVICE|ADDRESS"), t.AddressArg().Optional()},
		Short: "Why is an instance unhealthy, out of traffic or gone? Which service has this address?",
		Reads: true,
		Long: `Say in one sentence why an instance is in traffic, unhealthy, out of traffic or removed, with time,
node and actor. The chain of facts follows; its first STOP is the answer.

A service alone explains its instances that are unhealthy, out of traffic, or were removed in the last
hour. An address alone is looked up in all services, also among removed instances; --namespace and
--group narrow that. With more than 5 instances only the sentences are shown; -o wide adds the chains.
Up to 20 refused registrations follow, with client and reason.

The exit code is 1 if the service or the address is unknown.`,
		Example: `  rollcall explain orders
  rollcall explain orders 10.0.0.7:8080 --client 10.0.0.9
  rollcall explain 10.0.0.7`,
		Options: cli.Output | cli.Scope,
		Check: func(c *cobra.Command, args []string) (err error) {
			meanings, err = explainMeanings(t, c, args, q)
			return err
		},
		Call: func(c *cobra.Command, cl *admin.Client, _ []string) error {
			all, err := explain(c.Context(), cl, meanings)
			if err != nil {
				return err
			}
			addresses := cli.NamesOf(all.Items, func(e api.Explanation) string { return e.Address })
			if err := t.PrintList(c, all, addresses, func(w io.Writer) { explanationLines(t, w, all) }); err != nil {
				return err
			}
			if len(all.Items) == 1 && all.Items[0].Reason == api.ReasonNeverRegistered {
				text := fmt.Sprintf("service %s has no instance %s", all.Items[0].Service, all.Items[0].Address)
				return &api.Error{Code: api.CodeNotFound, Text: text}
			}
			return nil
		},
	})
	c.Flags().StringVar(&q.Client, "client", "", "IP address or id of a caller: also explain what its list shows")
	c.Flags().StringVar(&q.Cluster, "cluster", "", "only instances of this cluster")
	return c
}

// explain asks the server. A single argument can be the name of a service or an address: it tries the
// likelier meaning first, and the other one if that is unknown.
func explain(ctx context.Context, cl *admin.Client, meanings []api.ExplainQuery) (all api.Explanations, err error) {
	for n, meaning := range meanings {
		found, failure := cl.Explain(ctx, meaning)
		if failure == nil {
			return found, nil
		}
		if n == 0 && !cli.HasCode(failure, api.CodeNotFound) {
			return all, failure
		}
		err = cmp.Or(err, failure)
	}
	return all, err
}

// explainMeanings returns the queries that the arguments can stand for, the likelier one first.
func explainMeanings(t *cli.Tool, c *cobra.Command, args []string, q api.ExplainQuery) ([]api.ExplainQuery, error) {
	if len(args) == 2 {
		q.Address = args[1]
	}
	if err := selection.CheckExplain(q); err != nil {
		return nil, cli.Usage(err)
	}
	var meanings []api.ExplainQuery
	svc, err := t.Service(args[0])
	if err == nil {
		named := q
		named.ServiceName = api.ServiceNameOf(svc)
		meanings = append(meanings, named)
	}
	a, invalid := selection.ParseAddress(args[0])
	if len(args) == 2 || invalid != nil {
		return meanings, err
	}
	q.Address = args[0]
	if t.NamesNamespace() {
		q.Namespace = t.Namespace
	}
	if c.Flags().Changed("group") {
		q.Group = t.Group
	}
	if _, err := netip.ParseAddr(a.IP); err == nil || a.Port != selection.AnyPort {
		return slices.Insert(meanings, 0, q), nil
	}
	return append(meanings, q), nil
}

func explanationLines(t *cli.Tool, w io.Writer, all api.Explanations) {
	chains := len(all.Items) <= maxChains || t.Wide()
	if len(all.Problems) > 0 {
		t.PrintProblems(w, all.Problems)
		cli.Printf(w, "\n")
	}
	if len(all.Items) != 1 || all.Items[0].Summary != all.Summary {
		cli.Printf(w, "%s\n", all.Summary)
	}
	for n, e := range all.Items {
		if e.Summary != all.Summary && (chains || n == 0) {
			cli.Printf(w, "\n")
		}
		cli.Printf(w, "%s\n", e.Summary)
		shown := 0
		for _, s := range e.Steps {
			if !chains || s.Text == "" {
				continue
			}
			shown++
			if s.Result == api.ResultStop {
				s.Result = strings.ToUpper(s.Result)
			}
			cli.Printf(w, "%2d %s\t%s\t%s\n", shown, s.Step, s.Result, s.Text)
		}
	}
	if len(all.Refused) > 0 {
		cli.Printf(w, "\n")
	}
	for _, p := range all.Refused {
		cli.Printf(w, "%s\n", p.Text)
	}
	if len(all.Missing) > 0 && (!chains || len(all.Items) == 0) {
		cli.Printf(w, "\nno answer from %s\n", strings.Join(all.Missing, ", "))
	}
}
