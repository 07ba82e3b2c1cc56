package monitor

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	. "rollcall/integration"
	"rollcall/internal/problem/problemtest"
)

func TestStatus_BlockedPortsAreNotSafe(t *testing.T) {
	t.Parallel()
	network := StartNetwork(t)
	c := StartCluster(t, 3, network.On())
	StatusReportOf(t, c.Nodes[0], 0, "--wait", "1m")
	leader := c.Leader()
	require.NotNil(t, leader)
	followers := slices.DeleteFunc(slices.Clone(c.Nodes), func(n *Node) bool { return n == leader })
	for _, action := range []string{"DROP", "REJECT --reject-with tcp-reset"} {
		for k, to := range followers { // one direction, then both
			from := followers[1-k]
			port := to.Port - 1000
			network.Rule(t, to, fmt.Sprintf("-A INPUT -s %s -p tcp --dport %d -j %s", from.Host, port, action))
			out, errs, code := leader.Tool(t, "status", "--wait", "1ms")
			require.Equal(t, 1, code, "%s%s", out, errs)
			require.Contains(t, out, fmt.Sprintf("%s does not answer %s at its Raft port %s:%d", to.Name, from.Name, to.Host,
				port))
			require.Contains(t, out, "open that port")
			require.NotContains(t, out, "can tolerate")
		}
		network.Heal(t)
		require.Equal(t, 1, StatusReportOf(t, leader, 0, "--wait", "1m").MayFail)
	}

	block := func(n *Node, offset int) {
		network.Rule(t, n, fmt.Sprintf("-A INPUT -p tcp --dport %d -j REJECT --reject-with tcp-reset", n.Port+offset))
	}
	const gossipPort, raftPort, peerPort = -1001, -1000, 1001
	leader = c.AwaitLeader(t)
	follower := c.Followers(t)[0]
	block(follower, gossipPort)
	Connect(t, leader.GRPCAddr()).Register(t, NewService(t), Instance("127.0.0.1", 1)).OK(t)
	problemtest.Await(t, leader.Status(t), api.ProblemNodesDisagree)
	block(follower, raftPort)
	problemtest.Await(t, leader.Status(t), api.ProblemNodeUnreachable)
	problemtest.Await(t, leader.Status(t), api.ProblemNodeNoLeader)
	for _, n := range c.Nodes {
		block(n, raftPort)
	}
	problemtest.Await(t, leader.Status(t), api.ProblemNoLeader)
	network.Heal(t)
	problemtest.AwaitEnd(t, leader.Status(t), api.ProblemNoLeader)
	problemtest.AwaitEnd(t, leader.Status(t), api.ProblemNodeNoLeader)
	problemtest.AwaitEnd(t, leader.Status(t), api.ProblemNodeUnreachable)
	problemtest.AwaitEnd(t, leader.Status(t), api.ProblemNodesDisagree)

	// A node that joins again gets no vote while the leader cannot call it.
	follower.RequireTool(t, "node", "leave")
	require.Eventually(t, func() bool { return !follower.Running() }, Secs(60), 20*time.Millisecond)
	block(follower, peerPort)
	require.NoError(t, follower.Launch())
	require.Eventually(t, follower.Ready, 3*time.Minute, 100*time.Millisecond, "it waits a minute for its vote")
	problemtest.Await(t, follower.Status(t), api.ProblemNodeNoVote)
	problemtest.Await(t, leader.Status(t), api.ProblemNodeDown)
	network.Heal(t)
	problemtest.AwaitEnd(t, leader.Status(t), api.ProblemNodeDown)
	problemtest.AwaitEnd(t, follower.Status(t), api.ProblemNodeNoVote)
}

// The leader returns with an older copy of its disk. It was the only voter then, so it leads in the same term again.
func TestStatus_FollowerIsAheadOfARevertedLeader(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, 1)
	leader, older := c.Nodes[0], filepath.Join(t.TempDir(), "raft")
	dir := filepath.Join(leader.DataDir(), "raft")
	leader.Stop(t)
	require.NoError(t, os.CopyFS(older, os.DirFS(dir)))
	require.NoError(t, leader.Start())
	for k := range 30 {
		require.NoError(t, leader.CreateNamespace(fmt.Sprint("later-", k)))
	}
	follower := c.Join(t)
	swapDisks := func() {
		follower.Kill(t)
		leader.Kill(t)
		require.NoError(t, errors.Join(os.Rename(dir, older+"~"), os.Rename(older, dir), os.Rename(older+"~", older)))
		require.NoError(t, errors.Join(leader.Launch(), follower.Launch()))
	}
	swapDisks()
	problemtest.Await(t, leader.Status(t), api.ProblemNodeAhead)
	swapDisks()
	c.AwaitLeader(t)
	problemtest.AwaitEnd(t, leader.Status(t), api.ProblemNodeAhead)
}
