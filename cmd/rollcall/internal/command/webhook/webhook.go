// Package webhook has the command webhook.
package webhook

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
)

// Command returns the command webhook.
func Command(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	return t.Top(cli.Spec{
		Name:  "webhook",
		Short: "List and test the webhooks that send changes and problems to a chat",
		Long: `List and test the webhooks that send changes and problems to a chat. To add or change one, edit the file of
the setting webhooks-file on every node.`,
		Keywords: []string{"notifications"},
		Options:  cli.Output,
		Commands: []*cobra.Command{newList(t), newTest(t)},
	})
}

func nameOf(w api.Webhook) string { return w.Name }

func newList(t *cli.Tool) *cobra.Command {
	c := t.Command(cli.Spec{
		Name:    "list",
		Short:   "List the webhooks with their backlog, last success and last error",
		Example: "  rollcall webhook list\n  rollcall webhook list -o wide",
		Call: func(c *cobra.Command, cl *admin.Client, _ []string) error {
			all, err := cl.Call(c.Context(), endpoint.ListWebhooks, nil, nil)
			if err != nil {
				return err
			}
			if len(all.Items) == 0 && !t.Structured() {
				cli.Printf(c.ErrOrStderr(), "note: this node has no webhooks; see docs/operate/webhooks.md\n")
			}
			return table().Print(t, c, all.Items, all.Items, nameOf)
		},
	})
	t.Watchable(c)
	return c
}

func table() cli.Table[api.Webhook] {
	return cli.Table[api.Webhook]{
		{Header: "NAME", Cell: func(w api.Webhook) any { return w.Name }},
		{Header: "TYPE", Cell: func(w api.Webhook) any { return w.Type }},
		{Header: "HOST", Cell: func(w api.Webhook) any { return w.Host }},
		{Header: "EVENTS", Wide: true, Cell: func(w api.Webhook) any { return strings.Join(w.Events, ",") }},
		{Header: "NAMESPACES", Wide: true, Cell: func(w api.Webhook) any { return cmp.Or(strings.Join(w.Namespaces, ","), "all") }},
		{Header: "BACKLOG", Cell: func(w api.Webhook) any { return w.Backlog }},
		{Header: "LAST SUCCESS", Cell: func(w api.Webhook) any { return timeText(w.LastSuccess) }},
		{Header: "FAILING SINCE", Wide: true, Cell: func(w api.Webhook) any { return timeText(w.FailingSince) }},
		{Header: "LAST ERROR", Cell: func(w api.Webhook) any { return cmp.Or(w.LastError, "-") }},
	}
}

func timeText(at time.Time) string {
	if at.IsZero() {
		return "-"
	}
	return at.Local().Format(time.DateTime)
}

func newTest(t *cli.Tool) *cobra.Command {
	names := t.Completion(func(ctx context.Context, cl *admin.Client, _ []string, _ string) ([]string, error) {
		all, err := cl.Call(ctx, endpoint.ListWebhooks, nil, nil)
		return cli.NamesOf(all.Items, nameOf), err
	})
	return t.Command(cli.Spec{
		Name:  "test",
		Args:  []cli.Arg{{Name: "NAME", Complete: names}},
		Short: "Have each node send a test message",
		Long: `Have each node send one test message, because any of them can become the leader, which sends the real ones.
The exit code is 1 unless the receiver confirms all.`,
		Example: "  rollcall webhook test shop-team\n  rollcall webhook test shop-team -o json",
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			list, err := cl.Call(c.Context(), endpoint.TestWebhook, nil, api.WebhookTest{Name: args[0]})
			if err != nil {
				return err
			}
			results := list.Items
			err = cli.Table[api.WebhookResult]{
				{Header: "NODE", Cell: func(r api.WebhookResult) any { return r.Node }},
				{Header: "RESULT", Cell: func(r api.WebhookResult) any { return cmp.Or(r.Error, "confirmed") }},
			}.Print(t, c, results, results, func(r api.WebhookResult) string { return r.Node })
			if err == nil && slices.ContainsFunc(results, func(r api.WebhookResult) bool { return r.Error != "" }) {
				return fmt.Errorf("the webhook %s has failed the test", args[0])
			}
			return err
		},
	})
}
