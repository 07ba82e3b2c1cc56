package access

import (
	"cmp"
	"context"
	"crypto/rand"
	"maps"
	"slices"
	"strings"
	"time"

	"rollcall/internal/account"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/naming"
)

// collectionLogouts has the ended sessions by their ids, until their tokens expire.
const collectionLogouts = "logouts"

type logoutRecord struct {
	ExpiresMs int64 `json:"expiresMs"`
}

func logoutKey(id string) consistency.RecordKey {
	return consistency.RecordKey{Collection: collectionLogouts, Name: id}
}

// BeginSession is [Guard.Login] for a person, whose token is unique and never renewed. It also describes the user.
func (g *Guard) BeginSession(ctx context.Context, name, password, from string) (Token, api.Session, error) {
	t, err := g.logIn(ctx, name, password, from, rand.Text())
	if err != nil {
		return t, api.Session{}, err
	}
	return t, g.Session(g.byToken(ctx, t.Text, from)), nil
}

// ChangeOwnPassword is [Accounts.ChangePassword] for a user who knows the old password. It refuses and
// slows a wrong one as [Guard.Login] does. The secret of an application does not count as a password.
func (g *Guard) ChangeOwnPassword(ctx context.Context, name, old, password, from string) error {
	if strings.HasPrefix(old, secretPrefix) || g.providers.Recognizes(old) { // a token proves nothing about this user
		return errLogin
	}
	if _, err := g.Login(ctx, name, old, from); err != nil {
		return err
	}
	return g.router.Decide(ctx, consistency.Everything, func(tx *consistency.Tx) error {
		return g.ChangePassword(ctx, tx, name, password)
	})
}

// EndSession makes the token of any login invalid on all nodes. It ignores other callers. The error is a
// [*PendingError] if the logout is stored, but some nodes lack it.
func (g *Guard) EndSession(ctx context.Context, c *Caller, nodes Replicas) error {
	g.EndLinkSession(c)
	if c.tokenID == "" {
		if c.rights().why == errSignature && g.Unsure() == errStale { // the other nodes may know the token's key
			return errStale
		}
		return nil
	}
	if err := g.router.Direct().Set(ctx, logoutKey(c.tokenID), nil, logoutRecord{c.expires.UnixMilli()}); err != nil {
		return err
	}
	for _, r := range g.records(collectionLogouts) {
		if time.Since(time.UnixMilli(decode[logoutRecord](r).ExpiresMs)) > time.Hour { // clocks differ
			// The next logout tries again.
			_ = g.router.Direct().Update(ctx, consistency.Update{RecordKey: r.RecordKey, Delete: true})
		}
	}
	if lacking := AwaitRemoval(ctx, nodes, 0); len(lacking) > 0 {
		return &PendingError{lacking}
	}
	return nil
}

// Session describes a caller and its present rights.
func (g *Guard) Session(c *Caller) api.Session {
	r := c.rights()
	s := api.Session{User: c.Name, Roles: []string{}, Permissions: []string{}, Rules: []api.Rule{}, Enforced: !g.cfg.Observe, NoUsers: !g.HasLogins()}
	switch {
	case c == g.owner || c.link != nil:
		s.Roles = append(s.Roles, account.RoleAdmin)
	case c.identity != nil:
		s.Identity = new(c.identity())
		s.Roles = g.boundRoles(*s.Identity)
	case c.Name != "":
		s.Roles = slices.AppendSeq(s.Roles, maps.Keys(decode[userRecord](g.router.Record(userKey(c.Name))).Roles))
		slices.Sort(s.Roles)
	}
	for _, p := range [...]Permission{ReadService, WriteService, ReadConfig, WriteConfig, ReadOperator, WriteOperator, Admin} {
		if r.allow(p, naming.ServiceKey{}) {
			s.Permissions = append(s.Permissions, string(p))
		}
	}
	for _, x := range r.rules {
		s.Rules = append(s.Rules, x.Describe())
	}
	slices.SortFunc(s.Rules, func(a, b api.Rule) int {
		return cmp.Or(cmp.Compare(a.Resource, b.Resource), cmp.Compare(a.Action, b.Action))
	})
	s.Rules = slices.Compact(s.Rules)
	return s
}
