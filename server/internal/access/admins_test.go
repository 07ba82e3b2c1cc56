package access

import (
	"context"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/account"
	"rollcall/internal/config/approval"
	"rollcall/internal/testing/providertest"
)

const staysText = "the last administrator stays"

func TestLastAdmin_Stays_UnlessTheOperatorRemovesIt(t *testing.T) {
	for name, remove := range map[string]func(context.Context, *Guard) error{
		"delete": func(ctx context.Context, g *Guard) error { return g.DeleteUser(ctx, g.router.Direct(), "deploy") },
		"disable": func(ctx context.Context, g *Guard) error {
			return g.EditUser(ctx, g.router.Direct(), "deploy", UserEdit{Disabled: new(true)})
		},
		"revoke": func(ctx context.Context, g *Guard) error {
			return g.Revoke(ctx, g.router.Direct(), "deploy", account.RoleAdmin)
		},
		"role": func(ctx context.Context, g *Guard) error {
			return g.DeleteRole(ctx, g.router.Direct(), account.RoleAdmin)
		},
		"token": func(ctx context.Context, g *Guard) error {
			return g.RemoveSecret(ctx, g.router.Direct(), g.Secrets()[0].ID)
		},
	} {
		t.Run(name, func(t *testing.T) {
			g, ctx := guarded(t), t.Context()
			for _, user := range []string{"deploy", "without-token"} {
				require.NoError(t, g.AddUser(ctx, user, "", account.RoleAdmin))
			}
			require.NoError(t, g.AddUser(ctx, "disabled", password, account.RoleAdmin))
			token, err := g.AddSecret(ctx, "deploy")
			require.NoError(t, err)
			require.NoError(t, g.EditUser(ctx, g.router.Direct(), "disabled", UserEdit{Disabled: new(true)}))

			require.ErrorContains(t, remove(ctx, g), staysText)
			require.Empty(t, g.with(t, Credentials{Token: token}))
			require.NoError(t, remove(consistency.WithAuthor(ctx, consistency.Author{User: account.OperatorName}), g))
			require.NotEmpty(t, g.with(t, Credentials{Token: token}))
		})
	}
}

func TestLastAdmin_MayBeABinding(t *testing.T) {
	g, ctx := guardedByDirectory(t, providertest.NewDirectory(t)), t.Context()
	admins := api.Binding{Provider: "dir", Group: "admins"}
	require.NoError(t, g.AddUser(ctx, "anna", password, account.RoleAdmin))
	require.NoError(t, g.Bind(ctx, account.RoleAdmin, admins))
	require.NoError(t, g.DeleteUser(ctx, g.router.Direct(), "anna"))
	require.ErrorContains(t, g.Unbind(ctx, g.router.Direct(), account.RoleAdmin, admins), staysText)

	require.NoError(t, g.Bind(ctx, account.RoleAdmin, api.Binding{Provider: "dir", Group: "owners"}))
	require.NoError(t, g.Unbind(ctx, g.router.Direct(), account.RoleAdmin, admins))
}

func TestLastAdmin_TwoCannotRemoveEachOtherAtOnce(t *testing.T) {
	for range 200 {
		g := guarded(t)
		var removals sync.WaitGroup
		for _, name := range []string{"anna", "ben"} {
			require.NoError(t,
				g.add(t.Context(), g.router.Direct(), name, userRecord{Password: "a hash"}, []string{account.RoleAdmin}))
		}
		for _, name := range []string{"anna", "ben"} {
			removals.Go(func() { _ = g.DeleteUser(t.Context(), g.router.Direct(), name) })
		}
		removals.Wait()
		require.Len(t, g.Admins(), 1)
	}
}

func TestAnonymousAccess_StaysClosed_AfterTheLastUser(t *testing.T) {
	for name, create := range map[string]func(*Guard){
		"this release": func(g *Guard) { require.NoError(t, g.AddUser(t.Context(), "shop", "")) },
		"an older release": func(g *Guard) {
			require.NoError(t, g.router.Direct().Set(t.Context(), userKey("shop"), nil, userRecord{}))
			g.markClosed(t.Context())
		},
	} {
		g := guarded(t)
		g.markClosed(t.Context())
		require.Empty(t, g.with(t, Credentials{From: loopback}), name)
		create(g)
		require.NoError(t, g.DeleteUser(t.Context(), g.router.Direct(), "shop"))

		require.Equal(t, errClosed.Text, g.with(t, Credentials{From: loopback}), name)
		local := g.identify(t.Context(), Credentials{From: loopback})
		require.False(t, g.MayCreateAdmin(local), name)
		require.False(t, local.May(ReadOperator, service("", "", "")), name)
	}
}

func TestDeleteRole_OfApprovers_IsRefused(t *testing.T) {
	g := guarded(t)
	require.NoError(t, g.AddRule(t.Context(), g.router.Direct(), "leads", "prod:*:*", "rw"))
	require.NoError(t, g.router.Direct().Set(t.Context(), approval.Key("prod"), nil, approval.Setting{Approvers: "leads"}))
	require.ErrorContains(t, g.DeleteRole(t.Context(), g.router.Direct(), "leads"),
		"rollcall namespace set prod --approvers")
	require.NoError(t, g.CheckRole("leads"))
}
