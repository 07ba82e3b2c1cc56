package integration

import (
	"maps"
	"net"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// AwaitLeader returns the leader once there is one.
func (c *Cluster) AwaitLeader(t *testing.T) (leader *Node) {
	t.Helper()
	require.Eventually(t, func() bool {
		leader = c.Leader()
		return leader != nil
	}, 30*time.Second, 20*time.Millisecond, "no leader")
	return leader
}

// Settle waits until every running node has applied the leader's log.
func (c *Cluster) Settle(t *testing.T) {
	t.Helper()
	require.Eventually(t, func() bool {
		indexes := make(map[uint64]bool)
		for _, node := range c.Running() {
			states, err := node.States()
			if err != nil {
				return false
			}
			for _, s := range states {
				if s.Self {
					indexes[s.AppliedIndex] = true
				}
			}
		}
		return len(indexes) == 1 && !maps.Equal(indexes, map[uint64]bool{0: true})
	}, 30*time.Second, 50*time.Millisecond, "the nodes do not agree on how far they are")
}

// Followers returns the running nodes that do not lead, in their order; it waits for
// a leader.
func (c *Cluster) Followers(t *testing.T) []*Node {
	t.Helper()
	leader := c.AwaitLeader(t)
	var out []*Node
	for _, node := range c.Nodes {
		if node != leader && node.Running() {
			out = append(out, node)
		}
	}
	return out
}

// Gossip is the address of a node for --join.
func (n *Node) Gossip() string { return net.JoinHostPort(n.Host, strconv.Itoa(n.Port-1001)) }

// Connections returns how many clients over gRPC a node has.
func (n *Node) Connections(t *testing.T) int {
	t.Helper()
	states, err := n.States()
	require.NoError(t, err)
	for _, s := range states {
		if s.Self {
			return s.Connections
		}
	}
	return -1
}

// AwaitVoters waits until every running node reports exactly these nodes as voters.
func (c *Cluster) AwaitVoters(t *testing.T, names ...string) {
	t.Helper()
	var last []string
	require.Eventually(t, func() bool {
		for _, node := range c.Running() {
			states, err := node.States()
			if err != nil {
				return false
			}
			last = nil
			for _, s := range states {
				if s.Voter {
					last = append(last, s.Name)
				}
			}
			if !slices.Equal(last, names) {
				return false
			}
		}
		return true
	}, 40*time.Second, 50*time.Millisecond, "voters are %v", &last)
}

// StateOf returns the node's view of itself (name "") or of another node, nil if it does not
// know that node.
func StateOf(t *testing.T, at *Node, name string) *NodeState {
	t.Helper()
	states, err := at.States()
	require.NoError(t, err)
	for _, s := range states {
		if name == "" && s.Self || s.Name == name {
			return &s
		}
	}
	return nil
}
