package instance

import (
	"io"
	"slices"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/selector"
	"rollcall/internal/admin"
)

// parallelServices is the number of services whose instances are read at the same time.
const parallelServices = 8

// listAllNamespaces lists the instances of all services that the caller may read, or of those with the selected name.
func listAllNamespaces(t *cli.Tool, c *cobra.Command, cl *admin.Client, s selector.Selected, healthy bool) error {
	q := api.ServicesQuery{Namespace: api.AllNamespaces, Group: s.Service.Group, Search: s.Service.Name}
	services, err := cl.FindServices(c.Context(), q, 0)
	if err != nil {
		return err
	}
	instances, missing := make([][]api.Instance, len(services.Items)), make([][]string, len(services.Items))
	calls, ctx := errgroup.WithContext(c.Context())
	calls.SetLimit(parallelServices)
	for n, row := range services.Items {
		otherService := s.Service.Name != "" && row.Service != s.Service.Name
		if row.Instances == 0 || otherService {
			continue
		}
		one := s
		one.Service, one.Filter.ServiceName = row.ServiceKey(), row.ServiceName
		calls.Go(func() error {
			list, err := readListing(ctx, cl, one, healthy, false)
			if cli.HasCode(err, api.CodeNotFound) { // it was removed meanwhile
				return nil
			}
			instances[n], missing[n] = list.Instances, list.missing
			return err
		})
	}
	if err := calls.Wait(); err != nil {
		return err
	}
	all := append([]api.Instance{}, slices.Concat(instances...)...)
	slices.SortStableFunc(all, func(a, b api.Instance) int { return a.ServiceKey().Compare(b.ServiceKey()) })
	if len(all) == 0 && !t.Structured() {
		cli.Printf(c.ErrOrStderr(), "note: no instance that you may read was found in %s\n", cli.ScopeText(q.Namespace, q.Group))
	}
	warnOfMissingHeartbeats(c, slices.Compact(slices.Sorted(slices.Values(slices.Concat(missing...)))))
	table := append(cli.Table[api.Instance]{
		{Header: "NAMESPACE", Cell: func(i api.Instance) any { return i.Namespace }},
		{Header: "SERVICE", Cell: func(i api.Instance) any { return t.RelativeName(i.Group, i.Service) }},
	}, stateTable()...)
	return t.Print(c.OutOrStdout(), map[string]any{"instances": all}, func(w io.Writer) { table.Write(w, t.Wide(), all) })
}
