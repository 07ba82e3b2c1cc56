package access

import (
	"testing"

	"rollcall/internal/problem"

	"rollcall/internal/account"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/consistency/peernet"
	"rollcall/consistency/storetest"
)

func emptyRouter() *consistency.Router {
	return consistency.NewRouter(storetest.NewFake(), storetest.NewFake())
}

// An earlier version seals a key again, and leaves the fields that it does not know.
func TestSealedBy_DistrustsAFingerprintOfOtherContent(t *testing.T) {
	first, second := peernet.NewSecret(), peernet.NewSecret()
	n, next := network(t, first), network(t, second, first)
	g := guardOf(t, emptyRouter(), n)
	require.NoError(t, g.MakeAuthority(t.Context()))
	require.Equal(t, n.Fingerprints(), SealedBy(g.records(collectionKeys)))

	k := g.allKeys()[0]
	require.NoError(t, g.router.Direct().Set(t.Context(), keyKey(authorityKey), nil, map[string]any{
		"madeMs": k.made.UnixMilli(), "secret": next.Protect(k.secret),
	}))
	require.Equal(t, []string{api.UnknownSecret}, SealedBy(g.records(collectionKeys)))
	guardOf(t, g.router, next).Reseal(t.Context())
	require.Equal(t, next.Fingerprints()[:1], SealedBy(g.records(collectionKeys)))
}

func TestOpenKeys_OfAClusterWithoutASecret(t *testing.T) {
	g := guarded(t)
	require.NoError(t, g.MakeAuthority(t.Context()))
	require.Empty(t, SealedBy(g.records(collectionKeys)))
	cluster := network(t, peernet.NewSecret())
	keys, err := OpenKeys(g.records(collectionKeys), cluster, peernet.New("", problem.NewReporter(nil)))
	require.NoError(t, err)
	require.Zero(t, keys.Sealed)
	require.Equal(t, cluster.Fingerprints(), SealedBy(keys.Records))
}

func TestGuard_SealedKeysOfLogins_EndWithReplaceKeys(t *testing.T) {
	router := emptyRouter()
	require.NoError(t, guardOf(t, router, network(t, peernet.NewSecret())).NewKey(t.Context()))
	g := guardOf(t, router, network(t, peernet.NewSecret()))
	require.NoError(t, g.Undecryptable())
	require.ErrorContains(t, g.UndecryptableLogins(), "auth rotate --now")
	require.NoError(t, g.ReplaceKeys(t.Context(), g.router.Direct()))
	require.NoError(t, g.UndecryptableLogins())
}

func TestGuard_TokenEndsWhenAnotherKeyTakesItsNumber(t *testing.T) {
	n := network(t, peernet.NewSecret())
	g := guardOf(t, emptyRouter(), n)
	require.NoError(t, g.ImportUser(t.Context(), "anna", cheap(t, "x"), account.RoleWriter))
	token, err := g.Login(t.Context(), "anna", "x", elsewhere)
	require.NoError(t, err)
	require.Empty(t, g.with(t, Credentials{Token: token.Text}))
	require.NoError(t, g.router.Direct().Set(t.Context(), keyKey(1), nil, seal(n, 1, make([]byte, 32))))
	require.Equal(t, errSignature.Text, g.with(t, Credentials{Token: token.Text}))
}
