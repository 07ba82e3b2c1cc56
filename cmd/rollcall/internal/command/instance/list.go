package instance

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
	"rollcall/cmd/rollcall/internal/selector"
	"rollcall/internal/admin"
	"rollcall/internal/protocol/namingform"
)

// listing is the JSON of instance list. Hosts is the list that clients get, so it lacks disabled and drained instances.
type listing struct {
	namingform.Listing
	Instances []api.Instance `json:"instances"`

	missing []string // the nodes that have not answered
}

func newList(t *cli.Tool) *cobra.Command {
	var clusters, state string
	var healthy bool
	var s selector.Selected
	c := t.Command(cli.Spec{
		Name:  "list",
		Args:  []cli.Arg{t.ServiceArg().Optional()},
		Short: "List the instances of a service with their states, also disabled and drained ones",
		Long: `List the instances of a service with their states, also disabled and drained ones.
In JSON, "instances" has all of them, and "hosts" only those that clients get.
The kind "copy" marks an instance that is registered at another registry, and that rollcall link has copied.

With --all-namespaces, SERVICE is optional, and JSON has only "instances".`,
		Example: `  rollcall instance list orders
  rollcall instance list orders --state unhealthy --selector zone=east -o wide
  rollcall instance list -A --state drained`,
		Check: func(c *cobra.Command, args []string) (err error) {
			if s, err = listedService(t, c, args); err != nil {
				return err
			}
			s.Filter.Cluster, s.Filter.State = clusters, state
			return selector.CheckFilter(s.Filter)
		},
		Call: func(c *cobra.Command, cl *admin.Client, _ []string) error {
			if t.AllNamespaces {
				return listAllNamespaces(t, c, cl, s, healthy)
			}
			return listInstances(t, c, cl, s, healthy)
		},
	})
	clustersFlag(c, &clusters)
	c.Flags().BoolVar(&healthy, "healthy", false, "only instances that clients get as healthy")
	cli.StringFlag(c.Flags(), input.Word, &state, "state", "", "only instances in this state: "+strings.Join(api.InstanceStates(), ", "))
	cli.CompleteFlag(c, "state", cli.Words(api.InstanceStates()...))
	selector.MetadataFlag(c)
	t.AllNamespacesFlag(c)
	t.ConsistentFlag(c)
	t.Watchable(c, api.TopicService)
	return c
}

// listedService reads the argument and the selector. Without SERVICE the key has no name, and a group only with --group.
func listedService(t *cli.Tool, c *cobra.Command, args []string) (s selector.Selected, err error) {
	switch {
	case len(args) == 1:
		return selector.InstanceFilter(t, c, args)
	case !t.AllNamespaces:
		return s, cli.WithUsage(c, errors.New("SERVICE is missing: name one, or add --all-namespaces"))
	}
	s, err = selector.InstanceFilter(t, c, []string{"any"})
	s.Service.Name = ""
	if !t.Given("group") {
		s.Service.Group = ""
	}
	return s, err
}

func isNarrowed(s selector.Selected) bool { return s.Filter.State+s.Filter.Selector != "" }

func listInstances(t *cli.Tool, c *cobra.Command, cl *admin.Client, s selector.Selected, healthy bool) error {
	out, err := readListing(c.Context(), cl, s, healthy, t.Structured())
	if err != nil {
		empty := namingform.Listing{Name: s.Service.Grouped(), Group: s.Service.Group, Clusters: s.Filter.Cluster, Hosts: []namingform.ListedInstance{}}
		return t.FailWithEmpty(c, listing{Listing: empty, Instances: []api.Instance{}}, err)
	}
	if len(out.Instances) == 0 && !t.Structured() {
		filtered := map[bool]string{true: " that passes the filter"}[isNarrowed(s) || healthy || s.Filter.Cluster != ""]
		cli.Printf(c.ErrOrStderr(), "note: the service %s has no instance%s\n", s.Service.Grouped(), filtered)
	}
	warnOfMissingHeartbeats(c, out.missing)
	return t.PrintList(c, out, addressesOf(out.Instances), func(w io.Writer) { stateTable().Write(w, t.Wide(), out.Instances) })
}

