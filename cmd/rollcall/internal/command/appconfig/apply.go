package appconfig

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/config/bundle"
	"rollcall/naming"
)

// applyCommand has the options of appconfig apply.
type applyCommand struct {
	*cli.Tool
	query api.ImportQuery
	wait  *listenerWait

	command *cobra.Command
	server  *admin.Client
	source  string
	files   *bundle.Bundle
	body    []byte
}

func newApply(t *cli.Tool) *cobra.Command {
	a := &applyCommand{Tool: t, wait: newListenerWait(t)}
	a.query.Policy = api.PolicyOverwrite
	c := t.Command(cli.Spec{
		Name:  "apply",
		Args:  []cli.Arg{cli.PathArg("DIR|FILE.zip|FILE.sql")},
		Short: "Publish the configurations of a directory, a zip or a MySQL dump",
		Long: `Publish the files GROUP/DATAID of a directory or a zip, such as an export of Rollcall or Nacos. Files that are
in no directory belong to --group. --group and --name leave the other files out. If a zip has only one
directory, which is no group yet, and no metadata, --group names the group of its files.

Files that were exported from another namespace are refused, unless --from-namespace names it.
A MySQL dump of config_info names its own namespaces. -n selects one of them, and --prune needs that.

The command makes a plan, and applies exactly that plan: it never overwrites or removes what has changed
in between. --dry-run prints the plan with diffs and the numbers of listeners. appconfig undo reverts the result.

All files are checked before the first one is written. Attributes that .metadata.yml does not name stay as
they are, and an unchanged configuration gets no new version. If the command lists an entry that is no
configuration, it publishes the rest and exits with 1.

The files have seen the version that export has recorded, and each one that an apply of them or of a copy, such as
another checkout, has written or found equal. If somebody has created, changed or removed a configuration since, and
its file differs, the command shows that change, writes nothing and exits with 1. --force-conflicts discards it.

--prune also removes the configurations of the namespace, or of --group and --name, that have no file. It shows
the plan and asks first, and needs --yes in a script. It refuses to remove anything on a guess.

--propose stores the plan as one proposal, with the removals of --prune by name, and does not ask.

--wait waits for the listeners of all files, the unchanged ones too, and of what --prune has removed.`,
		Example: `  rollcall appconfig apply ./configs --dry-run
  rollcall appconfig apply ./configs -n prod --prune --note 'release 12' --wait`,
		Options: cli.Output | cli.Yes,
		Check:   a.check,
		Call:    checkingNamespace(t, a.run),
	})
	c.PersistentPreRun = func(c *cobra.Command, _ []string) { // replaces that of appconfig
		if !a.query.Prune { // which refuses an empty scope
			replaceEmptyScope(t, c)
		}
	}
	f := c.Flags()
	f.StringVar(&a.query.DataID, "name", "", "only the data ids that match a pattern, in which * stands for any text")
	f.StringVar(&a.query.FromNamespace, "from-namespace", "", "accept files that were exported from this other namespace")
	cli.CompleteFlag(c, "from-namespace", t.NamespaceArg().Complete)
	f.BoolVar(&a.query.DryRun, "dry-run", false, "only print the plan")
	f.BoolVar(&a.query.Prune, "prune", false, "remove the configurations that have no file")
	f.BoolVar(&a.query.Force, "force", false, "publish files with syntax errors too")
	f.BoolVar(&a.query.ForceConflicts, "force-conflicts", false, "overwrite the changes that the files have not seen")
	f.BoolVar(&a.query.SkipInvalid, "skip-invalid", false, "skip files that are blank, too large or not UTF-8, or have an invalid name")
	f.StringVar(&a.query.Note, "note", "", "reason of the change, for the history")
	a.wait.addFlag(c)
	proposeFlag(t, c, &a.query.Propose)
	a.wait.addRolloutFlags(c)
	showSecretsFlag(c, &a.query.ShowSecrets)
	return c
}

func (a *applyCommand) check(c *cobra.Command, _ []string) error {
	if c.Flags().Changed("name") && a.query.DataID == "" { // as from an unset variable
		return cli.Usagef("--name is empty: give it a pattern such as 'orders*', or leave it out to apply all files")
	}
	if empty := a.emptyScope(c); a.query.Prune && empty != "" {
		return fmt.Errorf("nothing was changed: %s is empty, so it is unclear what --prune should remove. Give it a value, or leave it out", empty)
	}
	return nil
}

func (a *applyCommand) run(c *cobra.Command, cl *admin.Client, args []string) (err error) {
	a.command, a.server, a.source = c, cl, args[0]
	ofDump := api.AllNamespaces
	if a.NamesNamespace() {
		ofDump = cmp.Or(a.Namespace, naming.DefaultNamespace)
	}
	a.files, err = openFiles(a.Tool, c, cl, args[0], ofDump, a.query.SkipInvalid)
	if err != nil {
		return err
	}
	defer func() { _ = a.files.Close() }() // it was only read
	if err := a.files.KeepNames(a.query.DataID); err != nil {
		return fmt.Errorf("%s: %w", a.source, err)
	}
	a.query.Namespace, a.query.Group = a.Namespace, namedGroup(a.Tool)
	a.query.RolloutOptions = a.wait.rollout.options()
	if a.files.Dump {
		if a.query.Prune && ofDump == api.AllNamespaces {
			return errors.New("nothing was changed: a dump can have several namespaces, and --prune applies to one. Name it with -n")
		}
		if ofDump == api.AllNamespaces {
			if err := a.checkDumpNamespaces(); err != nil {
				return err
			}
		}
		a.query.Namespace = ofDump
		a.body = a.files.Script()
	} else {
		a.body, err = packFiles(a.files)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", args[0], err)
	}
	err = a.planAndApply()
	if len(a.files.Unrecognized) > 0 && !a.query.Prune {
		return errors.Join(err, errUnrecognized(args[0]))
	}
	return err
}

