package main

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/naming"
)

func newChecks() *cobra.Command {
	t := new(tool)
	c := &cobra.Command{
		Use:   "checks [SERVICE]",
		Short: "Show, configure and try the health checks of persistent instances",
		Long: `Show what the nodes find when they check persistent instances, of one service or of the whole
namespace. An instance whose state is neither up nor down keeps the health that it had.
Name a service that is called get, set or probe with its group: DEFAULT_GROUP@@get.`,
		Example: `  rollcall checks db
  rollcall checks set db --type http --path /health`,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) > 1 {
				return unknownCommand(c, args[0])
			}
			return nil
		},
		ValidArgsFunction: t.completeServices,
		RunE: func(c *cobra.Command, args []string) error {
			cl, err := t.client()
			if err != nil {
				return err
			}
			svc := naming.ServiceKey{Namespace: t.namespace}
			if len(args) == 1 {
				if svc, err = t.service(args[0]); err != nil {
					return err
				}
			}
			all, err := cl.Checks(c.Context(), svc)
			if err != nil {
				return err
			}
			if len(all.Silent) == 0 {
				t.noteEmpty(c, len(all.Checks), strings.Join(append([]string{"persistent instance with a health check"}, args...), " in the service "))
			}
			if err := t.print(c.OutOrStdout(), all, func(w io.Writer) { checkTable(w, all) }); err != nil || len(all.Silent) == 0 {
				return err
			}
			return fmt.Errorf("the list is incomplete: no answer from %s", strings.Join(all.Silent, ", "))
		},
	}
	t.flags(c)
	t.readFlags(c)
	t.scopeFlags(c)
	t.watchable(c)
	c.AddCommand(newChecksGet(t), newChecksSet(t), newChecksProbe(t))
	return c
}

func checkTable(w io.Writer, all api.Checks) {
	_, _ = fmt.Fprintln(w, "SERVICE\tINSTANCE\tCLUSTER\tTYPE\tSTATE\tLAST RESULT\tAGO\tTOOK\tNODE")
	for _, s := range all.Checks {
		result := s.Result
		if s.Reason != "" {
			result += ": " + s.Reason
		}
		printf(w, "%s\t%s\t%s\t%s\t%s\t%s\t%v\t%d ms\t%s\n", naming.ServiceKey{Group: s.Group, Name: s.Service}.Grouped(),
			hostPort(s.IP, s.Port), s.Cluster, s.Type, s.State, result, (time.Duration(s.AgoMs) * time.Millisecond).Round(100*time.Millisecond), s.TookMs, s.Node)
	}
	for _, node := range all.Silent {
		printf(w, "(no answer from %s: its checks are missing here)\n", node)
	}
}
