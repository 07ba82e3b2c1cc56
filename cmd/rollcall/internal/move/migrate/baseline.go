package migrate

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"sync"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/internal/text/hint"
	"rollcall/naming"
)

// baseline has the items of a namespace, or the accounts, that were equal at both sides in a previous run.
// It tells an item that is new at one side from one that was removed at the other.
//
// Entries are collected by mark and sweep: each lookup marks its entry as used, and [run.saveBaselines] drops the
// rest after a complete run. So skipping a lookup makes the next run forget that the item was synced.
type baseline struct {
	stored map[string]string

	mu   sync.Mutex
	used map[string]string // the entries that this run has read or set; the items of all others are gone at both sides
}

// digest returns a short text that stands for some values.
func digest(values ...any) string {
	sum := sha256.Sum256([]byte(jsonText(values)))
	return base64.RawURLEncoding.EncodeToString(sum[:8])
}

// get returns the entry of an item, or "". It marks the entry as used.
func (b *baseline) get(item ...any) string {
	b.mu.Lock()
	defer b.mu.Unlock()
	key := digest(item...)
	if b.used[key] == "" && b.stored[key] != "" {
		b.used[key] = b.stored[key]
	}
	return b.used[key]
}

func (b *baseline) set(entry string, item ...any) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.used[digest(item...)] = entry
}

// retain keeps the entry of an item for the next run, if there is one.
func (b *baseline) retain(item ...any) { b.get(item...) }

// markSynced records that both sides have an item.
func (b *baseline) markSynced(item ...any) { b.set("1", item...) }

// wasSynced reports whether both sides have had an item, in this run or a previous one.
func (b *baseline) wasSynced(item ...any) bool { return b.get(item...) != "" }

// loadBaseline reads the baseline of a namespace once; "" stands for the accounts. A failure ends the run.
func (r *run) loadBaseline(ctx context.Context, namespace string) *baseline {
	if r.baselines[namespace] == nil {
		b, err := r.Rollcall.Call(ctx, endpoint.GetBaseline, api.BaselineQuery{Namespace: namespace}, nil)
		if err != nil {
			r.abort(err)
		}
		r.baselines[namespace] = &baseline{stored: b.Entries, used: make(map[string]string)}
	}
	return r.baselines[namespace]
}

// saveBaselines writes the baselines that have changed. It drops unused entries only if the run has seen all items.
func (r *run) saveBaselines(ctx context.Context) {
	_, unknown := r.report.Obstacles()
	for namespace, b := range r.baselines {
		next := api.Baseline{Entries: make(map[string]string)}
		if unknown > 0 || r.Back {
			maps.Copy(next.Entries, b.stored)
		}
		maps.Copy(next.Entries, b.used)
		if maps.Equal(next.Entries, b.stored) {
			continue
		}
		if err := r.Rollcall.Do(ctx, endpoint.ReplaceBaseline, api.BaselineQuery{Namespace: namespace}, next); err != nil {
			r.unreadable(Subject{Kind: kindNamespaces, Name: namespace}, fmt.Errorf("save the baseline: %w", err))
		}
	}
}

// trackLocalChange records the state of an item that is equal at both sides, or that this run has written. It reports
// whether an operator has changed the item in Rollcall since the last such record. state has its present values in
// Rollcall. For an item without a record, the result is custom.
func (r *run) trackLocalChange(b *baseline, s Subject, difference string, custom bool, state ...any) bool {
	if r.Back {
		return false
	}
	if difference == "" || r.accepted(s) {
		b.set(digest(state...), s)
	}
	if last := b.get(s); last != "" {
		return last != digest(state...)
	}
	return custom
}

// protectLocalChange is [run.trackLocalChange] for a part of a service. If the part was changed in Rollcall and the
// user has not asked to replace it, it reports the obstacle and returns true: the caller must not overwrite the part.
func (r *run) protectLocalChange(svc naming.ServiceKey, s Subject, difference string, custom bool, state ...any) bool {
	matches := func(pattern string) bool {
		return naming.Matches(pattern, svc.Name) || naming.Matches(pattern, svc.Grouped())
	}
	changed := r.trackLocalChange(r.baselines[svc.Namespace], s, difference, custom, state...)
	if !changed || slices.ContainsFunc(r.ReplaceServices, matches) {
		return false
	}
	r.find(s, ResultDifferent, "it was changed in Rollcall, and stays: "+difference,
		alignOr(r.Command+" -n "+svc.Namespace+" --replace-service "+hint.Quote(svc.Grouped())))
	return true
}

// alignOr returns the fix for a change in Rollcall: repeat it at the source, or undo it with a command.
func alignOr(command string) string { return "make the same change at the source, or run " + command }
