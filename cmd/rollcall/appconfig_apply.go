package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/internal/bundle"
	"rollcall/naming"
	"rollcall/server/appconfig"
)

func newConfigApply(t *tool) *cobra.Command {
	q := api.ImportQuery{ImportOptions: api.ImportOptions{Policy: api.PolicyOverwrite}}
	var wait *configWait
	c := &cobra.Command{
		Use: "apply DIR|FILE.zip", Short: "Publish the configurations of a folder or a zip", Args: cobra.ExactArgs(1),
		Long: `Publish the files GROUP/DATAID of a folder or a zip, such as an export of Rollcall or Nacos. Files that are
in no folder belong to --group. With --group, the folders of other groups are left out. If a zip has
only one folder and no metadata, --group names the group of its files.

All files are checked before the first one is written. Attributes that .metadata.yml does not name stay as
they are, and an unchanged configuration gets no new version. If the command names an entry that is no
configuration, it publishes the rest and exits with 1.

--prune also removes the configurations of the namespace, or of --group, that have no file. It asks first,
and needs --yes in a script.

--wait waits for the listeners of all files, the unchanged ones too, and of what --prune has removed.`,
		Example: `  rollcall appconfig apply ./configs --dry-run
  rollcall appconfig apply ./configs -n prod --prune --note 'release 12' --wait`,
		RunE: func(c *cobra.Command, args []string) error {
			cl, err := t.client()
			if err != nil {
				return err
			}
			q.Namespace, q.Group = t.namespace, t.namedGroup(c)
			return t.applyConfigs(c, cl, args[0], q, wait)
		},
	}
	f := c.Flags()
	f.BoolVar(&q.DryRun, "dry-run", false, "only say what would change")
	f.BoolVar(&q.Prune, "prune", false, "remove the configurations that have no file")
	f.BoolVar(&q.Force, "force", false, "publish files with syntax errors too")
	f.StringVar(&q.Note, "note", "", "reason of the change, for the history")
	wait = t.configWaitFlag(c)
	t.yesFlag(c)
	return c
}

// openConfigFiles reads a folder or a zip, narrowed to --group, and warns of skipped entries. Only entries
// that exist stay in Unrecognized. The caller closes the bundle.
func (t *tool) openConfigFiles(c *cobra.Command, source string) (*bundle.Bundle, error) {
	b, err := bundle.Open(source, bundle.Options{DefaultGroup: t.group})
	if errors.Is(err, bundle.ErrUnreadable) && !isZipName(source) && bundle.TypeOf(source) != "text" {
		return nil, fmt.Errorf("%s: %w\nFor a single file, use rollcall appconfig set DATAID FILE, or diff DATAID FILE", source, err)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", source, err)
	}
	for _, text := range b.Warnings {
		printf(c.ErrOrStderr(), "warning: %s\n", text)
	}
	for _, u := range b.Unrecognized {
		printf(c.ErrOrStderr(), "warning: %s is left out: %s\n", u.Path, u.Reason)
	}
	b.Unrecognized = slices.DeleteFunc(b.Unrecognized, func(u bundle.Unrecognized) bool { return u.Missing })
	if group := t.namedGroup(c); group != "" {
		if b.LoneFolder != "" && b.LoneFolder != group {
			printf(c.ErrOrStderr(), "note: the files of the folder %s are read as the group %s\n", b.LoneFolder, group)
		}
		others, err := b.KeepGroup(group)
		if err != nil {
			return nil, errors.Join(fmt.Errorf("%s: %w", source, err), b.Close())
		}
		if others > 0 {
			printf(c.ErrOrStderr(), "note: --group leaves out %s of other groups\n", countConfigs(others))
		}
	}
	return b, nil
}

// checkLoneFolder warns if the only folder of a zip would become a new group. With refuse that is an error.
func (t *tool) checkLoneFolder(c *cobra.Command, cl *client.Admin, b *bundle.Bundle, refuse bool) error {
	if b.LoneFolder == "" {
		return nil
	}
	// A list that fails leaves the doubt, and the calls that follow report the cause.
	found, err := cl.FindConfigs(c.Context(), api.ConfigsQuery{Namespace: t.namespace, Group: b.LoneFolder})
	if len(found) > 0 {
		return nil
	}
	text := fmt.Sprintf("%s. Name the group of its files: --group %s, or --group %q", b.Doubt(), naming.DefaultGroup, b.LoneFolder)
	if refuse {
		return errors.Join(err, fmt.Errorf("nothing was changed, because --prune would remove all other groups: %s", text))
	}
	printf(c.ErrOrStderr(), "warning: %s\n", text)
	return nil
}

