package access

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"rollcall/internal/problem"

	"rollcall/internal/testing/runtest"

	"rollcall/internal/account"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/consistency/peernet"
	"rollcall/consistency/storetest"
	"rollcall/naming"
)

// network returns the part of the network that protects stored values.
func network(t *testing.T, secrets ...string) *peernet.Network {
	t.Helper()
	n := peernet.New("", problem.NewReporter(nil))
	use(t, n, secrets...)
	return n
}

func use(t *testing.T, n *peernet.Network, secrets ...string) {
	t.Helper()
	parsed, err := peernet.ParseSecrets([]byte(strings.Join(secrets, "\n")))
	require.NoError(t, err)
	require.NoError(t, n.Use(parsed))
}

// Clients renew their tokens at 90 % of their lifetime. Meanwhile the key is replaced each minute, and
// no token is refused by any node.
func TestGuard_KeysAreReplacedWithoutRefusal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		router, secret := consistency.NewRouter(storetest.NewFake(), storetest.NewFake()), peernet.NewSecret()
		short := func(c *Config) { c.TokenTTL = time.Minute }
		a, b := guardOf(t, router, network(t, secret), short), guardOf(t, router, network(t, secret), short)
		for _, g := range []*Guard{a, b} {
			runtest.Start(t, g.Run)
		}
		require.NoError(t, a.ImportUser(t.Context(), "anna", cheap(t, "x"), account.RoleWriter))
		var token Token
		for second := range 600 {
			if second%62 == 0 { // see renewalGrace
				var err error
				token, err = a.Login(t.Context(), "anna", "x", elsewhere)
				require.NoError(t, err)
			}
			if second%60 == 30 {
				require.NoError(t, b.NewKey(t.Context()))
			}
			require.Empty(t, a.with(t, Credentials{Token: token.Text}))
			require.Empty(t, b.with(t, Credentials{Token: token.Text}))
			time.Sleep(time.Second)
		}
		require.Less(t, len(a.records(collectionKeys)), 5, "keys without valid tokens")
		time.Sleep(time.Minute)
		require.Equal(t, errExpired.Text, a.with(t, Credentials{Token: token.Text}))
		require.NoError(t, a.ReplaceKeys(t.Context(), a.router.Direct()))
		require.Len(t, a.records(collectionKeys), 1)
	})
}

// The secret of the cluster is replaced node by node, and the old one removed at once. Then nodes start again.
func TestGuard_TokensOutliveTheSecretOfTheCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		router, former, next := consistency.NewRouter(storetest.NewFake(), storetest.NewFake()), peernet.NewSecret(), peernet.NewSecret()
		n := network(t, former)
		g := guardOf(t, router, n)
		stop := runtest.Start(t, g.Run)
		require.NoError(t, g.ImportUser(t.Context(), "anna", cheap(t, "x"), account.RoleWriter))
		token, err := g.Login(t.Context(), "anna", "x", elsewhere)
		require.NoError(t, err)
		use(t, n, next)
		time.Sleep(2 * keyInterval)
		stop()

		require.Empty(t, guardOf(t, router, network(t, next)).with(t, Credentials{Token: token.Text}))
		stranger := guardOf(t, router, network(t, former))
		require.Equal(t, errSignature.Text, stranger.with(t, Credentials{Token: token.Text}))
		for _, r := range router.Records(naming.ServiceKey{}, collectionKeys) {
			require.NotContains(t, string(r.Value), "insecure")
		}
	})
}

// A password that becomes the right one while it is checked is not remembered as wrong.
func TestGuard_PasswordChangesDuringACheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := guarded(t)
		require.NoError(t, g.ImportUser(t.Context(), "anna", cheap(t, "old"), account.RoleWriter))
		login := func() { g.with(t, Credentials{Username: "anna", Password: "new"}) }
		for range cap(g.passwords.workCh) {
			g.passwords.workCh <- struct{}{}
		}
		go login()
		synctest.Wait()
		require.NoError(t, g.EditUser(t.Context(), g.router.Direct(), "anna", UserEdit{Hash: cheap(t, "new")}))
		go login()
		synctest.Wait()
		for range cap(g.passwords.workCh) {
			<-g.passwords.workCh
		}
		synctest.Wait()
		require.Empty(t, g.with(t, Credentials{Username: "anna", Password: "new"}))
	})
}

func TestGuard_RefusedLoginsAreSlowed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := guardOf(t, consistency.NewRouter(storetest.NewFake(), storetest.NewFake()), network(t, peernet.NewSecret()))
		require.NoError(t, g.ImportUser(t.Context(), "anna", cheap(t, "x"), account.RoleWriter))
		began := time.Now()
		for range 4 {
			_, err := g.Login(t.Context(), "anna", "old", elsewhere)
			require.Error(t, err)
		}
		_, err := g.Login(t.Context(), "anna", "x", elsewhere)
		require.NoError(t, err)
		require.Equal(t, time.Second, time.Since(began))
	})
}

// Each login makes a new token, and the cache has room for 100,000.
func TestGuard_ForgetsEndedLogins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		router := consistency.NewRouter(storetest.NewFake(), storetest.NewFake())
		g := guardOf(t, router, network(t, peernet.NewSecret()), func(c *Config) { c.TokenTTL = time.Minute })
		runtest.Start(t, g.Run)
		require.NoError(t, g.AddUser(t.Context(), "anna", "", account.RoleWriter))
		secret, err := g.AddSecret(t.Context(), "anna")
		require.NoError(t, err)
		// A node of 0.7.0 gives a password to an application that has a secret.
		password := map[string]string{"password": cheap(t, "x")}
		require.NoError(t, g.router.Direct().Set(t.Context(), userKey("anna"), nil, password))
		token, err := g.Login(t.Context(), "anna", "x", elsewhere)
		require.NoError(t, err)
		require.Empty(t, g.with(t, Credentials{Token: secret}))
		require.Empty(t, g.with(t, Credentials{Token: token.Text}))

		time.Sleep(time.Minute + time.Second)
		require.ElementsMatch(t, []string{secret, token.Text}, g.logins.Keys())
		time.Sleep(2 * time.Minute)
		require.Equal(t, []string{secret}, g.logins.Keys())
		require.Equal(t, errExpired.Text, g.with(t, Credentials{Token: token.Text}))

		require.NoError(t, g.DeleteUser(t.Context(), g.router.Direct(), "anna"))
		time.Sleep(2 * time.Minute)
		require.Empty(t, g.logins.Keys())
		require.NotEmpty(t, g.with(t, Credentials{Token: secret}))
	})
}

func TestGuard_TokenThatArrivesBeforeItsKeyIsAccepted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := storetest.NewFake()
		router := consistency.NewRouter(store, store)
		g := guardOf(t, router, network(t, peernet.NewSecret()))
		require.NoError(t, g.ImportUser(t.Context(), "anna", cheap(t, "x"), account.RoleWriter))
		token, err := g.Login(t.Context(), "anna", "x", elsewhere)
		require.NoError(t, err)

		key := router.Record(keyKey(1))
		require.NoError(t, store.Update(t.Context(), consistency.Update{RecordKey: key.RecordKey, Delete: true}))
		store.Miss(consistency.Everything, func() {
			require.NoError(t, router.Direct().Set(t.Context(), key.RecordKey, nil, decode[keyRecord](key)))
		})
		require.Empty(t, g.with(t, Credentials{Token: token.Text}))
	})
}
