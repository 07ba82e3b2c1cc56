package instance

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/selector"
)

// instanceListing is the JSON of instance list. Hosts is the list that clients get, so it lacks disabled and drained instances.
type instanceListing struct {
	client.Listing
	Instances []api.Instance `json:"instances"`
}

func newInstanceList(t *cli.Tool) *cobra.Command {
	var clusters, state string
	var healthy bool
	c := &cobra.Command{
		Use:   "list SERVICE",
		Short: "List the instances of a service with their states, also disabled and drained ones",
		Long: `List the instances of a service with their states, also disabled and drained ones.
In JSON, "instances" has all of them, and "hosts" only those that clients get.`,
		Example: `  rollcall instance list orders
  rollcall instance list orders --state unhealthy --selector zone=east -o wide`,
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: t.CompleteServices,
		RunE: func(c *cobra.Command, args []string) error {
			s, err := selector.InstanceFilter(t, c, args)
			if err != nil {
				return err
			}
			s.Filter.Cluster, s.Filter.State = clusterList(clusters), strings.ToLower(state)
			if err := selector.CheckFilter(s.Filter); err != nil {
				return err
			}
			if s.Client, err = t.Client(); err != nil {
				return err
			}
			return listInstances(t, c, s, healthy)
		},
	}
	c.Flags().StringVar(&clusters, "clusters", "", "clusters, separated by commas; empty: all")
	c.Flags().BoolVar(&healthy, "healthy", false, "only instances that clients get as healthy")
	c.Flags().StringVar(&state, "state", "", "only instances in this state: "+strings.Join(api.InstanceStates(), ", "))
	_ = c.RegisterFlagCompletionFunc("state", cobra.FixedCompletions(api.InstanceStates(), cobra.ShellCompDirectiveNoFileComp))
	selector.SelectorFlag(c)
	t.ConsistentFlag(c)
	t.Watchable(c, api.TopicService)
	return c
}

func listInstances(t *cli.Tool, c *cobra.Command, s selector.Selected, healthy bool) error {
	narrowed := s.Filter.State+s.Filter.Selector != ""
	found, err := s.Client.FindInstances(c.Context(), s.Filter)
	if client.LacksRoute(err) && !narrowed {
		return listHosts(t, c, s, healthy)
	}
	if err != nil {
		empty := client.Listing{Name: s.Service.Grouped(), Group: s.Service.Group, Clusters: s.Filter.Cluster, Hosts: []client.ListedInstance{}}
		return t.FailWithEmpty(c, instanceListing{empty, []api.Instance{}}, err)
	}
	out := instanceListing{Instances: found.Items}
	if t.Structured() || healthy {
		if out.Listing, err = s.Client.Instances(c.Context(), s.Service, s.Filter.Cluster, healthy); err != nil {
			return err
		}
	}
	// Both lists keep only the instances that pass the filters of the other.
	hostKey := func(h client.ListedInstance) string { return h.Cluster + " " + cli.HostPort(h.IP, h.Port) }
	key := func(i api.Instance) string { return i.Cluster + " " + i.Address }
	if healthy {
		out.Instances = keepAmong(out.Instances, key, cli.NamesOf(out.Hosts, hostKey))
	}
	if narrowed {
		out.Hosts = keepAmong(out.Hosts, hostKey, cli.NamesOf(out.Instances, key))
	}
	if len(out.Instances) == 0 && !t.Structured() {
		filtered := map[bool]string{true: " that passes the filter"}[narrowed || healthy || s.Filter.Cluster != ""]
		cli.Printf(c.ErrOrStderr(), "note: the service %s has no instance%s\n", s.Service.Grouped(), filtered)
	}
	warnOfMissingHeartbeats(c, found.Missing)
	return t.PrintList(c, out, addressesOf(out.Instances), func(w io.Writer) { instanceStates(t, w, out.Instances) })
}

// keepAmong returns the items whose key is one of keys.
func keepAmong[T any](items []T, key func(T) string, keys []string) []T {
	slices.Sort(keys)
	return slices.DeleteFunc(items, func(item T) bool { _, found := slices.BinarySearch(keys, key(item)); return !found })
}

