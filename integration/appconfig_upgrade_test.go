package integration

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
)

// A rolling upgrade from the previous build keeps contents, removals and versions, also those that are
// written while the builds are mixed.
func TestAppConfig_Upgrade(t *testing.T) {
	long(t)
	previous, revision := PreviousBuild(t)
	t.Logf("the previous build is %s", revision)
	c := StartCluster(t, 3, WithProgram(previous))
	leader := c.await(t)
	publishConfig(t, leader, "removed.yaml", "b: 0")
	leader.RequireTool(t, "appconfig", "remove", "removed.yaml")
	publishConfig(t, leader, "app.yaml", "a: 0")
	shows := func(id, want string) {
		for _, n := range c.Nodes {
			eventually(t, secs(20), func() error {
				if got, stderr, _ := n.Tool(t, "appconfig", "get", id); got != want {
					return fmt.Errorf("%s has %q, want %q: %s", n.name, got, want, stderr)
				}
				return nil
			})
		}
	}
	for k, n := range c.Nodes {
		n.Stop(t)
		n.program = ""
		require.NoError(t, n.Start())
		shows("app.yaml", fmt.Sprint("a: ", k))
		publishConfig(t, n, "app.yaml", fmt.Sprint("a: ", k+1))
	}
	shows("app.yaml", "a: 3")
	for k, n := range c.Nodes { // each restore moves the next version to the third place
		n.RequireTool(t, "appconfig", "restore", "app.yaml", "3")
		shows("app.yaml", fmt.Sprint("a: ", k))
		require.NotContains(t, n.RequireTool(t, "appconfig", "list"), "removed.yaml")
	}
	leader.RequireTool(t, "appconfig", "restore", "removed.yaml", "1")
	shows("removed.yaml", "b: 0")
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

// While the builds are mixed, under an old leader and under a new one, all nodes write the former format.
func TestAppConfig_UpgradeToVersions(t *testing.T) {
	long(t)
	_, previous := BuildRevision(t, SecondRelease)
	c := StartCluster(t, 3, WithProgram(previous))
	upgrade := func(n *Node) {
		n.Stop(t)
		n.program = ""
		require.NoError(t, n.Start())
	}
	want := make(map[string][]string)
	publishEverywhere := func(id string) {
		for _, writer := range c.Nodes {
			content := fmt.Sprint(writer.name, " ", len(want[id]))
			publishConfig(t, writer, id, content)
			want[id] = append(want[id], fmt.Sprint(len(want[id])+1, " ", content))
			c.settle(t)
			for _, reader := range c.Nodes {
				require.Equal(t, content, readConfig(t, reader, id).Body, reader.name)
			}
		}
	}
	gray := Params{"dataId": "before", "group": configGroup, "content": "gray", "tag": "canary"}
	requireRefusal := func(n, old *Node) {
		r := n.Do(t, http.MethodPost, "/nacos/v1/cs/configs", gray)
		require.Equal(t, http.StatusServiceUnavailable, r.Status, r.Body)
		require.Contains(t, r.Body, "node "+old.name+" cannot read this write")
		_, stderr, code := n.Tool(t, "appconfig", "rotate-key")
		require.Equal(t, 1, code)
		require.Contains(t, stderr, "node "+old.name+" cannot read this write")
	}
	last, followers := c.await(t), c.followers(t)
	publishEverywhere("before")

	upgrade(followers[0])
	publishEverywhere("old-leader")
	require.Equal(t, last, c.await(t))
	requireRefusal(followers[0], last)

	upgrade(followers[1])
	last.Restart(t) // it hands leadership over
	require.NotEqual(t, last, c.await(t))
	publishEverywhere("new-leader")
	publishEverywhere("before")
	for _, n := range followers {
		requireRefusal(n, last)
	}

	upgrade(last)
	eventually(t, secs(30), func() error {
		if _, stderr, code := last.Tool(t, "appconfig", "rotate-key"); code != 0 {
			return errors.New(stderr)
		}
		return nil
	})
	require.Contains(t, last.RequireTool(t, "snapshot", "save", filepath.Join(t.TempDir(), "backup")), "12 versions of configurations")
	publishEverywhere("before") // more than the former format keeps
	require.Equal(t, http.StatusOK, last.Do(t, http.MethodPost, "/nacos/v1/cs/configs", gray).Status)
	want["before"] = append(want["before"], "10 gray")
	c.StopAll(t)
	c.StartAll(t)
	c.settle(t)
	for _, n := range c.Nodes {
		for id, versions := range want {
			require.Equal(t, versions, numberedContents(t, n, id), "%s at %s", id, n.name)
		}
	}
}
