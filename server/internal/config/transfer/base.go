package transfer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/config/bundle"
	"rollcall/internal/text/printable"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
)

// maxUnseenDiffs is the number of changes of a conflict that have a diff.
const maxUnseenDiffs = 5

// sourceOf returns the [api.Batch.Source] of an import.
func (c *Change) sourceOf(b *bundle.Bundle) string {
	if c.Manual {
		return api.SourceManual
	}
	return cmp.Or(b.Source, api.SourceFiles)
}

// checkOrigin refuses to apply files that were exported from a namespace which the query does not name. In the
// console, a person has chosen both the zip and the namespace.
func (c *Change) checkOrigin(b *bundle.Bundle, q api.ImportQuery) error {
	named := append(strings.Split(q.FromNamespace, ","), q.Namespace)
	for _, f := range b.Files {
		origin := f.Exported.Newest().Namespace
		if c.Manual || origin == "" || slices.Contains(named, origin) {
			continue
		}
		const text = "nothing was written: the target is the namespace %s, but files such as %s belong to an export of %s"
		const hint = "select that namespace (-n %s), or confirm the copy with fromNamespace=%s (--from-namespace %[2]s)"
		origin = printable.Text(naming.Clip(origin))
		all := strings.TrimPrefix(printable.Text(naming.Clip(q.FromNamespace))+","+origin, ",")
		return &api.Error{
			Code: api.CodeConflict, Reason: string(naming.RuleConflict), Field: "namespace", Value: q.Namespace,
			Text: fmt.Sprintf(text, q.Namespace, printable.Text(f.Path), origin), Hint: fmt.Sprintf(hint, origin, all),
		}
	}
	return nil
}

// setBases gives each item of an import the versions that its file has seen.
func (c *Change) setBases(items []appconfig.Item, b *bundle.Bundle, namespace string) {
	exported := make(map[[2]string]*bundle.Export)
	isExport := false
	for _, f := range slices.Concat(b.Files, b.Deleted) {
		e := f.Exported.From(namespace, c.Cluster)
		exported[[2]string{f.Group, f.DataID}] = e
		isExport = isExport || e != nil
	}
	for n, item := range items {
		k := item.Key
		base := &appconfig.Base{Exported: isExport, Blind: !c.MayRead(k)}
		if !c.Manual {
			base.Source = c.sourceOf(b)
		}
		if e := exported[[2]string{k.Group, k.Name}]; e != nil && e.Number != 0 {
			base.Number, base.ModifiedMs = &e.Number, e.ModifiedMs
		}
		if !c.Manual || base.Number != nil {
			items[n].Base = base
		}
	}
}

// addConflicts describes the conflicts of some outcomes in the items of their result.
func (c *Change) addConflicts(ctx context.Context, result *api.Imported, items []appconfig.Item, outcomes []appconfig.Outcome) {
	size := 0
	for n, o := range outcomes {
		k, item, unseen := items[n].Key, &result.Items[n], o.Discarded
		refusal, refused := errors.AsType[*appconfig.ConflictError](o.Err)
		if refused {
			unseen = refusal.Unseen
		}
		switch {
		case len(unseen) == 0:
			continue
		case !c.MayRead(k):
			item.Conflict = &api.Conflict{Changes: []api.UnseenChange{}}
			continue
		case refused:
			item.Problem = "the files have not seen " + appconfig.Authors(unseen)
		}
		diffs := size < maxDiffs
		item.Conflict = conflict(ctx, c.Store, k, unseen, diffs, DisclosureOf(c.Store, k, c.Options.ShowSecrets))
		for _, change := range item.Conflict.Changes {
			if change.Diff != nil {
				size += len(change.Diff.Content)
			}
		}
	}
}

// Conflict describes unseen versions for a reader; nil if there are none. A version gets no diff if it or its previous
// version cannot be read any more.
func Conflict(
	ctx context.Context, store *appconfig.Store, k naming.ServiceKey, unseen []*appconfig.Version,
) *api.Conflict {
	if len(unseen) == 0 {
		return nil
	}
	return conflict(ctx, store, k, unseen, true, DisclosureOf(store, k, false))
}

func conflict(
	ctx context.Context, store *appconfig.Store, k naming.ServiceKey, unseen []*appconfig.Version, diffs bool,
	shown Disclosure,
) *api.Conflict {
	out := new(api.Conflict)
	for n, v := range unseen {
		change := api.UnseenChange{ConfigState: State(k, v)}
		if diffs && n < maxUnseenDiffs && v.Action != appconfig.Stopped {
			change.Diff = diffOfVersion(ctx, store, k, v, shown)
		}
		out.Changes = append(out.Changes, change)
	}
	return out
}

// diffOfVersion returns what a version has changed; nil if that is unknown.
func diffOfVersion(
	ctx context.Context, store *appconfig.Store, k naming.ServiceKey, described *appconfig.Version, shown Disclosure,
) *api.ConfigDiff {
	v, _ := store.Version(ctx, k, described.Number)
	var before *appconfig.Version
	if described.Previous() != 0 {
		before, _ = store.Version(ctx, k, described.Previous())
	}
	if v == nil || before == nil && described.Previous() != 0 {
		return nil
	}
	diff := Diff(k, before, AsChangeOf(before, v), shown, maxDiff)
	name := "\n+++ " + k.Namespace + "/" + k.Group + "/" + k.Name
	diff.Content = strings.Replace(diff.Content, name, fmt.Sprintf("%s (version %d)", name, v.Number), 1)
	return diff
}

// AsChangeOf returns the side of a diff that shows v as the successor of a version, which may be nil. It is nil for a removal.
func AsChangeOf(before, v *appconfig.Version) *appconfig.Config {
	switch {
	case !v.HasContent():
		return nil
	case before == nil || v.Rule == before.Rule:
		return new(v.Config)
	}
	after := before.Config // a gray release has no other attributes
	after.Content, after.DataKey = v.Content, v.DataKey
	return &after
}
