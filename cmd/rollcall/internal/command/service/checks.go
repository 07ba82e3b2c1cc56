package service

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/text/hint"
	"rollcall/naming"
)

// Checks returns the command checks.
func Checks(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	var svc naming.ServiceKey
	c := t.Top(cli.Spec{
		Name:  "checks",
		Lists: true,
		Args:  []cli.Arg{t.ServiceArg().Optional()},
		Short: "Show, configure and try the health checks of instances",
		Reads: true,
		Long: `Show what the nodes find when they check instances, of one service or of the whole namespace.
Persistent instances have a check by default, and ephemeral ones after "checks set".
An instance whose state is neither up nor down keeps the health that it had.
Name a service that is called get, set or probe with its group: DEFAULT_GROUP@@get.`,
		Example: `  rollcall checks db
  rollcall checks set db --type http --path /health`,
		Options:  cli.Output | cli.Scope,
		Commands: []*cobra.Command{newChecksGet(t), newChecksSet(t), newChecksProbe(t)},
		Check: func(_ *cobra.Command, args []string) (err error) {
			switch {
			case len(args) == 1:
				svc, err = t.Service(args[0])
				return cmp.Or(err, t.RefuseAllNamespaces(args[0]))
			case !t.AllNamespaces:
				svc.Namespace = t.Namespace
			}
			return nil
		},
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			all, err := cl.Checks(c.Context(), svc)
			if err != nil {
				return err
			}
			if len(all.Silent) == 0 {
				what := append([]string{"instance with a health check"}, args...)
				t.NoteEmpty(c, len(all.Checks), strings.Join(what, " in the service "))
				if len(all.Checks) == 0 && len(args) == 1 && !t.Structured() {
					cli.Printf(c.ErrOrStderr(), "note: ephemeral instances have no check until you run %s\n", hint.Service("checks set", svc))
				}
			}
			err = t.Print(c.OutOrStdout(), all, func(w io.Writer) {
				checkTable(t).Write(w, t.Wide(), all.Checks)
				for _, node := range all.Silent {
					cli.Printf(w, "(no answer from %s: its checks are missing here)\n", node)
				}
			})
			if err != nil || len(all.Silent) == 0 {
				return err
			}
			return fmt.Errorf("the list is incomplete: no answer from %s", strings.Join(all.Silent, ", "))
		},
	})
	t.AllNamespacesFlag(c)
	t.Watchable(c)
	return c
}

func checkTable(t *cli.Tool) cli.Table[api.CheckState] {
	return cli.Table[api.CheckState]{
		{Header: "NAMESPACE", Omit: !t.AllNamespaces, Cell: func(s api.CheckState) any { return s.Namespace }},
		{Header: "SERVICE", Cell: func(s api.CheckState) any { return naming.ServiceKey{Group: s.Group, Name: s.Service}.Grouped() }},
		{Header: "INSTANCE", Cell: func(s api.CheckState) any { return cli.HostPort(s.IP, s.Port) }},
		{Header: "CLUSTER", Cell: func(s api.CheckState) any { return s.Cluster }},
		{Header: "TYPE", Cell: func(s api.CheckState) any { return s.Type }},
		{Header: "STATE", Cell: func(s api.CheckState) any { return s.State }},
		{Header: "LAST RESULT", Cell: func(s api.CheckState) any { return resultText(s.Result, s.Reason) }},
		{Header: "AGO", Cell: func(s api.CheckState) any { return milliseconds(s.AgoMs).Round(100 * time.Millisecond) }},
		{Header: "TOOK", Cell: func(s api.CheckState) any { return fmt.Sprint(s.TookMs, " ms") }},
		{Header: "NODE", Cell: func(s api.CheckState) any { return s.Node }},
	}
}

func resultText(result, reason string) string {
	if reason == "" {
		return result
	}
	return result + ": " + reason
}

func milliseconds(n int64) time.Duration { return time.Duration(n) * time.Millisecond }
