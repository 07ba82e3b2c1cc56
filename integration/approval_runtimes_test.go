//go:build linux && !race

package integration

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/naming"
)

// startWithApproval returns a node whose default namespace has approval, and the content "live" in app.yaml.
func startWithApproval(t *testing.T) (n *Node, login []string) {
	t.Helper()
	n = StartNode(t)
	token := n.AddApplication(t, "runtime", "writer")
	publishConfig(t, n, "app.yaml", "live")
	require.NoError(t, n.setApprovers(t, "ROLE_ADMIN"))
	return n, []string{"LOGIN_USER=runtime", "LOGIN_PASSWORD=" + token}
}

// An application may publish the live content again, and learns that any other write was refused.
func TestRuntimes_ApprovalJava(t *testing.T) {
	long(t)
	for _, version := range []string{"2.5.1", "3.2.1"} {
		t.Run(version, func(t *testing.T) {
			program := installConfigProgram(t, "java", version)
			n, login := startWithApproval(t)
			p := program.start(t, &Cluster{Nodes: []*Node{n}}, t.TempDir(), login...)
			for _, command := range []string{"publish changed", "remove"} {
				p.do(t, "publish live", "true") // so the next result is not that of a missing connection
				_, err := fmt.Fprintln(p.commands, command)
				require.NoError(t, err)
				require.Equal(t, "false", nextLine(t, p.results), command)
			}
			p.do(t, "get", "live")
			require.Equal(t, []string{"1 live"}, numberedContents(t, n, "app.yaml"))

			require.NoError(t, n.setApprovers(t, ""))
			p.do(t, "publish changed", "true")
			p.do(t, "remove", "true")
		})
	}
}

// Two applications of Dubbo publish their mappings and their remote metadata, and call each other.
func TestRuntimes_ApprovalDubbo(t *testing.T) {
	long(t)
	env := installClient(t, filepath.Join("clients", "dubbo"), "3.3.6")
	n, login := startWithApproval(t)
	f := &callingFleet{
		t: t, answered: make(map[answeredCall]int),
		env: map[string][]string{"dubbo": slices.Concat(env, login, []string{"NAMESPACE=" + naming.DefaultNamespace})},
		members: []*fleetMember{
			{client: "dubbo", service: "billing", offers: []string{"shop.Billing"}, calls: []string{"shop.Shipping"}},
			{client: "dubbo", service: "shipping", offers: []string{"shop.Shipping"}, calls: []string{"shop.Billing"}},
		},
	}
	for _, m := range f.members {
		f.start(t, m, n.Addr())
		m.process.await(t, m.process.ready)
	}
	f.awaitCallers(t, f.members...)
	all := api.ConfigsQuery{Namespace: naming.DefaultNamespace}
	configs, err := n.adminWith(t, n.OperatorToken()).FindConfigs(t.Context(), all)
	require.NoError(t, err)
	for _, m := range f.members {
		require.True(t, slices.ContainsFunc(configs, func(c api.ConfigState) bool { return c.DataID == m.service }), "no remote metadata: %+v", configs)
		require.NotContains(t, m.process.log.String(), "approval", "a write of Dubbo was refused")
	}
	r := n.Do(t, http.MethodDelete, "/nacos/v1/cs/configs", Params{"dataId": "app.yaml", "group": configGroup})
	require.Equal(t, http.StatusBadRequest, r.Status, "approval is on")
}

// numberedContents returns number and content of all versions of a configuration, the oldest first.
func numberedContents(t *testing.T, n *Node, id string) (out []string) {
	t.Helper()
	var history api.List[api.ConfigState]
	name := Params{"dataId": id, "group": configGroup}
	r := n.Do(t, http.MethodGet, "/rollcall/v1/config/history", name)
	require.Equal(t, http.StatusOK, r.Status, r.Body)
	require.NoError(t, json.Unmarshal([]byte(r.Body), &history))
	for _, v := range slices.Backward(history.Items) {
		var whole api.Config
		name["number"] = fmt.Sprint(v.Number)
		require.NoError(t, json.Unmarshal([]byte(n.Do(t, http.MethodGet, "/rollcall/v1/config", name).Body), &whole))
		out = append(out, fmt.Sprint(v.Number, " ", whole.Content))
	}
	return out
}
