package access

import (
	"encoding/json"
	"sync/atomic"
	"time"

	"rollcall/internal/account"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/server/internal/access/provider"
)

// Caller is the user or application behind a request. Its rights are always the present ones: a change counts
// for the next request, also on a connection that exists. Safe for concurrent use.
type Caller struct {
	Name    string    // of the user; empty: there was no valid login
	login   string    // that of the password, or the id of a secret
	expires time.Time // of the login; zero: never
	session string    // id of a login that is never renewed; see [Guard.BeginSession]
	tokenID string    // by which [Guard.EndSession] ends its token; empty: no node has signed that
	link    *digest   // of the session that a link has begun; see [Guard.BeginLinkSession]
	secret  string    // ID of the secret on which the login rests; empty: none
	changes *atomic.Uint64
	find    func() rights // reads the present rights
	known   atomic.Pointer[rights]

	identity func() api.ProviderIdentity // nil: no provider has vouched for it
	id       string                      // see stableID
	basis    provider.Basis              // of the identity
	cause    error                       // why a directory has refused it; only for the audit log

	observed bool // it makes the call of a client, whose refusal is only reported; see [Guard.asClient]

	renewal
}

// Expired reports whether the token of the caller has expired.
func (c *Caller) Expired() bool { return !c.expires.IsZero() && time.Now().After(c.expires) }

func (c *Caller) rights() *rights {
	change := c.changes.Load() // before reading: a change meanwhile makes them outdated again
	if r := c.known.Load(); r != nil && r.change == change && !reached(r.until) {
		return r
	}
	r := c.find()
	r.change = change
	c.known.Store(&r)
	return &r
}

// May reports whether the caller has a permission. Permissions of services are for the service k:
// an empty part stands for any, and * for everything that it matches.
func (c *Caller) May(p Permission, k naming.ServiceKey) bool { return c.rights().allow(p, k) }

// MayRead reports whether the caller may read any service or configuration.
func (c *Caller) MayRead() bool { return len(c.rights().rules) > 0 }

// refused returns a caller without rights.
func (g *Guard) refused(why *RefusedError) *Caller {
	return &Caller{changes: &g.changes, find: func() rights { return rights{why: why} }}
}

// user returns a caller that has logged in.
func (g *Guard) user(name, login string) *Caller {
	var secretID string
	if len(login) == secretIDLength { // its record may not have reached this node yet
		secretID = login
	}
	return &Caller{Name: name, login: login, secret: secretID, changes: &g.changes, find: func() rights {
		record := g.router.Record(userKey(name))
		if record.Version == 0 {
			return rights{why: errLogin}
		}
		u := decode[userRecord](record)
		secret := decode[secretRecord](g.router.Record(secretKey(login)))
		valid := login == u.login() || secret.owner() == name
		switch {
		case u.Disabled || !valid:
			return rights{why: errToken}
		case secret.expired():
			return rights{why: errSecretExpired}
		}
		r := rights{why: errRights, until: secret.expires()}
		for role := range u.Roles {
			r.add(role, g.rules(role))
		}
		return r
	}}
}

// origin classifies the sender of a request without a login.
type origin struct {
	trusted bool          // Config.Anonymous applies to it
	local   bool          // both ends of its connection are loopback, and nothing shows a proxy or a page of another site
	why     *RefusedError // why Config.Anonymous does not apply; nil: because of its address
}

// anonymous returns the caller of a request without a login. Its rights depend on the address.
func (g *Guard) anonymous(o origin) *Caller {
	return &Caller{changes: &g.changes, find: func() rights {
		mode, r := g.cfg.Anonymous, rights{why: errLogin}
		r.unguarded = o.local && mode != AnonymousNone && !g.closed()
		if g.ServesAnonymous() {
			if mode, r.why = AnonymousWrite, errNoUsers; o.trusted {
				r.why = errLocal
			}
		} else if mode == AnonymousAuto && !g.HasLogins() {
			r.why = errClosed
		}
		if o.why != nil && (mode == AnonymousRead || mode == AnonymousWrite) {
			r.why = o.why
		}
		switch {
		case !o.trusted:
		case mode == AnonymousWrite:
			r.add(account.RoleWriter, nil)
		case mode == AnonymousRead:
			r.add(account.RoleReader, nil)
		}
		return r
	}}
}

// operator returns the caller that can read the data folder of this node.
func (g *Guard) operator() *Caller {
	return &Caller{Name: account.OperatorName, changes: &g.changes, find: func() rights {
		r := rights{why: errRights}
		r.add(account.RoleAdmin, nil)
		return r
	}}
}

// rules returns the rules of a role. It ignores those that this version cannot read.
func (g *Guard) rules(role string) (out []account.Rule) {
	for text := range decode[roleRecord](g.router.Record(roleKey(role))).Rules {
		resource, action := splitRule(text)
		if r, err := account.ParseRule(resource, action); err == nil {
			out = append(out, r)
		}
	}
	return out
}

func decode[T any](r consistency.Record) (out T) {
	if r.Version != 0 {
		_ = json.Unmarshal(r.Value, &out) // a newer version may write what this one cannot read
	}
	return out
}
