package service

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/naming"
)

func Checks(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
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
				return cli.UnknownCommand(c, args[0])
			}
			return nil
		},
		ValidArgsFunction: t.CompleteServices,
		RunE: func(c *cobra.Command, args []string) error {
			cl, err := t.Client()
			if err != nil {
				return err
			}
			svc := naming.ServiceKey{Namespace: t.Namespace}
			if len(args) == 1 {
				if svc, err = t.Service(args[0]); err != nil {
					return err
				}
			}
			all, err := cl.Checks(c.Context(), svc)
			if err != nil {
				return err
			}
			if len(all.Silent) == 0 {
				t.NoteEmpty(c, len(all.Checks), strings.Join(append([]string{"persistent instance with a health check"}, args...), " in the service "))
			}
			if err := t.Print(c.OutOrStdout(), all, func(w io.Writer) { checkTable(w, all) }); err != nil || len(all.Silent) == 0 {
				return err
			}
			return fmt.Errorf("the list is incomplete: no answer from %s", strings.Join(all.Silent, ", "))
		},
	}
	t.Flags(c)
	t.ReadFlags(c)
	t.ScopeFlags(c)
	t.Watchable(c)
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
		cli.Printf(w, "%s\t%s\t%s\t%s\t%s\t%s\t%v\t%d ms\t%s\n", naming.ServiceKey{Group: s.Group, Name: s.Service}.Grouped(),
			cli.HostPort(s.IP, s.Port), s.Cluster, s.Type, s.State, result, (time.Duration(s.AgoMs) * time.Millisecond).Round(100*time.Millisecond), s.TookMs, s.Node)
	}
	for _, node := range all.Silent {
		cli.Printf(w, "(no answer from %s: its checks are missing here)\n", node)
	}
}
