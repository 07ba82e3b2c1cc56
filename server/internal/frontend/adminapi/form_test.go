package adminapi

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/web"
)

// Otherwise one closed port would take all other nodes out of traffic.
func TestReadyz_IsOnlyWarnedOfAnUnreachableNode(t *testing.T) {
	r := start(t).do(t, "GET /readyz", nil, nil)
	require.Equal(t, http.StatusOK, r.status)
	require.Equal(t, "ok\nwarning: node n2 does not answer calls\n", r.body)
}

func TestChecks_RefusesAnUnknownState(t *testing.T) {
	n := start(t)
	r := n.do(t, "GET /rollcall/v1/checks?state=unhealthy", nil, nil)
	require.Equal(t, http.StatusBadRequest, r.status, "an empty list would say that all are healthy")
	require.Contains(t, r.body, "'unhealthy' should be one of up, down, waiting, starting, disputed,")
	require.Equal(t, http.StatusOK, n.do(t, "GET /rollcall/v1/checks?state=frozen", nil, nil).status)
}

// remover removes nodes, or says why not.
type remover struct {
	operator
	removed string
	fault   error
}

func (r *remover) RemoveNode(_ context.Context, node string) error {
	r.removed = node
	return r.fault
}

func TestNodes_Remove(t *testing.T) {
	var r remover
	n := serve(t, &r)
	require.Equal(t, 200, n.do(t, "DELETE /rollcall/v1/nodes/n%201", nil, nil).status)
	require.Equal(t, "n 1", r.removed)
	r.fault = &naming.InvalidError{Fault: naming.FaultValue, Field: "node", Text: "node n1 is alive"}
	a := n.do(t, "DELETE /rollcall/v1/nodes/n1", nil, nil)
	require.Equal(t, 400, a.status)
	require.Equal(t, "node n1 is alive\n", a.body)
}

func TestMonitors_AreServedWhileTheNodeStarts(t *testing.T) {
	n := start(t)
	n.persistent.Fail(errors.New("loading"))
	for request, want := range map[string]string{"GET /livez": "200 ok\n", "GET /readyz": "503 loading\n"} {
		r := n.do(t, request, nil, nil)
		require.Equal(t, want, fmt.Sprint(r.status, " ", r.body))
		require.Equal(t, web.PlainText, r.header.Get("Content-Type"))
	}
	require.Contains(t, n.do(t, "GET /metrics", nil, nil).body, "rollcall_services 0")
	require.Equal(t, 200, n.do(t, "GET /rollcall/v1/nodes", nil, nil).status)
}

func TestRemoveInstance_FailsWithoutEffect(t *testing.T) {
	n := start(t)
	svc := naming.ServiceKey{Namespace: "public", Group: "g", Name: "s"}
	connected := naming.NewRegistration("10.0.0.1", 80)
	beating := naming.NewRegistration("10.0.0.2", 80)
	require.NoError(t, n.backend.Registry.RegisterBatch(t.Context(), svc, "publisher", []*naming.Registration{&connected}))
	require.NoError(t, n.backend.Registry.RegisterAddress(t.Context(), svc, &beating))
	for _, c := range []struct {
		ip     string
		status int
		body   string
	}{{"10.0.0.1", 400, "enabled=false"}, {"10.0.0.2", 200, "ok\n"}, {"10.0.0.2", 404, "instance not found"}, {"", 400, "'ip'"}} {
		r := n.do(t, "DELETE /rollcall/v1/instance?groupName=g&serviceName=s&port=80&ip="+c.ip, nil, nil)
		require.Equal(t, c.status, r.status, r.body)
		require.Contains(t, r.body, c.body)
	}
}

func TestChecks_ShowOnlyWhatIsAllowed(t *testing.T) {
	n := guarded(t)
	require.Contains(t, n.do(t, "GET /rollcall/v1/checks", n.login(t, "reader"), nil).body, `"db"`)
	require.JSONEq(t, `{"checks":[]}`, n.do(t, "GET /rollcall/v1/checks", n.login(t, "shop"), nil).body)
}

