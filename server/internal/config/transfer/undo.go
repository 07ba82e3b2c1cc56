package transfer

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
)

// member is a configuration that a batch has changed. A nil version stands for no main content.
type member struct {
	key     naming.ServiceKey
	history []*appconfig.Version // the newest first
	written *appconfig.Version   // by the batch; the mark of a removal too
}

func (m *member) find(fits func(*appconfig.Version) bool) *appconfig.Version {
	if n := slices.IndexFunc(m.history, fits); n >= 0 {
		return m.history[n]
	}
	return nil
}

func (m *member) present() *appconfig.Version {
	return m.find(func(v *appconfig.Version) bool { return v.Live && v.Rule == appconfig.Rule{} })
}

func (m *member) before() *appconfig.Version {
	return m.find(func(v *appconfig.Version) bool { return v.Number == m.written.Replaces })
}

// alike compares contents and attributes, and not numbers. So a batch can be undone after a later one was undone.
func alike(a, b *appconfig.Version) bool {
	if a == nil || b == nil {
		return (a == nil || !a.HasContent()) && (b == nil || !b.HasContent())
	}
	return a.MD5() == b.MD5() && changedAttributes(&a.Config, &b.Config) == nil
}

// obstacle says why a member cannot be undone; empty: it can.
func (m *member) obstacle() string {
	present, before := m.present(), m.before()
	switch {
	case before == nil && m.written.Replaces != 0:
		return fmt.Sprintf("the history no longer has its previous version %d", m.written.Replaces)
	case alike(present, before):
		return ""
	case present == nil && !alike(present, m.written):
		return "it was removed since"
	case !alike(present, m.written):
		return fmt.Sprintf("it has changed since, and is at version %d", present.Number)
	case before == nil && m.find(func(v *appconfig.Version) bool { return v.Live && v.Rule != appconfig.Rule{} }) != nil:
		return "it has a gray release, which its removal would stop"
	}
	return ""
}

// stoppedReleases returns the gray releases that the batch has stopped by removing the member.
func (m *member) stoppedReleases() []string {
	live := make(map[string]int64)
	for _, v := range slices.Backward(m.history) {
		switch {
		case v.Number >= m.written.Number || m.written.HasContent():
		case v.Action == appconfig.Removed:
			clear(live)
		case v.Action == appconfig.Promoted:
			maps.DeleteFunc(live, func(_ string, number int64) bool { return number == v.Origin })
		case v.Action == appconfig.Stopped:
			delete(live, v.Rule.Name())
		case v.Rule != appconfig.Rule{}:
			live[v.Rule.Name()] = v.Number
		}
	}
	return slices.Sorted(maps.Keys(live))
}

// item returns the change that restores the state before the batch.
func (m *member) item(ctx context.Context, store *appconfig.Store) appconfig.Item {
	before := m.before()
	if before == nil {
		return appconfig.Item{Key: m.key, Remove: true}
	}
	return appconfig.Item{Key: m.key, Bytes: before.Bytes, Origin: before.Number, Edit: func(c *appconfig.Config) error {
		v, err := store.Version(ctx, m.key, before.Number)
		if v == nil {
			return cmp.Or(err, appconfig.NoVersion(m.key, before.Number))
		}
		*c = v.Config
		return nil
	}}
}

// members returns the configurations with a version of a batch that the caller may read, sorted.
func (c *Change) members(ctx context.Context, id string) (all []*member, _ error) {
	start, ok := startOf(id)
	if !ok {
		return nil, nil
	}
	keys, err := c.Store.ModifiedSince(ctx, appconfig.Filter{Visible: naming.VisibleIf(c.MayRead)}, start.Add(-clockSkew))
	if err != nil {
		return nil, err
	}
	slices.SortFunc(keys, naming.ServiceKey.Compare)
	for _, k := range keys {
		m := &member{key: k}
		m.history, err = historyOf(ctx, c.Store, k)
		if err != nil {
			return nil, err
		}
		m.written = m.find(func(v *appconfig.Version) bool { return v.Batch.ID == id })
		if m.written != nil {
			all = append(all, m)
		}
	}
	return all, nil
}

