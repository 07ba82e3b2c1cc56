package command

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/profile"
	"rollcall/server"
)

func TestLogin_HoldsUnderEverySpelling_AndForNoStranger(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	n, dataDir, password := startGuarded(t)
	at := n.HTTPAddr()
	_, port, _ := net.SplitHostPort(at)
	_, err := run(t, "login", "ben", "--password-file", password, "--server", at)
	require.ErrorContains(t, err, "wrong user or password")
	require.NotContains(t, err.Error(), "rollcall login")
	require.NoError(t, os.WriteFile(password, []byte("correct horse battery"), 0o600))
	_, err = run(t, "login", "anna", "--password-file", password, "--server", at)
	require.NoError(t, err)

	authority, err := run(t, "ca", "--server", at)
	require.NoError(t, err)
	ca := filepath.Join(t.TempDir(), "ca.pem")
	require.NoError(t, os.WriteFile(ca, []byte("\uFEFF"+authority), 0o600))
	for _, spelling := range []string{at + "/", "HTTP://" + at + "/nacos/", "https://" + at, "localhost:" + port} {
		_, err = run(t, "user", "list", "--server", spelling, "--ca", ca)
		require.NoError(t, err, spelling)
		_, err = run(t, "service", "list", "--server", spelling, "--ca", ca)
		require.NoError(t, err, spelling)
	}

	// The same token, as if it came from another node.
	l := profile.UserStore().Logins()[at]
	require.NoError(t, profile.UserStore().SaveLogins(map[string]profile.Login{"127.0.0.2:1": l}))
	_, err = run(t, "user", "list", "--server", at)
	require.NoError(t, err)

	other, _, _ := startGuarded(t)
	_, err = run(t, "user", "list", "--server", other.HTTPAddr())
	require.ErrorContains(t, err, "user not found!", "a token would be refused for its signature")

	var tokens atomic.Int32
	spy := func(next http.Handler) string {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get("Authorization") != "" {
				tokens.Add(1)
			}
			next.ServeHTTP(w, r)
		}))
		t.Cleanup(s.Close)
		return s.Listener.Addr().String()
	}
	proxy := spy(httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: at}))
	successor := spy(http.NotFoundHandler())
	redirecting := spy(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, "http://"+at+"/rollcall/v1/proof?nonce="+url.QueryEscape(r.FormValue("nonce")), http.StatusFound)
	}))
	require.NoError(t, profile.UserStore().SaveLogins(map[string]profile.Login{successor: l}))
	for _, stranger := range []string{proxy, successor, redirecting} {
		// The folder of a node that had the same port.
		_, strangersPort, _ := net.SplitHostPort(stranger)
		folder := t.TempDir()
		token := strings.Replace(server.OperatorToken(dataDir, at), port, strangersPort, 1)
		require.NoError(t, os.WriteFile(filepath.Join(folder, "operator-token"), []byte(token), 0o600))
		_, err = run(t, "user", "list", "--server", stranger, "--data-dir", folder)
		require.Error(t, err)
		require.Zero(t, tokens.Load())
	}

	_, err = run(t, "login", "anna", "--password-file", password, "--server", proxy)
	require.NoError(t, err)
	_, err = run(t, "user", "list", "--server", proxy)
	require.NoError(t, err)
	_, err = run(t, "logout", "--server", at)
	require.NoError(t, err)
	require.Empty(t, profile.UserStore().Logins())
	_, err = run(t, "logout", "--server", at)
	require.ErrorContains(t, err, "no login is saved")

	get := func(path string) string {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+at+path, nil)
		require.NoError(t, err)
		r.Header.Set("Authorization", "bearer "+l.Token)
		answer, err := http.DefaultClient.Do(r)
		require.NoError(t, err)
		defer func() { _ = answer.Body.Close() }()
		body, err := io.ReadAll(answer.Body)
		require.NoError(t, err)
		return string(body)
	}
	require.Contains(t, get("/rollcall/v1/users"), "anna")
	require.Contains(t, get("/nacos/v1/console/server/state"), `"auth_enabled":"true"`)
	_, err = run(t, "appconfig", "set", "a.txt", password, "--server", at, "--data-dir", dataDir)
	require.NoError(t, err)
	require.Eventually(t, func() bool { return strings.Contains(get("/nacos/v1/console/namespaces"), `"configCount":1`) }, 20*time.Second, 5*time.Millisecond)
}
