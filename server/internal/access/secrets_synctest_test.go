package access

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/consistency/peernet"
	"rollcall/consistency/storetest"
	"rollcall/internal/account"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/testing/runtest"
)

const day = 24 * time.Hour

// countingStore counts the writes that it is asked for.
type countingStore struct {
	*storetest.Fake
	writes atomic.Int64
}

func (s *countingStore) Update(ctx context.Context, u consistency.Update) error {
	s.writes.Add(1)
	return s.Fake.Update(ctx, u)
}

// twoNodes returns two running guards that share a store with the application shop.
func twoNodes(t *testing.T) (a, b *Guard, store *countingStore) {
	t.Helper()
	store = &countingStore{Fake: storetest.NewFake()}
	router := consistency.NewRouter(storetest.NewFake(), store)
	secret := peernet.NewSecret()
	a = guardOf(t, router, network(t, secret))
	b = guardOf(t, router, network(t, secret))
	runtest.Start(t, a.Run)
	runtest.Start(t, b.Run)
	require.NoError(t, a.AddUser(t.Context(), "shop", "", account.RoleWriter))
	return a, b, store
}

func addSecret(t *testing.T, g *Guard, ttl time.Duration) string {
	t.Helper()
	secret, err := g.AddSecretWith(t.Context(), "shop", SecretTerms{Expires: time.Now().Add(ttl)})
	require.NoError(t, err)
	return secret
}

func TestSecret_LastUse_ReachesAllNodes_WithoutAWriteForEachRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b, store := twoNodes(t)
		var secrets []string
		for range 20 {
			secrets = append(secrets, addSecret(t, a, 30*day))
		}
		require.Zero(t, b.Secrets()[0].LastUsed)
		before := store.writes.Load()
		changes := a.Changes()
		var last time.Time
		for second := range 3600 {
			time.Sleep(time.Second)
			last = time.Now()
			for _, secret := range secrets {
				require.Empty(t, a.with(t, Credentials{Token: secret, From: fmt.Sprintf("10.0.0.%d:5", second%100)}))
			}
		}
		require.WithinDuration(t, last, a.Secrets()[0].LastUsed, 0)
		require.WithinDuration(t, last, b.Secrets()[0].LastUsed, usePeriod+secretInterval)
		require.LessOrEqual(t, store.writes.Load()-before, int64(2*time.Hour/usePeriod), "for 72,000 requests")
		require.Equal(t, changes, a.Changes(), "no caller has to read its permissions again")

		time.Sleep(usePeriod + 2*secretInterval)
		for _, s := range b.Secrets() {
			require.WithinDuration(t, last, s.LastUsed, 0)
			require.Equal(t, "10.0.0.99", s.LastFrom)
		}
		idle := store.writes.Load()
		time.Sleep(time.Hour)
		require.Equal(t, idle, store.writes.Load())

		require.NoError(t, a.DeleteUser(t.Context(), a.router.Direct(), "shop"))
		time.Sleep(2 * secretInterval)
		require.Empty(t, a.records(collectionSecretUses))
	})
}

func TestSecret_ALoginAndItsToken_CountAsUses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b, _ := twoNodes(t)
		login, err := a.Login(t.Context(), "shop", addSecret(t, a, day), "10.0.0.1:5")
		require.NoError(t, err)
		require.Equal(t, "10.0.0.1", a.Secrets()[0].LastFrom)
		time.Sleep(time.Minute)
		require.Empty(t, b.with(t, Credentials{Token: login.Text, From: "[fd00::2]:5"}))
		require.Equal(t, "fd00::2", b.Secrets()[0].LastFrom)
	})
}

func TestSecret_Expiry_EndsRequestsLoginsAndConnections_AlsoWithoutAQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, _, store := twoNodes(t)
		secret := addSecret(t, g, 65*time.Second)
		login, err := g.Login(t.Context(), "shop", secret, elsewhere)
		require.NoError(t, err)
		all := []Credentials{{Token: secret}, {Username: "shop", Password: secret}, {Token: login.Text}}
		store.Fail(consistency.ErrNoLeader)
		time.Sleep(64 * time.Second)
		for _, c := range all {
			require.Empty(t, g.with(t, c))
		}
		changes := g.Changes()
		time.Sleep(time.Second)
		for _, c := range all {
			require.Equal(t, errSecretExpired.Text, g.with(t, c))
		}
		_, err = g.Login(t.Context(), "shop", secret, elsewhere)
		require.ErrorIs(t, err, errSecretExpired)
		time.Sleep(secretInterval)
		require.Greater(t, g.Changes(), changes, "open connections are reviewed")

		store.Fail(nil)
		time.Sleep(secretInterval)
		require.NotContains(t, string(g.records(collectionSecrets)[0].Value), `"user"`, "which 0.7.0 would accept")
		require.Equal(t, errSecretExpired.Text, g.with(t, all[0]))
		require.Equal(t, "shop", g.Secrets()[0].User)
		require.NoError(t, g.DeleteUser(t.Context(), g.router.Direct(), "shop"))
		require.Empty(t, g.Secrets())
	})
}

func TestSecret_InUse_IsReportedAWeekBeforeItsExpiry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b, _ := twoNodes(t)
		status := problemtest.StatusOf(b.log)
		secret := addSecret(t, a, 7*day+time.Hour)
		addSecret(t, a, day) // nobody uses it
		require.Empty(t, a.with(t, Credentials{Token: secret}))
		time.Sleep(time.Hour - time.Minute)
		require.Empty(t, problemtest.Find(status(), "token-expiry"))

		time.Sleep(time.Minute)
		id := shortID(account.TokenID(secret))
		warning := problemtest.Await(t, status, "token-expiry")
		require.Equal(t, "the token "+id+" of shop is in use, and expires at 2000-01-08 01:00 UTC", warning.Text)
		require.Len(t, status().Problems, 1)
		require.NoError(t, a.RemoveSecret(t.Context(), a.router.Direct(), id))
		problemtest.AwaitEnd(t, status, "token-expiry")
	})
}

func TestSecret_Expired_IsReportedWhileItIsStillSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b, _ := twoNodes(t)
		status := problemtest.StatusOf(b.log)
		secret := addSecret(t, a, time.Minute)
		time.Sleep(time.Hour)
		require.NotEmpty(t, a.with(t, Credentials{Token: secret}))
		require.Contains(t, problemtest.Await(t, status, "token-expiry").Text, "has been refused since")
		time.Sleep(refusedNotice)
		problemtest.AwaitEnd(t, status, "token-expiry")
	})
}

func TestSecret_Expired_IsNoRemainingAdministrator(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := guarded(t)
		require.NoError(t, g.AddUser(t.Context(), "shop", "", account.RoleAdmin))
		addSecret(t, g, time.Minute)
		valid := account.TokenID(addSecret(t, g, day))
		time.Sleep(time.Minute)
		require.ErrorContains(t, g.RemoveSecret(t.Context(), g.router.Direct(), valid), "the last administrator stays")
	})
}
