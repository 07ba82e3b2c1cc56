package cluster

import (
	"cmp"
	"context"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
)

func Switch() *cobra.Command {
	t := new(cli.Tool)
	c := &cobra.Command{
		Use:   "switch",
		Short: "List and set the switches that change all nodes while they run",
		Example: `  rollcall switch list
  rollcall switch set check false`,
	}
	t.Flags(c)
	t.ReadFlags(c)
	c.AddCommand(newSwitchList(t), newSwitchSet(t), newSwitchReset(t))
	return c
}

func switchName(s api.Switch) string { return s.Name }

func newSwitchList(t *cli.Tool) *cobra.Command {
	var all bool
	c := &cobra.Command{
		Use:   "list",
		Short: "List the switches with value, default and description",
		Example: `  rollcall switch list
  rollcall switch list --all -o json`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			cl, err := t.Client()
			if err != nil {
				return err
			}
			list, err := cl.Switches(c.Context())
			if err != nil {
				return err
			}
			list.Items = slices.DeleteFunc(list.Items, func(s api.Switch) bool { return !all && !s.Effect && !s.Changed && s.LocalValues == nil })
			list.Total = len(list.Items)
			warnOfLocalSwitches(c, list.Missing, list.Items...)
			return t.PrintList(c, list, cli.NamesOf(list.Items, switchName), func(w io.Writer) { switchTable(w, list.Items...) })
		},
	}
	c.Flags().BoolVar(&all, "all", false, "also the switches of Nacos that have no effect here")
	t.Watchable(c)
	return c
}

func newSwitchSet(t *cli.Tool) *cobra.Command {
	var local bool
	c := &cobra.Command{
		Use:   "set SWITCH VALUE",
		Short: "Set a switch on all nodes",
		Example: `  rollcall switch set check false
  rollcall switch set pushEnabled false --local --server n2`,
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: completeSwitches(t),
		RunE: func(c *cobra.Command, args []string) error {
			return changeSwitch(t, c, local, func(cl *client.Admin) (api.Switch, error) {
				return cl.SetSwitch(c.Context(), args[0], api.SwitchChange{Value: args[1], Local: local})
			})
		},
	}
	c.Flags().BoolVar(&local, "local", false, "only on the node of --server, until it stops")
	return c
}

func newSwitchReset(t *cli.Tool) *cobra.Command {
	var local bool
	c := &cobra.Command{
		Use:   "reset SWITCH",
		Short: "Return a switch to its default",
		Long:  "Return a switch to its default on all nodes. A value set with --local ends only on the node of --server.",
		Example: `  rollcall switch reset check
  rollcall switch reset pushEnabled --local --server n2`,
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: completeSwitches(t),
		RunE: func(c *cobra.Command, args []string) error {
			return changeSwitch(t, c, local, func(cl *client.Admin) (api.Switch, error) {
				if local {
					return cl.ResetLocalSwitch(c.Context(), args[0])
				}
				return cl.ResetSwitch(c.Context(), args[0])
			})
		},
	}
	c.Flags().BoolVar(&local, "local", false, "only end the local value on the node of --server; needs no leader")
	return c
}

func changeSwitch(t *cli.Tool, c *cobra.Command, local bool, change func(*client.Admin) (api.Switch, error)) error {
	if err := t.Check(); err != nil {
		return err
	}
	if local && len(t.Servers) > 1 {
		return cli.Usagef("there are %d servers, and --local concerns one node: give --server one address", len(t.Servers))
	}
	cl, err := t.Client()
	if err != nil {
		return err
	}
	s, err := change(cl)
	if err != nil {
		return cli.InvalidAsUsage(err)
	}
	warnOfLocalSwitches(c, s.Missing, s)
	return t.PrintList(c, s, []string{s.Name}, func(w io.Writer) {
		switchTable(w, s)
		if local && !s.Local {
			cli.Printf(w, "(%s has no local value now)\n", s.Node)
		}
	})
}

// warnOfLocalSwitches names the other nodes that have values of their own.
func warnOfLocalSwitches(c *cobra.Command, missing []string, list ...api.Switch) {
	for _, s := range list {
		for _, l := range s.LocalValues {
			if l.Node != s.Node {
				cli.Printf(c.ErrOrStderr(), "warning: %s has its own value %s for %s: `rollcall switch reset %s --local` with its address as --server ends it\n", l.Node, l.Value, s.Name, s.Name)
			}
		}
	}
	if len(missing) > 0 {
		cli.Printf(c.ErrOrStderr(), "warning: no answer from %s: local values there are not shown\n", strings.Join(missing, ", "))
	}
}

func completeSwitches(t *cli.Tool) cobra.CompletionFunc {
	return func(c *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return t.Complete(c, prefix, func(ctx context.Context, cl *client.Admin) ([]string, error) {
			list, err := cl.Switches(ctx)
			return cli.NamesOf(slices.DeleteFunc(list.Items, func(s api.Switch) bool { return !s.Effect }), switchName), err
		})
	}
}

func switchTable(w io.Writer, list ...api.Switch) {
	cli.Printf(w, "SWITCH\tVALUE\tDEFAULT\tDESCRIPTION\n")
	for _, s := range list {
		value, def := cmp.Or(s.Value, "-"), cmp.Or(s.Default, "-")
		if s.Local {
			value += " (only on " + s.Node + ")"
		}
		if s.Value == s.Default && s.Value != "" { // keeps the table narrow
			def = "same"
		}
		if !s.Effect {
			s.Description = "no effect: " + s.Description
		}
		cli.Printf(w, "%s\t%s\t%s\t%s\n", s.Name, value, def, s.Description)
	}
}
