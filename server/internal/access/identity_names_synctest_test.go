package access

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"rollcall/internal/testing/runtest"

	"rollcall/internal/account"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/consistency/peernet"
	"rollcall/consistency/storetest"
	"rollcall/internal/problem"
	"rollcall/server/internal/access/provider"
)

func TestLogoutIdentity_AtAnotherNode_EndsTheLoginsOfAllNames(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store, sealer, ctx := storetest.NewFake(), peernet.New("", problem.NewReporter(nil)), t.Context()
		router := consistency.NewRouter(store, store)
		directory := func(c *Config) {
			configs := []provider.Config{{Name: "ad", Type: api.ProviderLDAP}}
			c.Providers = provider.New(configs, nil, problem.NewReporter(nil))
		}
		g, peer := guardOf(t, router, sealer, directory), guardOf(t, router, sealer, directory)
		runtest.Start(t, g.maintainNames)
		require.NoError(t, g.Bind(ctx, account.RoleWriter, api.Binding{Provider: "ad", Group: "team"}))
		logIn := func(id, name string) Credentials {
			who := api.ProviderIdentity{Provider: "ad", ID: id, Subject: name, Name: name, Groups: []string{"team"}}
			token, err := g.issue(ctx, g.person(who), "")
			require.NoError(t, err)
			require.Empty(t, g.with(t, Credentials{Token: token.Text}))
			synctest.Wait()
			return Credentials{Token: token.Text}
		}
		ben, withoutID := logIn("2", "ben"), logIn("", "mia")
		store.Fail(errors.New("no quorum"))
		before, after := logIn("1", "mia"), logIn("1", "mia.new")
		store.Fail(nil)
		time.Sleep(time.Minute)
		store.Fail(errors.New("no quorum"))
		unstored := logIn("1", "alias")
		store.Fail(nil)

		require.NoError(t, peer.LogoutIdentity(ctx, peer.router.Direct(), "ad/mia.new"))
		for _, ended := range []Credentials{before, after, unstored, withoutID} {
			require.Equal(t, errToken.Text, g.with(t, ended))
		}
		require.Empty(t, g.with(t, ben))
		time.Sleep(time.Minute)
		writes := store.Writes()
		logIn("1", "mia.new")
		require.Equal(t, writes, store.Writes())

		time.Sleep(nameRetention + 3*time.Hour)
		require.Empty(t, g.records(collectionIdentityNames))
		require.ErrorContains(t, peer.LogoutIdentity(ctx, peer.router.Direct(), "ad/ben"), "no recent login")
	})
}
