package appconfig

import (
	"bytes"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	. "rollcall/integration"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/internal/problem/problemtest"
	"rollcall/naming"
)

// requireNoFileHas requires that no file below a directory contains a text.
func requireNoFileHas(t *testing.T, dir, text string) {
	t.Helper()
	files := 0
	require.NoError(t, fs.WalkDir(os.DirFS(dir), ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		files++
		content, err := fs.ReadFile(os.DirFS(dir), path)
		require.False(t, bytes.Contains(content, []byte(text)), "%s has %s", path, text)
		return err
	}))
	require.Positive(t, files, dir)
}

func TestApproval_OpenProposalsSurviveAndStayEncrypted(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		const marker = "needle"
		kept := t.TempDir()
		backup, oldSecret := filepath.Join(kept, "backup"), filepath.Join(t.TempDir(), "secret")
		start := func(name, secret string) *Node {
			return StartNode(t, WithSecret(secret), WithArgs("--log-level", "debug", "--audit-log", filepath.Join(kept, name)))
		}
		secret := NewSecret(t)
		require.NoError(t, os.WriteFile(oldSecret, []byte(secret), 0o600))
		from := start("from.log", secret)
		to := start("to.log", NewSecret(t))
		team := addColleagues(t, from, 1, "ann", "ben")
		approver, author := team[0], team[1]
		require.NoError(t, colleague{node: from}.setApprovers("ops"))
		proposals := map[string]string{} // by data ID
		contentOf := func(dataID string) string { return "password: " + marker + "-" + dataID }
		for _, dataID := range []string{"restarted.yaml", "restored.yaml"} {
			result, err := author.apply(map[string]string{dataID: contentOf(dataID)}, Params{"propose": "true", "note": "a test"})
			require.NoError(t, err)
			proposals[dataID] = result.Proposal
		}
		requireApprovable := func(n *Node, dataID string) {
			t.Helper()
			_, err := author.at(n).apply(map[string]string{dataID: contentOf("direct")}, nil)
			require.Equal(t, api.CodeApprovalRequired, codeOf(err), err)
			_, err = approver.at(n).approve(proposals[dataID], "")
			require.NoError(t, err)
			var got api.Config
			require.NoError(t, author.at(n).call("GET config", Params{"dataId": dataID}, nil, &got))
			require.Equal(t, contentOf(dataID), got.Content)
			require.Equal(t, api.Approval{Proposal: proposals[dataID], Approver: "ann"}, got.Approval)

			audit := n.Do(t, http.MethodGet, "/rollcall/v1/audit", nil).Body
			require.Contains(t, audit, proposals[dataID])
			require.NotContains(t, audit, marker)
			n.Stop(t)
			require.NotContains(t, n.Logs(), marker)
			requireNoFileHas(t, n.DataDir(), marker)
		}

		from.RequireTool(t, "appconfig", "rotate-key")
		from.Restart(t)
		from.RequireTool(t, "snapshot", "save", backup)
		requireApprovable(from, "restarted.yaml")

		to.RequireTool(t, "snapshot", "restore", backup, "--secret-file", oldSecret, "--yes")
		requireApprovable(to, "restored.yaml")
		requireNoFileHas(t, kept, marker)
	})
}

func TestApproval_NodeIsKilledInTheMiddle(t *testing.T) {
	Long(t)
	t.Parallel()
	const size = 500
	c := StartCluster(t, 3)
	victim := c.AwaitLeader(t)
	survivor := c.Followers(t)[0]
	team := addColleagues(t, victim, 1, "ann", "ben")
	approver, author, operator := team[0], team[1], colleague{node: survivor}
	require.NoError(t, operator.setApprovers("ops"))
	contents := map[string]string{}
	for n := range size {
		contents[contestedID(n)] = VersionedContent(n)
	}
	proposed, err := author.apply(contents, Params{"propose": "true", "note": "a test"})
	require.NoError(t, err)

	errCh := make(chan error, 1)
	go func() {
		_, err := approver.approve(proposed.Proposal, "")
		errCh <- err
	}()
	Eventually(t, time.Minute, func() error {
		return operator.call("GET config", Params{"dataId": contestedID(0)}, nil, nil)
	})
	victim.Kill(t)
	require.Error(t, <-errCh, "the approval was complete before the kill")

	problemtest.Await(t, survivor.Status(t), "proposal-incomplete")
	out, _, _ := survivor.Tool(t, "status", "-o", "json")
	require.Contains(t, out, `"proposal-incomplete"`)
	review, err := approver.at(survivor).review(proposed.Proposal)
	require.NoError(t, err)
	t.Logf("%d of %d were written before the kill", review.Written, size)
	require.Equal(t, api.ProposalApproved, review.State)
	require.Positive(t, review.Written)
	require.Less(t, review.Written, size)

	c.StartAll(t)
	review, err = approver.approve(proposed.Proposal, "")
	require.NoError(t, err)
	require.Equal(t, size, review.Written)
	c.Settle(t)
	for dataID, content := range contents {
		history := allPages[api.ConfigState](t, operator, "config/history", Params{"dataId": dataID})
		require.Len(t, history, 1, dataID)
		require.Equal(t, checksumOf(content), history[0].MD5, dataID)
		require.Equal(t, api.Approval{Proposal: proposed.Proposal, Approver: "ann"}, history[0].Approval, dataID)
	}
	problemtest.AwaitEnd(t, survivor.Status(t), "proposal-incomplete")
}

// adminWith returns a client of the node's own API.
func adminWith(t *testing.T, n *Node, token string) *admin.Client {
	t.Helper()
	admin, err := admin.New(n.Addr(), token, "test")
	require.NoError(t, err)
	return admin
}

// setApprovers turns approval on in the default namespace, or off with an empty role.
func setApprovers(t *testing.T, n *Node, role string) error {
	t.Helper()
	_, err := adminWith(t, n, n.OperatorToken()).Call(t.Context(), endpoint.ChangeNamespace,
		api.NamespaceQuery{Namespace: naming.DefaultNamespace}, api.NamespaceChange{Approvers: &role})
	return err
}
