package diagnose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/tidwall/gjson"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/input"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/naming"
)

// Audit returns the command audit.
func Audit(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	var q api.AuditQuery
	var since, until string
	var limit int
	var operators bool
	c := t.Top(cli.Spec{
		Name:  "audit",
		Lists: true,
		Args:  []cli.Arg{t.ServiceArg().Optional()},
		Short: "Show who changed what, and when",
		Reads: true,
		Long: `Show the changes that operators have made, with their authors and the values before and after. The
newest is last. All nodes have the same last 10,000. Users, roles, tokens, keys and restores are
shown to administrators only. Without --namespace, --data-id and SERVICE, all namespaces are shown.`,
		Example: `  rollcall audit orders --since 2h
  rollcall audit --actor anna --kind switch -o json
  rollcall audit --data-id shop.yaml`,
		Options: cli.Output | cli.Scope,
		Check: func(c *cobra.Command, args []string) (err error) {
			if q.Since, err = auditTime("since", since); err != nil {
				return err
			}
			if q.Until, err = auditTime("until", until); err != nil {
				return err
			}
			if limit < 0 {
				return cli.Usagef("limit is %d: it must be positive, or 0 for all lines", limit)
			}
			if q.DataID != "" && len(args) > 0 {
				return cli.Usagef("a configuration has no service: leave out %s or --data-id", args[0])
			}
			if operators {
				q.Routine = new(bool)
			}
			return auditScope(t, c, args, &q)
		},
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			list, err := fetchAudit(c.Context(), cl, q, limit)
			if e, ok := errors.AsType[*api.Error](err); ok && e.Code == api.CodeInvalid {
				return cli.Usage(err) // with the hint, which lists the kinds
			}
			if err != nil {
				return err
			}
			if q.Service != "" && list.Total == 0 && !list.Partial {
				return fmt.Errorf("no recorded change of service %s in namespace %s matches: "+
					"check the filters, and the name with `rollcall service list`", args[0], q.Namespace)
			}
			if list.Total == 0 && q.Namespace+q.Group != "" && !t.Structured() {
				cli.Printf(c.ErrOrStderr(), "note: searched only in %s\n", cli.ScopeText(cmp.Or(q.Namespace, api.AllNamespaces), q.Group))
			}
			if list.Partial && list.Total > 0 { // PrintList says it for an empty list
				defer cli.NotePartial(c)
			}
			ids := cli.NamesOf(list.Items, func(e api.AuditLine) string { return e.ID })
			return t.PrintList(c, list, ids, func(w io.Writer) { writeAudit(t, w, list.Items) })
		},
	})
	f := c.Flags()
	f.StringVar(&since, "since", "", "only changes from this time on: an age such as 15m, or a time such as 2030-01-02T15:04:05Z")
	f.StringVar(&until, "until", "", "only changes before this age or time")
	f.StringVar(&q.Actor, "actor", "", "only changes by this user, from this IP address, or by anonymous")
	cli.StringFlag(f, input.Word, &q.Kind, "kind", "", "only this kind: "+strings.Join(api.AuditKinds(), ", "))
	f.StringVar(&q.DataID, "data-id", "", "only changes of this configuration in --namespace and --group")
	f.IntVar(&limit, "limit", 0, "only this number of the newest entries; 0: all")
	f.BoolVar(&operators, "operators", false, "leave out the routine changes of applications")
	cli.CompleteFlag(c, "kind", cli.Words(api.AuditKinds()...))
	t.Watchable(c)
	t.AllNamespacesFlag(c)
	return c
}

// auditScope restricts a query to the service, or else to the namespace and the group that the flags name.
func auditScope(t *cli.Tool, c *cobra.Command, args []string, q *api.AuditQuery) error {
	if len(args) == 1 {
		svc, err := t.Service(args[0])
		q.Namespace, q.Group, q.Service = svc.Namespace, svc.Group, svc.Name
		return cmp.Or(err, t.RefuseAllNamespaces(args[0]))
	}
	if q.DataID != "" && t.AllNamespaces {
		return t.RefuseAllNamespaces(q.DataID)
	}
	if t.NamesNamespace() || q.DataID != "" {
		q.Namespace = t.Namespace
	}
	if c.Flags().Changed("group") || q.DataID != "" {
		q.Group = t.Group
	}
	return nil
}

