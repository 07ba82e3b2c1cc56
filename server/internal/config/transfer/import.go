package transfer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"rollcall/consistency"
	"rollcall/internal/config/contents"

	"rollcall/api"
	"rollcall/internal/config/bundle"
	"rollcall/internal/text/printable"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
)

// Open reads an upload, which is a zip or a dump, and narrows it to the namespace, group and names of the query.
// It fails with [ErrBusy], or with a fault of the upload.
func (c *Change) Open(ctx context.Context, upload *Upload, q api.ImportQuery) (*bundle.Bundle, error) {
	isGroup := func(group string) bool {
		// Without an answer the layout stays a guess, which prunes nothing.
		keys, _ := c.stored(ctx, q.Namespace, func(k naming.ServiceKey) bool { return k.Group == group && c.MayRead(k) })
		return len(keys) > 0
	}
	o := bundle.Options{DefaultGroup: cmp.Or(q.Group, naming.DefaultGroup), IsGroup: isGroup, SkipInvalid: q.SkipInvalid}
	b, err := upload.open(ctx, o, bundle.Read)
	if err != nil {
		return nil, err
	}
	if err := b.Narrow(q.Namespace, q.Group); err != nil {
		return nil, err
	}
	return b, b.KeepNames(q.DataID)
}

// Import publishes the files that [Change.Open] has read, and prunes if the query says so. The caller has checked
// the permissions for the scope of prune.
func (c *Change) Import(
	ctx context.Context, tx *consistency.Tx, b *bundle.Bundle, q api.ImportQuery,
) (api.Imported, error) {
	if err := c.checkOrigin(b, q); err != nil {
		return api.Imported{}, err
	}
	result := api.Imported{Namespace: q.Namespace, Warnings: slices.Concat(b.Warnings, b.Guesses)}
	if b.LoneFolder != "" {
		result.Warnings = append(result.Warnings, b.Doubt()+"; name the group of its files with the parameter group")
	}
	for _, u := range b.Unrecognized {
		result.Unrecognized = append(result.Unrecognized, api.UnrecognizedFile{Path: u.Path, Reason: u.Reason})
	}
	if err := c.requireSecrets(ctx, q.Namespace, b.Secrets); err != nil {
		return api.Imported{}, err
	}
	var items []appconfig.Item
	var skipped []api.ImportedConfig
	hasFile := make(map[naming.ServiceKey]bool)
	skip := func(k naming.ServiceKey, reason string) {
		item := reported(&result, k, appconfig.Outcome{Effect: appconfig.EffectSkipped})
		item.Problem = reason
		skipped, hasFile[k] = append(skipped, item), true
		k.Group, k.Name = strings.Map(visible, k.Group), strings.Map(visible, k.Name) // the name that was probably meant
		hasFile[k] = true
	}
	for _, n := range b.Skipped {
		skip(naming.ServiceKey{Namespace: cmp.Or(n.Namespace, q.Namespace), Group: n.Group, Name: n.DataID}, n.Reason)
	}
	for n, item := range StrictItems(q.Namespace, b.Files) {
		item.Key.Namespace = cmp.Or(b.Files[n].Namespace, q.Namespace)
		if b.Files[n].IfAbsent && q.Policy == api.PolicyOverwrite {
			item.Edit = keepingContent(item.Edit)
		}
		if !c.Manual {
			item.Edit = c.refusingSecret(item)
		}
		if q.SkipInvalid {
			content, err := b.Files[n].Content()
			if err != nil {
				return api.Imported{}, err
			}
			if fault := cmp.Or(appconfig.CheckKey(item.Key), contents.Check(content)); fault != nil {
				skip(item.Key, fault.Error())
				continue
			}
		}
		items, hasFile[item.Key] = append(items, item), true
	}
	if q.SkipRefused {
		accepted, refused, err := c.withoutRefused(ctx, tx, &result, items)
		if err != nil {
			return api.Imported{}, err
		}
		items = accepted
		skipped = append(skipped, refused...)
	}
	if len(items) == 0 && len(skipped) > 0 {
		return api.Imported{}, allSkipped(skipped[0])
	}
	if q.Prune {
		surplus, err := c.surplus(ctx, b, q, hasFile)
		if err != nil {
			return api.Imported{}, err
		}
		items = append(items, removals(surplus)...)
	}
	c.setBases(items, b, q.Namespace)
	if q.ForceConflicts {
		c.Author.Discard = appconfig.DiscardAll
	}
	batch := NewBatch(api.BatchImport, c.sourceOf(b))
	result, err := c.run(ctx, tx, result, items, batch, nil)
	if result.Items != nil {
		result.Items = append(result.Items, skipped...)
	}
	return result, err
}