func TestFormRoutes_RefuseAChangeThatWouldIgnoreItsLimits(t *testing.T) {
	c := startConfigs(t)
	c.patch("a", `{"content":"1"}`)
	for _, r := range New(nil).Routes {
		if r.ErrorHeader == "" || r.Method == http.MethodGet {
			continue
		}
		for _, name := range []string{"namespace", "dryRun"} {
			if name == "dryRun" && r.Path == prefix+"snapshot" {
				continue
			}
			path := strings.NewReplacer("{", "", "}", "").Replace(r.Path)
			a := c.do(t, r.Method+" "+path+"?dataId=a&group=DEFAULT_GROUP&"+name+"=true", c.login, nil)
			require.Equal(t, http.StatusBadRequest, a.status, path)
			require.Contains(t, a.body, "no parameter '"+name+"'", path)
		}
	}
	require.Equal(t, "1", c.read("a").Content)
	require.Equal(t, http.StatusOK, c.do(t, "GET /rollcall/v1/appconfig?dryRun=true", c.login, nil).status)
}

func TestFormRoutes_ReportCodeAndParametersInAHeader(t *testing.T) {
	t.Parallel()
	n := guarded(t)
	admin, long := n.login(t, "admin"), strings.Repeat("g", 129)
	foreign := http.Header{"Authorization": admin["Authorization"], "Sec-Fetch-Site": {"cross-site"}}
	for _, c := range []struct {
		request      string
		login        http.Header
		status       int
		body, header string
	}{
		{"GET users", nil, 403, "user not found!\n", "code=unauthenticated&reason=credentials"},
		{"GET users", http.Header{"Authorization": {"Bearer x"}}, 403, "token invalid!\n", "code=unauthenticated&reason=token-invalid"},
		{"GET users", n.login(t, "reader"), 403, "authorization failed!\n", "code=forbidden"},
		{"POST keys", foreign, 403, `"error":"Forbidden"`, "code=forbidden"},
		{"GET ca", nil, 404, `"message":"This node does not use TLS."`, "code=not-found"},
		{"POST users", admin, 400, "required parameter 'username' is missing\n", "code=invalid&field=username&reason=required"},
		{"POST users?username=shop", admin, 400, "shop", "code=invalid&field=username&reason=exists&value=shop"},
		{"DELETE appconfig?dataId=a&group=" + long, admin, 400, "exceed 128", "code=invalid&field=group&limit=128&reason=length"},
		{"DELETE appconfig?dataId=a&group=g", admin, 404, `{"code":20004,`, "code=not-found"},
		{"GET users", admin, 200, `"name":"shop"`, ""},
	} {
		r := n.do(t, strings.Replace(c.request, " ", " "+prefix, 1), c.login, nil)
		require.Equal(t, c.status, r.status, c.request)
		require.Contains(t, r.body, c.body, c.request)
		require.Equal(t, c.header, r.header.Get(api.ErrorHeader), c.request)
	}
}

// lastNode refuses to leave.
type lastNode struct{ operator }

func (lastNode) Leave() error { return errors.New("this is the last node") }

func TestLeave_IsAuditedWithItsConflict(t *testing.T) {
	t.Parallel()
	file, err := os.Create(filepath.Join(t.TempDir(), "audit"))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, file.Close()) })
	n := open(t, lastNode{}, access.Config{Observe: true, Audit: slog.New(slog.NewTextHandler(file, nil))})
	r := n.do(t, "POST /rollcall/v1/leave", nil, nil)
	require.Equal(t, "409 this is the last node\n", fmt.Sprint(r.status, " ", r.body))
	entries, err := os.ReadFile(file.Name())
	require.NoError(t, err)
	require.Contains(t, string(entries), `result="this is the last node"`)
}
