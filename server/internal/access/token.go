package access

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"rollcall/api"
	"rollcall/internal/account"
	"rollcall/server/internal/access/provider"
)

// claims are the content of a token. Login says with which password or secret its owner logged in,
// so that the token ends with that.
type claims struct {
	jwt.RegisteredClaims
	Login    string         `json:"ver"`
	Identity *identityClaim `json:"idp,omitempty"` // nil: the subject is a local user
	Terms    terms          `json:"renew,omitzero"`
}

// renewalGrace is the time for which a token outlives its announced lifetime. The Java SDK checks every
// 5 s whether a fifteenth of the lifetime is left, so it renews a short-lived token late.
const renewalGrace = 10 * time.Second

// refusalInterval is the interval at which refused logins are answered, all together. This slows clients
// that retry without a pause, and waking up for each refusal would cost more than the refusal itself.
const refusalInterval = 250 * time.Millisecond

// Token is the result of a login.
type Token struct {
	Text  string
	TTL   time.Duration
	Admin bool
}

// Login checks a name and a password, the secret of an application or the JWT of a workload, and returns a token.
func (g *Guard) Login(ctx context.Context, name, password, from string) (Token, error) {
	return g.logIn(ctx, name, password, from, "")
}

// logIn returns a token with an id, which may be empty.
func (g *Guard) logIn(ctx context.Context, name, password, from, id string) (Token, error) {
	return g.admit(ctx, g.byPassword(ctx, name, password, from, true), name, from, id)
}

// admit audits a login, and returns its token. It refuses an identity without a role, so that SDKs log the cause.
func (g *Guard) admit(ctx context.Context, c *Caller, name, from, id string) (Token, error) {
	if why := g.Unsure(); why != nil {
		return Token{}, why
	}
	g.NoteUse(c, from)
	r, name := c.rights(), cmp.Or(c.Name, name)
	var about any
	if c.identity != nil {
		about = map[string]string{"subject": c.identity().Subject}
	} else if c.cause != nil {
		about = map[string]string{"cause": clipAudited(c.cause.Error())}
	}
	if !r.why.Known || r.why.Reason == ReasonUnbound {
		logged, user, reason := "wrong user or password", "", "invalid login"
		switch {
		case r.why.Known:
			logged, user, reason = "identity without a binding", name, "no permission"
		case r.why.Reason == ReasonProvider:
			logged = "failed login at an identity provider"
		}
		g.refusals.Add(logged, from)
		g.report.add(user, reason, Attempt{Permission: LoggedIn, From: from}, false) // some SDKs make no further request
		g.audit("login", name, from, about, r.why, c.auditID())
		select {
		case <-time.After(time.Until(time.Now().Truncate(refusalInterval).Add(refusalInterval))):
		case <-ctx.Done():
		}
		return Token{}, r.why
	}
	g.audit("login", name, from, about, nil, c.auditID())
	return g.issue(ctx, c, id)
}

// issue signs a token. That of a workload ends with its JWT at the latest.
func (g *Guard) issue(ctx context.Context, c *Caller, id string) (_ Token, err error) {
	keys := g.keys()
	if len(keys) == 0 {
		if err := g.NewKey(ctx); err != nil {
			return Token{}, err
		}
		keys = g.keys()
	}
	k, ok := signer(keys)
	if !ok {
		return Token{}, errKeyOnItsWay
	}
	now := time.Now()
	content, expires := claims{Login: c.login, Terms: c.terms}, now.Add(g.cfg.TokenTTL+renewalGrace)
	if c.identity != nil {
		identity := c.identity()
		if g.providers.Type(identity.Provider) == api.ProviderJWT && c.expires.Before(expires) {
			expires = c.expires
		}
		content.Login = g.loginOf(identity)
		content.Identity, err = g.claimOf(ctx, identity, expires)
		if err != nil {
			return Token{}, err
		}
		content.Identity.Basis, content.Identity.IDLogoutMs = c.basis, g.logoutAt(identity.Provider, identity.ID)
	}
	content.RegisteredClaims = jwt.RegisteredClaims{
		ID: id, Subject: c.Name, IssuedAt: jwt.NewNumericDate(now), ExpiresAt: jwt.NewNumericDate(expires),
	}
	t := jwt.NewWithClaims(jwt.SigningMethodHS256, content)
	t.Header["kid"] = strconv.Itoa(k.number)
	text, err := t.SignedString(k.secret)
	return Token{text, min(g.cfg.TokenTTL, max(expires.Sub(now), time.Second)), c.rights().admin}, err
}

// verify returns the caller with a token.
func (g *Guard) verify(ctx context.Context, token string) *Caller {
	if len(token) > provider.MaxToken {
		return g.refused(errToken)
	}
	var content claims
	var key signingKey
	parsed, err := jwt.ParseWithClaims(token, &content, func(t *jwt.Token) (any, error) {
		id, _ := t.Header["kid"].(string)
		g.awaitKey(ctx, id)
		for _, k := range g.keys() {
			if id == strconv.Itoa(k.number) {
				key = k
				return k.secret, nil
			}
		}
		return nil, jwt.ErrTokenSignatureInvalid
	}, jwt.WithValidMethods([]string{"HS256"}), jwt.WithExpirationRequired())
	switch {
	case err == nil:
		c := g.user(content.Subject, content.Login)
		if content.Identity != nil && content.IssuedAt != nil {
			c = g.claimed(content.Identity, content.Login, content.IssuedAt.Time)
			c.terms, c.issued = content.Terms, content.IssuedAt.Time
		}
		c.expires, c.session = content.ExpiresAt.Time, content.ID
		c.key.Store(&key)
		c.tokenID = cmp.Or(content.ID, unnamedTokenID(parsed))
		var ended atomic.Bool // the record expires, but a connection can outlive its token
		ofUser := c.find
		c.find = func() rights {
			if !c.key.Load().in(g.keys()) {
				return rights{why: errSignature}
			}
			if ended.Load() || g.router.Record(logoutKey(c.tokenID)).Version != 0 {
				ended.Store(true)
				return rights{why: errToken}
			}
			return ofUser()
		}
		return c
	case errors.Is(err, jwt.ErrTokenExpired):
		return g.refused(errExpired)
	case errors.Is(err, jwt.ErrTokenSignatureInvalid), errors.Is(err, jwt.ErrTokenUnverifiable):
		return g.refused(errSignature)
	}
	return g.refused(errToken)
}

// unnamedTokenID identifies the token of a Nacos login, which has no ID. It hashes the decoded signature, because
// several texts decode to the same one.
func unnamedTokenID(t *jwt.Token) string {
	sum := sha256.Sum256(t.Signature)
	return hex.EncodeToString(sum[:16])
}

// bySecret returns the application that has a secret.
func (g *Guard) bySecret(secret string) *Caller {
	id := account.TokenID(secret)
	if s := decode[secretRecord](g.router.Record(secretKey(id))); s.owner() != "" {
		return g.user(s.owner(), id)
	}
	return g.refused(errToken)
}
