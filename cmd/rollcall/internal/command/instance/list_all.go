package instance

import (
	"context"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/selector"
	"rollcall/internal/admin"
	"rollcall/internal/protocol/namingform"
)

// listAllNamespaces lists the instances of all services that the caller may read, or of those with the selected name.
func listAllNamespaces(t *cli.Tool, c *cobra.Command, cl *admin.Client, s selector.Selected, healthy bool) error {
	read := func(use func([]api.Instance)) error {
		r := allReader{client: cl, selected: s, healthy: healthy, use: use}
		if err := r.read(c.Context()); err != nil {
			return err
		}
		if r.count == 0 && !t.Structured() {
			cli.Printf(c.ErrOrStderr(), "note: no instance that you may read was found in %s\n", cli.ScopeText(api.AllNamespaces, s.Service.Group))
		}
		warnOfMissingHeartbeats(c, slices.Compact(slices.Sorted(slices.Values(r.missing))))
		return nil
	}
	if t.Structured() {
		all := []api.Instance{}
		if err := read(func(page []api.Instance) { all = append(all, page...) }); err != nil {
			return err
		}
		return t.Encode(c.OutOrStdout(), map[string]any{"instances": all})
	}
	table := append(cli.Table[api.Instance]{
		{Header: "NAMESPACE", Cell: func(i api.Instance) any { return i.Namespace }},
		{Header: "SERVICE", Cell: func(i api.Instance) any { return t.RelativeName(i.Group, i.Service) }},
	}, stateTable()...)
	// A row takes a tenth of the memory of its instance, so only the rows are kept.
	return t.PrintTable(c.OutOrStdout(), func(w io.Writer) error {
		table.Write(w, t.Wide(), nil)
		return read(func(page []api.Instance) { table.WriteRows(w, t.Wide(), page) })
	})
}

// allReader passes the selected instances of all namespaces to a function, page by page and ordered by service.
type allReader struct {
	client   *admin.Client
	selected selector.Selected
	healthy  bool // only those that clients get as healthy
	use      func([]api.Instance)

	count   int
	missing []string // the nodes that have not answered

	listed   api.ServiceName // the service of hostKeys
	hostKeys map[string]bool
}

func (r *allReader) read(ctx context.Context) error {
	wanted := r.selected.Service
	if wanted.Name == "" {
		return r.readPages(ctx, api.ServiceName{Namespace: api.AllNamespaces, Group: wanted.Group})
	}
	services, err := r.client.FindServices(ctx, api.ServicesQuery{Namespace: api.AllNamespaces, Group: wanted.Group, Search: wanted.Name}, 0)
	if err != nil {
		return err
	}
	for _, row := range services.Items {
		if row.Instances == 0 || row.Service != wanted.Name {
			continue
		}
		err := r.readPages(ctx, row.ServiceName)
		if removed := cli.HasCode(err, api.CodeNotFound); err != nil && !removed {
			return err
		}
	}
	return nil
}

func (r *allReader) readPages(ctx context.Context, name api.ServiceName) error {
	filter := r.selected.Filter
	filter.ServiceName = name
	for page, err := range r.client.InstancePages(ctx, filter) {
		if err == nil && r.healthy {
			page.Items, err = r.keepHealthy(ctx, page.Items)
		}
		if err != nil {
			return err
		}
		r.count, r.missing = r.count+len(page.Items), append(r.missing, page.Missing...)
		r.use(page.Items)
	}
	return nil
}

// keepHealthy returns the instances that clients get as healthy. For an unhealthy one that depends on the protection
// of the selected clusters, which only the list of its service shows.
func (r *allReader) keepHealthy(ctx context.Context, page []api.Instance) (kept []api.Instance, _ error) {
	for _, i := range page {
		if i.Enabled && !i.Health.Healthy && r.listed != i.ServiceName {
			list, err := r.client.Instances(ctx, i.ServiceKey(), r.selected.Filter.Cluster, true)
			if err != nil {
				return nil, err
			}
			r.listed, r.hostKeys = i.ServiceName, keysOf(list.Hosts)
		}
		if i.Enabled && (i.Health.Healthy || r.hostKeys[instanceKey(i)]) {
			kept = append(kept, i)
		}
	}
	return kept, nil
}

func keysOf(hosts []namingform.ListedInstance) map[string]bool {
	keys := make(map[string]bool, len(hosts))
	for _, h := range hosts {
		keys[hostKey(h)] = true
	}
	return keys
}
