package cluster_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/clitest"
)

func TestLocalSwitch_ConcernsOneNamedNode(t *testing.T) {
	t.Parallel()
	sh, n := clitest.Start(t)
	at := n.HTTPAddr()
	for _, line := range []string{"switch set check false --local", "switch reset check --local"} {
		sh.Expect(line+" --server "+at+",http://"+at, 2, "give --server one address")
	}
	node := strings.TrimSpace(sh.Expect("node list -o name", 0, ""))
	sh.Expect("switch set check false --local", 0, "false (only on "+node+")")
	sh.Expect("status", 1, "switch reset check --local")
	sh.Expect("switch reset check --local", 0, "true")
	require.NotContains(t, sh.Expect("status", 0, ""), "switch")
}

func TestNodeUndrain_SaysUnchanged(t *testing.T) {
	t.Parallel()
	node := clitest.MockNode(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet && strings.HasSuffix(r.URL.Path, "/nodes") {
			_ = json.NewEncoder(w).Encode(api.Nodes{Nodes: []api.NodeState{{Name: "n1", Self: true, Alive: true}}})
		}
	})
	clitest.New(t).Expect("node undrain n1 --server "+node, 0, "n1 unchanged: takes clients")
}

func TestNodeList_RowsAndResult_ComeFromOneSurvey(t *testing.T) {
	t.Parallel()
	cached := api.NodeState{Name: "n1", Alive: true, Role: "unknown"}
	surveyed := api.NodeState{Name: "n1", Alive: true, Ready: true, Voter: true, Role: "leader"}
	node := clitest.MockNode(t, func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/nodes") {
			_ = json.NewEncoder(w).Encode(api.Nodes{Nodes: []api.NodeState{cached}})
			return
		}
		_ = json.NewEncoder(w).Encode(api.Overview{Nodes: []api.NodeState{surveyed}})
	})
	require.Regexp(t, `n1 +ready +leader.*\nok: `, clitest.New(t).OK("node", "list", "--server", node))
}
