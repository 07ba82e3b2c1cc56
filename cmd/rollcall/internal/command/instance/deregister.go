package instance

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/selector"
	"rollcall/internal/text/selection"
	"rollcall/naming"
)

// ephemeralWarning is for `instance deregister --ephemeral`.
const ephemeralWarning = "--ephemeral is deprecated: without it, `rollcall instance deregister` finds an instance of either kind, " +
	"and fails if there is none"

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
			return deregisterSelected(t, c, args, i)
		},
	})
	addressFlags(c, &i)
	selector.SelectFlags(c)
	c.Flag("cluster").Usage += "; with --ip the default is " + naming.DefaultCluster
	c.Flags().BoolVar(&i.Ephemeral, "ephemeral", true, ephemeralWarning)
	_ = c.Flags().MarkHidden("ephemeral") // MarkDeprecated would warn on standard output
	return c
}

// deregisterSelected deregisters the instances of a command line. i has the values of the flags.
func deregisterSelected(t *cli.Tool, c *cobra.Command, args []string, i naming.Instance) error {
	for _, text := range args[1:] {
		a, err := selection.ParseInstance(text) // a forgotten port must not remove a whole host
		if err != nil {
			return cli.WithUsage(c, err)
		}
		if !c.Flags().Changed("ip") {
			i.IP, i.Port = a.IP, a.Port
		}
	}
	s, err := selector.Selection(t, c, args)
	if err != nil {
		return err
	}
	if s.Filter.Cluster != "" || c.Flags().Changed("ip") {
		i.Cluster = cmp.Or(s.Filter.Cluster, i.Cluster)
		s.Filter.Cluster = i.Cluster
	}
	single := len(args) == 2 && s.Filter.Selector == "" && !s.DryRun // legacy nodes can do that
	if c.Flags().Changed("ephemeral") && !single {
		return cli.Usagef("--ephemeral works only with one address: omit it")
	}
	cl, err := t.Client()
	if err != nil {
		return err
	}
	if c.Flags().Changed("ephemeral") {
		c.PrintErrln("warning:", ephemeralWarning)
		return confirmDeregistered(t, c, s.Service, i, deregisterKind(c.Context(), cl, s.Service, i))
	}
	if err := confirmDeregistration(t, c, cl, s); err != nil {
		return err
	}
	results, err := cl.RemoveInstances(c.Context(), api.InstanceTarget{InstanceFilter: s.Filter, DryRun: s.DryRun})
	if client.LacksRoute(err) && single {
		return confirmDeregistered(t, c, s.Service, i, deregisterHTTP(c.Context(), cl, s.Service, i))
	}
	if err != nil {
		return err
	}
	return printDeregistered(t, c, s.Service, results)
}

// confirmDeregistration asks before a deregistration. Scripts need --yes only for a selector.
func confirmDeregistration(t *cli.Tool, c *cobra.Command, cl *client.Admin, s selector.Selected) error {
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

func confirmDeregistered(t *cli.Tool, c *cobra.Command, svc naming.ServiceKey, i naming.Instance, err error) error {
	if err != nil {
		return err
	}
	return t.Confirm(c, "deregistered "+cli.HostPort(i.IP, i.Port)+" from "+svc.Grouped(), nil)
}

// deregisterStored deregisters an instance whose ip is invalid: an older release may have stored it.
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
	if err := deregisterHTTP(c.Context(), cl, s.Service, i); err != nil {
		return cli.Usage(invalid)
	}
	return confirmDeregistered(t, c, s.Service, i, nil)
}

// deregisterKind deregisters an instance unless it is of another kind than i.Ephemeral names. The server
// can be Nacos, whose call succeeds without an instance.
func deregisterKind(ctx context.Context, cl *client.Admin, svc naming.ServiceKey, i naming.Instance) error {
	list, _ := cl.Instances(ctx, svc, i.Cluster, false) // the caller may have no permission to read
	n := slices.IndexFunc(list.Hosts, func(h client.ListedInstance) bool { return h.IP == i.IP && h.Port == i.Port })
	switch {
	case n >= 0 && list.Hosts[n].Ephemeral != i.Ephemeral:
		return fmt.Errorf("%s has ephemeral=%t and stays: repeat the command without --ephemeral", cli.HostPort(i.IP, i.Port), !i.Ephemeral)
	case n >= 0 && cl.Ready(ctx) != nil:
		return cl.DeregisterInstance(ctx, svc, i)
	}
	return deregisterHTTP(ctx, cl, svc, i)
}

// deregisterHTTP removes an instance that was registered over HTTP. Unlike [client.Admin.RemoveInstances], it works
// at legacy nodes, accepts an invalid ip that is stored, and never removes the instance of a gRPC client.
func deregisterHTTP(ctx context.Context, cl *client.Admin, svc naming.ServiceKey, i naming.Instance) error {
	return cl.Deregister(ctx, svc, i.Key())
}
