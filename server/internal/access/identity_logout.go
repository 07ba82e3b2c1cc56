package access

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/text/printable"
	"rollcall/naming"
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

// logoutAt returns the time of the last logout of a name or an id in milliseconds; 0 if there was none.
func (g *Guard) logoutAt(provider, name string) int64 {
	return decode[identityLogoutRecord](g.router.Record(identityLogoutKey(provider, name))).AtMs
}

// logoutsOf returns the times at which the logins of an identity were ended, by its name and by its subject.
func (g *Guard) logoutsOf(id api.ProviderIdentity) [2]int64 {
	return [2]int64{g.logoutAt(id.Provider, id.Name), g.logoutAt(id.Provider, id.Subject)}
}

// loginOf is [userRecord.login] for an identity: it changes with each logout, whatever the clocks say.
func (g *Guard) loginOf(id api.ProviderIdentity) string {
	sum := sha256.Sum256(fmt.Append(nil, g.logoutsOf(id)))
	return base64.RawURLEncoding.EncodeToString(sum[:12])
}

// loggedOut returns a function that reports whether the identity was logged out after a login. It compares the logout
// of the ID separately, because [Guard.loginOf] must have the same result as for tokens that are
// already issued.
func (g *Guard) loggedOut(id api.ProviderIdentity, login string, idLogoutMs int64) func() bool {
	return func() bool { return g.loginOf(id) != login || g.logoutAt(id.Provider, id.ID) != idLogoutMs }
}

// LogoutIdentity ends all logins of PROVIDER/NAME or PROVIDER/ID under any of its names, and refuses the JWTs that may
// have been issued before. For an unknown identity it ends those with exactly that name or id, and returns an error.
func (g *Guard) LogoutIdentity(ctx context.Context, tx *consistency.Tx, identity string) error {
	from, name, _ := strings.Cut(identity, "/")
	if name == "" || len(name) > maxBound || printable.Text(name) != name || strings.Contains(name, "*") {
		return invalid("identity", fmt.Sprintf("identity is %q: it must be PROVIDER/NAME as in the audit, without *", naming.Clip(identity)))
	}
	if err := g.providers.Require(from, ""); err != nil {
		return err
	}
	if g.providers.Type(from) == api.ProviderLDAP && entryID.MatchString(name) {
		name = name[len(idPrefix):]
	}
	return g.endSessions(ctx, tx, identity, from, name)
}

// endSessions ends the sessions of a name or an ID at a provider.
func (g *Guard) endSessions(ctx context.Context, tx *consistency.Tx, identity, from, name string) error {
	u := consistency.Update{
		RecordKey: identityLogoutKey(from, name), Set: []consistency.Field{field(time.Now().UnixMilli(), "atMs")},
		Note: &consistency.Note{Key: userKey(identity), Action: "changed", After: map[string]string{"sessions": "ended"}},
	}
	ids := g.resolveName(from, name)
	for id := range ids {
		if key := identityLogoutKey(from, id); key != u.RecordKey {
			u.With = append(u.With, consistency.Update{RecordKey: key, Set: u.Set})
		}
	}
	if err := tx.Update(ctx, u); err != nil {
		return err
	}
	if len(ids) > 0 {
		return nil
	}
	workload := api.ProviderIdentity{Provider: from, Subject: name} // it may have a JWT that no node has seen
	if g.providers.Type(from) == api.ProviderJWT && len(g.boundRoles(workload)) > 0 {
		return nil
	}
	return nameError(naming.RuleUnknown, "identity", identity, "no recent login has that name or ID, so sessions "+
		"may continue under another name: give the ID that the provider or `rollcall audit -o wide` shows")
}
