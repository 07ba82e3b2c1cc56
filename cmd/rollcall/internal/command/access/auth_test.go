package access_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/internal/problem"
	"rollcall/internal/testing/simulation"
	"rollcall/server"
)

func TestAuthReport_OperatorOfOneNode_SeesAllNodes(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		sh := clitest.New(t)
		const network = "127.0.1."
		dirs := []string{t.TempDir(), t.TempDir()}
		var nodes []*server.Node
		for k, dir := range dirs {
			cfg := server.DefaultConfig()
			cfg.Node, cfg.DataDir, cfg.Bind = fmt.Sprint("n", k+1), dir, network+fmt.Sprint(k+1)
			cfg.BootstrapExpect, cfg.Join, cfg.ShutdownTimeout = 2, network+"1:7847,"+network+"2:7847", time.Second
			cfg.InsecurePeers = true
			n, err := server.New(cfg, "test", problem.NewReporter(nil))
			require.NoError(t, err)
			t.Cleanup(func() { require.NoError(t, n.Close()) })
			require.NoError(t, n.Start())
			nodes = append(nodes, n)
		}
		clitest.Eventually(t, func() bool { return nodes[0].Ready() == nil && nodes[1].Ready() == nil })
		clitest.Eventually(t, func() bool {
			return sh.Run("token", "add", "app", "--role", "admin", "--data-dir", dirs[0]).Err == nil
		})
		clitest.Eventually(t, func() bool { return sh.Run("node", "list", "--server", nodes[1].HTTPAddr()).Err != nil })

		s := sh.Run("auth", "report", "--data-dir", dirs[0], "--jq", ".[].node")
		require.NoError(t, s.Err)
		require.Contains(t, s.Out, "n2\n")

		require.ErrorContains(t, sh.Run("node", "drain", "n2", "--data-dir", dirs[0]).Err, "on the machine of n2")
	})
}

func TestDirectCall_ANodeThatRefusesTheToken_IsNamed(t *testing.T) {
	t.Parallel()
	slow := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusUnauthorized)
		_ = json.NewEncoder(w).Encode(api.Error{Code: api.CodeUnauthenticated, Reason: api.ReasonTokenInvalid, Text: "no"})
	}))
	t.Cleanup(slow.Close)
	sh, first := clitest.New(t), serveAnswers(t, map[string]any{
		"nodes":    api.Nodes{Nodes: []api.NodeState{{Name: "n1", Self: true}, {Name: "n2", Alive: true, Address: slow.Listener.Addr().String()}}},
		"refusals": json.RawMessage(`{"items":[],"missing":["n2"]}`),
	})
	require.ErrorContains(t, sh.Run("node", "drain", "n2", "--server", first).Err, "on the machine of n2")
	s := sh.Run("auth", "report", "--server", first)
	require.Equal(t, 1, s.Code)
	require.Regexp(t, "node n2 is missing in the report: it does not answer", s.Err)
}

// serveAnswers starts a server with a fixed answer for each endpoint, and returns its address.
func serveAnswers(t *testing.T, answers map[string]any) string {
	t.Helper()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if answer, ok := answers[strings.TrimPrefix(r.URL.Path, "/rollcall/v1/")]; ok {
			_ = json.NewEncoder(w).Encode(answer)
		} else {
			http.NotFound(w, r)
		}
	}))
	t.Cleanup(s.Close)
	return s.Listener.Addr().String()
}
