package access

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/access/provider"
)

// directoryChecks is the number of passwords that a node sends to directories at once.
const directoryChecks = 16

// directoryRetry is the time for which a password that a directory has refused is refused without a request.
const directoryRetry = 2 * guessInterval

// byDirectory returns the caller whose password a directory accepts. A fresh check ignores a remembered success.
// Repeats of refused passwords leave half of the connections to others.
func (g *Guard) byDirectory(ctx context.Context, name, password, from string, fresh bool) *Caller {
	p := g.passwords
	sum := p.sum(name, "directory", password)
	if known, ok := p.right.Get(sum); ok && !fresh && !known.Expired() && known.rights().why.Known {
		return known
	}
	at, cause := g.providers.LastRefusal(name, password)
	throttled := time.Since(at) < directoryRetry || len(p.directoryCh) >= directoryChecks/2
	throttledRepeat := cause != nil && throttled
	if password == "" || throttledRepeat {
		return g.refusedByDirectory(cause)
	}
	ask := func() (any, error) { return g.askDirectory(name, password, from), nil }
	select {
	case result := <-p.running.DoChan(string(sum[:]), ask):
		c, _ := result.Val.(*Caller)
		return c
	case <-ctx.Done():
		return g.refused(errBusy)
	}
}

// askDirectory applies the limit of the address only to a password that is new to this node.
func (g *Guard) askDirectory(name, password, from string) *Caller {
	p := g.passwords
	select {
	case p.directoryCh <- struct{}{}:
		defer func() { <-p.directoryCh }()
	case <-time.After(passwordWait):
		return g.refused(errBusy)
	}
	sum := p.sum(name, "directory", password)
	_, refusal := g.providers.LastRefusal(name, password)
	guess := refusal == nil && !p.right.Contains(sum)
	if guess && p.of(from).Tokens() < 1 {
		return g.refused(errGuesses)
	}
	id, err := g.providers.CheckPassword(g.ctx, name, password)
	switch {
	case errors.Is(err, provider.ErrUnavailable):
		return g.refused(errProviderDown)
	case err != nil:
		if guess {
			p.of(from).Allow()
		}
		p.right.Remove(sum)
		return g.refusedByDirectory(err)
	}
	c := g.person(id)
	c.terms.LoginName, c.issued = name, time.Now()
	p.right.Add(sum, c)
	return c
}

func (g *Guard) refusedByDirectory(cause error) *Caller {
	c := g.refused(errLogin)
	c.cause = cause
	return c
}

// Providers returns the providers of this node. Only administrators see those of workloads.
func (g *Guard) Providers(c *Caller) []api.Provider {
	out := []api.Provider{}
	for _, p := range g.providers.List() {
		if p.Type != api.ProviderJWT || g.cfg.Observe || c.May(Admin, naming.ServiceKey{}) {
			out = append(out, p)
		}
	}
	return out
}

// StartLogin begins an OpenID Connect login, which [Guard.FinishLogin] finishes at any node.
func (g *Guard) StartLogin(ctx context.Context, start api.LoginStart) (api.PendingLogin, error) {
	if g.providers.Type(start.Provider) != api.ProviderOIDC {
		return api.PendingLogin{}, errNoSuchLogin(start.Provider)
	}
	pending, err := g.providers.Begin(ctx, start)
	if err != nil {
		return pending, providerRefusal(err)
	}
	return pending, nil
}

// errNoSuchLogin lists no providers, because strangers get it.
func errNoSuchLogin(name string) error {
	return nameError(naming.RuleUnknown, "provider", name, "this node has no OpenID Connect provider with that name. "+
		"A user of an LDAP directory logs in with a name and a password")
}

// FinishLogin is [Guard.BeginSession] for the callback of an OpenID Connect provider. Failures count as wrong passwords.
func (g *Guard) FinishLogin(ctx context.Context, l api.Login, from string) (Token, api.Session, error) {
	if g.providers.Type(l.Provider) != api.ProviderOIDC {
		return Token{}, api.Session{}, errNoSuchLogin(l.Provider)
	}
	c := g.refused(errGuesses)
	if guesses := g.passwords.of(from); guesses.Tokens() >= 1 {
		id, err := g.providers.Finish(ctx, l)
		if err == nil {
			c = g.person(id)
		} else {
			if !errors.Is(err, provider.ErrUnavailable) {
				guesses.Allow()
			}
			c = g.refused(providerRefusal(err))
		}
	}
	t, err := g.admit(ctx, c, l.Provider+"/", from, rand.Text())
	if err != nil {
		return t, api.Session{}, err
	}
	return t, g.Session(g.byToken(ctx, t.Text, from)), nil
}

// TestLogin makes a login at a provider without beginning a session. It reveals settings, so only administrators may call it.
func (g *Guard) TestLogin(ctx context.Context, l api.Login) (api.LoginTest, error) {
	if err := g.providers.Require(l.Provider, ""); err != nil {
		return api.LoginTest{}, err
	}
	id, steps, err := g.providers.Test(ctx, l)
	if err == nil && g.providers.Type(l.Provider) == api.ProviderJWT {
		err = g.checkAsRequest(ctx, l)
	}
	if err != nil {
		return api.LoginTest{Steps: steps, Failure: err.Error(), Roles: []string{}}, nil //nolint:nilerr // the failure is the result
	}
	return api.LoginTest{Steps: steps, Identity: &id, Roles: g.boundRoles(id)}, nil
}

// checkAsRequest returns why a request with a JWT that is valid at a provider would not count as that provider's.
func (g *Guard) checkAsRequest(ctx context.Context, l api.Login) error {
	switch c := g.byWorkloadToken(ctx, l.Password); {
	case c.identity == nil:
		return c.rights().why
	case c.identity().Provider != l.Provider:
		return fmt.Errorf("the provider %s accepts the token first: give each provider its own audience", c.identity().Provider)
	case !c.rights().why.Known:
		const text = "an administrator has ended the sessions of %s: it needs a token whose claim iat is more than %v later"
		return fmt.Errorf(text, c.Name, provider.ClockSkew)
	}
	return nil
}
