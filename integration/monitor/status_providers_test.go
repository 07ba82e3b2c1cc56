package monitor

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	. "rollcall/integration"
	"rollcall/internal/problem/problemtest"
)

func TestStatus_ListsTheNodesWhoseProvidersDiffer(t *testing.T) {
	t.Parallel()
	// Each node has its own paths. No node connects to a directory before a login.
	providers := func(base string) Option {
		return func(n *Node) {
			WithArgs("--providers-file",
				TextFile(t, "dir: {type: ldap, servers: ldaps://127.0.0.1, bind-dn: cn=rollcall, user-base: "+base+
					", bind-password-file: "+TextFile(t, "secret")+"}"))(n)
		}
	}
	c := StartCluster(t, 2, providers("ou=people"))
	require.Equal(t, []string{"two-voters"}, StatusReportOf(t, c.Nodes[0], 0, "--wait", "1m").Codes())

	other := c.Join(t, providers("ou=staff"))
	out := other.RequireTool(t, "status", "--wait", "1m")
	require.Contains(t, out, "dir has different settings on n3 than on n1, n2")
	status := func() (o api.Overview) {
		out, errs, _ := c.Nodes[0].Tool(t, "status", "-o", "json")
		require.NoError(t, json.Unmarshal([]byte(out), &o), errs)
		return o
	}
	problemtest.Await(t, status, api.ProblemProvidersDiffer)

	other.Kill(t)
	problemtest.AwaitEnd(t, status, api.ProblemProvidersDiffer)
	codes := StatusReportOf(t, c.Nodes[0], 1).Codes()
	require.Contains(t, codes, "dead-voter")
	require.NotContains(t, codes, "providers-differ")
}
