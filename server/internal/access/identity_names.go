package access

import (
	"context"
	"crypto/sha256"
	"fmt"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/consistency"
)

// collectionIdentityNames has a record for each name that an identity has used recently. Only a logout reads them.
const collectionIdentityNames = "identity-names"

const (
	nameRetention = 7 * 24 * time.Hour // beyond the lifetime of a token
	nameRenewal   = 24 * time.Hour     // the shortest time between two writes of a name
)

type identityNameRecord struct {
	Provider string `json:"provider"`
	ID       string `json:"id"` // see stableID
	Subject  string `json:"subject"`
	Name     string `json:"name"`
	UsedMs   int64  `json:"usedMs"`
}

func (r identityNameRecord) key() consistency.RecordKey {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", []string{r.Provider, r.ID, r.Subject, r.Name}))
	return consistency.RecordKey{Collection: collectionIdentityNames, Name: fmt.Sprintf("%.16x", sum)}
}

// nameAge returns the time since a name was stored. It is decades for a missing record.
func nameAge(r consistency.Record) time.Duration {
	return time.Since(time.UnixMilli(decode[identityNameRecord](r).UsedMs))
}

// noteName queues the name of an identity for storing. It does not block, so that a login needs no quorum.
func (g *Guard) noteName(id api.ProviderIdentity) {
	r := identityNameRecord{id.Provider, stableID(id), id.Subject, id.Name, time.Now().UnixMilli()}
	if nameAge(g.router.Record(r.key())) < nameRenewal {
		return
	}
	g.newNames.Add(r.key(), r)
	select {
	case g.newNamesCh <- struct{}{}:
	default:
	}
}

// maintainNames stores the queued names, and deletes those that are no longer used.
func (g *Guard) maintainNames(ctx context.Context) {
	hourly := time.NewTicker(time.Hour)
	defer hourly.Stop()
	for {
		var retry <-chan time.Time
		if g.storeNames(ctx) != nil { // the store reports its own faults
			retry = time.After(time.Second)
		}
		select {
		case <-ctx.Done():
			return
		case <-retry:
		case <-g.newNamesCh:
		case <-hourly.C:
			g.deleteOldNames(ctx)
		}
	}
}

func (g *Guard) storeNames(ctx context.Context) error {
	for _, r := range g.newNames.Values() {
		if err := g.router.Direct().Set(ctx, r.key(), nil, r); err != nil {
			return err
		}
		g.newNames.Remove(r.key())
	}
	return nil
}

func (g *Guard) deleteOldNames(ctx context.Context) {
	for _, r := range g.records(collectionIdentityNames) {
		if nameAge(r) > g.cfg.TokenTTL+nameRetention {
			removal := consistency.Update{RecordKey: r.RecordKey, Delete: true, IfVersion: &r.Version}
			_ = g.router.Direct().Update(ctx, removal) // the next round tries again
		}
	}
}

// resolveName returns the IDs of the identities that have used a name or an ID, in lower case. It also returns their
// subjects, because tokens of 0.4.0, which may still be valid, identify a directory entry only by its subject.
func (g *Guard) resolveName(provider, name string) map[string]bool {
	all := g.newNames.Values() // first: a name leaves the queue only after it is stored
	for _, r := range g.records(collectionIdentityNames) {
		all = append(all, decode[identityNameRecord](r))
	}
	matched, ids := make(map[string]bool), make(map[string]bool)
	for _, r := range all {
		if r.Provider == provider && (strings.EqualFold(r.Name, name) || strings.EqualFold(r.ID, name)) {
			matched[r.ID] = true
		}
	}
	for _, r := range all {
		if r.Provider == provider && matched[r.ID] {
			ids[strings.ToLower(r.ID)], ids[strings.ToLower(r.Subject)] = true, true
		}
	}
	return ids
}
