package access

import (
	"context"
	"time"

	"rollcall/consistency"
	"rollcall/internal/problem"
)

const (
	// secretInterval is the time between two looks at the secrets.
	secretInterval = 10 * time.Second
	// expiryNotice is how long before its expiry a secret is reported, and how long it counts as in use.
	expiryNotice = 7 * 24 * time.Hour
	// refusedNotice is how long an expired secret is reported after its last use. Every node learns of a use earlier.
	refusedNotice = 3 * usePeriod
)

// maintainSecrets stores the uses of secrets, and ends and reports those that expire.
func (g *Guard) maintainSecrets(ctx context.Context) {
	ticker := time.NewTicker(secretInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		g.reportExpiries()
		// The store reports its own faults, and the next round repeats these writes.
		writing, cancel := context.WithTimeout(ctx, secretInterval)
		g.endExpired(writing)
		_ = g.storeUses(writing)
		cancel()
	}
}

// endExpired ends the open connections of expired secrets, which needs no quorum, and stores their end. Requests do not
// wait for it, because [Caller.rights] reads the clock.
func (g *Guard) endExpired(ctx context.Context) {
	for _, r := range g.records(collectionSecrets) {
		s := decode[secretRecord](r)
		if s.User == "" || !s.expired() {
			continue
		}
		g.changes.Add(1)
		_ = g.router.Direct().Update(ctx, consistency.Update{
			RecordKey: r.RecordKey, IfVersion: &r.Version, Untracked: true,
			Set: []consistency.Field{field(s.User, "expiredUser"), {Path: []string{"user"}}},
		})
	}
}

// reportExpiries raises a condition for each secret in use that expires soon, or has expired.
func (g *Guard) reportExpiries() {
	found := make(map[problem.Subject]*problem.Kind)
	for _, s := range g.Secrets() {
		kind := problem.TokenExpiring
		inUseFor := expiryNotice
		if reached(s.Expires) {
			kind = problem.TokenExpired
			inUseFor = refusedNotice
		}
		if s.Expires.IsZero() || time.Until(s.Expires) > expiryNotice || time.Since(s.LastUsed) > inUseFor {
			continue
		}
		about := problem.Named(shortID(s.ID))
		found[about] = kind
		kind.Raise(g.log, about, "user", s.User, "expires", s.Expires.UTC().Format("2006-01-02 15:04 MST"))
	}
	for _, kind := range []*problem.Kind{problem.TokenExpiring, problem.TokenExpired} {
		kind.EndIf(g.log, func(about problem.Subject) bool { return found[about] != kind })
	}
}
