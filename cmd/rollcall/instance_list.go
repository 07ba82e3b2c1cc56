package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
)

// instanceListing is the JSON of instance list. Hosts is the list that clients get, so it lacks disabled and drained instances.
type instanceListing struct {
	client.Listing
	Instances []api.Instance `json:"instances"`
}

func newInstanceList(t *tool) *cobra.Command {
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
		ValidArgsFunction: t.completeServices,
		RunE: func(c *cobra.Command, args []string) error {
			s, err := t.instanceFilter(c, args)
			if err != nil {
				return err
			}
			s.filter.Cluster, s.filter.State = clusterList(clusters), strings.ToLower(state)
			if err := checkFilter(s.filter); err != nil {
				return err
			}
			if s.client, err = t.client(); err != nil {
				return err
			}
			return t.listInstances(c, s, healthy)
		},
	}
	c.Flags().StringVar(&clusters, "clusters", "", "clusters, separated by commas; empty: all")
	c.Flags().BoolVar(&healthy, "healthy", false, "only instances that clients get as healthy")
	c.Flags().StringVar(&state, "state", "", "only instances in this state: "+strings.Join(api.InstanceStates(), ", "))
	_ = c.RegisterFlagCompletionFunc("state", cobra.FixedCompletions(api.InstanceStates(), cobra.ShellCompDirectiveNoFileComp))
	selectorFlag(c)
	t.consistentFlag(c)
	t.watchable(c, api.TopicService)
	return c
}

func (t *tool) listInstances(c *cobra.Command, s selected, healthy bool) error {
	narrowed := s.filter.State+s.filter.Selector != ""
	found, err := s.client.FindInstances(c.Context(), s.filter)
	if client.LacksRoute(err) && !narrowed {
		return t.listHosts(c, s, healthy)
	}
	if err != nil {
		empty := client.Listing{Name: s.service.Grouped(), Group: s.service.Group, Clusters: s.filter.Cluster, Hosts: []client.ListedInstance{}}
		return t.failWithEmpty(c, instanceListing{empty, []api.Instance{}}, err)
	}
	out := instanceListing{Instances: found.Items}
	if t.structured() || healthy {
		if out.Listing, err = s.client.Instances(c.Context(), s.service, s.filter.Cluster, healthy); err != nil {
			return err
		}
	}
	// Both lists keep only the instances that pass the filters of the other.
	hostKey := func(h client.ListedInstance) string { return h.Cluster + " " + hostPort(h.IP, h.Port) }
	key := func(i api.Instance) string { return i.Cluster + " " + i.Address }
	if healthy {
		out.Instances = keepAmong(out.Instances, key, namesOf(out.Hosts, hostKey))
	}
	if narrowed {
		out.Hosts = keepAmong(out.Hosts, hostKey, namesOf(out.Instances, key))
	}
	if len(out.Instances) == 0 && !t.structured() {
		filtered := map[bool]string{true: " that passes the filter"}[narrowed || healthy || s.filter.Cluster != ""]
		printf(c.ErrOrStderr(), "note: the service %s has no instance%s\n", s.service.Grouped(), filtered)
	}
	warnOfMissingHeartbeats(c, found.Missing)
	return t.printList(c, out, addressesOf(out.Instances), func(w io.Writer) { t.instanceStates(w, out.Instances) })
}

// keepAmong returns the items whose key is one of keys.
func keepAmong[T any](items []T, key func(T) string, keys []string) []T {
	slices.Sort(keys)
	return slices.DeleteFunc(items, func(item T) bool { _, found := slices.BinarySearch(keys, key(item)); return !found })
}

func addressesOf(list []api.Instance) []string {
	return namesOf(list, func(i api.Instance) string { return i.Address })
}

func warnOfMissingHeartbeats(c *cobra.Command, missing []string) {
	if len(missing) > 0 {
		printf(c.ErrOrStderr(), "warning: no answer from %s, so some times of heartbeats may be missing\n", strings.Join(missing, ", "))
	}
}

// listHosts lists the enabled instances at Nacos or an earlier release, which show no others.
func (t *tool) listHosts(c *cobra.Command, s selected, healthy bool) error {
	list, err := s.client.Instances(c.Context(), s.service, s.filter.Cluster, healthy)
	if err != nil {
		return err
	}
	what := "enabled instance of " + s.service.Grouped()
	if s.filter.Cluster != "" || healthy {
		what += " that passes --clusters and --healthy"
	}
	t.noteEmpty(c, len(list.Hosts), what)
	names := namesOf(list.Hosts, func(h client.ListedInstance) string { return hostPort(h.IP, h.Port) })
	return t.printList(c, list, names, func(w io.Writer) { instanceTable(w, list) })
}

// instanceStates writes the table of instances.
func (t *tool) instanceStates(w io.Writer, list []api.Instance) {
	printf(w, "ADDRESS\tCLUSTER\tSTATE\tTRAFFIC\tWEIGHT\tKIND\tAGE\t")
	if t.wide() {
		printf(w, "NODE\tCONNECTION\tHEARTBEAT\t")
	}
	printf(w, "METADATA\tREASON\n")
	for _, i := range list {
		printf(w, "%s\t%s\t%s\t%s\t%s\t%s\t%s\t", i.Address, i.Cluster, i.State, yesOrNo(i.InTraffic), weightText(i), instanceKind(i), ageOrDash(i.Registered))
		if t.wide() {
			printf(w, "%s\t%s\t%s\t", cmp.Or(i.Node, "-"), cmp.Or(i.Connection, "-"), ageOrDash(i.LastHeartbeat))
		}
		printf(w, "%s\t%s\n", cmp.Or(metadataText(i.Metadata), "-"), cmp.Or(i.Reason, "-"))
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
		printf(w, "%s\t%s\t%t\t%g\t%t\t%s\n", hostPort(i.IP, i.Port), i.Cluster, i.Healthy, i.Weight, i.Ephemeral, metadataText(i.Metadata))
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
