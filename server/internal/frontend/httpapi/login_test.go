package httpapi

import (
	"bytes"
	"log/slog"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"testing"
	"time"

	"rollcall/internal/problem"

	"rollcall/internal/account"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/consistency/peernet"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/web"
)

// guarded returns a front end with the default permissions, and tokens of users with these names: one
// without roles, one that reads, one that has the namespace shop, and an administrator.
func guarded(t *testing.T) (n *node, token func(name string) http.Header) {
	t.Helper()
	n = open(t, Config{Version: "1.2.3"}, operator{})
	n.useGuard(access.New(access.Config{
		Anonymous: access.AnonymousAuto, AnonymousFrom: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}, TokenTTL: time.Hour,
	}, n.router, peernet.New("", problem.NewReporter(nil)), problem.NewReporter(nil), nil))
	n.run(t)
	ctx := t.Context()
	require.NoError(t, n.guard.AddRule(ctx, n.router.Direct(), "shop", "shop:*:*", "rw"))
	for name, roles := range map[string][]string{"nobody": nil, "reader": {account.RoleReader}, "shop": {"shop"}, "admin": {account.RoleAdmin}} {
		require.NoError(t, n.guard.AddUser(ctx, name, "", roles...))
	}
	return n, func(name string) http.Header {
		secret, err := n.guard.AddSecret(ctx, name)
		require.NoError(t, err)
		return http.Header{"Authorization": {"Bearer " + secret}}
	}
}

// Every route but the open ones refuses callers without a login and users without roles, and each that
// changes something also those who may only read. An administrator is refused nowhere.
func TestRoutes_DenyByDefault(t *testing.T) {
	n, token := guarded(t)
	nobody, reader, admin := token("nobody"), token("reader"), token("admin")
	open := 0
	for path, entries := range n.paths() {
		for method, e := range entries {
			target := strings.ReplaceAll(strings.ReplaceAll(strings.ReplaceAll(path, "{$}", ""), "{", ""), "}", "")
			parameters := url.Values{}
			for _, p := range e.Parameters {
				parameters.Set(p.Name, "1")
			}
			request := method + " " + target + "?" + parameters.Encode()
			if e.Permission == access.Open {
				open++
				continue
			}
			require.Equal(t, 403, n.do(t, request, nil, nil).status, request)
			if e.Permission != access.LoggedIn {
				require.Equal(t, 403, n.do(t, request, nobody, nil).status, request)
			}
			if e.Permission.Writes() {
				require.Equal(t, 403, n.do(t, request, reader, nil).status, request)
			}
			if e.Permission == access.ReadService || e.Permission == access.LoggedIn {
				require.NotEqual(t, 403, n.do(t, request, admin, nil).status, request)
			}
		}
	}
	require.Less(t, open, 60, "open routes: each gives strangers no more than the state of the node")
}

// Until the first user exists, the own machine reads the state of the node, but no accounts and no
// backup, and it changes nothing that an operator changes.
func TestRoutes_FirstStart(t *testing.T) {
	n := open(t, Config{}, operator{})
	n.useGuard(access.New(access.Config{
		Anonymous: access.AnonymousAuto, AnonymousFrom: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}, TokenTTL: time.Hour,
	}, n.router, peernet.New("", problem.NewReporter(nil)), problem.NewReporter(nil), nil))
	n.run(t)
	for path, entries := range n.paths() {
		for method, e := range entries {
			if request := method + " " + strings.NewReplacer("{", "", "}", "").Replace(path); e.Permission == access.Admin || e.Permission == access.WriteOperator {
				require.Equal(t, 403, n.do(t, request, nil, nil).status, request)
			}
		}
	}
	state := []string{
		"GET /nacos/actuator/prometheus", "GET /nacos/v2/ns/client/list", "GET /nacos/v1/ns/operator/metrics?onlyStatus=false", "GET /nacos/v1/core/ops/idInfo",
	}
	for _, request := range state {
		require.Equal(t, 200, n.do(t, request, nil, nil).status, request)
		require.Equal(t, 403, n.do(t, request, http.Header{"X-Forwarded-For": {"10.0.0.1"}}, nil).status, request)
	}
	require.NoError(t, n.Server.guard.AddUser(t.Context(), "anna", ""))
	for _, request := range state {
		require.Equal(t, 403, n.do(t, request, nil, nil).status, request)
	}
}

