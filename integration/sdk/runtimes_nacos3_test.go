//go:build linux && !race

package sdk

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
	"rollcall/integration/internal/external"
)

// installNacos3 installs the newest tested Java SDK, or the version in ROLLCALL_TEST_JAVA.
func installNacos3(t *testing.T) external.ConfigProgram {
	t.Helper()
	dir, err := filepath.Abs(filepath.Join("clients", "nacos3"))
	require.NoError(t, err)
	version := cmp.Or(os.Getenv("ROLLCALL_TEST_JAVA"), "3.2.1")
	return external.ConfigProgram{Path: filepath.Join(dir, "run"), Env: external.InstallClient(t, dir, version)}
}

// nodeWithClient returns the node that has the only gRPC client.
func nodeWithClient(t *testing.T, c *Cluster) *Node {
	t.Helper()
	var nodes []*Node
	Eventually(t, Secs(30), func() error {
		nodes = slices.DeleteFunc(c.Running(), func(n *Node) bool { return n.Metric(t, "rollcall_connections") == 0 })
		if len(nodes) != 1 {
			return fmt.Errorf("%d nodes have connections", len(nodes))
		}
		return nil
	})
	return nodes[0]
}

func TestRuntimes_Nacos3FuzzyWatchOfConfigurations(t *testing.T) {
	ParallelWithRuntimes(t)
	program, c := installNacos3(t), StartCluster(t, 3)
	change := func(method, id string) {
		t.Helper()
		Eventually(t, Secs(30), func() error { // an election may be running
			a := c.Running()[0].Do(t, method, "/nacos/v1/cs/configs", Params{"group": "G", "dataId": id, "content": "x"})
			if a.Status != 200 {
				return fmt.Errorf("%s %s: %s", method, id, a.Body)
			}
			return nil
		})
	}
	for _, id := range []string{"route-0", "secret-0"} {
		change("POST", id)
	}
	c.Nodes[0].RequireTool(t, "role", "allow", "routes", "r", "public:*:config/route-*")
	password := c.Nodes[0].AddApplication(t, "gateway", "routes")
	p := program.Start(t, c, t.TempDir(), "LOGIN_USER=gateway", "LOGIN_PASSWORD="+password)
	require.Equal(t, "[route-0+G+public]", p.Result(t, "watch route-*"))
	p.RequireEvents(t, "ADD_CONFIG route-0")
	require.Contains(t, p.Result(t, "watch *"), "TimeoutException", "the pattern is wider than the permission")

	round := 0
	replace := func() []string {
		round++
		change("POST", fmt.Sprint("secret-", round))
		change("POST", fmt.Sprint("route-", round))
		change("DELETE", fmt.Sprint("route-", round-1))
		return []string{fmt.Sprint("ADD_CONFIG route-", round), fmt.Sprint("DELETE_CONFIG route-", round-1)}
	}
	p.RequireEvents(t, replace()...)
	for _, stop := range []func(*Node){func(n *Node) { n.Stop(t) }, func(n *Node) { n.Kill(t) }} {
		used := nodeWithClient(t, c)
		stop(used)
		p.RequireEvents(t, replace()...)
		require.NoError(t, used.Start())
		p.RequireEvents(t, replace()...)
	}

	// The SDK cannot match a * inside a name by itself.
	require.Equal(t, "[]", p.Result(t, "watch route-*.json"))
	change("POST", "route-a.json")
	p.RequireEvents(t, "ADD_CONFIG route-a.json", "ADD_CONFIG route-a.json")
	require.Empty(t, p.Changes)
}

func TestRuntimes_Nacos3FuzzyWatchOfServices(t *testing.T) {
	ParallelWithRuntimes(t)
	program, n := installNacos3(t), StartNode(t)
	p := program.Start(t, &Cluster{Nodes: []*Node{n}}, t.TempDir())
	patterns := []string{"*", "ord*", "*ers", "*rde*", "orders"}
	for _, pattern := range patterns {
		require.Equal(t, "[]", p.Result(t, "watch-services "+pattern))
	}
	change := func(method string) {
		t.Helper()
		instance := Params{"groupName": "G", "serviceName": "orders", "ip": "127.0.0.1", "port": "1"}
		a := n.Do(t, method, "/nacos/v1/ns/instance", instance)
		require.Equal(t, 200, a.Status, a.Body)
	}
	requireEverywhere := func(event string) {
		t.Helper()
		var want []string
		for _, pattern := range patterns {
			want = append(want, event+" orders "+pattern)
		}
		p.RequireEvents(t, want...)
	}
	change("POST")
	requireEverywhere("ADD_SERVICE")
	change("DELETE")
	requireEverywhere("DELETE_SERVICE")

	// The instance ends with the node, so the client learns of the removal only when it reconnects.
	change("POST")
	requireEverywhere("ADD_SERVICE")
	KillWithoutJournal(t, n)
	require.NoError(t, n.Start())
	requireEverywhere("DELETE_SERVICE")

	// The SDK does not pass a refusal to the application.
	require.Contains(t, p.Result(t, "watch-services o*s"), "TimeoutException")
	require.Contains(t, p.Result(t, "watch-group G"), "TimeoutException")
	require.Empty(t, p.Changes)
	change("POST")
	requireEverywhere("ADD_SERVICE")
}

func TestRuntimes_Nacos3LearnsThatPromptsAreMissing(t *testing.T) {
	ParallelWithRuntimes(t)
	program, n := installNacos3(t), StartNode(t)
	p := program.Start(t, &Cluster{Nodes: []*Node{n}}, t.TempDir())
	for range 4 { // a refusal must not make the SDK give up its connection
		require.Regexp(t, "does not (support|serve)", p.Result(t, "prompt weather"))
	}
	require.Regexp(t, `client 127\.0\.0\.1 \(Nacos-Java-Client.* the prompts`, n.RequireTool(t, "status"))
}