// withoutRefused checks some items, and reports those as skipped that are invalid in themselves.
func (c *Change) withoutRefused(
	ctx context.Context, tx *consistency.Tx, result *api.Imported, items []appconfig.Item,
) (accepted []appconfig.Item, skipped []api.ImportedConfig, err error) {
	for _, item := range items {
		if err := c.AllowWrite(item.Key); err != nil {
			return nil, nil, err
		}
	}
	w, policy := c.write()
	w.DryRun = true
	w.Rollout = nil
	outcomes, _ := c.Store.ImportIf(ctx, tx, items, policy, w, nil) // the import meets any other failure again
	for n, o := range outcomes {
		if _, invalid := errors.AsType[*naming.InvalidError](o.Err); !invalid {
			accepted = append(accepted, items[n])
			continue
		}
		item := reported(result, items[n].Key, o)
		item.Action = api.ImportSkipped
		skipped = append(skipped, item)
	}
	return accepted, skipped, nil
}

// allSkipped refuses an import that has no file left. The text may reach the audit, so it leaves out the message of a
// parser, which may quote the content.
func allSkipped(first api.ImportedConfig) error {
	problem := first.Problem
	if first.Line > 0 {
		problem = fmt.Sprintf("it has a syntax error in line %d", first.Line)
	}
	text := "nothing was written: every file is skipped, such as " + printable.Text(first.DataID) + ": " + problem
	return &api.Error{Code: api.CodeInvalid, Text: text, Hint: "correct the files"}
}

// keepingContent returns an edit that refuses to replace a stored content.
func keepingContent(edit func(*appconfig.Config) error) func(*appconfig.Config) error {
	return func(c *appconfig.Config) error {
		stored := c.Content
		if err := edit(c); err != nil || stored == "" || stored == c.Content {
			return err
		}
		const text = "it has other content, which INSERT IGNORE must not replace. Remove the row, or IGNORE"
		return &naming.InvalidError{Fault: naming.FaultState, Field: "content", Text: text}
	}
}

// visible is a mapping that drops spaces and invisible characters.
func visible(r rune) rune {
	if unicode.IsSpace(r) || !unicode.IsPrint(r) {
		return -1
	}
	return r
}

// surplus returns the configurations that the query selects and that have no file.
func (c *Change) surplus(ctx context.Context, b *bundle.Bundle, q api.ImportQuery, hasFile map[naming.ServiceKey]bool) ([]naming.ServiceKey, error) {
	keys, err := c.stored(ctx, q.Namespace, func(k naming.ServiceKey) bool {
		inGroup := q.Group == "" || k.Group == q.Group
		return inGroup && !hasFile[k] && naming.Matches(cmp.Or(q.DataID, "*"), k.Name)
	})
	if err != nil {
		return nil, err
	}
	keys = slices.DeleteFunc(keys, c.Store.IsSecret) // no files can have them, also if they lack the metadata
	names := make([]bundle.Name, len(keys))
	for n, k := range keys {
		names[n] = bundle.Name{Group: k.Group, DataID: k.Name}
	}
	if err := b.CheckPrune(names); err != nil {
		return nil, &api.Error{Code: api.CodeInvalid, Text: "nothing was written: " + err.Error(), Hint: "or leave out prune"}
	}
	if q.MaxRemoved != nil && len(keys) > *q.MaxRemoved {
		text := fmt.Sprintf("nothing was written: prune would remove %d configurations, and only %d are allowed", len(keys), *q.MaxRemoved)
		return nil, &api.Error{Code: api.CodeConflict, Text: text, Hint: "look at a dry run, and try again"}
	}
	return keys, nil
}

// stored returns the sorted keys of some configurations of a namespace, also of those that have only gray releases.
func (c *Change) stored(ctx context.Context, namespace string, selects func(naming.ServiceKey) bool) ([]naming.ServiceKey, error) {
	keys, err := c.Store.Keys(ctx, appconfig.Filter{Namespace: namespace, Visible: naming.VisibleIf(selects)})
	if err != nil {
		return nil, err
	}
	released, err := c.Store.Keys(ctx, appconfig.Filter{
		Namespace: namespace, Visible: naming.VisibleIf(selects), Released: true,
	})
	keys = append(keys, released...)
	slices.SortFunc(keys, naming.ServiceKey.Compare)
	return slices.Compact(keys), err
}
