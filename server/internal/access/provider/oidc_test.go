package provider

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/internal/testing/providertest"
)

const consoleURL = "http://127.0.0.1/registry/console/"

func logIn(t *testing.T, s *Set, issuer *providertest.Issuer) api.Login {
	t.Helper()
	pending, err := s.Begin(t.Context(), api.LoginStart{Provider: "corp", Terminal: true})
	require.NoError(t, err)
	require.NotContains(t, pending.URL, pending.Secret)
	return api.Login{Provider: "corp", Secret: pending.Secret, Callback: issuer.Callback(pending.URL)}
}

func TestFinish_AtAnyNode_OnceAndOnlyWithItsSecret(t *testing.T) {
	issuer := providertest.NewIssuer(t)
	first, second := newSet(t, memoryStore{}, issuer.People("corp", consoleURL)), newSet(t, memoryStore{}, issuer.People("corp", consoleURL))
	refuses := func(s *Set, l api.Login, want string) {
		t.Helper()
		_, err := s.Finish(t.Context(), l)
		require.ErrorContains(t, err, want)
	}
	own, stolen := logIn(t, first, issuer), logIn(t, first, issuer)
	require.True(t, strings.HasPrefix(own.Callback, consoleURL+"?"))
	with := func(l api.Login, callback string) api.Login {
		l.Callback = callback
		return l
	}
	refuses(second, with(own, stolen.Callback), "the state belongs to another login")
	refuses(second, with(own, strings.Replace(own.Callback, "iss=", "iss=x", 1)), "another issuer")
	refuses(second, with(own, own.Callback+"&error=access_denied"), "access_denied")

	id, err := second.Finish(t.Context(), own)
	require.NoError(t, err)
	require.Equal(t, api.ProviderIdentity{Provider: "corp", Subject: "u1", Name: "anna", Groups: []string{"team-shop"}}, id)
	refuses(second, own, "the state was used already")
	refuses(first, own, "invalid_grant")

	fresh := logIn(t, first, issuer)
	code, _, _ := strings.Cut(stolen.Callback, "&")
	_, rest, _ := strings.Cut(fresh.Callback, "&")
	refuses(first, with(fresh, code+"&"+rest), "invalid_grant") // PKCE
	issuer.SetPerson(providertest.Claims{"nonce": "other"}, nil)
	refuses(first, logIn(t, first, issuer), "nonce of another login")
	issuer.SetPerson(providertest.Claims{"aud": "other"}, nil)
	refuses(first, logIn(t, first, issuer), "expected audience")
}

func TestFinish_FindsTheGroups(t *testing.T) {
	issuer := providertest.NewIssuer(t)
	type claims = providertest.Claims
	for name, c := range map[string]struct {
		claim            string
		person, userInfo claims
		want             []string
		omitted          bool
	}{
		"nested":          {"realm_access.roles", claims{"realm_access": claims{"roles": []string{"b", "a", "b"}}}, nil, []string{"a", "b"}, false},
		"single":          {"groups", claims{"groups": "a"}, nil, []string{"a"}, false},
		"in userinfo":     {"groups", claims{}, claims{"groups": []string{"a"}}, []string{"a"}, false},
		"of someone else": {"groups", claims{}, claims{"sub": "u2", "groups": []string{"a"}}, []string{}, false},
		"too many":        {"groups", claims{"_claim_names": claims{"groups": "s"}, "_claim_sources": claims{"s": claims{}}}, nil, []string{}, true},
	} {
		s := newSet(t, memoryStore{}, issuer.People("corp", consoleURL), "  groups-claim: "+c.claim)
		c.person["sub"], c.person["email"] = "u1", "anna@example.com"
		issuer.SetPerson(c.person, c.userInfo)
		id, err := s.Finish(t.Context(), logIn(t, s, issuer))
		require.NoError(t, err, name)
		require.Equal(t, name == "of someone else", problem.UserInfoFailed.Present(s.log), name)
		require.Equal(t, api.ProviderIdentity{Provider: "corp", Subject: "u1", Name: "anna@example.com", Groups: c.want, GroupsOmitted: c.omitted}, id, name)
	}
}
