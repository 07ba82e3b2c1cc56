package server

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestConsole_IsWhereTheSettingSays(t *testing.T) {
	t.Parallel()
	for setting, onMain := range map[string]bool{"": true, "on": true, "off": false, "127.0.0.1:0": false, ":0": false} {
		cfg := nodeConfig(t)
		cfg.Console = setting
		n := runNode(t, cfg)
		status, _ := request(t, n, "GET", "/console/", nil)
		require.Equal(t, onMain, status == http.StatusOK, setting)
		for _, path := range []string{"/nacos/", "/other"} {
			_, page := request(t, n, "GET", path, nil)
			require.Equal(t, onMain, strings.Contains(page, "/console/"), page)
		}
		link, err := adminOf(t, n).ConsoleLink(t.Context())
		if setting == "off" {
			require.ErrorContains(t, err, "no console")
			require.Empty(t, n.ConsoleURL()+n.FirstStartLink())
			continue
		}
		require.NoError(t, err)
		require.True(t, strings.HasPrefix(n.console.Addr().String(), cfg.Bind+":"), "%q listens on %s", setting, n.console.Addr())
		require.True(t, strings.HasPrefix(link, n.ConsoleURL()+"#"), link)
		for path, served := range map[string]bool{"console/": true, "rollcall/v1/services": true, "nacos/": onMain, "metrics": onMain} {
			r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, strings.TrimSuffix(n.ConsoleURL(), "console/")+path, nil)
			require.NoError(t, err)
			r.Close = true
			resp, err := http.DefaultClient.Do(r)
			require.NoError(t, err)
			_, _ = io.Copy(io.Discard, resp.Body)
			require.NoError(t, resp.Body.Close())
			require.Equal(t, served, resp.StatusCode == http.StatusOK, "%s with %q", path, setting)
		}
	}
}

func TestConsole_WrongSetting_IsRefused(t *testing.T) {
	t.Parallel()
	for setting, want := range map[string]string{"yes": "on, off or host:port", "8080": "on, off or host:port", "host:": "on, off or host:port", ":8848": "its own port"} {
		cfg := DefaultConfig()
		cfg.Console = setting
		require.ErrorContains(t, cfg.Validate(), want)
	}
}

func TestConsole_Link_NeedsTheOperatorsToken(t *testing.T) {
	t.Parallel()
	for _, auth := range []string{authEnforce, authObserve} {
		cfg := nodeConfig(t)
		cfg.Auth = auth
		n := runNode(t, cfg)
		logIn := func(body, former string) string {
			status, header, answer := auditCall(t, n, "POST /rollcall/v1/session", body, "Content-Type", "application/json", "Cookie", former)
			require.Equal(t, http.StatusOK, status, answer)
			cookie, _, _ := strings.Cut(header.Get("Set-Cookie"), ";")
			return cookie
		}
		refusesLink := func(cookie string) {
			status, _, _ := auditCall(t, n, "POST /rollcall/v1/console/link", "", "Cookie", cookie)
			require.Contains(t, []int{http.StatusUnauthorized, http.StatusForbidden}, status)
		}
		_, token, _ := strings.Cut(n.FirstStartLink(), "login=")
		operator := logIn(`{"link":"`+token+`"}`, "")
		refusesLink("")
		refusesLink(operator)

		require.NoError(t, adminOf(t, n).AddUser(t.Context(), "anna", "Qm4-vhtr-82Xw", "", []string{"ROLE_ADMIN"}, true))
		require.Empty(t, n.FirstStartLink())
		refusesLink(logIn(`{"user":"anna","password":"Qm4-vhtr-82Xw"}`, operator))
		_, _, answer := auditCall(t, n, "GET /rollcall/v1/session", "", "Cookie", operator)
		require.NotContains(t, answer, "ROLE_ADMIN", "a login ends the operator's session")
	}
}