// What a user may not read does not appear in any list, count or error text.
func TestRoutes_ShowOnlyWhatIsAllowed(t *testing.T) {
	n, token := guarded(t)
	admin, shop := token("admin"), token("shop")
	for _, namespace := range []string{"shop", "bank"} {
		a := n.do(t, "POST /nacos/v1/console/namespaces?customNamespaceId="+namespace+"&namespaceName="+namespace, admin, nil)
		require.Equal(t, "true", a.body)
		a = n.do(t, "POST /nacos/v1/ns/instance?ip=10.0.0.1&port=80&namespaceId="+namespace+"&serviceName=of-"+namespace, admin, nil)
		require.Equal(t, "ok", a.body)
	}
	for path, entries := range n.paths() {
		e, ok := entries[http.MethodGet]
		if !ok || e.Permission != access.ReadService && e.Permission != access.LoggedIn && e.Permission != access.Open || strings.Contains(path, "{key}") {
			continue
		}
		for _, namespace := range []string{"bank", ""} {
			target := strings.NewReplacer("{$}", "", "{namespaceId}", "bank", "{serviceName}", "of-bank", "{key}", "bank%23%23DEFAULT_GROUP@@of-bank").Replace(path)
			parameters := url.Values{"pageNo": {"1"}, "pageSize": {"10"}, "serviceName": {"x"}, "key": {"bank##DEFAULT_GROUP@@x"}, "dom": {"x"}}
			if namespace != "" {
				parameters.Set("namespaceId", namespace)
			}
			request := "GET " + target + "?" + parameters.Encode()
			require.NotContains(t, n.do(t, request, shop, nil).body, "of-bank", request)
			if strings.Contains(path, "namespace") {
				require.NotContains(t, n.do(t, request, shop, nil).body, `:"bank"`, request)
			}
		}
	}
	require.Contains(t, n.do(t, "GET /nacos/v1/ns/service/list?pageNo=1&pageSize=10&namespaceId=shop", shop, nil).body, "of-shop")
	require.Contains(t, n.do(t, "GET /nacos/v1/console/namespaces", shop, nil).body, `"shop"`)
	require.Contains(t, n.do(t, "GET /nacos/prometheus", shop, nil).body, "10.0.0.1:80")
	require.Equal(t, 1, strings.Count(n.do(t, "GET /nacos/prometheus", shop, nil).body, "10.0.0.1:80"))
	require.Equal(t, 403, n.do(t, "POST /nacos/v1/ns/instance?ip=10.0.0.1&port=80&namespaceId=bank&serviceName=x", shop, nil).status)
}

// Another spelling of a path, or another place for the name of a service, is no way around a permission.
func TestRoutes_NoWayAround(t *testing.T) {
	n, token := guarded(t)
	shop := token("shop")
	for _, path := range []string{
		"//nacos/v1/ns/instance/list", "/nacos/v1/ns//instance/list", "/nacos/./v1/ns/instance/list", "/nacos/v1/ns/instance/../instance/list",
		"/nacos/v1/ns/instance/list//", "/nacos/v1/ns/instance/list;x=1", "/nacos/v1/ns/Instance/list", "/nacos/v1/ns/instance/%6cist", "/nacos/v1/ns%2finstance/list", "/nacos/v1/ns/%2e/instance/list",
	} {
		a := n.do(t, "GET "+path+"?serviceName=s", nil, nil)
		want := 404
		if path == "/nacos/v1/ns/instance/%6cist" { // the route itself, with an escaped letter
			want = 403
		}
		require.Equal(t, want, a.status, "%s: %s", path, a.body)
	}
	for request, status := range map[string]int{
		`PUT /nacos/v1/ns/instance/beat?namespaceId=shop&serviceName=s&beat={"ip":"10.0.0.1","port":80,"serviceName":"DEFAULT_GROUP@@other"}`: 400,
		`PUT /nacos/v1/ns/instance/beat?namespaceId=shop&serviceName=s&beat={"ip":"10.0.0.1","port":80,"serviceName":"DEFAULT_GROUP@@s"}`:     200,
		`PUT /nacos/v1/ns/instance/beat?namespaceId=shop&serviceName=s&beat={"ip":"10.0.0.1","port":80,"serviceName":"s"}`:                    200,
		"GET /nacos/v1/ns/instance/statuses?namespaceId=shop&key=bank%23%23DEFAULT_GROUP@@s":                                                  403,
		"GET /nacos/v1/ns/instance/list?serviceName=s&namespaceId=shop&namespaceId=bank":                                                      200,
		"GET /nacos/v1/ns/instance/list?serviceName=s&namespaceId=bank&namespaceId=shop":                                                      403,
		"GET /nacos/v1/ns/api/srvIPXT?dom=s&namespaceId=bank":                                                                                 403,
	} {
		require.Equal(t, status, n.do(t, request, shop, nil).status, request)
	}
	require.False(t, n.router.Store(true).Stat(naming.ServiceKey{Namespace: "shop", Group: "DEFAULT_GROUP", Name: "other"}).Exists)
}