func addressesOf(list []api.Instance) []string {
	return cli.NamesOf(list, func(i api.Instance) string { return i.Address })
}

func warnOfMissingHeartbeats(c *cobra.Command, missing []string) {
	if len(missing) > 0 {
		cli.Printf(c.ErrOrStderr(), "warning: no answer from %s, so some times of heartbeats may be missing\n", strings.Join(missing, ", "))
	}
}

// listHosts lists the enabled instances at Nacos or an earlier release, which show no others.
func listHosts(t *cli.Tool, c *cobra.Command, s selector.Selected, healthy bool) error {
	list, err := s.Client.Instances(c.Context(), s.Service, s.Filter.Cluster, healthy)
	if err != nil {
		return err
	}
	what := "enabled instance of " + s.Service.Grouped()
	if s.Filter.Cluster != "" || healthy {
		what += " that passes --clusters and --healthy"
	}
	t.NoteEmpty(c, len(list.Hosts), what)
	names := cli.NamesOf(list.Hosts, func(h client.ListedInstance) string { return cli.HostPort(h.IP, h.Port) })
	return t.PrintList(c, list, names, func(w io.Writer) { instanceTable(w, list) })
}

// instanceStates writes the table of instances.
func instanceStates(t *cli.Tool, w io.Writer, list []api.Instance) {
	cli.Printf(w, "ADDRESS\tCLUSTER\tSTATE\tTRAFFIC\tWEIGHT\tKIND\tAGE\t")
	if t.Wide() {
		cli.Printf(w, "NODE\tCONNECTION\tHEARTBEAT\t")
	}
	cli.Printf(w, "METADATA\tREASON\n")
	for _, i := range list {
		cli.Printf(w, "%s\t%s\t%s\t%s\t%s\t%s\t%s\t", i.Address, i.Cluster, i.State, yesOrNo(i.InTraffic), weightText(i), instanceKind(i), cli.AgeOrDash(i.Registered))
		if t.Wide() {
			cli.Printf(w, "%s\t%s\t%s\t", cmp.Or(i.Node, "-"), cmp.Or(i.Connection, "-"), cli.AgeOrDash(i.LastHeartbeat))
		}
		cli.Printf(w, "%s\t%s\n", cmp.Or(selector.MetadataText(i.Metadata), "-"), cmp.Or(i.Reason, "-"))
	}
}

func yesOrNo(b bool) string { return map[bool]string{true: "yes", false: "no"}[b] }

func instanceKind(i api.Instance) string {
	if i.Ephemeral {
		return api.ServiceEphemeral
	}
	return api.ServicePersistent
}

// weightText marks a weight that an operator has set with an asterisk.
func weightText(i api.Instance) string {
	if i.Weight != i.Published.Weight {
		return fmt.Sprintf("%g*", i.Weight)
	}
	return fmt.Sprintf("%g", i.Weight)
}

// instanceTable writes a list as clients get it.
func instanceTable(w io.Writer, s client.Listing) {
	_, _ = fmt.Fprintln(w, "ADDRESS\tCLUSTER\tHEALTHY\tWEIGHT\tEPHEMERAL\tMETADATA")
	for _, i := range s.Hosts {
		cli.Printf(w, "%s\t%s\t%t\t%g\t%t\t%s\n", cli.HostPort(i.IP, i.Port), i.Cluster, i.Healthy, i.Weight, i.Ephemeral, selector.MetadataText(i.Metadata))
	}
	if s.ReachedProtection {
		_, _ = fmt.Fprintln(w, "(protection: too few are healthy, so all are shown as healthy)")
	}
}

// clusterList returns the value of --clusters without blanks around its names.
func clusterList(text string) string {
	names := strings.Split(text, ",")
	for n := range names {
		names[n] = strings.TrimSpace(names[n])
	}
	return strings.Join(slices.DeleteFunc(names, func(name string) bool { return name == "" }), ",")
}
