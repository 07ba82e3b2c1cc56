package instance

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/selector"
	"rollcall/internal/admin"
	"rollcall/internal/text/selection"
	"rollcall/naming"
)

// deregistration is the JSON of instance deregister.
type deregistration struct {
	Result string `json:"result"`
	api.InstanceResults
}

func newDeregister(t *cli.Tool) *cobra.Command {
	i := naming.NewInstance("", 0)
	c := t.Command(cli.Spec{
		Name:  "deregister",
		Args:  []cli.Arg{t.ServiceArg(), t.AddressArg().Repeated().Optional()},
		Short: "Deregister instances of any kind",
		Long: `Deregister instances with their overrides: persistent ones, and ephemeral ones of HTTP and gRPC clients.
A living client may register its instance again; rollcall instance drain keeps it out of traffic.`,
		Example: `  rollcall instance deregister orders 10.0.0.7:8080
  rollcall instance deregister orders --selector zone=east --dry-run`,
		Options: cli.Yes,
		// Run, not Call: whether an invalid --ip is a usage error depends on the server.
		Run: func(c *cobra.Command, args []string) error {
			if err := checkAddressFlags(c, args[1:]); err != nil {
				return err
			}
			if c.Flags().Changed("ip") {
				if err := naming.CheckPort(i.Port); err != nil {
					return cli.Usage(err)
				}
				if err := naming.CheckIP(i.IP); err != nil {
					return deregisterStored(t, c, args[0], i, err)
				}
				args = append(args, cli.HostPort(i.IP, i.Port))
			}
			return deregisterSelected(t, c, args)
		},
	})
	addressFlags(c, &i)
	selector.SelectFlags(c)
	c.Flag("cluster").Usage += "; with --ip the default is " + naming.DefaultCluster
	return c
}

// deregisterSelected deregisters the instances of a command line.
func deregisterSelected(t *cli.Tool, c *cobra.Command, args []string) error {
	for _, text := range args[1:] {
		if _, err := selection.ParseInstance(text); err != nil { // a forgotten port must not remove a whole host
			return cli.WithUsage(c, err)
		}
	}
	s, err := selector.Selection(t, c, args)
	if err != nil {
		return err
	}
	if c.Flags().Changed("ip") {
		s.Filter.Cluster = cmp.Or(s.Filter.Cluster, naming.DefaultCluster)
	}
	cl, err := t.Client()
	if err != nil {
		return err
	}
	if err := confirmDeregistration(t, c, cl, s); err != nil {
		return err
	}
	results, err := cl.RemoveInstances(c.Context(), api.InstanceTarget{InstanceFilter: s.Filter, DryRun: s.DryRun})
	if err != nil && len(results.Items) == 0 { // otherwise printResults names the failures
		return err
	}
	return printDeregistered(t, c, s.Service, results)
}

// confirmDeregistration asks before a deregistration. Scripts need --yes only for a selector.
func confirmDeregistration(t *cli.Tool, c *cobra.Command, cl *admin.Client, s selector.Selected) error {
	switch {
	case s.DryRun:
		return nil
	case s.Filter.Selector == "":
		return t.ConfirmOnTerminal(c, "This deregisters "+strings.ReplaceAll(s.Filter.Address, ",", ", ")+" from "+s.Service.Grouped())
	}
	planned, err := cl.RemoveInstances(c.Context(), api.InstanceTarget{InstanceFilter: s.Filter, DryRun: true})
	if err != nil {
		return err
	}
	return t.ConfirmFirst(c, fmt.Sprintf("This deregisters %d of the instances of %s", len(planned.Items), s.Service.Grouped()))
}

func printDeregistered(t *cli.Tool, c *cobra.Command, svc naming.ServiceKey, results api.InstanceResults) error {
	verb := map[bool]string{false: "deregistered ", true: "would deregister "}[results.DryRun]
	var done []string
	living := false
	for _, r := range results.Items {
		if r.Error == nil {
			done, living = append(done, r.Address), living || r.Instance == nil || r.Instance.Ephemeral
		}
	}
	line := func(r api.InstanceResult) string { return verb + r.Address + " from " + svc.Grouped() }
	err := printResults(t, c, deregistration{line(api.InstanceResult{Address: strings.Join(done, ", ")}), results}, results, line)
	if living && !results.DryRun {
		cli.Printf(c.ErrOrStderr(), "warning: a living client may register its instance again, with its next heartbeat or connection; "+
			"rollcall instance drain keeps it out of traffic\n")
	}
	return err
}

// deregisterStored deregisters an instance whose ip is invalid, which stored data may have.
func deregisterStored(t *cli.Tool, c *cobra.Command, service string, i naming.Instance, invalid error) error {
	s, err := selector.InstanceFilter(t, c, []string{service})
	if err != nil {
		return err
	}
	i.Cluster = cmp.Or(s.Filter.Cluster, i.Cluster)
	cl, err := t.Client()
	if err != nil || s.DryRun || s.Filter.Selector != "" {
		return cli.Usage(invalid)
	}
	if err := cl.RemoveHTTPInstance(c.Context(), s.Service, i.Key()); err != nil {
		return cli.Usage(invalid)
	}
	return t.Confirm(c, "deregistered "+cli.HostPort(i.IP, i.Port)+" from "+s.Service.Grouped(), nil)
}
