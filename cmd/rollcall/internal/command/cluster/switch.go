package cluster

import (
	"cmp"
	"context"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/input"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
)

// Switch returns the command switch.
func Switch(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	return t.Top(cli.Spec{
		Name:  "switch",
		Short: "List and set the switches that change all nodes while they run",
		Example: `  rollcall switch list
  rollcall switch set check false`,
		Options:  cli.Output,
		Commands: []*cobra.Command{newSwitchList(t), newSwitchSet(t), newSwitchReset(t)},
	})
}

func newSwitchList(t *cli.Tool) *cobra.Command {
	var all bool
	c := t.Command(cli.Spec{
		Name:  "list",
		Short: "List the switches with value, default and description",
		Example: `  rollcall switch list
  rollcall switch list --all -o json`,
		Call: func(c *cobra.Command, cl *admin.Client, _ []string) error {
			list, err := cl.Call(c.Context(), endpoint.ListSwitches, nil, nil)
			if err != nil {
				return err
			}
			list.Items = slices.DeleteFunc(list.Items, func(s api.Switch) bool { return !all && !s.Effect && !s.Changed && s.LocalValues == nil })
			list.Total = len(list.Items)
			warnOfLocalSwitches(c, list.Missing, list.Items...)
			return switchTable().Print(t, c, list, list.Items, switchName)
		},
	})
	c.Flags().BoolVar(&all, "all", false, "also the Nacos switches that have no effect here")
	t.Watchable(c)
	return c
}

func newSwitchSet(t *cli.Tool) *cobra.Command {
	var local bool
	c := t.Command(cli.Spec{
		Name:  "set",
		Args:  []cli.Arg{switchArg(t), {Name: "VALUE", Kind: input.Bool}},
		Short: "Set a switch on all nodes",
		Example: `  rollcall switch set check false
  rollcall switch set pushEnabled false --local --server n2`,
		Check: func(*cobra.Command, []string) error { return checkLocal(t, local) },
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			s, err := cl.Call(c.Context(), endpoint.SetSwitch, api.SwitchName{Name: args[0]},
				api.SwitchChange{Value: args[1], Local: local})
			if err != nil {
				return cli.InvalidAsUsage(err)
			}
			return printSwitch(t, c, s, local)
		},
	})
	c.Flags().BoolVar(&local, "local", false, "only on the node of --server, until it stops")
	return c
}

func newSwitchReset(t *cli.Tool) *cobra.Command {
	var local bool
	c := t.Command(cli.Spec{
		Name:  "reset",
		Args:  []cli.Arg{switchArg(t)},
		Short: "Return a switch to its default",
		Long:  "Return a switch to its default on all nodes. A value set with --local ends only on the node of --server.",
		Example: `  rollcall switch reset check
  rollcall switch reset pushEnabled --local --server n2`,
		Check: func(*cobra.Command, []string) error { return checkLocal(t, local) },
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			s, err := cl.Call(c.Context(), endpoint.ResetSwitch, api.SwitchReset{Name: args[0], Local: local}, nil)
			if err != nil {
				return cli.InvalidAsUsage(err)
			}
			return printSwitch(t, c, s, local)
		},
	})
	c.Flags().BoolVar(&local, "local", false, "only end the local value on the node of --server; needs no leader")
	return c
}

func switchArg(t *cli.Tool) cli.Arg {
	return cli.Arg{Name: "SWITCH", Complete: t.Completion(func(ctx context.Context, cl *admin.Client, _ []string, _ string) ([]string, error) {
		list, err := cl.Call(ctx, endpoint.ListSwitches, nil, nil)
		return cli.NamesOf(slices.DeleteFunc(list.Items, func(s api.Switch) bool { return !s.Effect }), switchName), err
	})}
}

func switchName(s api.Switch) string { return s.Name }

func checkLocal(t *cli.Tool, local bool) error {
	if local && len(t.Servers) > 1 {
		return cli.Usagef("there are %d servers, and --local concerns one node: give --server one address", len(t.Servers))
	}
	return nil
}

func printSwitch(t *cli.Tool, c *cobra.Command, s api.Switch, local bool) error {
	warnOfLocalSwitches(c, s.Missing, s)
	return t.PrintList(c, s, []string{s.Name}, func(w io.Writer) {
		switchTable().Write(w, t.Wide(), []api.Switch{s})
		if local && !s.Local {
			cli.Printf(w, "(%s has no local value now)\n", s.Node)
		}
	})
}

func warnOfLocalSwitches(c *cobra.Command, missing []string, list ...api.Switch) {
	for _, s := range list {
		for _, l := range s.LocalValues {
			if l.Node != s.Node {
				cli.Printf(c.ErrOrStderr(), "warning: %s has its own value %s for %s: `rollcall switch reset %[3]s --local` "+
					"with its address as --server ends it\n", l.Node, l.Value, s.Name)
			}
		}
	}
	cli.WarnOfMissing(c, missing, "local values there are not shown")
}

func switchTable() cli.Table[api.Switch] {
	return cli.Table[api.Switch]{
		{Header: "SWITCH", Cell: func(s api.Switch) any { return s.Name }},
		{Header: "VALUE", Cell: func(s api.Switch) any {
			if s.Local {
				return cmp.Or(s.Value, "-") + " (only on " + s.Node + ")"
			}
			return cmp.Or(s.Value, "-")
		}},
		{Header: "DEFAULT", Cell: func(s api.Switch) any {
			if s.Value == s.Default && s.Value != "" { // keeps the table narrow
				return "same"
			}
			return cmp.Or(s.Default, "-")
		}},
		{Header: "DESCRIPTION", Cell: func(s api.Switch) any {
			if !s.Effect {
				return "no effect: " + s.Description
			}
			return s.Description
		}},
	}
}
