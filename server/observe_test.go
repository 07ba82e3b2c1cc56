package server

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/problem/problemtest"
)

func TestObserveClients_ServesClientsAndEnforcesAdministration(t *testing.T) {
	t.Parallel()
	n := behindProxy(t, func(c *Config) { c.Auth = authObserveClients })
	stranger := func(request string, headers ...string) string {
		method, target, _ := strings.Cut(request, " ")
		return forward(t, n, method, target, append(headers, forwardedFor, "10.9.9.9")...)
	}
	const config, instance = "dataId=a&group=G", "serviceName=s&ip=127.0.0.1&port=1"
	for _, headers := range [][]string{nil, {"accessToken", "issued.by.nacos"}} {
		for _, c := range [][2]string{
			{"POST /nacos/v1/cs/configs?content=secret&" + config, "true"},
			{"GET /nacos/v1/cs/configs?" + config, "secret"},
			{"GET /nacos/v2/cs/config?" + config, "secret"},
			{"GET /nacos/v3/client/cs/config?dataId=a&groupName=G", "secret"},
			{"POST /nacos/v1/ns/instance?" + instance, "ok"},
			{"GET /nacos/v2/ns/instance/list?serviceName=s", "127.0.0.1"},
			{"GET /nacos/v1/ns/service/list?pageNo=1&pageSize=9", `["s"]`},
		} {
			require.Regexp(t, "^200 ", stranger(c[0], headers...), c[0])
			require.Contains(t, stranger(c[0], headers...), c[1], c[0])
		}
	}
	answer, err := forwardCall(t, n, proxyHeader("10.9.9.9"))
	require.NoError(t, err)
	require.Contains(t, answer, `"resultCode":200`)

	for _, request := range []string{
		"POST /nacos/v1/auth/users/admin?password=blue-kettle-73",
		"POST /nacos/v1/auth/users?username=eve&password=blue-kettle-73",
		"POST /nacos/v1/console/namespaces?customNamespaceId=x&namespaceName=x",
		"PUT /nacos/v1/ns/operator/switches?entry=pushEnabled&value=false",
		"GET /nacos/v1/ns/operator/metrics?onlyStatus=false",
		"GET /nacos/v1/ns/ops/push/state?reset=true",
		"GET /nacos/v2/ns/operator/switches",
		"PUT /nacos/v1/ns/service?serviceName=s&protectThreshold=1",
		"PUT /nacos/v1/ns/cluster?serviceName=s&clusterName=c&checkPort=1&useInstancePort4Check=true&healthChecker=x",
		"PUT /nacos/v1/ns/health/instance?healthy=false&" + instance,
		"POST /nacos/v1/auth/login?username=old&password=x",
		"GET /nacos/v1/cs/configs?exportV2=true",
		"DELETE /nacos/v1/cs/configs?delType=ids&ids=1",
		"GET /nacos/v1/cs/history?search=accurate&" + config,
		"GET /nacos/v3/admin/cs/config?dataId=a&groupName=G",
		"GET /rollcall/v1/snapshot",
		"GET /rollcall/v1/snapshots",
		"GET /rollcall/v1/snapshots/file?name=any",
		"GET /rollcall/v1/configs/export",
		"GET /rollcall/v1/audit",
		"GET /metrics",
	} {
		require.Regexp(t, "^40[13] ", stranger(request), request)
	}

	var reported []string
	for _, r := range n.guard.Report() {
		reported = append(reported, fmt.Sprint(r.Address, " ", r.Reason, " ", r.Permission, ", served: ", r.Served))
	}
	require.Subset(t, reported, []string{
		"10.9.9.9 no login publish, served: true", "10.9.9.9 invalid login logged in, served: false", "10.9.9.9 no login configuration read, served: false",
	})
	problemtest.Await(t, statusOf(t, n), api.ProblemAuthObserve)
	require.Contains(t, statusOf(t, n)().Summary, "--auth observe-clients is set on")
	n = behindProxy(t, func(c *Config) { c.Auth = authEnforce })
	problemtest.AwaitEnd(t, statusOf(t, n), api.ProblemAuthObserve)
}
