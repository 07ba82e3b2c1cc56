package appconfig

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/naming"
)

// undoCommand has the options of appconfig undo.
type undoCommand struct {
	*cli.Tool
	query api.UndoQuery
	wait  *listenerWait
}

func newUndo(t *cli.Tool) *cobra.Command {
	u := &undoCommand{Tool: t, wait: newListenerWait(t)}
	complete := func(ctx context.Context, cl *admin.Client, _ []string, _ string) ([]string, error) {
		list, err := cl.Call(ctx, endpoint.ListBatches, api.BatchesQuery{Namespace: t.Namespace}, nil)
		return cli.NamesOf(list.Items, batchID), err
	}
	c := t.Command(cli.Spec{
		Name:  "undo",
		Args:  []cli.Arg{cli.Arg{Name: "BATCH", Complete: t.Completion(complete)}.Optional()},
		Short: "Undo an apply, or an import, clone or bulk removal of the console",
		Long: `Give each configuration of a batch the content and the attributes from before it, and remove those that the
batch has created. Without BATCH, the command lists the newest batches of the namespace, and changes nothing.

The command shows its plan and asks first, and needs --yes in a script. It changes nothing if a configuration has
changed since, or if its history no longer has the previous version; --partial then undoes the rest.
An undo is a batch too, and can be undone.`,
		Example: `  rollcall appconfig undo -n prod
  rollcall appconfig undo 20300102-100107-k3x7qa --wait`,
		Options: cli.Output | cli.Yes,
		Check:   u.check,
		Call:    checkingNamespace(t, u.run),
	})
	f := c.Flags()
	f.BoolVar(&u.query.DryRun, "dry-run", false, "only print the plan")
	f.BoolVar(&u.query.Partial, "partial", false, "skip the configurations that cannot be undone")
	f.StringVar(&u.query.Note, "note", "", "reason of the change, for the history")
	u.wait.addFlag(c)
	proposeFlag(t, c, &u.query.Propose)
	return c
}

func (u *undoCommand) check(c *cobra.Command, args []string) error {
	for _, flag := range []string{"dry-run", "partial", "propose", "note", "wait", "yes"} {
		if len(args) == 0 && c.Flags().Changed(flag) {
			return cli.Usagef("--%s needs BATCH: rollcall appconfig undo lists the batches", flag)
		}
	}
	if c.Flags().Changed("group") {
		return cli.Usagef("--group does not apply: a batch is listed and undone whole")
	}
	if len(args) == 1 && args[0] == "" {
		return cli.Usagef("BATCH is empty: rollcall appconfig undo lists the batches")
	}
	return nil
}

func (u *undoCommand) run(c *cobra.Command, cl *admin.Client, args []string) error {
	if len(args) == 0 {
		return u.list(c, cl)
	}
	q := u.query
	q.Batch = args[0]
	var plan api.Imported
	// The server makes a plan for each request, and keeps to it. The command needs that plan first only to show it, to
	// check its namespace, or to begin the wait.
	if q.DryRun || !u.Yes || q.Propose || c.Flags().Changed("namespace") || *u.wait.limit > 0 {
		var err error
		if plan, err = u.review(c, cl, q); err != nil || q.DryRun {
			return err
		}
	}
	q.Plan = plan.Plan
	result, err := cl.UndoBatch(c.Context(), q)
	switch {
	case isOutdatedPlan(result, err):
		return cli.Reword(err, errOutdatedPlan(plan, result))
	case lacksApproval(result, err):
		return errNeedsApproval(c, result.Namespace)
	case err == nil && q.Propose:
		return reportProposedPlan(u.Tool, c, cl, result)
	}
	if err := reportImported(u.Tool, c, result, cmp.Or(err, checkUndoable(result))); err != nil {
		return err
	}
	return u.wait.end(c, cl, versionsOf(result)...)
}

func checkUndoable(result api.Imported) error {
	if slices.ContainsFunc(result.Items, func(i api.ImportedConfig) bool { return i.Action != api.ImportSkipped }) {
		return nil
	}
	return errors.New("nothing was changed: none of the configurations can be undone")
}

