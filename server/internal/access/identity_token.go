package access

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/server/internal/access/provider"
)

// collectionLoginGroups has the lists of groups that are too long for a cookie, by their hashes.
const collectionLoginGroups = "login-groups"

// maxTokenGroups is the size limit of the groups in a token, in bytes of JSON. A cookie has 4,096.
const maxTokenGroups = 1200

type loginGroupsRecord struct {
	Groups    []string `json:"groups"`
	ExpiresMs int64    `json:"expiresMs"`
}

func loginGroupsKey(hash string) consistency.RecordKey {
	return consistency.RecordKey{Collection: collectionLoginGroups, Name: hash}
}

// identityClaim is an identity in one of our tokens. It has all groups, so that a new binding applies at once.
// An older version looks for a user with the token's subject, and finds none.
type identityClaim struct {
	api.ProviderIdentity
	StoredGroups string `json:"storedGroups,omitempty"` // replaces Groups; see collectionLoginGroups

	Basis      provider.Basis `json:"basis,omitzero"`      // zero in a token of 0.4.0
	IDLogoutMs int64          `json:"idLogoutMs,omitzero"` // see [Guard.loggedOut]
}

// claimOf stores the groups if they are many, which needs a quorum.
func (g *Guard) claimOf(ctx context.Context, id api.ProviderIdentity, expires time.Time) (*identityClaim, error) {
	encoded, _ := json.Marshal(id.Groups) // strings have no error
	if len(encoded) <= maxTokenGroups {
		return &identityClaim{ProviderIdentity: id}, nil
	}
	hash, groups := fmt.Sprintf("%x", sha256.Sum256(encoded)), id.Groups
	id.Groups = nil
	claim := &identityClaim{ProviderIdentity: id, StoredGroups: hash}
	if decode[loginGroupsRecord](g.router.Record(loginGroupsKey(hash))).ExpiresMs >= expires.UnixMilli() {
		return claim, nil
	}
	ctx = consistency.WithActor(ctx, "")
	// The record lasts longer than the token, so that further logins need no write.
	if err := g.router.Direct().Set(ctx, loginGroupsKey(hash), nil, loginGroupsRecord{
		groups, expires.Add(g.cfg.TokenTTL).UnixMilli(),
	}); err != nil {
		return nil, fmt.Errorf("store the groups of the login: %w", err)
	}
	for _, r := range g.records(collectionLoginGroups) {
		if time.Since(time.UnixMilli(decode[loginGroupsRecord](r).ExpiresMs)) > time.Hour { // clocks differ
			// The next login tries again.
			_ = g.router.Direct().Update(ctx, consistency.Update{RecordKey: r.RecordKey, Delete: true, IfVersion: &r.Version})
		}
	}
	return claim, nil
}

// claimed returns the caller with one of our tokens for an identity.
func (g *Guard) claimed(claim *identityClaim, login string, issued time.Time) *Caller {
	describe := func() api.ProviderIdentity {
		id := claim.ProviderIdentity
		if claim.StoredGroups != "" {
			id.Groups = append([]string{}, decode[loginGroupsRecord](g.router.Record(loginGroupsKey(claim.StoredGroups))).Groups...)
		}
		return id
	}
	return g.identified(describe, g.loggedOut(claim.ProviderIdentity, login, claim.IDLogoutMs), claim.Basis, issued)
}