// packFiles returns a zip. It has a blank file for each skipped one, which the server skips too, and does not prune.
func packFiles(b *bundle.Bundle) ([]byte, error) {
	files := slices.Concat(b.Files, b.Deleted, b.Secrets)
	for _, n := range b.Skipped {
		files = append(files, bundle.File{Group: n.Group, DataID: n.DataID, Content: func() (string, error) { return "", nil }})
	}
	return bundle.Pack(files)
}

func (a *applyCommand) planAndApply() error {
	c, q := a.command, a.query
	var plan api.Imported
	// The server makes a plan for each request, and keeps to it. The command needs that plan first only to show it, or
	// to prepare for what the server does not guard: removals, discarded changes and the wait.
	if q.DryRun || q.Prune || q.ForceConflicts || *a.wait.limit > 0 {
		var err error
		plan, err = a.plan()
		if err != nil {
			plan.DryRun = q.DryRun
			return reportImported(a.Tool, c, plan, a.explainConflicts(plan, err))
		}
		if err := a.review(plan); err != nil || q.DryRun {
			return err
		}
	}
	q.Plan = plan.Plan
	result, err := a.send(q)
	switch {
	case isOutdatedPlan(result, err):
		return cli.Reword(err, errOutdatedPlan(plan, result))
	case lacksApproval(result, err):
		return errNeedsApproval(c, q.Namespace)
	case err == nil && q.Propose:
		return reportProposedPlan(a.Tool, c, a.server, result)
	case result.Batch == "":
		err = a.explainConflicts(result, err)
	}
	if err := reportImported(a.Tool, c, result, err); err != nil {
		return err
	}
	if err := a.wait.endRollout(c, a.server, result.Rollout, versionsOf(result)...); err != nil {
		return err
	}
	if result.Rollout != "" && !a.Structured() {
		mentionUndo(c, result.Batch)
	}
	return nil
}

// review checks a plan and begins the wait. It prints the plan of a dry run, and asks before removals.
func (a *applyCommand) review(plan api.Imported) error {
	c, q := a.command, a.query
	var keys []naming.ServiceKey
	for _, v := range versionsOf(plan) {
		keys = append(keys, v.ConfigKey())
	}
	var removed []bundle.Name
	for _, i := range plan.Items {
		if i.Action == api.ImportRemoved {
			removed = append(removed, bundle.Name{Group: i.Group, DataID: i.DataID})
		}
	}
	if q.Prune {
		// The server cannot see how the files were read: it gets them in a zip with a certain layout.
		err := a.files.CheckPrune(removed)
		if err == nil && len(removed) > 0 {
			err = a.checkGroupDirectory()
		}
		if err != nil {
			return fmt.Errorf("nothing was changed: %w; or leave out --prune", err)
		}
	}
	if err := a.wait.begin(c, a.server, keys...); err != nil {
		return err
	}
	if q.DryRun {
		return reportImported(a.Tool, c, plan, nil)
	}
	if plan.ApprovalRequired && !q.Propose {
		return errNeedsApproval(c, plan.Namespace)
	}
	if len(removed) > 0 && !q.Propose {
		question := fmt.Sprintf("This removes %s from the namespace %s", countConfigs(len(removed)), plan.Namespace)
		return confirmPlan(a.Tool, c, plan, question)
	}
	return nil
}

// plan makes a dry run, with diffs if it is going to be shown.
func (a *applyCommand) plan() (api.Imported, error) {
	q := a.query
	needsConfirmation := q.Prune && !a.Yes && !q.Propose
	q.Diff = q.DryRun || needsConfirmation
	q.DryRun = true
	return a.send(q)
}

// send calls the server, and completes its result with what only the reader of the files knows.
func (a *applyCommand) send(q api.ImportQuery) (api.Imported, error) {
	result, err := a.server.ImportConfigs(a.command.Context(), q, bytes.NewReader(a.body))
	if a.files.Dump {
		printed := slices.Concat(a.files.Warnings, a.files.Guesses)
		result.Warnings = slices.DeleteFunc(result.Warnings, func(text string) bool { return slices.Contains(printed, text) })
		return result, err
	}
	result.Unrecognized = nil // the items of deleted files
	for _, u := range a.files.Unrecognized {
		result.Unrecognized = append(result.Unrecognized, api.UnrecognizedFile{Path: u.Path, Reason: u.Reason})
	}
	reasons := make(map[[2]string]string, len(a.files.Skipped))
	for _, n := range a.files.Skipped {
		reasons[[2]string{n.Group, n.DataID}] = n.Reason
	}
	for n, i := range result.Items {
		result.Items[n].Problem = cmp.Or(reasons[[2]string{i.Group, i.DataID}], i.Problem)
	}
	return result, err
}

// versionsOf returns the versions of the configurations of a result that were not skipped.
func versionsOf(result api.Imported) (versions []api.ConfigVersion) {
	for _, i := range result.Items {
		v := api.ConfigVersion{ConfigName: itemName(result, i), Number: i.Number}
		if i.MD5 != "" || i.Action == api.ImportRemoved { // a caller that may not read gets no checksum
			v.MD5 = &i.MD5
		}
		if i.Action != api.ImportSkipped {
			versions = append(versions, v)
		}
	}
	return versions
}

func itemName(result api.Imported, i api.ImportedConfig) api.ConfigName {
	return api.ConfigName{Namespace: cmp.Or(i.Namespace, result.Namespace), Group: i.Group, DataID: i.DataID}
}
