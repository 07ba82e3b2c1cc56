package adminapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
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
	require.Contains(t, r.body, "'unhealthy' should be one of up, down, waiting, disputed,")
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
	svc, connected, beating := naming.ServiceKey{Namespace: "public", Group: "g", Name: "s"}, naming.NewInstance("10.0.0.1", 80), naming.NewInstance("10.0.0.2", 80)
	require.NoError(t, n.backend.Registry.RegisterBatch(t.Context(), svc, "publisher", []*naming.Instance{&connected}))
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

func TestEarlierRoutes_RefuseAChangeThatWouldIgnoreItsLimits(t *testing.T) {
	c := startConfigs(t)
	c.patch("a", `{"content":"1"}`)
	for _, r := range New(nil).Routes {
		if r.Error != nil || r.Method == http.MethodGet {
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