func (t *tool) applyConfigs(c *cobra.Command, cl *client.Admin, source string, q api.ImportQuery, wait *configWait) error {
	b, err := t.openConfigFiles(c, source)
	if err != nil {
		return err
	}
	defer func() { _ = b.Close() }() // it was only read
	if q.Prune && len(b.Unrecognized) > 0 {
		return fmt.Errorf("nothing was changed: --prune could remove a configuration whose file was not recognized. Move %s out of %s, or leave out --prune", b.Unrecognized[0].Path, source)
	}
	if err := t.checkLoneFolder(c, cl, b, q.Prune); err != nil {
		return err
	}
	var zip bytes.Buffer
	if err := bundle.NewZipWriter(&zip, bundle.FormatNew).Copy(b.Files); err != nil {
		return fmt.Errorf("%s: %w", source, err)
	}
	send := func(q api.ImportQuery) (api.Imported, error) {
		return cl.ImportConfigs(c.Context(), q, bytes.NewReader(zip.Bytes()))
	}
	keys := make([]naming.ServiceKey, 0, len(b.Files))
	for _, f := range b.Files {
		// The import names a file with an invalid name, and refuses it.
		if k := (naming.ServiceKey{Namespace: q.Namespace, Group: f.Group, Name: f.DataID}); appconfig.CheckKey(k) == nil {
			keys = append(keys, k)
		}
	}
	if err := wait.begin(c, cl, keys...); err != nil {
		return err
	}

	first := q
	first.DryRun = q.DryRun || q.Prune
	result, err := send(first)
	if err == nil && first != q {
		if q.MaxRemoved, err = t.confirmPrune(c, result); err != nil {
			return err
		}
		result, err = send(q)
	}
	if err != nil && len(result.Items) == 0 {
		return err
	}
	for _, u := range b.Unrecognized {
		result.Unrecognized = append(result.Unrecognized, api.UnrecognizedFile{Path: u.Path, Reason: u.Reason})
	}
	result.DryRun = q.DryRun
	if err := errors.Join(t.printImported(c, result), err); err != nil {
		return err
	}
	err = wait.end(c, cl, changesOf(result)...)
	if len(b.Unrecognized) > 0 {
		return errors.Join(err, errUnrecognized(source))
	}
	return err
}

func changesOf(result api.Imported) (changes []api.ConfigChanged) {
	for _, i := range result.Items {
		name := api.ConfigName{Namespace: result.Namespace, Group: i.Group, DataID: i.DataID}
		changes = append(changes, api.ConfigChanged{ConfigName: name, Number: i.Number, DryRun: result.DryRun})
	}
	return changes
}

func errUnrecognized(source string) error {
	return fmt.Errorf("%s has entries that are no configurations; see the warnings. Move each to GROUP/DATAID, or out of it", source)
}

// confirmPrune asks whether to remove what a dry run has found, and returns how many that are.
func (t *tool) confirmPrune(c *cobra.Command, preview api.Imported) (*int, error) {
	removed := slices.DeleteFunc(preview.Items, func(i api.ImportedConfig) bool { return i.Action != api.ImportRemoved })
	if len(removed) == 0 {
		return new(0), nil
	}
	if !t.yes {
		for _, i := range removed {
			printf(c.ErrOrStderr(), "no file for %s/%s\n", i.Group, i.DataID)
		}
	}
	return new(len(removed)), t.confirmFirst(c, fmt.Sprintf("This removes %s from the namespace %s", countConfigs(len(removed)), preview.Namespace))
}

// printImported prints the configurations that change or have a problem, and the sums. -o wide prints all.
func (t *tool) printImported(c *cobra.Command, result api.Imported) error {
	counts := make(map[string]int)
	var shown []api.ImportedConfig
	for _, i := range result.Items {
		counts[i.Action]++
		if i.Action != api.ImportUnchanged || i.Problem != "" || t.wide() {
			shown = append(shown, i)
		}
	}
	if counts[api.ImportRefused] > 0 && !t.wide() {
		shown = slices.DeleteFunc(shown, func(i api.ImportedConfig) bool { return i.Action == api.ImportPending })
	}
	var sums []string
	for _, action := range []string{api.ImportCreated, api.ImportChanged, api.ImportRemoved, api.ImportUnchanged, api.ImportRefused, api.ImportFailed, api.ImportPending} {
		if counts[action] > 0 {
			sums = append(sums, fmt.Sprint(counts[action], " ", action))
		}
	}
	return t.printList(c, result, namesOf(shown, func(i api.ImportedConfig) string { return i.DataID }), func(w io.Writer) {
		for _, i := range shown {
			if i.Problem == "" {
				printf(w, "%s\t%s/%s\n", i.Action, i.Group, i.DataID)
			} else {
				printf(w, "%s\t%s/%s: %s\n", i.Action, i.Group, i.DataID, i.Problem)
			}
		}
		printf(w, "namespace %s: %s", result.Namespace, strings.Join(sums, ", "))
		if result.DryRun {
			printf(w, " (dry run: nothing was written)")
		}
		printf(w, "\n")
	})
}