// Undo gives the configurations of a batch their state from before it; see [api.UndoQuery].
func (c *Change) Undo(ctx context.Context, tx *consistency.Tx, id string, partial bool) (api.Imported, error) {
	members, err := c.members(ctx, id)
	if err != nil {
		return api.Imported{}, err
	}
	if len(members) == 0 {
		return api.Imported{}, &api.Error{
			Code: api.CodeNotFound, Text: fmt.Sprintf("no version that you may read belongs to the batch %q", naming.Clip(id)),
			Hint: "rollcall appconfig undo lists the recent batches of a namespace; the history may no longer have this one",
		}
	}
	result := api.Imported{Namespace: members[0].key.Namespace, DryRun: c.Options.DryRun}
	if members[len(members)-1].key.Namespace != result.Namespace {
		result.Namespace = api.AllNamespaces
	}
	var items []appconfig.Item
	var seen []int64
	var left []api.ImportedConfig
	var obstacles []string
	for _, m := range members {
		if err := c.AllowWrite(m.key); err != nil {
			return api.Imported{}, err
		}
		name, item := m.key.Group+"/"+m.key.Name, reported(&result, m.key, appconfig.Outcome{Effect: appconfig.EffectUnchanged})
		if stopped := m.stoppedReleases(); len(stopped) > 0 {
			result.Warnings = append(result.Warnings,
				fmt.Sprintf("the gray releases of %s stay stopped: %s. The history has their contents", name, strings.Join(stopped, ", ")))
		}
		switch item.Problem = m.obstacle(); {
		case item.Problem != "":
			item.Action = api.ImportSkipped
			left, obstacles = append(left, item), append(obstacles, name)
		case alike(m.present(), m.before()):
			left = append(left, item)
		default:
			items, seen = append(items, m.item(ctx, c.Store)), append(seen, cmp.Or(m.present(), new(appconfig.Version)).Number)
		}
	}
	lacking := ""
	if size := members[0].written.Batch.Size; len(members) < size {
		lacking = fmt.Sprintf("%d of its %d configurations are unknown: the batch has not written them, "+
			"their history no longer has it, or you may not read them", size-len(members), size)
		result.Warnings = append(result.Warnings, lacking)
	}
	if !partial && (obstacles != nil || lacking != "") {
		return refuseUndo(result, items, left, len(obstacles), lacking)
	}
	c.Options.Policy, c.Options.Force = api.PolicyOverwrite, true // a previous version may have been forced too
	result, err = c.run(ctx, tx, result, items, NewBatch(api.BatchUndo, id), func(plan []appconfig.Outcome) bool {
		for n, o := range plan {
			if o.Seen.Number != seen[n] || o.Seen.Releases > 0 {
				return false
			}
		}
		return true
	})
	if result.Items != nil {
		result.Items = append(result.Items, left...)
	}
	return result, err
}

// refuseUndo returns the result and the error of an undo that cannot be complete.
func refuseUndo(result api.Imported, items []appconfig.Item, left []api.ImportedConfig, obstacles int, lacking string) (api.Imported, error) {
	for _, item := range items {
		result.Items = append(result.Items, reported(&result, item.Key, appconfig.Outcome{Effect: appconfig.EffectUnwritten}))
	}
	for _, item := range left {
		if item.Action == api.ImportSkipped {
			item.Action = api.ImportRefused
		}
		result.Items = append(result.Items, item)
	}
	text := lacking
	if obstacles > 0 {
		text = fmt.Sprintf("%d of its configurations cannot be undone", obstacles)
	}
	return result, &api.ImportError{
		Code: api.CodeConflict, Text: "nothing was written: " + text, Hint: "--partial, or the parameter partial, undoes the rest", Result: result,
	}
}
