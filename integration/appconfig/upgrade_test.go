package appconfig

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// A rolling upgrade from the previous build keeps contents, removals and versions, also those that are
// written while the builds are mixed.
func TestAppConfig_Upgrade(t *testing.T) {
	Long(t)
	Alone(t)
	previous := PreviousBuild(t)
	c := StartCluster(t, 3, WithProgram(previous))
	leader := c.AwaitLeader(t)
	PublishConfig(t, leader, "removed.yaml", "b: 0")
	leader.RequireTool(t, "appconfig", "remove", "removed.yaml")
	PublishConfig(t, leader, "app.yaml", "a: 0")
	shows := func(id, want string) {
		for _, n := range c.Nodes {
			Eventually(t, Secs(20), func() error {
				if got, stderr, _ := n.Tool(t, "appconfig", "get", id); got != want {
					return fmt.Errorf("%s has %q, want %q: %s", n.Name, got, want, stderr)
				}
				return nil
			})
		}
	}
	for k, n := range c.Nodes {
		n.Stop(t)
		n.Program = ""
		require.NoError(t, n.Start())
		shows("app.yaml", fmt.Sprint("a: ", k))
		PublishConfig(t, n, "app.yaml", fmt.Sprint("a: ", k+1))
		if k == 0 {
			_, stderr, _ := n.Tool(t, "appconfig", "set", "app.yaml", "--keep-content", "--secret")
			require.Contains(t, stderr, "would export the content")
		}
	}
	shows("app.yaml", "a: 3")
	for k, n := range c.Nodes {
		n.RequireTool(t, "appconfig", "rollback", "app.yaml", "--to", fmt.Sprint(k+1))
		shows("app.yaml", fmt.Sprint("a: ", k))
		require.NotContains(t, n.RequireTool(t, "appconfig", "list"), "removed.yaml")
	}
	leader.RequireTool(t, "appconfig", "rollback", "removed.yaml")
	shows("removed.yaml", "b: 0")
}
