package access

import (
	"testing"

	"rollcall/internal/problem"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/consistency/peernet"
)

func requireDataKey(t *testing.T, g *Guard, want string) (version uint64) {
	t.Helper()
	secret, version, err := g.DataKey()
	require.NoError(t, err)
	require.Equal(t, want, string(secret))
	require.Equal(t, g.router.Record(consistency.DataKeyRecord()).Version, version)
	return version
}

func TestGuard_DataKey_IsSetWithACondition(t *testing.T) {
	router := emptyRouter()
	var g *Guard
	var seen []string
	router.Listen(func(c consistency.ServiceChanged) { // runs before the guard's listener
		if c.Collection == consistency.CollectionDataKey {
			secret, _, _ := g.DataKey()
			seen = append(seen, string(secret))
		}
	})
	g = guardOf(t, router, network(t, peernet.NewSecret()))
	require.Zero(t, requireDataKey(t, g, ""))
	require.NoError(t, g.SetDataKey(t.Context(), g.router.Direct(), []byte("first"), 0))
	require.ErrorIs(t, g.SetDataKey(t.Context(), g.router.Direct(), []byte("other"), 0), consistency.ErrConflict)
	require.NoError(t, g.SetDataKey(t.Context(), g.router.Direct(), []byte("second"), requireDataKey(t, g, "first")))
	require.Equal(t, []string{"first", "second"}, seen)

	version := requireDataKey(t, g, "second")
	require.NoError(t, g.ReplaceKeys(t.Context(), g.router.Direct()))
	g.Reseal(t.Context())
	require.Equal(t, version, requireDataKey(t, g, "second"))
}

func TestGuard_DataKey_FollowsTheSecret(t *testing.T) {
	first, second := peernet.NewSecret(), peernet.NewSecret()
	router, n := emptyRouter(), network(t, second)
	behind := guardOf(t, router, network(t, first))
	require.NoError(t, behind.SetDataKey(t.Context(), behind.router.Direct(), []byte("key"), 0))
	requireDataKey(t, behind, "key")

	g := guardOf(t, router, n)
	_, _, err := g.DataKey()
	require.ErrorIs(t, err, consistency.ErrNotReady)
	require.ErrorContains(t, err, behind.sealer.Fingerprints()[0])
	require.Equal(t, err, g.Undecryptable())
	require.NoError(t, g.MakeAuthority(t.Context()), "the authority does not depend on the data key")

	use(t, n, second, first)
	g.SecretsChanged()
	g.Reseal(t.Context())
	require.Equal(t, n.Fingerprints()[:1], SealedBy(g.records(consistency.CollectionDataKey)))
	version := requireDataKey(t, guardOf(t, router, network(t, second)), "key")
	requireDataKey(t, behind, "key")

	require.NoError(t, g.SetDataKey(t.Context(), g.router.Direct(), []byte("next"), version))
	_, _, err = behind.DataKey()
	require.ErrorIs(t, err, consistency.ErrNotReady, "it must not take the previous key for the new one")
}

func TestOpenKeys_DataKey(t *testing.T) {
	former, cluster := network(t, peernet.NewSecret()), network(t, peernet.NewSecret())
	g := guardOf(t, emptyRouter(), former)
	require.NoError(t, g.SetDataKey(t.Context(), g.router.Direct(), []byte("key"), 0))
	records := g.records(consistency.CollectionDataKey)
	var described api.Backup
	require.True(t, Count(&described, records[0]))
	require.Equal(t, 1, described.Keys)

	keys, err := OpenKeys(records, cluster, former)
	require.NoError(t, err)
	require.Equal(t, "key", string(keys.DataKey()))
	require.Equal(t, cluster.Fingerprints(), SealedBy(keys.Records))

	keys, err = OpenKeys(records, cluster, peernet.New("", problem.NewReporter(nil)))
	require.NoError(t, err)
	require.Nil(t, keys.DataKey())
	require.Empty(t, keys.Records)
	require.Equal(t, former.Fingerprints(), keys.Missing)
	require.Zero(t, keys.Sealed.TokenKeys)
}

func TestGuard_ListenKeys_RunsAfterTheGuardHasSeenTheChange(t *testing.T) {
	t.Parallel()
	g := guardOf(t, emptyRouter(), network(t, peernet.NewSecret()))
	var seen []uint64
	g.ListenKeys(func() { seen = append(seen, g.changes.Load()) })
	require.NoError(t, g.SetDataKey(t.Context(), g.router.Direct(), []byte("key"), 0))
	require.Empty(t, seen)
	require.NoError(t, g.ReplaceKeys(t.Context(), g.router.Direct()))
	require.NotEmpty(t, seen)
	require.Equal(t, g.changes.Load(), seen[len(seen)-1])
}
