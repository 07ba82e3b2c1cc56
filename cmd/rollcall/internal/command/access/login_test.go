package access_test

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

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"

	"rollcall/cmd/rollcall/internal/profile"
	"rollcall/server"
)

func TestLogin_IsValidUnderEverySpelling_AndForNoStranger(t *testing.T) {
	t.Parallel()
	sh, n := clitest.New(t), clitest.StartWithoutUsers(t)
	password := filepath.Join(t.TempDir(), "password")
	require.NoError(t, os.WriteFile(password, []byte("\uFEFFcorrect horse battery\r\n"), 0o600))
	sh.OK("user", "add", "anna", "--role", "admin", "--password-file", password, "--data-dir", n.DataDir, "--server", "http://"+n.HTTPAddr()+"/")
	at := n.HTTPAddr()
	_, port, _ := net.SplitHostPort(at)
	err := sh.Run("login", "ben", "--password-file", password, "--server", at).Err
	require.ErrorContains(t, err, "wrong user or password")
	require.NotContains(t, err.Error(), "rollcall login")
	require.NoError(t, os.WriteFile(password, []byte("correct horse battery"), 0o600))
	sh.OK("login", "anna", "--password-file", password, "--server", at)

	authority := sh.OK("ca", "--server", at)
	ca := filepath.Join(t.TempDir(), "ca.pem")
	require.NoError(t, os.WriteFile(ca, []byte("\uFEFF"+authority), 0o600))
	for _, spelling := range []string{at + "/", "HTTP://" + at + "/nacos/", "https://" + at, "localhost:" + port} {
		sh.OK("user", "list", "--server", spelling, "--ca", ca)
		sh.OK("service", "list", "--server", spelling, "--ca", ca)
	}

	// The same token, as if it came from another node.
	l := sh.Env.Profiles.Logins()[at]
	require.NoError(t, sh.Env.Profiles.SaveLogins(map[string]profile.Login{"127.0.0.2:1": l}))
	sh.OK("user", "list", "--server", at)

	_, other := clitest.Start(t)
	err = sh.Run("user", "list", "--server", other.HTTPAddr()).Err
	require.ErrorContains(t, err, "the credentials are missing, wrong or expired", "a token would be refused for its signature")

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
	require.NoError(t, sh.Env.Profiles.SaveLogins(map[string]profile.Login{successor: l}))
	for _, stranger := range []string{proxy, successor, redirecting} {
		// The data directory of a node that had the same port.
		_, strangersPort, _ := net.SplitHostPort(stranger)
		dir := t.TempDir()
		token := strings.Replace(server.OperatorToken(n.DataDir, at), port, strangersPort, 1)
		require.NoError(t, os.WriteFile(filepath.Join(dir, "operator-token"), []byte(token), 0o600))
		err = sh.Run("user", "list", "--server", stranger, "--data-dir", dir).Err
		require.Error(t, err)
		require.Zero(t, tokens.Load())
	}

	sh.OK("login", "anna", "--password-file", password, "--server", proxy)
	sh.OK("user", "list", "--server", proxy)
	sh.OK("logout", "--server", at)
	require.Empty(t, sh.Env.Profiles.Logins())
	require.ErrorContains(t, sh.Run("logout", "--server", at).Err, "no token is saved")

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
	require.NotContains(t, get("/rollcall/v1/users"), "anna")
	sh.OK("login", "anna", "--password-file", password, "--server", at)
	l = sh.Env.Profiles.Logins()[at]
	require.Contains(t, get("/rollcall/v1/users"), "anna")
	require.Contains(t, get("/nacos/v1/console/server/state"), `"auth_enabled":"true"`)
	sh.OK("appconfig", "set", "a.txt", password, "--server", at, "--data-dir", n.DataDir)
	clitest.Eventually(t, func() bool { return strings.Contains(get("/nacos/v1/console/namespaces"), `"configCount":1`) })
}
