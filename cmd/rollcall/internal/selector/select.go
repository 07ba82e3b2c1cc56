package selector

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/text/selection"
	"rollcall/naming"
)

// SelectFlags adds the flags that [InstanceFilter] reads.
func SelectFlags(c *cobra.Command) {
	FilterFlags(c)
	c.Flags().Bool("dry-run", false, "show the affected instances, and change nothing")
}

// FilterFlags is [SelectFlags] for a command that changes nothing.
func FilterFlags(c *cobra.Command) {
	MetadataFlag(c)
	c.Flags().String("cluster", "", "only instances of this cluster")
}

// MetadataFlag adds --selector alone.
func MetadataFlag(c *cobra.Command) {
	c.Flags().StringArrayP("selector", "l", nil,
		"select instances by metadata: key=value, key!=value, key or !key; all of several must match")
}

// Selected are the instances that a command line names.
type Selected struct {
	Service naming.ServiceKey
	Filter  api.InstanceFilter
	DryRun  bool
}

// Service returns a [cli.Spec.Check] that reads the argument SERVICE.
func Service(t *cli.Tool, into *naming.ServiceKey) func(*cobra.Command, []string) error {
	return func(_ *cobra.Command, args []string) (err error) {
		*into, err = t.Service(args[0])
		return err
	}
}

// InstanceFilter reads SERVICE IP:PORT... and those flags of [SelectFlags] that the command has. It calls no server.
func InstanceFilter(t *cli.Tool, c *cobra.Command, args []string) (s Selected, err error) {
	if s.Service, err = t.Service(args[0]); err != nil {
		return s, err
	}
	if hint := cli.TruthValueHint(c); hint != "" && slices.ContainsFunc(args[1:], cli.IsTruthValue) {
		return s, cli.WithUsage(c, errors.New(hint))
	}
	selectors, _ := c.Flags().GetStringArray("selector") // an option that the command lacks is empty
	s.Filter = api.InstanceFilter{
		ServiceName: api.ServiceNameOf(s.Service), Address: strings.Join(args[1:], ","), Selector: strings.Join(selectors, ","),
	}
	s.Filter.Cluster, _ = c.Flags().GetString("cluster")
	s.DryRun, _ = c.Flags().GetBool("dry-run")
	if c.Flags().Changed("selector") && s.Filter.Selector == "" { // an unset shell variable must not select more than was meant
		return s, cli.Usagef(`selector is "": it must be key=value, key!=value, key or !key`)
	}
	return s, CheckFilter(s.Filter)
}

// CheckFilter returns a usage error for an invalid filter.
func CheckFilter(f api.InstanceFilter) error {
	if _, err := selection.Parse(f); err != nil {
		return cli.Usage(err)
	}
	return nil
}

// Selection is [InstanceFilter] for a command that needs an address or a selector.
func Selection(t *cli.Tool, c *cobra.Command, args []string) (Selected, error) {
	s, err := InstanceFilter(t, c, args)
	if err != nil {
		return s, err
	}
	if s.Filter.Address == "" && s.Filter.Selector == "" {
		return s, cli.Usagef("no instance is named: add IP:PORT or --selector\nusage: %s", c.UseLine())
	}
	return s, nil
}

// Find returns the instances. It fails unless each address has an instance, and at least one is selected.
func (s Selected) Find(ctx context.Context, cl *admin.Client) (api.List[api.Instance], error) {
	list, err := cl.FindInstances(ctx, s.Filter)
	if err != nil {
		return list, err
	}
	f, _ := selection.Parse(s.Filter) // InstanceFilter has checked it
	if unmatched := f.Unmatched(list.Items); len(unmatched) > 0 {
		all, _ := cl.FindInstances(ctx, api.InstanceFilter{ServiceName: s.Filter.ServiceName}) // only for the hint
		return list, selection.NotFound(s.Service, unmatched[0], all.Items)
	}
	if len(list.Items) == 0 {
		return list, fmt.Errorf("no instance of %s passes the filter; rollcall instance list shows their metadata", s.Service.Grouped())
	}
	return list, nil
}
