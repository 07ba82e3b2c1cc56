package server

import (
	"net/http"
	"net/url"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/client"
	"rollcall/internal/endpoint"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/testing/simulation"
	"rollcall/naming"
)

// outagesAt returns the problems no-instances in the overview of a node.
func outagesAt(t *testing.T, n *Node) []api.Problem {
	t.Helper()
	problems := askAboutCallers[api.Overview](t, n, "overview").Problems
	return slices.DeleteFunc(problems, func(p api.Problem) bool { return p.Code != api.ProblemNoInstances })
}

func TestOverview_OutageIsTheSameAtAllNodes_AndSurvivesARollingRestart(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		nodes := startTrio(t, func(*Node) {})
		cfg := client.DefaultConfig()
		cfg.Servers = []string{nodes[1].HTTPAddr()}
		caller, err := client.New(t.Context(), cfg)
		require.NoError(t, err)
		defer func() { require.NoError(t, caller.Close()) }()
		for _, name := range []string{"orders", "never-registered"} {
			_, err = caller.Subscribe(t.Context(), naming.ServiceKey{Name: name}, naming.Filter{}, func(client.Change) {})
			require.NoError(t, err)
		}
		instance := url.Values{"serviceName": {"orders"}, "ip": {"127.0.0.1"}, "port": {"80"}, "ephemeral": {"false"}}
		for _, method := range []string{"POST", "DELETE"} {
			status, body := request(t, nodes[0], method, "/nacos/v1/ns/instance", instance)
			require.Equal(t, http.StatusOK, status, body)
		}
		wait(t, func() bool { return len(nodes[1].router.Records(naming.ServiceKey{}, "outages")) > 0 })
		problemtest.Await(t, statusOf(t, nodes[1]), api.ProblemNoInstances)
		want := outagesAt(t, nodes[1])
		require.Len(t, want, 1)
		require.Regexp(t, `^orders: 1 caller has had no instance in traffic since \S+; the last instance was removed: \w+ request$`, want[0].Text)
		_, metrics := request(t, nodes[1], "GET", "/metrics", nil)
		require.Contains(t, metrics, "\nrollcall_services_without_instances 1\n")
		require.Contains(t, metrics, "\nrollcall_service_problems"+
			`{code="no-instances",group="DEFAULT_GROUP",namespace="public",service="orders",severity="warning"} 1`)

		for k := range nodes {
			require.NoError(t, nodes[k].Close())
			nodes[k] = runNode(t, nodes[k].cfg)
			wait(t, func() bool { return askAboutCallers[api.Overview](t, nodes[k], "overview").Safe })
			require.NotEmpty(t, outagesAt(t, nodes[k]))
		}
		for _, n := range nodes {
			wait(t, func() bool { return slices.Equal(want, outagesAt(t, n)) })
		}

		require.NoError(t,
			adminOf(t, nodes[2]).Do(t.Context(), endpoint.DismissOutage, api.ServiceName{Service: "orders"}, nil))
		problemtest.AwaitEnd(t, statusOf(t, nodes[0]), api.ProblemNoInstances)
		lines := auditOf(t, nodes[2], api.AuditQuery{Service: "orders", Kind: api.AuditService})
		require.Len(t, lines, 1)
		require.Equal(t, "outage dismissed", lines[0].Action)
	})
}

func TestOverview_RanksOutagesAndUnhealthyServices(t *testing.T) {
	t.Parallel()
	n := runNode(t, nodeConfig(t))
	for name, health := range map[string][]bool{"a": {true, false}, "b": {true, false, false}, "c": {false}, "polled": {false}} {
		for port, healthy := range health {
			i := naming.NewRegistration("127.0.0.1", 80+port)
			i.Healthy = healthy
			svc := naming.ServiceKey{Namespace: "public", Group: "DEFAULT_GROUP", Name: name}
			require.NoError(t, n.registry.Register(t.Context(), svc, i.Key().Address(), &i))
		}
	}
	request(t, n, "GET", "/nacos/v1/ns/instance/list", url.Values{"serviceName": {"polled"}})
	o := askAboutCallers[api.Overview](t, n, "overview")
	var got []string
	for _, p := range o.Problems {
		got = append(got, string(p.Code)+" "+p.Service)
	}
	require.Equal(t, []string{"no-instances polled", "unhealthy b", "unhealthy c", "unhealthy polled", "unhealthy a"}, got)
	require.True(t, o.Safe)
	require.Contains(t, o.Summary, "--auth observe is set on n1")

	got = nil
	for _, row := range askAboutCallers[api.ServiceList](t, n, "services?sort=unhealthy").Items {
		require.Equal(t, &row.Healthy, row.InTraffic)
		got = append(got, row.Service)
	}
	require.Equal(t, []string{"b", "c", "polled", "a"}, got)
}