// auditTime reads an age or a time; an empty text is the zero time.
func auditTime(flag, text string) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	if ago, err := time.ParseDuration(text); err == nil && ago >= 0 {
		return time.Now().Add(-ago), nil
	}
	if days, ok := strings.CutSuffix(text, "d"); ok {
		if ago, err := time.ParseDuration(days + "h"); err == nil && ago >= 0 && ago < 100_000*time.Hour {
			return time.Now().Add(-24 * ago), nil
		}
	}
	for _, layout := range []string{time.RFC3339, time.DateTime, time.DateOnly} {
		if at, err := time.ParseInLocation(layout, text, time.Local); err == nil {
			return at, nil
		}
	}
	return time.Time{}, cli.Usagef("%s is %q: it must be an age such as 15m or 2d, or a time such as 2030-01-02T15:04:05Z", flag, text)
}

// fetchAudit joins all pages, or the newest entries up to a limit that is not 0.
func fetchAudit(ctx context.Context, cl *admin.Client, q api.AuditQuery, limit int) (api.List[api.AuditLine], error) {
	all := api.List[api.AuditLine]{Items: []api.AuditLine{}}
	for {
		q.Size = api.MaxPageSize
		if limit > 0 {
			q.Size = min(q.Size, limit-len(all.Items))
		}
		page, err := cl.Call(ctx, endpoint.ListAudit, q, nil)
		if err != nil {
			return all, err
		}
		all.Items, all.Total, all.Partial, q.After = append(all.Items, page.Items...), page.Total, page.Partial, page.Next
		if page.Next == "" || len(all.Items) == limit {
			return all, nil
		}
	}
}

// writeAudit writes entries, which are newest first, in the order of time.
func writeAudit(t *cli.Tool, w io.Writer, entries []api.AuditLine) {
	if len(entries) == 0 {
		cli.Printf(w, "no recorded change matches\n")
		return
	}
	auditTable(t).Write(w, t.Wide(), reversed(entries))
}

func reversed[T any](items []T) []T {
	items = slices.Clone(items)
	slices.Reverse(items)
	return items
}

func auditTable(t *cli.Tool) cli.Table[api.AuditLine] {
	return cli.Table[api.AuditLine]{
		{Header: "TIME", Cell: func(l api.AuditLine) any { return l.Time.Local().Format(time.DateTime) }},
		{Header: "ACTOR", Cell: func(l api.AuditLine) any {
			if !l.Verified {
				return "(anonymous)"
			}
			if t.Wide() && l.ActorID != "" {
				return l.Actor + " (" + l.ActorID + ")"
			}
			return l.Actor
		}},
		{Header: "FROM", Cell: func(l api.AuditLine) any {
			if t.Wide() {
				return l.From + " " + l.Agent
			}
			return l.From
		}},
		{Header: "NODE", Cell: func(l api.AuditLine) any { return l.Node }},
		{Header: "CHANGE", Cell: func(l api.AuditLine) any { return auditChange(&l) }},
		{Header: "NAMESPACE", Omit: !t.AllNamespaces, Cell: func(l api.AuditLine) any { return cmp.Or(l.Namespace, "-") }},
		{Header: "OF", Cell: func(l api.AuditLine) any { return auditTarget(t, &l) }},
		{Header: "VALUES", Cell: func(l api.AuditLine) any { return auditValues(l.Values()) }},
	}
}

// auditChange names a change as the command that has made it does.
func auditChange(l *api.AuditLine) string {
	switch {
	case l.Kind == api.AuditRestore:
		return "backup " + l.Action
	case l.Kind == api.AuditDrain:
		return "instance " + l.Action
	case l.Action == "restored" && gjson.GetBytes(l.After, "origin").Exists():
		return l.Kind + " rolled back"
	}
	return l.Kind + " " + l.Action
}

// auditTarget names the changed thing, without the default namespace and group.
func auditTarget(t *cli.Tool, l *api.AuditLine) string {
	name := strings.TrimSpace(l.Service + " " + l.Name)
	if l.Group != "" && l.Group != naming.DefaultGroup {
		name = l.Group + "@@" + name
	}
	namespaced := l.Group != "" || l.Kind == api.AuditProposal
	if namespaced && l.Namespace != naming.DefaultNamespace && !t.AllNamespaces {
		name += " in " + l.Namespace
	}
	return cmp.Or(name, "-")
}

func auditValues(l api.AuditValues) string {
	switch {
	case l.Before == nil:
		return string(l.After)
	case l.After == nil:
		return "was " + string(l.Before)
	}
	return string(l.Before) + " -> " + string(l.After)
}
