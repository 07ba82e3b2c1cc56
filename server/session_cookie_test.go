package server

import (
	"crypto/tls"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSessionCookie_LogsInAndOut_OnlyForItsOwnOrigin(t *testing.T) {
	t.Parallel()
	cfg := nodeConfig(t)
	cfg.Auth = DefaultConfig().Auth
	n := runNode(t, cfg)
	require.NoError(t, adminOf(t, n).AddUser(t.Context(), "anna", "Qm4-vhtr-82Xw", "", []string{"ROLE_ADMIN"}, true))
	logIn := func(password string, want int, headers ...string) *http.Cookie {
		status, header, answer := auditCall(t, n, "POST /rollcall/v1/session", `{"user":"anna","password":"`+password+`"}`, append(headers, "Content-Type", "application/json")...)
		require.Equal(t, want, status, answer)
		cookie, err := http.ParseSetCookie(header.Get("Set-Cookie"))
		require.Equal(t, want == http.StatusOK, err == nil)
		return cookie
	}
	logIn("wrong", http.StatusUnauthorized)
	logIn("", http.StatusBadRequest)
	logIn("Qm4-vhtr-82Xw", http.StatusForbidden, "Sec-Fetch-Site", "cross-site")
	first, second := logIn("Qm4-vhtr-82Xw", http.StatusOK), logIn("Qm4-vhtr-82Xw", http.StatusOK, "X-Forwarded-Proto", "https")
	require.Equal(t, []any{true, http.SameSiteStrictMode, "", false, true}, []any{first.HttpOnly, first.SameSite, first.Path, first.Secure, second.Secure})

	for _, step := range []struct {
		cookie        *http.Cookie
		request, site string
		want          int
	}{
		{first, "GET /rollcall/v1/audit", "same-origin", http.StatusOK},
		{first, "GET /rollcall/v1/nodes", "same-origin", http.StatusOK},
		{first, "POST /rollcall/v1/users?username=bob", "same-origin", http.StatusOK},
		{first, "POST /rollcall/v1/users?username=eve", "same-site", http.StatusForbidden},
		{first, "GET /rollcall/v1/audit", "same-site", http.StatusUnauthorized},
		{first, "GET /nacos/v1/ns/service/list?pageNo=1&pageSize=1", "same-origin", http.StatusForbidden},
		{first, "DELETE /rollcall/v1/session", "cross-site", http.StatusForbidden},
		{first, "DELETE /rollcall/v1/session", "same-origin", http.StatusNoContent},
		{first, "GET /rollcall/v1/session", "same-origin", http.StatusUnauthorized},
		{second, "GET /rollcall/v1/session", "same-origin", http.StatusOK},
	} {
		status, _, answer := auditCall(t, n, step.request, "", "Cookie", step.cookie.Name+"="+step.cookie.Value, "Sec-Fetch-Site", step.site)
		require.Equal(t, step.want, status, "%s: %s", step.request, answer)
	}
}

func TestSessionCookie_OverTLS_IsSecure(t *testing.T) {
	t.Parallel()
	cfg := nodeConfig(t)
	cfg.TLS = "optional"
	n := runNode(t, cfg)
	transport := &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}} //nolint:gosec // the test's own node
	for _, scheme := range []string{"http", "https"} {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodDelete, scheme+"://"+n.HTTPAddr()+"/rollcall/v1/session", nil)
		require.NoError(t, err)
		resp, err := transport.RoundTrip(r)
		require.NoError(t, err)
		require.NoError(t, resp.Body.Close())
		require.Equal(t, scheme == "https", resp.Cookies()[0].Secure)
	}
}

func TestAccountErrors_NameTheNextStep(t *testing.T) {
	t.Parallel()
	admin, ctx := adminOf(t, runNode(t, nodeConfig(t))), t.Context()
	require.NoError(t, admin.AddUser(ctx, "anna", "", "", []string{"ROLE_ADMIN"}, true))
	require.ErrorContains(t, admin.Grant(ctx, "anna", "a", true), "rollcall role list")
	require.ErrorContains(t, admin.Grant(ctx, "anna", "ROLE_ADMIN", true), "rollcall user list")
	require.ErrorContains(t, admin.AddUser(ctx, "anna", "", "", nil, true), "another name")
	token, err := admin.AddSecret(ctx, "anna")
	require.NoError(t, err)
	require.ErrorContains(t, admin.WithToken(token).RemoveUser(ctx, "anna"), "another user an administrator")
	_, err = admin.AddSecret(ctx, "bob")
	require.ErrorContains(t, err, "rollcall user list")
}
