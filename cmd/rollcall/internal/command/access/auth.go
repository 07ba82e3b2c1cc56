package access

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
)

// Auth returns the command auth.
func Auth(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	return t.Top(cli.Spec{
		Name:     "auth",
		Short:    "List refused callers, test a login at a provider, and replace the key that signs tokens",
		Options:  cli.Output,
		Commands: []*cobra.Command{newAuthReport(t), newAuthTest(t), newAuthRotate(t)},
	})
}

func newAuthRotate(t *cli.Tool) *cobra.Command {
	var now bool
	c := t.Command(cli.Spec{
		Name:  "rotate",
		Short: "Replace the key that signs tokens",
		Long: `Replace the key that signs the tokens of logins. The cluster does so every 30 days by itself. Present
logins stay valid, unless --now is set: then every client has to log in again, and applications
with a Nacos SDK need a restart.`,
		Example: `  rollcall auth rotate
  rollcall auth rotate --now`,
		Options: cli.Yes,
		Call: func(c *cobra.Command, cl *admin.Client, _ []string) error {
			if now {
				if err := t.ConfirmOnTerminal(c, "This ends all sessions, and Nacos SDKs need a restart"); err != nil {
					return err
				}
			}
			return printChange(t, c, "replaced",
				cl.DoForm(c.Context(), endpoint.ReplaceTokenKey, endpoint.KeyRotation{Now: now}))
		},
	})
	c.Flags().BoolVar(&now, "now", false, "end all sessions")
	return c
}

func newAuthReport(t *cli.Tool) *cobra.Command {
	c := t.Command(cli.Spec{
		Name:  "report",
		Short: "List callers without credentials or permission, on all nodes",
		Reads: true,
		Long: `List the callers that the nodes have refused since their start, because they had no credentials or no
permission. Nodes with --auth observe-clients have served the clients among them, and nodes with
--auth observe all. When the list stays empty, set enforce.`,
		Example: `  rollcall auth report
  rollcall auth report --watch`,
		Call: func(c *cobra.Command, cl *admin.Client, _ []string) error {
			list, err := cl.Call(c.Context(), endpoint.ListRefusals, nil, nil)
			if err != nil {
				return err
			}
			var missing []error
			for _, name := range list.Missing {
				missing = append(missing,
					fmt.Errorf("node %s is missing in the report: it does not answer; see `rollcall node list`", name))
			}
			all := append([]api.Refusal{}, list.Items...)
			err = refusalTable().Print(t, c, all, all, func(r api.Refusal) string { return r.Address })
			return errors.Join(append(missing, err)...)
		},
	})
	t.Watchable(c)
	return c
}

func refusalTable() cli.Table[api.Refusal] {
	return cli.Table[api.Refusal]{
		{Header: "LAST", Cell: func(r api.Refusal) any { return r.Last.Format(time.DateTime) }},
		{Header: "COUNT", Cell: func(r api.Refusal) any { return r.Count }},
		{Header: "SINCE", Cell: func(r api.Refusal) any { return r.Since.Format(time.DateTime) }},
		{Header: "ADDRESS", Cell: func(r api.Refusal) any { return r.Address }},
		{Header: "CLIENT", Cell: func(r api.Refusal) any { return r.Agent }},
		{Header: "USER", Cell: func(r api.Refusal) any { return r.User }},
		{Header: "REASON", Cell: func(r api.Refusal) any { return r.Reason }},
		{Header: "PERMISSION", Cell: func(r api.Refusal) any { return r.Permission }},
		{Header: "SERVICE", Cell: func(r api.Refusal) any { return r.Service }},
		{Header: "NODE", Cell: func(r api.Refusal) any { return r.Node }},
		{Header: "SERVED", Cell: func(r api.Refusal) any { return map[bool]string{true: "yes"}[r.Served] }},
	}
}
