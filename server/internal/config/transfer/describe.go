package transfer

import (
	"context"
	"fmt"
	"strings"

	"rollcall/api"
	"rollcall/internal/config/attribute"
	"rollcall/internal/config/passwords"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/delivery"
)

// Limits of the diffs of a plan, in bytes.
const (
	maxDiff  = 32 << 10 // of one content
	maxDiffs = 2 << 20  // no further diff is made beyond it
)

// State describes a version, with its content if that was read.
func State(k naming.ServiceKey, v *appconfig.Version) api.ConfigState {
	s := api.ConfigState{
		Namespace: k.Namespace, Group: k.Group, DataID: k.Name, Content: v.Content, MD5: v.MD5(), Bytes: v.Bytes,
		ModifiedMs: v.ModifiedMs, User: v.User, From: v.From, Number: v.Number, Action: string(v.Action), Origin: v.Origin, Note: v.Note,
		CreatedMs: v.CreatedMs, Live: v.Live, Broken: v.Broken, Release: v.Rule.Name(), Rule: api.ConfigRule(v.Rule),
		Previous: v.Previous(), Batch: v.Batch, Approval: v.Approval, GrayName: v.OwnAlias(), Rollout: v.RolloutID(),
		Secret: v.Marked(),
	}
	for _, a := range attribute.All() {
		if a.Listed || v.Content != "" {
			*a.Text(&s) = *a.Text(&v.Config)
		}
	}
	return s
}

// GrayReleases describes the other gray releases that a write has found. Only a reader gets their names.
func GrayReleases(of appconfig.Result, removal, readable bool) *api.GrayReleases {
	names := of.Releases()
	if len(names) == 0 {
		return nil
	}
	out := &api.GrayReleases{Count: len(names), Ended: removal}
	if readable {
		out.Names = names
	}
	return out
}

// describe adds listeners and diffs to the changes of a plan, as far as the caller may read their configurations.
func (c *Change) describe(ctx context.Context, plan *api.Imported, items []appconfig.Item, outcomes []appconfig.Outcome) error {
	var changes []int
	var keys []naming.ServiceKey
	// The diffs that matter most come first, in case the limit is reached.
	for _, effect := range []appconfig.Effect{appconfig.EffectChanged, appconfig.EffectRemoved, appconfig.EffectCreated} {
		for n, o := range outcomes {
			if o.Effect == effect && c.MayRead(items[n].Key) {
				changes, keys = append(changes, n), append(keys, items[n].Key)
			}
		}
	}
	if len(changes) == 0 {
		return nil
	}
	found := c.Listeners.Find(ctx, keys, delivery.Selection{})
	if len(found.Missing) > 0 {
		plan.Warnings = append(plan.Warnings, "no answer from "+strings.Join(found.Missing, ", ")+", so the listeners there are not counted")
	}
	size := 0
	for _, n := range changes {
		item, sum := &plan.Items[n], found.Summaries[items[n].Key]
		item.Listeners = new(sum.Current + sum.Pending)
		if main := sum.Releases[""]; !items[n].Remove {
			item.GrayListeners = *item.Listeners - main.Current - main.Pending
		}
		switch {
		case !c.Options.Diff:
		case size >= maxDiffs:
			item.Diff = &api.ConfigDiff{Truncated: true}
		default:
			diff, err := c.diff(ctx, items[n], outcomes[n].Seen.Number)
			if err != nil {
				return err
			}
			item.Diff, size = diff, size+len(diff.Content)
			for _, a := range diff.Attributes {
				size += len(a.From) + len(a.To)
			}
		}
	}
	return nil
}

// diff compares the version that a plan has seen with the result of its item.
func (c *Change) diff(ctx context.Context, item appconfig.Item, seen int64) (*api.ConfigDiff, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	k := item.Key
	name := k.Namespace + "/" + k.Group + "/" + k.Name
	var before *appconfig.Version
	after := new(appconfig.Config)
	if seen != 0 {
		var err error
		if before, err = c.Store.Version(ctx, k, seen); err != nil {
			return nil, err
		}
		if before == nil {
			return nil, fmt.Errorf("%s: %w", name, appconfig.ErrChanged)
		}
		*after = before.Config
	}
	if item.Remove {
		after = nil
	} else if err := item.Edit(after); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	shown := DisclosureOf(c.Store, k, c.Options.ShowSecrets)
	if after != nil && after.Marked() {
		shown = Hidden
	}
	return Diff(k, before, after, shown, maxDiff), nil
}

// Diff compares a version with what replaces it, and cuts the diff at a number of bytes. A side that does not exist is nil.
func Diff(
	k naming.ServiceKey, version *appconfig.Version, next *appconfig.Config, shown Disclosure, limit int,
) *api.ConfigDiff {
	out, name := new(api.ConfigDiff), k.Namespace+"/"+k.Group+"/"+k.Name
	from, to := "/dev/null", "/dev/null"
	var before, after appconfig.Config
	if version != nil {
		from, before = fmt.Sprintf("%s (version %d)", name, version.Number), version.Config
	}
	if next != nil {
		to, after = name, *next
		out.Attributes = changedAttributes(&before, &after)
	}
	if shown == Hidden {
		out.Secret = before.Content != after.Content
		return out
	}
	if before.Content == "" || after.Content == "" { // the diff is the content itself, and the rest would be truncated
		before.Content, after.Content = before.Content[:min(limit, len(before.Content))], after.Content[:min(limit, len(after.Content))]
	}
	out.Content = passwords.Diff(from, to, before.Content, after.Content, shown == Plain)
	if len(out.Content) > limit {
		whole := out.Content[:strings.LastIndexByte(out.Content[:limit], '\n')+1]
		out.Content, out.Truncated = strings.Clone(whole), true
	}
	return out
}

func changedAttributes(before, after *appconfig.Config) (changes []api.AttributeChange) {
	for _, a := range attribute.All() {
		if from, to := *a.Text(before), *a.Text(after); from != to {
			changes = append(changes, api.AttributeChange{Name: a.Key, From: from, To: to})
		}
	}
	return changes
}
