package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/internal/selection"
	"rollcall/naming"
)

// selectFlags adds the options that [tool.instances] reads.
func selectFlags(c *cobra.Command) {
	filterFlags(c)
	c.Flags().Bool("dry-run", false, "show the affected instances, and change nothing")
}

// filterFlags is selectFlags for a command that changes nothing.
func filterFlags(c *cobra.Command) {
	selectorFlag(c)
	c.Flags().String("cluster", "", "only instances of this cluster")
}

func selectorFlag(c *cobra.Command) {
	c.Flags().StringArrayP("selector", "l", nil, "select instances by metadata: key=value, key!=value, key or !key; all of several must hold")
}

// selected are the instances that a command line names.
type selected struct {
	client  *client.Admin
	service naming.ServiceKey
	filter  api.InstanceFilter
	dryRun  bool
	api.List[api.Instance]
}

// instanceFilter reads SERVICE IP:PORT... and those options of [selectFlags] that the command has. It calls
// no server.
func (t *tool) instanceFilter(c *cobra.Command, args []string) (s selected, err error) {
	if s.service, err = t.service(args[0]); err != nil {
		return s, err
	}
	if hint := truthValueHint(c); hint != "" && slices.ContainsFunc(args[1:], isTruthValue) {
		return s, withUsage(c, errors.New(hint))
	}
	selectors, _ := c.Flags().GetStringArray("selector") // an option that the command lacks is empty
	s.filter = api.InstanceFilter{ServiceName: api.ServiceNameOf(s.service), Address: strings.Join(args[1:], ","), Selector: strings.Join(selectors, ",")}
	s.filter.Cluster, _ = c.Flags().GetString("cluster")
	s.dryRun, _ = c.Flags().GetBool("dry-run")
	if c.Flags().Changed("selector") && s.filter.Selector == "" { // an unset shell variable must not select more than was meant
		return s, usagef(`selector is "": it must be key=value, key!=value, key or !key`)
	}
	return s, checkFilter(s.filter)
}

func checkFilter(f api.InstanceFilter) error {
	if _, err := selection.Parse(f); err != nil {
		return usageError{err}
	}
	return nil
}

// selection is instanceFilter for a command that needs an address or a selector. It also sets the client.
func (t *tool) selection(c *cobra.Command, args []string) (selected, error) {
	s, err := t.instanceFilter(c, args)
	if err != nil {
		return s, err
	}
	if s.filter.Address == "" && s.filter.Selector == "" {
		return s, usagef("no instance is named: add IP:PORT or --selector\nusage: %s", c.UseLine())
	}
	s.client, err = t.client()
	return s, err
}

// instances returns the instances that SERVICE IP:PORT... and the options of [selectFlags] name. It fails
// unless each address has an instance, and at least one is selected.
func (t *tool) instances(c *cobra.Command, args []string) (selected, error) {
	s, err := t.selection(c, args)
	if err != nil {
		return s, err
	}
	if s.List, err = s.client.FindInstances(c.Context(), s.filter); err != nil {
		return s, err
	}
	f, _ := selection.Parse(s.filter) // instanceFilter has checked it
	if a, unmatched := f.Unmatched(s.Items); unmatched {
		all, _ := s.client.FindInstances(c.Context(), api.InstanceFilter{ServiceName: s.filter.ServiceName}) // only for the hint
		return s, selection.NotFound(s.service, a, all.Items)
	}
	if len(s.Items) == 0 {
		return s, fmt.Errorf("no instance of %s passes the filter; rollcall instance list shows their metadata", s.service.Grouped())
	}
	return s, nil
}
