package provider

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/problem"
	"rollcall/internal/testing/providertest"
)

func TestVerifyToken_RefusesOtherKindsOfTokens(t *testing.T) {
	issuer := providertest.NewIssuer(t)
	alone := newSet(t, memoryStore{}, issuer.Workloads("ci"))
	shared := newSet(t, memoryStore{}, issuer.Workloads("ci"), issuer.People("corp", consoleURL))
	for _, c := range []struct {
		header        string
		content       claims
		alone, shared bool // accepted
	}{
		{"JWT", nil, true, true},
		{"application/at+JWT", claims{"nonce": "n"}, true, true},
		{"JWT", claims{"typ": "Bearer", "azp": "checkout"}, true, true},
		{"JWT", claims{"typ": "Bearer", "azp": "rollcall", "client_id": "rollcall"}, true, true},
		{"JWT", claims{"typ": "Bearer", "azp": "rollcall"}, true, false},
		{"JWT", claims{"at_hash": "h"}, true, false},
		{"JWT", claims{"nonce": "n"}, false, false},
		{"JWT", claims{"typ": "ID"}, false, false},
		{"JWT", claims{"token_use": "id"}, false, false},
		{"JWT", claims{"typ": "Refresh"}, false, false},
		{"JWT", claims{"events": claims{}}, false, false},
		{"logout+jwt", nil, false, false},
	} {
		for s, accepted := range map[*Set]bool{alone: c.alone, shared: c.shared} {
			_, err := s.VerifyToken(t.Context(), issuer.Sign(claims{"typ": c.header}, c.content))
			require.Equal(t, accepted, err == nil, "%v: %v", c, err)
		}
	}
	require.False(t, problem.SettingDoubtful.Present(alone.log))
	require.True(t, problem.SettingDoubtful.Present(shared.log))
}

func TestFinish_ChecksTheIDToken(t *testing.T) {
	issuer := providertest.NewIssuer(t)
	s := newSet(t, memoryStore{}, issuer.People("corp", consoleURL))
	both := []string{providertest.Audience, "other"}
	for want, person := range map[string]claims{
		"no claim iat": {"iat": nil}, `azp is "other"`: {"aud": both, "azp": "other"}, `azp is ""`: {"aud": both},
		`kind is "logout"`: {"typ": "Logout"},
	} {
		issuer.SetPerson(person, nil)
		_, err := s.Finish(t.Context(), logIn(t, s, issuer))
		require.ErrorContains(t, err, want)
	}
	issuer.SetPerson(claims{"aud": both, "azp": both[0], "email": "ceo@example.com", "email_verified": false}, nil)
	id, err := s.Finish(t.Context(), logIn(t, s, issuer))
	require.NoError(t, err)
	require.Equal(t, id.Subject, id.Name)
}
