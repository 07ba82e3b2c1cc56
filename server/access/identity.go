package access

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/printable"
	"rollcall/naming"
	"rollcall/server/internal/provider"
)

// collectionIdentityLogouts has the last time at which an administrator ended the logins of PROVIDER/NAME.
const collectionIdentityLogouts = "identity-logouts"

type identityLogoutRecord struct {
	AtMs int64 `json:"atMs"`
}

// identityLogoutKey ignores letter case at every provider: ending a login too many does no harm.
func identityLogoutKey(provider, name string) consistency.RecordKey {
	return consistency.RecordKey{Collection: collectionIdentityLogouts, Name: provider + "/" + strings.ToLower(name)}
}

// logoutsOf returns the times at which the logins of an identity were ended, by its name and by its subject.
func (g *Guard) logoutsOf(id api.ProviderIdentity) (ms [2]int64) {
	for n, name := range []string{id.Name, id.Subject} {
		ms[n] = decode[identityLogoutRecord](g.router.Record(identityLogoutKey(id.Provider, name))).AtMs
	}
	return ms
}

// loginOf is [userRecord.login] for an identity: it changes with each logout, whatever the clocks say.
func (g *Guard) loginOf(id api.ProviderIdentity) string {
	sum := sha256.Sum256(fmt.Append(nil, g.logoutsOf(id)))
	return base64.RawURLEncoding.EncodeToString(sum[:12])
}

// LogoutIdentity ends all logins of PROVIDER/NAME or PROVIDER/SUBJECT, and refuses the JWTs that may have been issued before.
// No identity is stored, so it cannot tell whether one has the name.
func (g *Guard) LogoutIdentity(ctx context.Context, identity string) error {
	from, name, _ := strings.Cut(identity, "/")
	if name == "" || len(name) > maxBound || printable.Text(name) != name || strings.Contains(name, "*") {
		return invalid("identity", fmt.Sprintf("identity is %q: it must be PROVIDER/NAME as in the audit, without *", naming.Clip(identity)))
	}
	if err := g.providers.Require(from, ""); err != nil {
		return err
	}
	return g.router.Update(ctx, consistency.Update{
		RecordKey: identityLogoutKey(from, name), Set: []consistency.Field{field(time.Now().UnixMilli(), "atMs")},
		Note: &consistency.Note{Key: userKey(identity), Action: "changed", After: map[string]string{"sessions": "ended"}},
	})
}

// identified returns the caller for whom a provider has vouched. No local user has a slash in its name.
// describe returns the identity with its groups, and ended whether an administrator has ended the login.
func (g *Guard) identified(describe func() api.ProviderIdentity, ended func() bool) *Caller {
	first := describe()
	return &Caller{Name: first.Provider + "/" + first.Name, identity: describe, changes: &g.changes, find: func() rights {
		id := describe()
		if g.providers.Type(id.Provider) == "" || ended() {
			return rights{why: errToken}
		}
		roles := g.boundRoles(id)
		if len(roles) == 0 {
			return rights{why: unbound(id)}
		}
		r := rights{why: errRights}
		for _, role := range roles {
			r.add(role, g.rules(role))
		}
		return r
	}}
}

// person returns the caller who has just logged in at a provider.
func (g *Guard) person(id api.ProviderIdentity) *Caller {
	login := g.loginOf(id)
	c := g.identified(func() api.ProviderIdentity { return id }, func() bool { return g.loginOf(id) != login })
	c.expires = time.Now().Add(g.cfg.TokenTTL)
	return c
}

// byWorkloadToken returns the owner of a provider's JWT.
func (g *Guard) byWorkloadToken(ctx context.Context, token string) *Caller {
	w, err := g.providers.VerifyToken(ctx, token)
	switch {
	case errors.Is(err, provider.ErrExpired):
		return g.refused(errWorkloadExpired)
	case err != nil:
		return g.refused(providerRefusal(err))
	}
	c := g.identified(func() api.ProviderIdentity { return w.ProviderIdentity }, func() bool {
		ms := g.logoutsOf(w.ProviderIdentity)
		last := max(ms[0], ms[1])
		return last != 0 && !w.Issued.After(time.UnixMilli(last).Add(provider.ClockSkew))
	})
	c.expires = w.Expires
	return c
}

// providerRefusal keeps the addresses and files of an unavailable provider from strangers.
func providerRefusal(err error) *RefusedError {
	if errors.Is(err, provider.ErrUnavailable) {
		return errProviderDown
	}
	return &RefusedError{Reason: ReasonProvider, Text: "the login is refused: " + printable.Text(err.Error())}
}

// unbound returns the refusal of an identity without a role.
func unbound(id api.ProviderIdentity) *RefusedError {
	groups := "the provider gave no groups"
	switch {
	case id.GroupsOmitted:
		groups = "the provider left the groups out, because there are too many"
	case len(id.Groups) > 0:
		groups = "its groups are " + printable.Clip(printable.Text(strings.Join(id.Groups, ", ")), 300)
	}
	const text = "%s/%s has no role: its subject is %s, and %s. Ask an administrator for a binding, see `rollcall role bind`"
	return &RefusedError{Reason: ReasonUnbound, Known: true, Identity: &id, Text: fmt.Sprintf(text, id.Provider, id.Name, id.Subject, groups)}
}
