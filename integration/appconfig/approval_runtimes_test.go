//go:build linux && !race

package appconfig

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	. "rollcall/integration"
	"rollcall/integration/internal/external"
	"rollcall/naming"
)

// startWithApproval returns a node whose default namespace has approval, and the content "live" in app.yaml.
func startWithApproval(t *testing.T) (n *Node, login []string) {
	t.Helper()
	n = StartNode(t)
	token := n.AddApplication(t, "runtime", "writer")
	PublishConfig(t, n, "app.yaml", "live")
	require.NoError(t, setApprovers(t, n, "ROLE_ADMIN"))
	return n, []string{"LOGIN_USER=runtime", "LOGIN_PASSWORD=" + token}
}

// An application may publish the live content again, and learns that any other write was refused.
func TestRuntimes_ApprovalJava(t *testing.T) {
	ParallelWithRuntimes(t)
	for _, version := range []string{"2.5.1", "3.2.1"} {
		t.Run(version, func(t *testing.T) {
			program := external.InstallConfigProgram(t, "java", version)
			n, login := startWithApproval(t)
			p := program.Start(t, &Cluster{Nodes: []*Node{n}}, t.TempDir(), login...)
			for _, command := range []string{"publish changed", "remove"} {
				p.Do(t, "publish live", "true") // so the next result is not that of a missing connection
				_, err := fmt.Fprintln(p.Commands, command)
				require.NoError(t, err)
				require.Equal(t, "false", external.NextLine(t, p.Results), command)
			}
			p.Do(t, "get", "live")
			require.Equal(t, []string{"1 live"}, numberedContents(t, n, "app.yaml"))

			require.NoError(t, setApprovers(t, n, ""))
			p.Do(t, "publish changed", "true")
			p.Do(t, "remove", "true")
		})
	}
}

// Two applications of Dubbo publish their mappings and their remote metadata, and call each other.
func TestRuntimes_ApprovalDubbo(t *testing.T) {
	ParallelWithRuntimes(t)
	env := external.InstallClient(t, filepath.Join("clients", "dubbo"), "3.3.6")
	n, login := startWithApproval(t)
	f := &external.CallingFleet{
		T: t, Answered: make(map[external.AnsweredCall]int),
		Env: map[string][]string{"dubbo": slices.Concat(env, login, []string{"NAMESPACE=" + naming.DefaultNamespace})},
		Members: []*external.FleetMember{
			{Client: "dubbo", Service: "billing", Offers: []string{"shop.Billing"}, Calls: []string{"shop.Shipping"}},
			{Client: "dubbo", Service: "shipping", Offers: []string{"shop.Shipping"}, Calls: []string{"shop.Billing"}},
		},
	}
	for _, m := range f.Members {
		f.Start(t, m, n.Addr())
		m.Process.Await(t, m.Process.Ready)
	}
	f.AwaitCallers(t, f.Members...)
	all := api.ConfigsQuery{Namespace: naming.DefaultNamespace}
	configs, err := adminWith(t, n, n.OperatorToken()).FindConfigs(t.Context(), all)
	require.NoError(t, err)
	for _, m := range f.Members {
		require.True(t, slices.ContainsFunc(configs, func(c api.ConfigState) bool {
			return c.DataID == m.Service
		}), "no remote metadata: %+v", configs)
		require.NotContains(t, m.Process.Log.String(), "approval", "a write of Dubbo was refused")
	}
	r := n.Do(t, http.MethodDelete, "/nacos/v1/cs/configs", Params{"dataId": "app.yaml", "group": ConfigGroup})
	require.Equal(t, http.StatusBadRequest, r.Status, "approval is on")
}

// numberedContents returns number and content of all versions of a configuration, the oldest first.
func numberedContents(t *testing.T, n *Node, id string) (out []string) {
	t.Helper()
	var history api.List[api.ConfigState]
	name := Params{"dataId": id, "group": ConfigGroup}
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
