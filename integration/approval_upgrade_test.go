package integration

import (
	"net/http"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/client"
	"rollcall/naming"
)

// adminWith returns a client of the node's own API.
func (n *Node) adminWith(t *testing.T, token string) *client.Admin {
	t.Helper()
	admin, err := client.NewAdmin(n.Addr(), token, "test")
	require.NoError(t, err)
	return admin
}

// setApprovers turns approval on in the default namespace, or off with an empty role.
func (n *Node) setApprovers(t *testing.T, role string) error {
	t.Helper()
	_, err := n.adminWith(t, n.OperatorToken()).ChangeNamespace(t.Context(), naming.DefaultNamespace, api.NamespaceChange{Approvers: &role})
	return err
}

func TestApproval_NeedsAllNodesOnThisRelease(t *testing.T) {
	_, release := BuildRevision(t, FourthRelease) // before the parallel tests begin
	t.Parallel()
	c := StartCluster(t, 2)
	c.settle(t)
	first := c.Nodes[0]
	first.AddApplication(t, "lead", "ROLE_ADMIN")
	older := c.Join(t, WithProgram(release))
	statusReportOf(t, older, 0, "--wait", "1m")
	requireRefused := func(content string) {
		t.Helper()
		for _, n := range c.Nodes[:2] { // at least one of them forwards the write
			require.ErrorContains(t, n.setApprovers(t, "ROLE_ADMIN"), "node "+older.name+" cannot read this write, upgrade the node first")
		}
		publishConfig(t, first, "app.yaml", content)
	}
	requireRefused("a: 1")
	c.settle(t)
	require.Equal(t, "a: 1", readConfig(t, older, "app.yaml").Body)
	older.Stop(t)
	c.await(t)
	requireRefused("a: 2")

	older.program = ""
	require.NoError(t, older.Start())
	eventually(t, secs(30), func() error { return first.setApprovers(t, "ROLE_ADMIN") })
	for _, n := range c.Nodes {
		r := n.Do(t, http.MethodPost, "/nacos/v1/cs/configs", Params{"dataId": "app.yaml", "group": configGroup, "content": "a: 3"})
		require.Equal(t, http.StatusBadRequest, r.Status, r.Body)
		require.Contains(t, r.Body, "approval")
	}
}

// Release 0.4.0 stops at an operation above format 6. So its start proves that the log has none.
func TestApproval_NeverTurnedOn_LeavesTheDirectoryToRelease040(t *testing.T) {
	_, release := BuildRevision(t, FourthRelease) // before the parallel tests begin
	t.Parallel()
	n := StartNode(t)
	n.AddApplication(t, "lead", "ROLE_ADMIN")
	admin, none := n.adminWith(t, n.OperatorToken()), api.NamespaceChange{Approvers: new(""), ApprovalExcept: new(""), Production: new(true)}
	_, err := admin.CreateNamespace(t.Context(), "prod", none)
	require.NoError(t, err)
	_, err = admin.ChangeNamespace(t.Context(), "prod", none)
	require.NoError(t, err)
	require.NoError(t, admin.DeleteNamespace(t.Context(), "prod"))
	require.NoError(t, n.setApprovers(t, ""))
	require.ErrorContains(t, n.setApprovers(t, "unknown"), "unknown")
	publishConfig(t, n, "app.yaml", "a: 1")
	n.RequireTool(t, "appconfig", "remove", "app.yaml")
	n.RequireTool(t, "appconfig", "rotate-key")
	publishConfig(t, n, "app.yaml", "a: 2")
	n.Kill(t) // without a snapshot

	n.program = release
	require.NoError(t, n.Start())
	publishConfig(t, n, "other.yaml", "b: 1") // it has applied the whole log
	require.Equal(t, "a: 2", readConfig(t, n, "app.yaml").Body)
}

// This is the way back that docs/reference/old-upgrades.md describes.
func TestApproval_TurnedOff_GivesABackupForRelease040(t *testing.T) {
	_, release := BuildRevision(t, FourthRelease) // before the parallel tests begin
	t.Parallel()
	n, with, without := StartNode(t), filepath.Join(t.TempDir(), "with"), filepath.Join(t.TempDir(), "without")
	author, approver := n.adminWith(t, n.AddApplication(t, "dev", "writer")), n.AddApplication(t, "lead", "ROLE_ADMIN")
	publishConfig(t, n, "app.yaml", "a: 1")
	require.NoError(t, n.setApprovers(t, "ROLE_ADMIN"))
	propose := func(content string) string {
		change := api.ConfigChange{Content: &content, ConfigWrite: api.ConfigWrite{Propose: true, Note: "tuning"}}
		changed, err := author.ChangeConfig(t.Context(), naming.ServiceKey{Group: configGroup, Name: "app.yaml"}, change)
		require.NoError(t, err)
		return changed.Proposal
	}
	r := n.Raw(t, http.MethodPost, "/rollcall/v1/proposal/approve", "id="+propose("a: 2"), "{}",
		WithHeader("Authorization", "Bearer "+approver), WithHeader("Content-Type", "application/json"))
	require.Equal(t, http.StatusOK, r.Status, r.Body)
	propose("a: never")
	requireDirectoryRefused := func() {
		t.Helper()
		n.Stop(t)
		n.program = release
		logged := len(n.Logs())
		require.Error(t, n.Start())
		require.Contains(t, n.Logs()[logged:], "it has format 7")
		require.Equal(t, 1, n.ExitCode(t))
		n.program = ""
		require.NoError(t, n.Start())
	}
	require.Contains(t, n.RequireTool(t, "snapshot", "save", with), "format 7")
	requireDirectoryRefused()
	require.NoError(t, n.setApprovers(t, ""))
	requireDirectoryRefused()
	require.Contains(t, n.RequireTool(t, "snapshot", "save", without), "format 6")

	older := StartNode(t, WithProgram(release))
	_, stderr, code := older.Tool(t, "snapshot", "restore", with, "--yes")
	require.Equal(t, 1, code)
	require.Contains(t, stderr, "it has format 7")
	require.Equal(t, http.StatusNotFound, readConfig(t, older, "app.yaml").Status)
	older.RequireTool(t, "snapshot", "restore", without, "--yes", "--wait")
	publishConfig(t, older, "app.yaml", "a: 3")
	older.RequireTool(t, "appconfig", "rotate-key")
	statusReportOf(t, older, 0, "--wait", "1m")
	require.Equal(t, []string{"1 a: 1", "2 a: 2", "3 a: 3"}, numberedContents(t, older, "app.yaml"))
}
