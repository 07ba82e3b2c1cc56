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
	"rollcall/internal/text/hint"
	"rollcall/naming"
)

// baseline has the items of a namespace, or the accounts, that were equal at both sides in a previous run.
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

// get returns the entry of an item, or "".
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

// shared reports whether both sides have an item now, or had it in a previous run.
func (b *baseline) shared(now bool, item ...any) bool {
	if now {
		b.set("1", item...)
	}
	return b.get(item...) != ""
}

// loadBaseline reads the baseline of a namespace once; "" stands for the accounts. A failure ends the run.
func (r *run) loadBaseline(ctx context.Context, namespace string) *baseline {
	if r.baselines[namespace] == nil {
		b, err := r.Rollcall.Baseline(ctx, api.BaselineQuery{Namespace: namespace})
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
		if err := r.Rollcall.ReplaceBaseline(ctx, api.BaselineQuery{Namespace: namespace}, next); err != nil {
			r.unreadable(Subject{Kind: kindNamespaces, Name: namespace}, fmt.Errorf("save the baseline: %w", err))
		}
	}
}

// changedHere reports whether an operator has changed an item in Rollcall since it was last equal at both sides.
// state has its present values in Rollcall. For an item that has never been equal, the result is custom.
func (r *run) changedHere(b *baseline, s Subject, difference string, custom bool, state ...any) bool {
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

// keeps is [run.changedHere] for a part of a service that the user has not asked to replace. It reports the obstacle.
func (r *run) keeps(svc naming.ServiceKey, s Subject, difference string, custom bool, state ...any) bool {
	matches := func(pattern string) bool {
		return naming.Matches(pattern, svc.Name) || naming.Matches(pattern, svc.Grouped())
	}
	changed := r.changedHere(r.baselines[svc.Namespace], s, difference, custom, state...)
	if !changed || slices.ContainsFunc(r.ReplaceServices, matches) {
		return false
	}
	r.find(s, ResultDifferent, "it was changed in Rollcall, and stays: "+difference,
		alignOr(r.Command+" -n "+svc.Namespace+" --replace-service "+hint.Quote(svc.Grouped())))
	return true
}

// alignOr returns the fix for a change in Rollcall: repeat it at the source, or undo it with a command.
func alignOr(command string) string { return "make the same change at the source, or run " + command }
