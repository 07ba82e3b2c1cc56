package service

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/selector"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/naming"
)

// Command returns the command service.
func Command(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	return t.Top(cli.Spec{
		Name:  "service",
		Short: "List, inspect, configure and remove services",
		Example: `  rollcall service list
  rollcall service set orders --protect-threshold 0.5`,
		Options:  cli.Output | cli.Scope,
		Commands: []*cobra.Command{newList(t), newGet(t), newSet(t), newRemove(t), newDismiss(t)},
	})
}

func newRemove(t *cli.Tool) *cobra.Command {
	var svc naming.ServiceKey
	return t.Command(cli.Spec{
		Name:  "remove",
		Args:  []cli.Arg{t.ServiceArg()},
		Short: "Remove a service without instances",
		Example: `  rollcall service remove orders
  rollcall service remove orders --namespace test --yes`,
		Options: cli.Yes,
		Check:   selector.Service(t, &svc),
		Call: func(c *cobra.Command, cl *admin.Client, _ []string) error {
			// Ask only if it can work. A caller may have permission to write but not to read.
			s, err := cl.Consistent().Call(c.Context(), endpoint.GetService, api.ServiceNameOf(svc), nil)
			if e, ok := errors.AsType[*api.Error](err); err != nil && (!ok || e.Code != api.CodeForbidden) {
				return err
			}
			if s.Instances > 0 {
				return fmt.Errorf("service %s still has instances (%d): remove them first with rollcall instance deregister",
					svc.Grouped(), s.Instances)
			}
			what := svc.Grouped() + " in namespace " + svc.Namespace + " with its settings, check settings and overrides"
			if err := t.ConfirmFirst(c, "This deletes the service "+what); err != nil {
				return err
			}
			if err := cl.Do(c.Context(), endpoint.DeleteService, api.ServiceNameOf(svc), nil); err != nil {
				return err
			}
			return t.Confirm(c, "deleted "+svc.Grouped(), nil)
		},
	})
}

func newDismiss(t *cli.Tool) *cobra.Command {
	var svc naming.ServiceKey
	return t.Command(cli.Spec{
		Name:  "dismiss",
		Args:  []cli.Arg{t.ServiceArg()},
		Short: "Stop reporting the missing instances of a retired or scaled-down service",
		Long: `End the problems no-instances, instances-lost and instances-restarting of a service that was retired or
scaled down on purpose, in the status and in the metric. If the service loses instances again, that is reported.
It also takes the service out of the problem link-gone.`,
		Example: `  rollcall service dismiss orders
  rollcall service dismiss orders --namespace test`,
		Check: selector.Service(t, &svc),
		Call: func(c *cobra.Command, cl *admin.Client, _ []string) error {
			if err := cl.Do(c.Context(), endpoint.DismissOutage, api.ServiceNameOf(svc), nil); err != nil {
				return err
			}
			return t.Confirm(c, "dismissed the outage of "+svc.Grouped(), nil)
		},
	})
}
