package access_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/cmd/rollcall/internal/profile"
	"rollcall/internal/account"
	"rollcall/internal/protocol/nacos"
)

const annasPassword = "correct horse battery"

func startWithAnna(t *testing.T) *clitest.Node {
	t.Helper()
	_, n := clitest.Start(t)
	require.NoError(t, n.Admin.AddUser(t.Context(), "anna", annasPassword, "", []string{account.RoleAdmin}, false))
	return n
}

// logInAnna returns the only saved login.
func logInAnna(t *testing.T, sh clitest.Shell) (l profile.Login) {
	t.Helper()
	sh.Input(annasPassword).OK("login", "anna", "--password-file", "-")
	require.Len(t, sh.Env.Profiles.Logins(), 1)
	for _, saved := range sh.Env.Profiles.Logins() {
		l = saved
	}
	return l
}

func accepts(t *testing.T, n *clitest.Node, token string) bool {
	t.Helper()
	return clitest.New(t).With("ROLLCALL_TOKEN", token).Run("user", "list", "--server", n.HTTPAddr()).Err == nil
}

func TestLogin_EveryWayToDropIt_RevokesOnlyItsToken(t *testing.T) {
	t.Parallel()
	n := startWithAnna(t)
	elsewhere := logInAnna(t, clitest.New(t).With("ROLLCALL_SERVER", n.HTTPAddr()))
	for _, line := range []string{"logout", "login anna --password-file -", "context remove prod"} {
		sh := clitest.New(t)
		sh.OK("context", "add", "prod", "--server", n.HTTPAddr())
		l := logInAnna(t, sh)
		require.True(t, accepts(t, n, l.Token), line)
		require.NotContains(t, sh.Input(annasPassword).Expect(line, 0, ""), "warning")
		require.False(t, accepts(t, n, l.Token), line)
		require.Empty(t, sh.Env.Profiles.Logouts(), line)
	}
	require.True(t, accepts(t, n, elsewhere.Token))
}

func TestLogin_AtAnotherNode_RevokesThePreviousToken(t *testing.T) {
	t.Parallel()
	n := startWithAnna(t)
	sh := clitest.New(t).With("ROLLCALL_SERVER", n.HTTPAddr())
	first := logInAnna(t, sh)
	require.NoError(t, sh.Env.Profiles.SaveLogins(map[string]profile.Login{"127.0.0.2:1": first}))

	require.True(t, accepts(t, n, logInAnna(t, sh).Token))
	require.False(t, accepts(t, n, first.Token))
}

// Release 0.7.0 has saved such tokens.
func TestLogout_RevokesTheTokenOfANacosLogin(t *testing.T) {
	t.Parallel()
	n := startWithAnna(t)
	sh := clitest.New(t).With("ROLLCALL_SERVER", n.HTTPAddr())
	l := logInAnna(t, sh)
	var err error
	l.Token, _, err = nacos.New(n.Admin.WithToken("").CallNacos).Login(t.Context(), "anna", annasPassword)
	require.NoError(t, err)
	require.NoError(t, sh.Env.Profiles.SaveLogins(map[string]profile.Login{n.HTTPAddr(): l}))
	// The last character of the signature has two unused bits.
	last := len(l.Token) - 1
	respelled := l.Token[:last] + string(rune(l.Token[last]+1))
	require.True(t, accepts(t, n, respelled))

	sh.OK("user", "list")
	sh.OK("logout")
	require.False(t, accepts(t, n, l.Token))
	require.False(t, accepts(t, n, respelled))
}

func TestLogout_ThatFails_IsFinishedByTheNextOne(t *testing.T) {
	t.Parallel()
	n := startWithAnna(t)
	node := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: n.HTTPAddr()})
	var status atomic.Int64 // replaces the answer to a logout
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodDelete && status.Load() != 0 {
			w.WriteHeader(int(status.Load()))
			return
		}
		node.ServeHTTP(w, r)
	}))
	t.Cleanup(proxy.Close)
	sh := clitest.New(t).With("ROLLCALL_SERVER", proxy.URL)
	first := logInAnna(t, sh)
	status.Store(http.StatusServiceUnavailable)
	second := logInAnna(t, sh)
	sh.Expect("logout", 1, "may stay valid")
	require.Empty(t, sh.Env.Profiles.Logins())
	status.Store(http.StatusNoContent)
	sh.Expect("logout", 1, "still accepts the token")

	status.Store(0)
	sh.Expect("logout", 0, "revoked")
	require.False(t, accepts(t, n, first.Token))
	require.False(t, accepts(t, n, second.Token))
	sh.Expect("logout", 1, "no token is saved")
}

func TestLogin_AtNacos_IsOnlyForgotten(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case !strings.HasSuffix(r.URL.Path, "/v1/auth/users/login"):
			http.NotFound(w, r)
		case r.FormValue("password") != annasPassword:
			http.Error(w, "user not found!", http.StatusForbidden)
		default:
			_, _ = io.WriteString(w, `{"accessToken":"of-nacos","tokenTtl":18000}`)
		}
	}))
	t.Cleanup(server.Close)
	sh := clitest.New(t).With("ROLLCALL_SERVER", server.URL)
	sh.Input("wrong").Expect("login anna --password-file -", 1, "wrong user or password")
	require.Equal(t, "of-nacos", logInAnna(t, sh).Token)
	sh.Expect("logout", 0, "cannot revoke tokens")
	require.Empty(t, sh.Env.Profiles.Logins())
	require.Empty(t, sh.Env.Profiles.Logouts())
}
