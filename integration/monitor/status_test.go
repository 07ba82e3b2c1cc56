package monitor

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	. "rollcall/integration"
	"rollcall/internal/problem/problemtest"
)

func TestStatus_WaitsForTheClusterAndAnswersWithoutQuorum(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, 3)
	asked := c.Nodes[0]
	r := StatusReportOf(t, asked, 0, "--wait", "1m")
	require.Equal(t, 1, r.MayFail)
	for k, n := range r.Nodes {
		require.Equal(t, c.Nodes[k].GRPCAddr(), n.GRPCAddress)
	}

	c.Nodes[2].Kill(t)
	r = StatusReportOf(t, asked, 1, "--wait", "1ms") // at once, while gossip and /readyz still count the node
	require.Contains(t, r.Codes(), "dead-voter")
	require.Zero(t, r.MayFail)

	c.Nodes[1].Kill(t)
	noQuorum := func() error {
		if out, errs, code := asked.Tool(t, "status", "-o", "name"); code != 1 || !strings.HasPrefix(out, "no-quorum\n") {
			return fmt.Errorf("exit code %d: %s%s", code, out, errs)
		}
		return nil
	}
	Eventually(t, Secs(30), noQuorum)
	problemtest.Await(t, asked.Status(t), api.ProblemNoQuorum)
	problemtest.Await(t, asked.Status(t), api.ProblemDeadVoter)
	asked.Kill(t)
	require.NoError(t, asked.Launch())
	Eventually(t, Secs(30), noQuorum)

	// A listener in the place of the killed node shows when the command has asked in vain.
	asked.Kill(t)
	standIn, err := new(net.ListenConfig).Listen(t.Context(), "tcp", asked.Addr())
	require.NoError(t, err)
	require.NoError(t, standIn.(*net.TCPListener).SetDeadline(time.Now().Add(Secs(30))))

	// The command reads the data folder as on the node's machine: the operator's token changes at each start.
	path, err := Binary()
	require.NoError(t, err)
	wait := exec.CommandContext(t.Context(), path, "status", "--wait", "2m", "--server", asked.Addr(), "--data-dir", asked.DataDir())
	wait.Env = CleanEnv()
	var output []byte
	waited := make(chan error, 1)
	go func() {
		var err error
		output, err = wait.CombinedOutput()
		waited <- err
	}()
	attempt, err := standIn.Accept()
	require.NoError(t, err)
	require.NoError(t, errors.Join(standIn.Close(), attempt.Close()))
	require.Empty(t, waited)
	c.StartAll(t)
	err = <-waited
	require.NoError(t, err, string(output))
	require.Contains(t, string(output), "can tolerate the failure of 1 more voting node.")
	problemtest.AwaitEnd(t, asked.Status(t), api.ProblemNoQuorum)
	problemtest.AwaitEnd(t, asked.Status(t), api.ProblemDeadVoter)
}

func TestStatus_WarnsOfApplicationsAndStaysSafe(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t, WithArgs("--limit-instances", "5"))
		require.Contains(t, n.RequireTool(t, "status"), "Everything is all right.\n")

		sick, guarded := Service{Name: "sick"}, Service{Name: "guarded"}
		CreateService(t, n, guarded, Params{"protectThreshold": "0.5", "ephemeral": "true"})
		conn := Connect(t, n.GRPCAddr())
		conn.Batch(t, sick, Instance("127.0.0.1", 1), Instance("127.0.0.1", 2), Instance("127.0.0.1", 3, Fields{"healthy": false})).OK(t)
		conn.Register(t, guarded, Instance("127.0.0.1", 4, Fields{"healthy": false})).OK(t)

		r := StatusReportOf(t, n, 1)
		require.Equal(t, []string{"limit", "protected", "unhealthy"}, r.Codes())
		require.Contains(t, r.Problems[2].Remedy, "rollcall explain sick")
		require.Equal(t, struct{ Namespaces, Services, Instances int }{1, 2, 4}, r.Counts)
		require.Equal(t, "sick", r.Services[0].Service)
		require.True(t, StatusReportOf(t, n, 0, "--wait").Safe)
		require.Equal(t, http.StatusBadRequest, n.Do(t, http.MethodGet, "/rollcall/v1/overview", Params{"size": "1"}).Status)
	})
}

func TestStatus_ReportsSwitchesThatStopWork(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		for name, value := range map[string]string{"pushEnabled": "false", "check": "false", "overriddenServerStatus": "DOWN", "limitedUrlMap": "/nacos/v1/ns/service:503"} {
			n.RequireTool(t, "switch", "set", name, value)
			r := StatusReportOf(t, n, 1)
			require.Equal(t, []string{"switch"}, r.Codes(), name)
			require.Contains(t, r.Problems[0].Remedy, "`rollcall switch reset "+name+"`")
			if name == "pushEnabled" {
				require.True(t, StatusReportOf(t, n, 0, "--wait", "30s").Safe)
			}
			require.True(t, r.Safe, name)
			n.RequireTool(t, "switch", "reset", name)
		}
		n.RequireTool(t, "switch", "set", "overriddenServerStatus", "UP")
		StatusReportOf(t, n, 0)
	})
}

func TestStatusAndExplain_NameOnlyServicesThatTheCallerMayRead(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		for _, name := range []string{"shop", "vault"} {
			n.RequireTool(t, "namespace", "create", name)
			for _, port := range []string{"80", "81"} {
				n.Do(t, http.MethodPost, "/nacos/v1/ns/instance", Params{"namespaceId": name, "serviceName": name + "-db", "ip": "127.0.0.7", "port": port, "healthy": "false"})
			}
			n.Do(t, http.MethodDelete, "/nacos/v1/ns/instance", Params{"namespaceId": name, "serviceName": name + "-db", "ip": "127.0.0.7", "port": "81"})
		}
		n.RequireTool(t, "role", "allow", "shop-team", "r", "shop:*:*")
		reader := WithHeader("Authorization", "Bearer "+n.AddApplication(t, "shop", "shop-team"))
		answer := n.Query(t, http.MethodGet, "/rollcall/v1/explain", Params{"address": "127.0.0.7"}, reader)
		require.Equal(t, http.StatusOK, answer.Status, answer.Body)
		require.Contains(t, answer.Body, "shop-db")
		require.NotContains(t, answer.Body, "vault")
		answer = n.Query(t, http.MethodGet, "/rollcall/v1/overview", Params{}, reader)
		require.Equal(t, http.StatusOK, answer.Status, answer.Body)
		require.Contains(t, answer.Body, `"partial":true`)
		require.NotContains(t, answer.Body, "vault")
		require.Contains(t, n.RequireTool(t, "explain", "127.0.0.7"), "vault-db")
		require.Equal(t, 2, StatusReportOf(t, n, 1).Counts.Services)
		hint := n.Query(t, http.MethodGet, "/rollcall/v1/explain", Params{"namespace": "shop", "service": "shop-db", "address": "127.0.0.7:82"}, reader)
		require.NotContains(t, hint.Body, "vault")
		require.Equal(t, http.StatusForbidden, n.Query(t, http.MethodGet, "/rollcall/v1/explain", Params{"namespace": "vault", "service": "vault-db"}, reader).Status)
	})
}
