package server

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rollcall/internal/account"

	"github.com/stretchr/testify/require"

	"rollcall/internal/problem/problemtest"
	"rollcall/server/internal/access"
)

// enforcing returns a node with the default permissions.
func enforcing(t *testing.T, adjust ...func(*Config)) *Node {
	t.Helper()
	cfg := nodeConfig(t)
	cfg.Auth = authEnforce
	for _, a := range adjust {
		a(&cfg)
	}
	return runNode(t, cfg)
}

func operatorBearer(t *testing.T, n *Node) string {
	t.Helper()
	token, err := os.ReadFile(filepath.Join(n.cfg.DataDir, operatorTokenFile))
	require.NoError(t, err)
	return "Bearer " + string(token)
}

func TestLocal_NotBehindAnUntrustedProxy(t *testing.T) {
	t.Parallel()
	n := enforcing(t, func(c *Config) {
		c.Anonymous, c.TLS = access.AnonymousWrite, access.TLSRequire
		c.TrustedProxies, c.ClientAddressHeader = "127.0.0.2", "true-client-ip"
	})
	operator := operatorBearer(t, n)
	for _, target := range []string{someList, "/metrics"} {
		require.Regexp(t, "^200", forward(t, n, "GET", target))
		for _, name := range []string{"Forwarded", "Via", forwardedFor, "X-Forwarded-Host", "X-Real-IP", "True-Client-IP"} {
			require.Regexp(t, "^403.*requires TLS", forward(t, n, "GET", target, name, "x"), name)
		}
		require.Regexp(t, "^403.*Loopback entries", forward(t, n, "GET", target, "X-Forwarded-Proto", "https"))
		require.Regexp(t, "^403.*operator-token", forward(t, n, "GET", target, "X-Forwarded-Proto", "https", "Authorization", operator))
	}
	require.Regexp(t, "^200", forward(t, n, "GET", someList, "Host", "registry.test"), "a name shows no proxy")
	require.Regexp(t, "^200", forward(t, n, "GET", "/metrics", "Host", "registry.test", "Authorization", operator))
}

func TestLocal_HostWithDots_RefusalNamesTheHeader(t *testing.T) {
	t.Parallel()
	require.Regexp(t, "^403.*the header Host", forward(t, enforcing(t), "GET", someList, "Host", "registry.test:8848"))
}

func TestFirstAdministrator_NeedsALocalCaller_AndWarnsOfAWeakPassword(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ path, password, warning string }{
		{"v1/auth/users/admin", "1", "10 characters"},
		{"v3/auth/user/admin", "Qm4-vhtr-82Xw", ""},
	} {
		n := enforcing(t, func(c *Config) { c.TrustedProxies, c.AnonymousFrom = "127.0.0.2", "127.0.0.0/8,10.1.0.0/16" })
		target := "/nacos/" + c.path + "?password=" + c.password
		require.Regexp(t, "^403", forward(t, n, "POST", target, "X-Forwarded-Proto", "http"))
		listed := dialing{from: "127.0.0.2", header: proxyHeader("10.1.0.7")}
		require.Regexp(t, "^200", listed.send(t, n.HTTPAddr(), "GET", someList))
		require.Regexp(t, "^403", listed.send(t, n.HTTPAddr(), "POST", target))

		status, header, body := auditCall(t, n, "POST "+target, "")
		require.Equal(t, http.StatusOK, status, body)
		require.Contains(t, header.Get("Rollcall-Warning"), c.warning)
		require.Equal(t, c.warning == "", header.Get("Rollcall-Warning") == "")
		if c.warning != "" {
			require.NotContains(t, problemtest.Await(t, statusOf(t, n), "setting").Text, "nacos")
		}

		require.Regexp(t, "^200", forward(t, n, "GET", someList, "userName", "nacos", "PASSWORD", c.password))
		require.Regexp(t, "^403", forward(t, n, "GET", someList+"&password=wrong", "username", "nacos", "password", c.password))

		const change = "/nacos/v1/auth/users?username=nacos&newPassword=Zk7-wpsd-31Yq"
		require.Regexp(t, "^200", forward(t, n, "PUT", change+"&password="+c.password))
		problemtest.AwaitEnd(t, statusOf(t, n), "setting")
	}
}

func TestSession_BehindBasicAuthentication(t *testing.T) {
	t.Parallel()
	const session, services, password = "/rollcall/v1/session", "/rollcall/v1/services", "Qm4-vhtr-82Xw"
	n := enforcing(t)
	require.NoError(t, n.guard.AddUser(t.Context(), "anna", password, account.RoleReader))
	basic := func(name, password string) string {
		r := http.Request{Header: http.Header{}}
		r.SetBasicAuth(name, password)
		return r.Header.Get("Authorization")
	}
	gate := basic("ops", "gate")
	console := func(method, target, cookie string) string {
		return forward(t, n, method, target, "X-Requested-With", "rollcall-console", "Authorization", gate, "Cookie", cookie)
	}
	for k := range 20 { // more than an address may guess
		gate = basic("ops", strings.Repeat("x", k))
		require.Regexp(t, `^200.*"permissions":\[\]`, console("GET", session, ""))
	}
	status, header, body := auditCall(t, n, "POST "+session, `{"user":"anna","password":"`+password+`"}`,
		"Content-Type", "application/json", "Authorization", gate)
	require.Equal(t, http.StatusOK, status, body)
	cookie, _, _ := strings.Cut(header.Get("Set-Cookie"), ";")
	require.Regexp(t, "^200", console("GET", services, cookie))
	require.Regexp(t, "^200", forward(t, n, "GET", services, "Authorization", gate, "Cookie", cookie), "a link that the browser follows")

	require.Regexp(t, "^204", console("DELETE", session, cookie))
	require.Regexp(t, `^403.*"unauthenticated"`, console("GET", services, cookie), "after 401 a browser forgets the proxy's password")
	require.Regexp(t, "^200", forward(t, n, "GET", services, "Authorization", basic("anna", password), "Cookie", cookie))
}

func TestSession_ProxyChangesHost_RefusalNamesBoth(t *testing.T) {
	t.Parallel()
	answer := forward(t, enforcing(t), "DELETE", "/rollcall/v1/session", "Origin", "http://registry.test:7003", "Host", "cluster")
	require.Regexp(t, `^403.*Origin is ..http://registry.test:7003.*Host is ..cluster.*a proxy must pass Host`, answer)
}
