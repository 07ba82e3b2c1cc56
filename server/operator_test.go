package server

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/testing/simulation"
)

func TestDrainNode_ReachesAnyNodeOrSaysWhyNot(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		nodes := startTrio(t, func(*Node) {})
		slices.SortFunc(nodes, func(a, b *Node) int { return strings.Compare(a.cfg.Node, b.cfg.Node) })
		drain := func(method, node string) (int, string) {
			return request(t, nodes[0], method, "/rollcall/v1/node/drain", url.Values{"node": {node}})
		}
		for _, method := range []string{"POST", "POST", "DELETE"} {
			status, body := drain(method, "n2")
			require.Equal(t, http.StatusNoContent, status, body)
			require.Equal(t, method == "POST", nodes[1].drain.Draining())
			require.False(t, nodes[0].drain.Draining())
			if method == "POST" {
				problemtest.Await(t, statusOf(t, nodes[0]), api.ProblemNodeDraining)
			} else {
				problemtest.AwaitEnd(t, statusOf(t, nodes[0]), api.ProblemNodeDraining)
			}
		}
		wait(t, func() bool { return len(auditOf(t, nodes[0], api.AuditQuery{Kind: api.AuditNode})) == 2 })
		drain("POST", "n2")
		drain("POST", "n3") // the quorum needs one of them
		problemtest.Await(t, statusOf(t, nodes[0]), api.ProblemNodeNotReady)
		drain("DELETE", "n3")
		problemtest.AwaitEnd(t, statusOf(t, nodes[0]), api.ProblemNodeNotReady)
		drain("DELETE", "n2")
		status, body := drain("POST", "n9")
		require.Equal(t, http.StatusNotFound, status, body)

		address := nodes[2].HTTPAddr()
		require.NoError(t, nodes[2].Close())
		wait(t, func() bool { return !askAboutCallers[api.Nodes](t, nodes[0], "nodes").Nodes[2].Alive })
		require.Equal(t, address, askAboutCallers[api.Nodes](t, nodes[0], "nodes").Nodes[2].LastAddress)
		status, body = drain("POST", "n3")
		require.Equal(t, http.StatusServiceUnavailable, status, body)
		require.Contains(t, body, `"reason":"node-unreachable","field":"node","value":"n3"`)
	})
}
