package rollout

import (
	"context"
	"iter"
	"maps"
	"slices"
	"time"

	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
)

// This file judges the gray releases that people make and promote.

// recentReleases yields the gray releases that are still being judged.
func (r *Runner) recentReleases(ctx context.Context) iter.Seq2[naming.ServiceKey, *appconfig.Version] {
	isRecent := func(ms int64) bool { return time.Since(time.UnixMilli(ms)) < patience }
	return func(yield func(naming.ServiceKey, *appconfig.Version) bool) {
		// What this node cannot read is a problem of its own.
		keys, _ := r.from.Configs.Keys(ctx, appconfig.Filter{Released: true, Visible: naming.AllVisible()})
		for _, k := range keys {
			if revision, _ := r.from.Configs.Revision(k); !isRecent(revision.ModifiedMs) {
				continue
			}
			releases, _ := r.from.Configs.Releases(k)
			for _, v := range releases {
				judged := v.Rollout != nil || !isRecent(v.ModifiedMs) || r.from.Configs.HarmOf(k, v.Rule.Name()) != nil
				if !judged && !yield(k, v) {
					return
				}
			}
		}
	}
}

// judgeRelease stores the evidence against a version, if there is some.
func (r *Runner) judgeRelease(
	ctx context.Context, k naming.ServiceKey, v *appconfig.Version, w *watch, probe bool,
) error {
	before, _ := r.from.Configs.Revision(k)
	c := r.count(ctx, &w.nodes, question{Keys: w.keys, Release: w.release})
	if now, _ := r.from.Configs.Revision(k); now != before || now != w.revision {
		// Another gray release may have taken some listeners, which would seem to have left.
		w.revision = now
		w.found = nil
	}
	w.addRecipients(&c, time.UnixMilli(v.ModifiedMs))
	s := w.judge(ctx, &c, w.found)
	if s.harm == nil && probe {
		_, s.harm = w.examine(ctx, s.addresses[well])
	}
	if s.harm != nil {
		return r.from.Configs.RecordHarm(ctx, appconfig.Harm{Key: k, Release: w.release, Number: v.Number, Evidence: s.harm})
	}
	return nil
}

// addRecipients adds the addresses that have listened since a publication.
func (w *watch) addRecipients(c *census, published time.Time) {
	known := make(map[string]bool)
	for _, r := range w.found {
		known[r.Address] = true
	}
	for _, address := range slices.Sorted(maps.Keys(c.listeners)) {
		e := evidence{now: c.at, listeners: c.listeners[address]}
		listened := e.listens() || e.has(func(l listener) bool { return e.leftAfter(l, published) })
		if listened && !known[address] {
			w.found = append(w.found, recipient{Address: address, Since: published})
		}
	}
}
