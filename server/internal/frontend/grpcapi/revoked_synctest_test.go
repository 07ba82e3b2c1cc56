package grpcapi

import (
	"testing"
	"time"

	"rollcall/internal/account"
	"rollcall/internal/problem"
	"rollcall/internal/testing/runtest"

	"github.com/stretchr/testify/require"

	"rollcall/consistency/peernet"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/protocol/clienthook"
	"rollcall/internal/wire"
	"rollcall/server/internal/access"
)

// secure makes the node require credentials, and returns the secret of the application shop.
func (n *node) secure(t *testing.T) string {
	t.Helper()
	cfg := access.Config{Anonymous: access.AnonymousNone, TokenTTL: time.Minute}
	n.useGuard(access.New(cfg, n.router, peernet.New("", problem.NewReporter(nil)), n.log, nil))
	n.cfg.Idle = time.Hour
	require.NoError(t, n.guard.AddRule(t.Context(), n.router.Direct(), "team", "public:g:*", "r"))
	require.NoError(t, n.guard.AddUser(t.Context(), "shop", "", "team"))
	secret, err := n.guard.AddSecret(t.Context(), "shop")
	require.NoError(t, err)
	return secret
}

func (c *client) accepted(t *testing.T, token, typ, body string) {
	t.Helper()
	code, text := c.with(t, map[string]string{"accessToken": token}, typ, body)
	require.Zero(t, code, text)
}

func TestAccess_IdleConnection_UsesItsToken_UntilThatExpires(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		t.Helper()
		unused := n.secure(t)
		require.NoError(t, n.guard.RemoveSecret(t.Context(), n.router.Direct(), account.TokenID(unused)))
		runtest.Start(t, n.guard.Run)
		terms := access.SecretTerms{Expires: time.Now().Add(10 * time.Minute)}
		secret, err := n.guard.AddSecretWith(t.Context(), "shop", terms)
		require.NoError(t, err)
		n.join(t).accepted(t, secret, wire.TypeSubscribeService, named("s")+`,"subscribe":true}`)
		time.Sleep(9*time.Minute + 50*time.Second)
		require.WithinDuration(t, time.Now(), n.guard.Secrets()[0].LastUsed, reviewInterval)
		require.Equal(t, "10.0.0.7", n.guard.Secrets()[0].LastFrom)
		require.Empty(t, problemtest.Find(n.status(), "access-lost"))
		require.Contains(t, problemtest.Await(t, n.status, "access-lost").Text, "has expired")
	})
}

func TestAccess_OutlastsARoutineRotation_AndReturnsWithAnyCall(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		t.Helper()
		secret := n.secure(t)
		login := func() string {
			token, err := n.guard.Login(t.Context(), "shop", secret, "10.0.0.7:1")
			require.NoError(t, err)
			return token.Text
		}
		c := n.join(t)
		receives := func() bool { // the client acknowledges nothing, so the push is repeated
			time.Sleep(time.Second)
			c.messages()
			time.Sleep(20 * time.Second)
			return len(c.messages()) > 0
		}
		c.accepted(t, login(), wire.TypeSubscribeService, named("s")+`,"subscribe":true}`)
		n.set(t, service("s"), host("10.0.0.1"))
		require.NoError(t, n.guard.NewKey(t.Context()))
		time.Sleep(2 * time.Minute)
		n.guard.Reseal(t.Context()) // deletes the previous key
		require.True(t, receives())

		for _, typ := range []string{wire.TypeServiceQuery, clienthook.TokenRequest} {
			require.NoError(t, n.guard.ReplaceKeys(t.Context(), n.router.Direct()))
			require.False(t, receives())
			require.Regexp(t, "10.0.0.7:40001.* of shop no longer", problemtest.Await(t, n.status, "access-lost").Text)
			c.accepted(t, login(), typ, named("other")+"}")
			require.True(t, receives())
			problemtest.AwaitEnd(t, n.status, "access-lost")
		}
	})
}

func TestAccess_OfAListener_EndsWithItsSession(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		t.Helper()
		secret := n.secure(t)
		session, _, err := n.guard.BeginSession(t.Context(), "shop", secret, "10.0.0.7:1")
		require.NoError(t, err)
		const listen = `{"configListenContexts":[{"group":"g","dataId":"b","md5":""},{"group":"h","dataId":"a","md5":""}]}`
		c := n.join(t)
		c.accepted(t, session.Text, wire.TypeConfigListen, listen)
		time.Sleep(time.Minute)
		require.Empty(t, problemtest.Find(n.status(), "access-lost"))
		require.Equal(t, "b", problemtest.Await(t, n.status, "access-lost").DataID)
		require.NoError(t, c.Close())
		problemtest.AwaitEnd(t, n.status, "access-lost")

		c = n.join(t)
		c.with(t, map[string]string{"accessToken": session.Text}, wire.TypeConfigListen, listen)
		require.Contains(t, problemtest.Await(t, n.status, "access-lost").Text, "cannot subscribe: the token has expired")
		require.Empty(t, n.status().Problems, "a stranger causes only a notice")
		c.accepted(t, secret, wire.TypeConfigListen, listen)
		problemtest.AwaitEnd(t, n.status, "access-lost")
	})
}

func TestAccess_OfAClientThatCannotLogInAgain_IsAWarning(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		t.Helper()
		secret := n.secure(t)
		const listen = `{"configListenContexts":[{"group":"g","dataId":"b","md5":""}]}`
		c := n.join(t)
		c.accepted(t, secret, wire.TypeConfigListen, listen)
		for range 2 {
			time.Sleep(15 * time.Second)
			require.Empty(t, problemtest.Find(n.status(), "access-lost"), "one refusal may precede a new login")
			c.with(t, map[string]string{"accessToken": "outdated"}, wire.TypeConfigQuery, `{"group":"g","dataId":"b"}`)
		}
		require.Contains(t, problemtest.Await(t, n.status, "access-lost").Text, "its requests are refused")
		require.NotEmpty(t, n.status().Problems)
		c.accepted(t, secret, wire.TypeConfigListen, listen)
		problemtest.AwaitEnd(t, n.status, "access-lost")
	})
}
