package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/internal/selection"
	"rollcall/naming"
)

// deregistration is the JSON of instance deregister.
type deregistration struct {
	Result string `json:"result"`
	api.InstanceResults
}

func newInstanceDeregister(t *tool) *cobra.Command {
	i := naming.NewInstance("", 0)
	c := &cobra.Command{
		Use:   "deregister SERVICE [IP:PORT...]",
		Short: "Deregister instances of any kind",
		Long: `Deregister instances with their overrides: persistent ones, and ephemeral ones of HTTP and gRPC clients.
A living client may register its instance again; rollcall instance drain keeps it out of traffic.`,
		Example: `  rollcall instance deregister orders 10.0.0.7:8080
  rollcall instance deregister orders --selector zone=east --dry-run`,
		Args:              cobra.MinimumNArgs(1),
		ValidArgsFunction: t.completeAddresses,
		RunE: func(c *cobra.Command, args []string) error {
			if err := checkAddressFlags(c, args[1:]); err != nil {
				return err
			}
			if c.Flags().Changed("ip") {
				if err := naming.CheckPort(i.Port); err != nil {
					return usageError{err}
				}
				if err := naming.CheckIP(i.IP); err != nil {
					return t.deregisterStored(c, args[0], i, err)
				}
				args = append(args, hostPort(i.IP, i.Port))
			}
			return t.deregisterSelected(c, args, i)
		},
	}
	addressFlags(c, &i)
	selectFlags(c)
	c.Flag("cluster").Usage += "; with --ip the default is " + naming.DefaultCluster
	c.Flags().BoolVar(&i.Ephemeral, "ephemeral", true, ephemeralWarning)
	_ = c.Flags().MarkHidden("ephemeral") // MarkDeprecated would warn on standard output
	t.yesFlag(c)
	return c
}

// deregisterSelected deregisters the instances of a command line. i has the values of the flags.
func (t *tool) deregisterSelected(c *cobra.Command, args []string, i naming.Instance) error {
	for _, text := range args[1:] {
		a, err := selection.ParseInstance(text) // a forgotten port must not remove a whole host
		if err != nil {
			return withUsage(c, err)
		}
		if !c.Flags().Changed("ip") {
			i.IP, i.Port = a.IP, a.Port
		}
	}
	s, err := t.selection(c, args)
	if err != nil {
		return err
	}
	if s.filter.Cluster != "" || c.Flags().Changed("ip") {
		i.Cluster = cmp.Or(s.filter.Cluster, i.Cluster)
		s.filter.Cluster = i.Cluster
	}
	single := len(args) == 2 && s.filter.Selector == "" && !s.dryRun // earlier releases can do that
	if c.Flags().Changed("ephemeral") {
		if !single {
			return usagef("--ephemeral works only with one address: omit it")
		}
		c.PrintErrln("warning:", ephemeralWarning)
		return t.confirmDeregistered(c, s.service, i, deregisterKind(c.Context(), s.client, s.service, i))
	}
	if err := t.confirmDeregistration(c, s); err != nil {
		return err
	}
	results, err := s.client.RemoveInstances(c.Context(), api.InstanceTarget{InstanceFilter: s.filter, DryRun: s.dryRun})
	if client.LacksRoute(err) && single {
		return t.confirmDeregistered(c, s.service, i, s.client.Deregister(c.Context(), s.service, i.Key()))
	}
	if err != nil {
		return err
	}
	return t.printDeregistered(c, s.service, results)
}

// confirmDeregistration asks before a deregistration. Scripts need --yes only for a selector.
func (t *tool) confirmDeregistration(c *cobra.Command, s selected) error {
	switch {
	case s.dryRun:
		return nil
	case s.filter.Selector == "":
		return t.confirmOnTerminal(c, "This deregisters "+strings.ReplaceAll(s.filter.Address, ",", ", ")+" from "+s.service.Grouped())
	}
	planned, err := s.client.RemoveInstances(c.Context(), api.InstanceTarget{InstanceFilter: s.filter, DryRun: true})
	if err != nil {
		return err
	}
	return t.confirmFirst(c, fmt.Sprintf("This deregisters %d of the instances of %s", len(planned.Items), s.service.Grouped()))
}

func (t *tool) printDeregistered(c *cobra.Command, svc naming.ServiceKey, results api.InstanceResults) error {
	verb := map[bool]string{false: "deregistered ", true: "would deregister "}[results.DryRun]
	var done []string
	living := false
	for _, r := range results.Items {
		if r.Error == nil {
			done, living = append(done, r.Address), living || r.Instance == nil || r.Instance.Ephemeral
		}
	}
	line := func(r api.InstanceResult) string { return verb + r.Address + " from " + svc.Grouped() }
	err := t.printResults(c, deregistration{line(api.InstanceResult{Address: strings.Join(done, ", ")}), results}, results, line)
	if living && !results.DryRun {
		printf(c.ErrOrStderr(), "warning: a living client may register its instance again, with its next heartbeat or connection; rollcall instance drain keeps it out of traffic\n")
	}
	return err
}

func (t *tool) confirmDeregistered(c *cobra.Command, svc naming.ServiceKey, i naming.Instance, err error) error {
	if err != nil {
		return err
	}
	return t.confirm(c, "deregistered "+hostPort(i.IP, i.Port)+" from "+svc.Grouped(), nil)
}

// deregisterStored deregisters an instance whose ip is invalid: an earlier release may have stored it.
func (t *tool) deregisterStored(c *cobra.Command, service string, i naming.Instance, invalid error) error {
	s, err := t.instanceFilter(c, []string{service})
	if err != nil {
		return err
	}
	i.Cluster = cmp.Or(s.filter.Cluster, i.Cluster)
	if cl, err := t.client(); err != nil || s.dryRun || s.filter.Selector != "" || cl.Deregister(c.Context(), s.service, i.Key()) != nil {
		return usageError{invalid}
	}
	return t.confirmDeregistered(c, s.service, i, nil)
}

// deregisterKind deregisters an instance unless it is of another kind than i.Ephemeral names. The server
// can be Nacos, whose call succeeds without an instance.
func deregisterKind(ctx context.Context, cl *client.Admin, svc naming.ServiceKey, i naming.Instance) error {
	list, _ := cl.Instances(ctx, svc, i.Cluster, false) // the caller may have no right to read
	n := slices.IndexFunc(list.Hosts, func(h client.ListedInstance) bool { return h.IP == i.IP && h.Port == i.Port })
	switch {
	case n >= 0 && list.Hosts[n].Ephemeral != i.Ephemeral:
		return fmt.Errorf("%s has ephemeral=%t and stays: repeat the command without --ephemeral", hostPort(i.IP, i.Port), !i.Ephemeral)
	case n >= 0 && cl.Ready(ctx) != nil:
		return cl.DeregisterInstance(ctx, svc, i)
	}
	return cl.Deregister(ctx, svc, i.Key())
}
