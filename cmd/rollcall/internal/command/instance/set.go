package instance

import (
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/selector"
	"rollcall/internal/admin"
	"rollcall/naming"
)

func newSet(t *cli.Tool) *cobra.Command {
	var weight float64
	var enabled, healthy, reset bool
	var metadata []string
	var expiry time.Duration
	var change api.InstanceChange
	var s selector.Selected
	c := t.Command(cli.Spec{
		Name:  "set",
		Args:  []cli.Arg{t.ServiceArg(), t.AddressArg().Repeated().Optional()},
		Short: "Change the weight or metadata of instances, or disable them",
		Long: `Change single values of instances. They form an override, which outlasts heartbeats and repeated
registrations. It ends with --clear, after --for, or when the instance is deregistered.
If the change is invalid for one instance, none is changed.`,
		Example: `  rollcall instance set orders 10.0.0.7:8080 --weight 5 --metadata v=2 --metadata old-
  rollcall instance set orders --selector zone=east --enabled=false --for 1h`,
		Check: func(c *cobra.Command, args []string) (err error) {
			change = api.InstanceChange{
				Clear: reset, Weight: cli.ChangedFlag(c, "weight", weight), Enabled: cli.ChangedFlag(c, "enabled", enabled),
				Healthy: cli.ChangedFlag(c, "healthy", healthy), ExpiresInMs: cli.ChangedFlag(c, "for", expiry.Milliseconds()),
			}
			if change.Metadata, err = selector.MetadataChanges(metadata); err != nil {
				return err
			}
			if err := naming.CheckWeight(weight); err != nil {
				return cli.Usage(err)
			}
			if expiry != 0 && expiry < time.Second {
				return cli.Usagef("for is %v: it must be at least 1s, or 0 for no end", expiry)
			}
			s, err = selector.Selection(t, c, args)
			return err
		},
		Call: func(c *cobra.Command, cl *admin.Client, _ []string) error {
			results, err := cl.ChangeInstances(c.Context(), api.InstanceTarget{InstanceFilter: s.Filter, DryRun: s.DryRun}, change)
			if err != nil && len(results.Items) == 0 { // otherwise printResults names the failures
				return cli.InvalidAsUsage(err)
			}
			return printResults(t, c, results, results, func(r api.InstanceResult) string { return changeLine(r, change, s.DryRun) })
		},
	})
	f := c.Flags()
	f.Float64Var(&weight, "weight", 0, "share of the traffic, 0 to 10000")
	f.BoolVar(&enabled, "enabled", false, "--enabled=false takes it out of all lists; --enabled puts it back, and ends a drain")
	f.StringArrayVar(&metadata, "metadata", nil, selector.MetadataChangesUsage)
	f.DurationVar(&expiry, "for", 0, "the whole override ends after this time; 0 removes a previous end")
	f.BoolVar(&healthy, "healthy", false, "--healthy or --healthy=false: the health of a persistent instance whose checks are off")
	f.BoolVar(&reset, "clear", false, "first remove all that operators have set, also a drain")
	c.MarkFlagsOneRequired("weight", "enabled", "metadata", "for", "healthy", "clear")
	selector.SelectFlags(c)
	return c
}

// changeLine describes an instance after a change.
func changeLine(r api.InstanceResult, change api.InstanceChange, dryRun bool) string {
	i, verb := r.Instance, "changed "
	if r.Unchanged {
		verb = "unchanged "
	}
	switch {
	case dryRun:
		return "would change " + r.Address + " in cluster " + r.Cluster
	case i == nil:
		return verb + r.Address
	}
	line := verb + r.Address + ": " + i.State + ", " + valuesText(&i.Weight, nil, i.Metadata)
	if i.Override != nil && !i.Override.Expires.IsZero() {
		line += ", until " + timeAndAge(i.Override.Expires)
	}
	kept := make(map[string]string)
	for key, value := range i.Metadata {
		if wanted, named := change.Metadata[key]; named && wanted == nil {
			kept[key] = value
		}
	}
	if len(kept) > 0 {
		line += "; its client publishes " + strings.TrimSpace(selector.MetadataText(kept))
	}
	return line
}
