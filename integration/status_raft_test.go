package integration

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestStatus_BlockedRaftPortBetweenFollowersIsNotSafe(t *testing.T) {
	t.Parallel()
	network := StartNetwork(t)
	c := StartCluster(t, 3, network.On())
	statusReportOf(t, c.Nodes[0], 0, "--wait", "1m")
	leader := c.Leader()
	require.NotNil(t, leader)
	followers := slices.DeleteFunc(slices.Clone(c.Nodes), func(n *Node) bool { return n == leader })
	for _, action := range []string{"DROP", "REJECT --reject-with tcp-reset"} {
		for k, to := range followers { // one direction, then both
			from, port := followers[1-k], to.port-1000
			network.rule(t, to, fmt.Sprintf("-A INPUT -s %s -p tcp --dport %d -j %s", from.host, port, action))
			out, errs, code := leader.Tool(t, "status", "--wait", "1ms")
			require.Equal(t, 1, code, "%s%s", out, errs)
			require.Contains(t, out, fmt.Sprintf("%s does not answer %s at its Raft port %s:%d", to.name, from.name, to.host, port))
			require.Contains(t, out, "open that port")
			require.NotContains(t, out, "can tolerate")
		}
		network.Heal(t)
		require.Equal(t, 1, statusReportOf(t, leader, 0, "--wait", "1m").MayFail)
	}
}

func TestStatus_NodeThatCannotTestRaftPortsOnlyWarns(t *testing.T) {
	_, release := BuildRevision(t, "5a62944") // 0.4.0; built before the parallel tests begin
	t.Parallel()
	c := StartCluster(t, 2)
	older := c.Join(t, WithProgram(release))
	statusReportOf(t, older, 0, "--wait", "1m")
	out := c.Nodes[0].RequireTool(t, "status", "--wait", "1m")
	require.Contains(t, out, "an older version runs on "+older.name+", and cannot test")
	require.Contains(t, out, "can tolerate the failure of 1")
	require.NotRegexp(t, "failed to decode|raft-ports", older.Logs())
}