// A request that a proxy passes on, or a browser makes for another site, is not one of this machine.
func TestRoutes_RelayedRequestsNeedALogin(t *testing.T) {
	n := open(t, Config{}, operator{})
	n.useGuard(access.New(access.Config{
		Anonymous: access.AnonymousAuto, AnonymousFrom: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}, TokenTTL: time.Hour,
	}, n.router, peernet.New("", problem.NewReporter(nil)), problem.NewReporter(nil), nil))
	n.run(t)
	const list = "GET /nacos/v1/ns/instance/list?serviceName=s"
	require.Equal(t, 200, n.do(t, list, nil, nil).status)
	for name, value := range map[string]string{"X-Forwarded-For": "10.0.0.1", "Via": "1.1 x", "Origin": "http://evil.example", "Sec-Fetch-Site": "cross-site"} {
		a := n.do(t, list, http.Header{name: {value}}, nil)
		require.Equal(t, 403, a.status, name)
		require.Regexp(t, "rollcall user add|a page of another site", a.body)
	}
	for host, refused := range map[string]bool{"localhost:8848": false, "n1": false, "10.0.0.1:8848": false, "[::1]:8848": false, "evil.example:8848": true, "evil.example": true} {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://x/", nil)
		require.NoError(t, err)
		r.Host = host
		require.Equal(t, refused, web.Credentials(r, nil, false).Relayed, host)
	}
}

// These routes need no permission that the gate audits by itself.
func TestAccounts_FirstAdminAndOwnPasswordAreAudited(t *testing.T) {
	var audit bytes.Buffer
	n := open(t, Config{}, operator{})
	n.useGuard(access.New(access.Config{Observe: true, Audit: slog.New(slog.NewTextHandler(&audit, nil))}, n.router, peernet.New("", problem.NewReporter(nil)), problem.NewReporter(nil), nil))
	stop := n.run(t)
	for _, request := range []string{"POST /nacos/v1/auth/users/admin", "PUT /nacos/v1/auth/users", "PUT /nacos/v3/auth/user"} {
		form := url.Values{"username": {"nacos"}, "password": {"first-s3cret"}, "newPassword": {"other-s3cret"}}
		r := n.do(t, request, nil, form)
		require.Equal(t, http.StatusOK, r.status, r.body)
	}
	stop()
	require.Regexp(t, `(?s)POST /nacos/v1/auth/users/admin.*PUT /nacos/v1/auth/users.*PUT /nacos/v3/auth/user`, audit.String())
	require.NotContains(t, audit.String(), "s3cret")
}

// incomplete is a node after a crash.
type incomplete struct{}

func (incomplete) Ready() error      { return nil }
func (incomplete) ListsReady() error { return consistency.ErrNotReady }

func TestClients_AreNotListedWhileListsAreIncomplete(t *testing.T) {
	n := open(t, Config{}, operator{})
	n.gate = access.NewGate(n.guard, incomplete{}, n.backend)
	n.run(t)
	for _, prefix := range []string{"GET /nacos/v2/ns/client/", "GET /nacos/v3/admin/ns/client/"} {
		for _, path := range []string{"list", "publish/list?clientId=a", "service/publisher/list?serviceName=a"} {
			require.Equal(t, http.StatusServiceUnavailable, n.do(t, prefix+path, nil, nil).status, prefix+path)
		}
	}
}
