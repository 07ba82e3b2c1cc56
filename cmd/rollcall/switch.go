package main

import (
	"cmp"
	"context"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
)

func newSwitch() *cobra.Command {
	t := new(tool)
	c := &cobra.Command{
		Use:   "switch",
		Short: "List and set the switches that change all nodes while they run",
		Example: `  rollcall switch list
  rollcall switch set check false`,
	}
	t.flags(c)
	t.readFlags(c)
	c.AddCommand(newSwitchList(t), newSwitchSet(t), newSwitchReset(t))
	return c
}

func switchName(s api.Switch) string { return s.Name }

func newSwitchList(t *tool) *cobra.Command {
	var all bool
	c := &cobra.Command{
		Use:   "list",
		Short: "List the switches with value, default and description",
		Example: `  rollcall switch list
  rollcall switch list --all -o json`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			cl, err := t.client()
			if err != nil {
				return err
			}
			list, err := cl.Switches(c.Context())
			if err != nil {
				return err
			}
			list.Items = slices.DeleteFunc(list.Items, func(s api.Switch) bool { return !all && !s.Effect && !s.Changed })
			list.Total = len(list.Items)
			return t.printList(c, list, namesOf(list.Items, switchName), func(w io.Writer) { switchTable(w, list.Items...) })
		},
	}
	c.Flags().BoolVar(&all, "all", false, "also the switches of Nacos that have no effect here")
	t.watchable(c)
	return c
}

func newSwitchSet(t *tool) *cobra.Command {
	var local bool
	c := &cobra.Command{
		Use:   "set SWITCH VALUE",
		Short: "Set a switch on all nodes",
		Example: `  rollcall switch set check false
  rollcall switch set pushEnabled false --local --server n2`,
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: t.completeSwitches,
		RunE: func(c *cobra.Command, args []string) error {
			return t.changeSwitch(c, func(cl *client.Admin) (api.Switch, error) {
				return cl.SetSwitch(c.Context(), args[0], api.SwitchChange{Value: args[1], Local: local})
			})
		},
	}
	c.Flags().BoolVar(&local, "local", false, "only on the node of --server, until it stops")
	return c
}

func newSwitchReset(t *tool) *cobra.Command {
	return &cobra.Command{
		Use:   "reset SWITCH",
		Short: "Return a switch to its default",
		Long:  "Return a switch to its default on all nodes. A value set with --local ends only on the node of --server.",
		Example: `  rollcall switch reset check
  rollcall switch reset pushEnabled --server n2`,
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: t.completeSwitches,
		RunE: func(c *cobra.Command, args []string) error {
			return t.changeSwitch(c, func(cl *client.Admin) (api.Switch, error) { return cl.ResetSwitch(c.Context(), args[0]) })
		},
	}
}

func (t *tool) changeSwitch(c *cobra.Command, change func(*client.Admin) (api.Switch, error)) error {
	cl, err := t.client()
	if err != nil {
		return err
	}
	s, err := change(cl)
	if err != nil {
		return invalidAsUsage(err)
	}
	return t.printList(c, s, []string{s.Name}, func(w io.Writer) { switchTable(w, s) })
}

func (t *tool) completeSwitches(c *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return t.complete(c, prefix, func(ctx context.Context, cl *client.Admin) ([]string, error) {
		list, err := cl.Switches(ctx)
		return namesOf(slices.DeleteFunc(list.Items, func(s api.Switch) bool { return !s.Effect }), switchName), err
	})
}

func switchTable(w io.Writer, list ...api.Switch) {
	printf(w, "SWITCH\tVALUE\tDEFAULT\tDESCRIPTION\n")
	for _, s := range list {
		value, def := cmp.Or(s.Value, "-"), cmp.Or(s.Default, "-")
		if s.Local {
			value += " (this node)"
		}
		if s.Value == s.Default && s.Value != "" { // keeps the table narrow
			def = "same"
		}
		if !s.Effect {
			s.Description = "no effect: " + s.Description
		}
		printf(w, "%s\t%s\t%s\t%s\n", s.Name, value, def, s.Description)
	}
}
