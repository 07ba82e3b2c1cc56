package service

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/input"
	"rollcall/internal/admin"
	"rollcall/naming"
)

// maxNames limits the field Services of a [listing].
const maxNames = 1000

// lister is the command service list with its options.
type lister struct {
	*cli.Tool
	search, state, sort string
}

// listing is the result of service list.
type listing struct {
	// Count and Services are about one group, the default one without --group.
	Count    int      `json:"count"`
	Services []string `json:"services"`

	Items   []api.ServiceRow   `json:"items"`
	Total   int                `json:"total"`
	Counts  *api.ServiceCounts `json:"counts,omitempty"` // nil: the server has only the lists of Nacos
	Missing []string           `json:"missing,omitempty"`
	Partial bool               `json:"partial,omitempty"`

	groups    []string // of the namespace, if the server lists them
	namesOnly bool     // the items have no counts
}

func newList(t *cli.Tool) *cobra.Command {
	l := &lister{Tool: t}
	var q api.ServicesQuery
	c := t.Command(cli.Spec{
		Name:  "list",
		Short: "List services with their health, or find those of an IP address",
		Long: "List the services of a namespace with their healthy instances and subscribers: " +
			"those of all groups, unless --group is given.",
		Example: `  rollcall service list --state unhealthy --sort unhealthy
  rollcall service list --search 10.0.7.4 --all-namespaces`,
		Check: func(c *cobra.Command, _ []string) (err error) {
			q, err = l.query(c)
			return err
		},
		Call: func(c *cobra.Command, cl *admin.Client, _ []string) error { return l.run(c, cl, q) },
	})
	f := c.Flags()
	f.StringVar(&l.search, "search", "",
		"only services with this part of a name, with an instance at this IP or IP:PORT, or with this key=value in metadata")
	cli.StringFlag(f, input.Word, &l.state, "state", "", "only services in this state: "+strings.Join(api.ServiceStates(), ", "))
	cli.StringFlag(f, input.Word, &l.sort, "sort", api.SortName, "order: "+strings.Join(api.ServiceSorts(), ", "))
	for name, values := range map[string][]string{"state": api.ServiceStates(), "sort": api.ServiceSorts()} {
		cli.CompleteFlag(c, name, cli.Words(values...))
	}
	t.AllNamespacesFlag(c)
	t.ConsistentFlag(c)
	t.Watchable(c, "services")
	return c
}

// query validates the options.
func (l *lister) query(c *cobra.Command) (api.ServicesQuery, error) {
	q := api.ServicesQuery{Namespace: l.ListedNamespace(), Search: l.search, State: l.state, Sort: l.sort}
	if c.Flags().Changed("group") || l.Group != naming.DefaultGroup {
		q.Group = cmp.Or(l.Group, naming.DefaultGroup)
	}
	switch {
	case c.Flags().Changed("search") && strings.TrimSpace(l.search) == "":
		return q, cli.Usagef("search is %q: it must be a part of a name, an IP, an IP:PORT or key=value", l.search)
	case c.Flags().Changed("state") && !slices.Contains(api.ServiceStates(), l.state):
		return q, cli.Usagef("state is %q: it must be one of %s", l.state, strings.Join(api.ServiceStates(), ", "))
	case !slices.Contains(api.ServiceSorts(), l.sort):
		return q, cli.Usagef("sort is %q: it must be one of %s", l.sort, strings.Join(api.ServiceSorts(), ", "))
	}
	return q, nil
}

func (l *lister) run(c *cobra.Command, cl *admin.Client, q api.ServicesQuery) error {
	list, err := l.fetch(c.Context(), cl, q)
	if errors.Is(err, admin.ErrNotRollcall) {
		list, err = l.fetchFromNacos(c.Context(), cl, q)
	}
	if err != nil {
		return l.FailWithEmpty(c, listing{Services: []string{}, Items: []api.ServiceRow{}}, err)
	}
	cli.WarnOfMissing(c, list.Missing, "the subscribers there are not counted")
	if list.Total == 0 && list.Partial {
		cli.NotePartial(c)
	} else if list.Total == 0 && !l.Structured() {
		cli.Printf(c.ErrOrStderr(), "note: %s\n", whyNoServices(q, list.groups))
	}
	names := cli.NamesOf(list.Items, func(row api.ServiceRow) string { return l.RelativeName(row.Group, row.Service) })
	return l.PrintList(c, list, names, func(w io.Writer) { l.table(&list).Write(w, l.Wide(), list.Items) })
}

func (l *lister) fetch(ctx context.Context, cl *admin.Client, q api.ServicesQuery) (listing, error) {
	found, err := cl.FindServices(ctx, q, 0)
	list := listing{Items: found.Items, Total: found.Total, Counts: new(found.Counts), Missing: found.Missing, groups: found.Groups}
	list.Partial = found.Partial
	if err != nil || !l.Structured() {
		return list, err
	}
	if q.Group == "" && !slices.Equal(found.Groups, []string{naming.DefaultGroup}) {
		q.Group = naming.DefaultGroup
		found, err = cl.FindServices(ctx, q, maxNames)
		if refused, ok := errors.AsType[*api.Error](err); ok && refused.Code == api.CodeForbidden { // the caller reads only other groups
			err = nil
		}
	}
	first := found.Items[:min(len(found.Items), maxNames)]
	list.Count, list.Services = found.Total, cli.NamesOf(first, func(row api.ServiceRow) string { return row.Service })
	return list, err
}