// readListing reads the selected instances of one service, and with hosts also the list that clients get.
func readListing(ctx context.Context, cl *admin.Client, s selector.Selected, healthy, hosts bool) (listing, error) {
	found, err := cl.FindInstances(ctx, s.Filter)
	if err != nil {
		return listing{}, err
	}
	out := listing{Instances: found.Items, missing: found.Missing}
	if hosts || healthy {
		if out.Listing, err = cl.Instances(ctx, s.Service, s.Filter.Cluster, healthy); err != nil {
			return listing{}, err
		}
	}
	// Both lists keep only the instances that pass the filters of the other.
	if healthy {
		out.Instances = keepAmong(out.Instances, instanceKey, cli.NamesOf(out.Hosts, hostKey))
	}
	if isNarrowed(s) {
		out.Hosts = keepAmong(out.Hosts, hostKey, cli.NamesOf(out.Instances, instanceKey))
	}
	return out, nil
}

func hostKey(h namingform.ListedInstance) string { return h.Cluster + " " + hostAddress(h) }

func instanceKey(i api.Instance) string { return i.Cluster + " " + i.Address }

// keepAmong returns the items whose key is one of keys.
func keepAmong[T any](items []T, key func(T) string, keys []string) []T {
	slices.Sort(keys)
	return slices.DeleteFunc(items, func(item T) bool { _, found := slices.BinarySearch(keys, key(item)); return !found })
}

func addressesOf(list []api.Instance) []string {
	return cli.NamesOf(list, func(i api.Instance) string { return i.Address })
}

func warnOfMissingHeartbeats(c *cobra.Command, missing []string) {
	cli.WarnOfMissing(c, missing, "some times of heartbeats may be missing")
}

func stateTable() cli.Table[api.Instance] {
	return cli.Table[api.Instance]{
		{Header: "ADDRESS", Cell: func(i api.Instance) any { return i.Address }},
		{Header: "CLUSTER", Cell: func(i api.Instance) any { return i.Cluster }},
		{Header: "STATE", Cell: func(i api.Instance) any { return i.State }},
		{Header: "TRAFFIC", Cell: func(i api.Instance) any { return yesOrNo(i.InTraffic) }},
		{Header: "WEIGHT", Cell: func(i api.Instance) any { return weightText(i) }},
		{Header: "KIND", Cell: func(i api.Instance) any { return kindOf(i) }},
		{Header: "AGE", Cell: func(i api.Instance) any { return cli.Elapsed(i.Registered) }},
		{Header: "NODE", Wide: true, Cell: func(i api.Instance) any { return cmp.Or(i.Node, "-") }},
		{Header: "CONNECTION", Wide: true, Cell: func(i api.Instance) any { return cmp.Or(i.Connection, "-") }},
		{Header: "HEARTBEAT", Wide: true, Cell: func(i api.Instance) any { return cli.Elapsed(i.LastHeartbeat) }},
		{Header: "METADATA", Cell: func(i api.Instance) any { return cmp.Or(selector.MetadataText(i.Metadata), "-") }},
		{Header: "REASON", Cell: func(i api.Instance) any { return cmp.Or(i.Reason, "-") }},
	}
}

func yesOrNo(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}

func kindOf(i api.Instance) string {
	switch {
	case i.CopiedFrom != "":
		return "copy from " + i.CopiedFrom
	case i.Copy:
		return "copy"
	case i.Ephemeral:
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

// printHosts prints a list as clients get it.
func printHosts(t *cli.Tool, c *cobra.Command, list namingform.Listing) error {
	return t.PrintList(c, list, cli.NamesOf(list.Hosts, hostAddress), func(w io.Writer) {
		hostTable().Write(w, t.Wide(), list.Hosts)
		if list.ReachedProtection {
			cli.Printf(w, "(protection: too few are healthy, so all are shown as healthy)\n")
		}
	})
}

func hostAddress(h namingform.ListedInstance) string { return cli.HostPort(h.IP, h.Port) }

func hostTable() cli.Table[namingform.ListedInstance] {
	return cli.Table[namingform.ListedInstance]{
		{Header: "ADDRESS", Cell: func(h namingform.ListedInstance) any { return hostAddress(h) }},
		{Header: "CLUSTER", Cell: func(h namingform.ListedInstance) any { return h.Cluster }},
		{Header: "HEALTHY", Cell: func(h namingform.ListedInstance) any { return h.Healthy }},
		{Header: "WEIGHT", Cell: func(h namingform.ListedInstance) any { return h.Weight }},
		{Header: "EPHEMERAL", Cell: func(h namingform.ListedInstance) any { return h.Ephemeral }},
		{Header: "METADATA", Cell: func(h namingform.ListedInstance) any { return selector.MetadataText(h.Metadata) }},
	}
}

func clustersFlag(c *cobra.Command, into *string) {
	cli.StringFlag(c.Flags(), input.List, into, "clusters", "", "clusters, separated by commas; empty: all")
}
