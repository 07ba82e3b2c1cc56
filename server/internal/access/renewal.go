package access

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"rollcall/api"
	"rollcall/server/internal/access/provider"
)

// renewalRetry is the time between two requests to a provider that has not confirmed a caller. It is also the time that
// a client gets to present its next JWT.
const renewalRetry = 30 * time.Second

// terms are the claims of a token that any node needs to renew it for an identity. Tokens of release 0.4.0 lack them,
// and stay valid as long as their connections are open.
type terms struct {
	LoginName string `json:"as,omitempty"`    // the name with which the user has logged in to a directory
	UntilUnix int64  `json:"until,omitempty"` // expiry of the workload's JWT
}

// renewal is the state of a caller on open connections. It never affects requests, whose tokens expire.
type renewal struct {
	terms     terms
	issued    time.Time
	key       atomic.Pointer[signingKey] // its deletion ends the caller; nil: the token is not ours
	successor atomic.Pointer[Caller]     // has the last decision of the provider; nil: there was none

	// Only the goroutine that calls [Guard.Renew] uses these.
	next    time.Time // of the next check
	outage  bool      // the issuer was down at the last check
	overdue bool      // the JWT has expired, and the issuer was up
}

// Renewed returns the caller whose permissions apply to an open connection. c may be nil.
func (c *Caller) Renewed() *Caller {
	if c == nil {
		return nil
	}
	if next := c.successor.Load(); next != nil {
		return next
	}
	return c
}

// Overdue reports whether the client has sent a JWT as its token, and must present the next one now. c may be nil.
// Call it on the goroutine of [Guard.Renew].
func (c *Caller) Overdue() bool { return c != nil && c.overdue && c.key.Load() == nil }

// Refusal returns the error for a permission that the caller lacks.
func (c *Caller) Refusal() error { return c.rights().why }

// Changes returns a number that rises whenever the permissions of any caller may have changed.
func (g *Guard) Changes() uint64 { return g.changes.Load() }

// Renew checks whether the callers of open connections keep their permissions after their tokens have expired.
// [Caller.Renewed] returns the result. It skips nil callers, and waits for providers. One goroutine must call it every
// few seconds.
//
// A local user needs no decision, because its permissions already depend on its password or secret.
func (g *Guard) Renew(ctx context.Context, now time.Time, callers []*Caller) {
	review := g.providers.NewReview()
	for _, c := range callers {
		if c == nil || c.expires.IsZero() {
			continue
		}
		g.followKey(c, now)
		switch {
		case now.Before(c.expires) || now.Before(c.next):
		case c.terms.LoginName != "" && c.session == "" && c.rights().why.Known:
			g.renewAtDirectory(ctx, now, c, review)
		case c.successor.Load() != nil: // it has ended
		case c.session != "" || c.link != nil: // people log in again themselves
			g.suspend(c, errExpired)
		case c.terms.UntilUnix != 0 && now.Unix() >= c.terms.UntilUnix:
			g.awaitNextJWT(now, c, review.Answers(ctx, c.identity().Provider))
		}
	}
}

// followKey ties a valid caller to the current signing key, so that the routine deletion of the previous key ends no
// connection. [Guard.ReplaceKeys] still ends it, because it deletes the key before the next one signs.
func (g *Guard) followKey(c *Caller, now time.Time) {
	old := c.key.Load()
	if old == nil || c.expires.Sub(now) > g.cfg.TokenTTL { // a forged token must not outlive its key
		return
	}
	keys := g.keys()
	if k, _ := signer(keys); k.number > old.number && old.in(keys) {
		c.key.Store(new(k))
	}
}

func (g *Guard) suspend(c *Caller, why *RefusedError) {
	refused := g.refused(why)
	refused.Name = c.Name
	c.successor.Store(refused)
}

// renewAtDirectory gives a caller the groups that a new login would have. An outage leaves the last decision in place.
func (g *Guard) renewAtDirectory(ctx context.Context, now time.Time, c *Caller, review *provider.Review) {
	c.next = now.Truncate(renewalRetry).Add(renewalRetry) // the tokens of one user share a search
	id, err := review.Confirm(ctx, c.identity(), c.terms.LoginName, c.issued)
	switch {
	case errors.Is(err, provider.ErrUnavailable):
	case err != nil:
		g.suspend(c, providerRefusal(err))
	default:
		ended := func() bool { return !c.rights().why.Known }
		c.successor.Store(g.identified(func() api.ProviderIdentity { return id }, ended, c.basis, c.issued))
		if slices.Equal(g.boundRoles(id), g.boundRoles(c.identity())) {
			c.next = now.Add(g.cfg.TokenTTL)
		}
	}
}

// awaitNextJWT suspends a caller with an expired JWT once its client has had the time to present another.
func (g *Guard) awaitNextJWT(now time.Time, c *Caller, issuerAnswers bool) {
	c.next = now.Add(renewalRetry)
	switch {
	case !issuerAnswers:
		c.outage, c.overdue = true, false
	case c.outage: // the client needs time to get one
		c.outage = false
	case !c.overdue:
		c.overdue = true
	default:
		c.overdue = false
		g.suspend(c, errWorkloadExpired)
	}
}
