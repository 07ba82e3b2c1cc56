package service

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
)

func Command(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	c := &cobra.Command{Use: "service", Short: "List services"}
	t.Flags(c)
	c.AddCommand(newServiceList(t))
	c.AddCommand(serviceCommands(t)...)
	return c
}

func newServiceDelete(t *cli.Tool) *cobra.Command {
	c := &cobra.Command{
		Use:   "delete SERVICE",
		Short: "Delete a service without instances",
		Example: `  rollcall service delete orders
  rollcall service delete orders --namespace test --yes`,
		RunE: func(c *cobra.Command, args []string) error {
			cl, svc, err := t.Ask(args[0])
			if err != nil {
				return err
			}
			// Ask only if it can work. A caller may have the right to write without the right to read.
			s, err := cl.Service(c.Context(), api.ServiceNameOf(svc))
			if e, ok := errors.AsType[*api.Error](err); err != nil && (!ok || e.Code != api.CodeForbidden) {
				return err
			}
			if s.Instances > 0 {
				return fmt.Errorf("service %s still has instances (%d): remove them first with rollcall instance deregister", svc.Grouped(), s.Instances)
			}
			if err := t.ConfirmFirst(c, "This deletes the service "+svc.Grouped()+" in namespace "+svc.Namespace+" with its settings, check settings and overrides"); err != nil {
				return err
			}
			if err := cl.DeleteService(c.Context(), api.ServiceNameOf(svc)); err != nil {
				return err
			}
			return t.Confirm(c, "deleted "+svc.Grouped(), nil)
		},
	}
	t.YesFlag(c)
	return c
}

func newServiceDismiss(t *cli.Tool) *cobra.Command {
	return &cobra.Command{
		Use:   "dismiss SERVICE",
		Short: "Stop reporting that a retired service has callers and no instance",
		Long: `End the problem no-instances of a service that was retired on purpose, in the status and in the metric.
If the service has an instance in traffic again and loses it, that is reported.`,
		Example: `  rollcall service dismiss orders
  rollcall service dismiss orders --namespace test`,
		RunE: func(c *cobra.Command, args []string) error {
			cl, svc, err := t.Ask(args[0])
			if err != nil {
				return err
			}
			if err := cl.DismissOutage(c.Context(), api.ServiceNameOf(svc)); err != nil {
				return err
			}
			return t.Confirm(c, "dismissed the outage of "+svc.Grouped(), nil)
		},
	}
}