// fetchFromNacos reads the lists that Nacos has.
func (l *lister) fetchFromNacos(ctx context.Context, cl *admin.Client, q api.ServicesQuery) (list listing, err error) {
	group := cmp.Or(q.Group, naming.DefaultGroup)
	names, count, err := cl.Services(ctx, l.Namespace, group, 1, maxNames)
	if err != nil {
		return list, err
	}
	if q.Search != "" || q.State != "" || q.Sort != api.SortName || l.AllNamespaces {
		return list, errors.New("this server is Nacos, which lacks --search, --state, --sort and --all-namespaces: " +
			"leave them out")
	}
	list.Count, list.Services = count, append([]string{}, names...)
	if list.Items, err = cl.NacosServices(ctx, q.Namespace); err != nil { // the catalog may be turned off, or need other permissions
		if names, _, err = cl.Services(ctx, l.Namespace, group, 1, max(count, 1)); err != nil {
			return list, err
		}
		list.Items, list.namesOnly = []api.ServiceRow{}, true
		for _, name := range names {
			list.Items = append(list.Items, api.ServiceRow{
				ServiceName: api.ServiceName{Namespace: q.Namespace, Group: group, Service: name}, States: []string{},
			})
		}
	}
	if len(list.Items) == 0 && !list.namesOnly && q.Namespace != naming.DefaultNamespace {
		if ids, err := cl.NacosNamespaces(ctx); err == nil && !slices.Contains(ids, q.Namespace) {
			return list, &api.Error{
				Code: api.CodeNotFound, Text: "namespace " + q.Namespace + " has no services and was not created",
				Hint: "the created namespaces are " + strings.Join(ids, ", "),
			}
		}
	}
	list.Items = slices.DeleteFunc(list.Items, func(row api.ServiceRow) bool { return q.Group != "" && row.Group != q.Group })
	slices.SortFunc(list.Items, func(a, b api.ServiceRow) int {
		return cmp.Or(strings.Compare(a.Group, b.Group), strings.Compare(a.Service, b.Service))
	})
	list.Total = len(list.Items)
	return list, nil
}

// whyNoServices explains an empty list.
func whyNoServices(q api.ServicesQuery, groups []string) string {
	text := "the namespace " + q.Namespace + " has no service"
	if q.Namespace == api.AllNamespaces {
		text = "no namespace has a service"
	}
	if q.Group != "" {
		text += " in the group " + q.Group
	}
	if q.State != "" {
		text += " in the state " + q.State
	}
	if q.Search != "" {
		text += " that matches " + q.Search
	}
	switch {
	case q.Group != "" && len(groups) > 0 && !slices.Contains(groups, q.Group):
		text += "; its groups are " + strings.Join(groups, ", ")
	case q.Namespace != api.AllNamespaces && q.State == "":
		text += "; --all-namespaces looks in the others too"
	}
	return text
}

func (l *lister) table(list *listing) cli.Table[api.ServiceRow] {
	counted := list.Counts != nil
	return cli.Table[api.ServiceRow]{
		{Header: "NAMESPACE", Wide: !l.AllNamespaces, Cell: func(s api.ServiceRow) any { return s.Namespace }},
		{Header: "SERVICE", Cell: func(s api.ServiceRow) any { return s.Service }},
		{Header: "GROUP", Cell: func(s api.ServiceRow) any { return s.Group }},
		{Header: "HEALTHY", Cell: func(s api.ServiceRow) any {
			return dashUnless(!list.namesOnly, fmt.Sprintf("%d/%d", s.Healthy, s.Instances))
		}},
		{Header: "SUBSCRIBERS", Cell: func(s api.ServiceRow) any { return dashUnless(counted, s.Subscribers) }},
		{Header: "STATE", Cell: func(s api.ServiceRow) any { return dashUnless(counted, stateOf(s)) }},
		{Header: "CHANGED", Cell: func(s api.ServiceRow) any { return cli.Elapsed(s.Changed) }},
		{Header: "DISABLED", Wide: true, Cell: func(s api.ServiceRow) any { return dashUnless(counted, s.Disabled) }},
		{Header: "IN-TRAFFIC", Wide: true, Cell: func(s api.ServiceRow) any {
			if s.InTraffic == nil {
				return "-"
			}
			return *s.InTraffic
		}},
	}
}

func dashUnless(known bool, value any) any {
	if !known {
		return "-"
	}
	return value
}

// stateOf returns the states of a service, after its lost and restarting instances.
func stateOf(s api.ServiceRow) string {
	var words []string
	for _, p := range s.Problems {
		if p.Code == api.ProblemInstancesLost || p.Code == api.ProblemInstancesRestarting {
			words = append(words, string(p.Code))
		}
	}
	return cmp.Or(strings.Join(append(words, s.States...), ","), "ok")
}
