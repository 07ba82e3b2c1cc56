package access

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/internal/text/printable"
	"rollcall/server/internal/access/provider"
)

// stableID returns the id that an identity keeps when its name changes.
func stableID(id api.ProviderIdentity) string { return cmp.Or(id.ID, id.Subject) }

// identified returns the caller for whom a provider has vouched. No local user has a slash in its name.
// describe returns the identity with its groups, and ended whether an administrator has ended the login.
// The login relies on a basis, which some node has accepted at the given time.
func (g *Guard) identified(
	describe func() api.ProviderIdentity, ended func() bool, basis provider.Basis, accepted time.Time,
) *Caller {
	first := describe()
	c := &Caller{Name: first.Provider + "/" + first.Name, identity: describe, changes: &g.changes}
	c.id, c.basis = stableID(first), basis
	c.find = func() rights {
		id := describe()
		if g.providers.Type(id.Provider) == "" || ended() {
			return rights{why: errToken}
		}
		if g.providers.Withdrawn(id.Provider, basis, accepted) {
			return rights{why: errWithdrawn}
		}
		roles := g.boundRoles(id)
		if len(roles) == 0 {
			return rights{why: unbound(id)}
		}
		g.noteName(id) // only with a role, so that strangers cannot store anything
		r := rights{why: errRights}
		for _, role := range roles {
			r.add(role, g.rules(role))
		}
		return r
	}
	return c
}

// person returns the caller who has just logged in at a provider.
func (g *Guard) person(id api.ProviderIdentity) *Caller {
	ended := g.loggedOut(id, g.loginOf(id), g.logoutAt(id.Provider, id.ID))
	c := g.identified(func() api.ProviderIdentity { return id }, ended, g.providers.BasisOf(id.Provider), time.Now())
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
	}, w.Basis, time.Now())
	c.expires, c.terms.UntilUnix = w.Expires, w.Expires.Unix()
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
	if id.SubjectShared {
		groups += ". No binding by name applies, because the name is not unique in the directory"
	}
	const text = "%s/%s has no role: its subject is %s, and %s. Ask an administrator for a binding, see `rollcall role bind`"
	return &RefusedError{Reason: ReasonUnbound, Known: true, Identity: &id, Text: fmt.Sprintf(text, id.Provider, id.Name, id.Subject, groups)}
}