// review returns the plan of an undo, and begins the wait. It prints the plan of a dry run, and asks before changes.
func (u *undoCommand) review(c *cobra.Command, cl *admin.Client, q api.UndoQuery) (api.Imported, error) {
	needsConfirmation := !u.Yes && !q.Propose
	q.Diff, q.DryRun = q.DryRun || needsConfirmation, true
	plan, err := cl.UndoBatch(c.Context(), q)
	switch {
	case plan.Namespace == api.AllNamespaces && c.Flags().Changed("namespace"):
		return plan, errors.New("nothing was changed: the batch has several namespaces, and is undone whole. Leave out -n")
	case plan.Namespace == api.AllNamespaces || plan.Namespace == "":
	case c.Flags().Changed("namespace") && plan.Namespace != cmp.Or(u.Namespace, naming.DefaultNamespace):
		return plan, fmt.Errorf("nothing was changed: the batch belongs to the namespace %s. Name that with -n", plan.Namespace)
	}
	if err = cmp.Or(err, checkUndoable(plan)); err != nil || u.query.DryRun {
		plan.DryRun = u.query.DryRun
		return plan, reportImported(u.Tool, c, plan, err)
	}
	if plan.ApprovalRequired && !q.Propose {
		return plan, errNeedsApproval(c, plan.Namespace)
	}
	var keys []naming.ServiceKey
	counts := make(map[string]int)
	for _, i := range plan.Items {
		keys = append(keys, itemName(plan, i).ConfigKey())
		counts[i.Action]++
	}
	changes := len(keys) - counts[api.ImportUnchanged] - counts[api.ImportSkipped]
	if err := u.wait.begin(c, cl, keys...); err != nil || changes == 0 || q.Propose {
		return plan, err
	}
	where := "the namespace " + plan.Namespace
	if plan.Namespace == api.AllNamespaces {
		where = "several namespaces"
	}
	return plan, confirmPlan(u.Tool, c, plan, "This changes "+countConfigs(changes)+" in "+where)
}

func (u *undoCommand) list(c *cobra.Command, cl *admin.Client) error {
	list, err := cl.Call(c.Context(), endpoint.ListBatches, api.BatchesQuery{Namespace: u.Namespace}, nil)
	if err != nil {
		return err
	}
	if len(list.Items) < list.Total {
		cli.Printf(c.ErrOrStderr(), "note: these are the newest %d; rollcall appconfig history DATAID shows older ones\n", len(list.Items))
	}
	if len(list.Items) == 0 && !u.Structured() {
		cli.Printf(c.ErrOrStderr(), "note: the history of %s has no batch\n", cli.ScopeText(u.Namespace, ""))
	}
	state := func(b api.RecentBatch) api.ConfigState {
		return api.ConfigState{ModifiedMs: b.Time.UnixMilli(), User: b.User, From: b.From}
	}
	table := cli.Table[api.RecentBatch]{
		{Header: "BATCH", Cell: func(b api.RecentBatch) any { return b.ID }},
		{Header: "KIND", Cell: func(b api.RecentBatch) any { return batchText(b.Batch) }},
		{Header: "CONFIGURATIONS", Cell: func(b api.RecentBatch) any { return b.Size }},
		{Header: "PUBLISHED", Cell: func(b api.RecentBatch) any { return changedAt(state(b)) }},
		{Header: "BY", Cell: func(b api.RecentBatch) any { return changedBy(state(b)) }},
		{Header: "NOTE", Cell: func(b api.RecentBatch) any { return cmp.Or(b.Note, "-") }},
	}
	return u.PrintList(c, list, cli.NamesOf(list.Items, batchID), func(w io.Writer) { table.Write(w, u.Wide(), list.Items) })
}

func batchID(b api.RecentBatch) string { return b.ID }

// batchText returns the kind of a batch with its source.
func batchText(b api.Batch) string {
	if b.IsApply() {
		return "apply"
	}
	if b.Kind == api.BatchImport {
		return b.Kind
	}
	return strings.TrimSuffix(b.Kind+" of "+b.Source, " of ")
}
