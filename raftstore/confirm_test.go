package raftstore

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"rollcall/internal/testing/simulation"
)

func TestConfirmLeadership_CountsOnlyVoters(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := startCluster(t, 3, func(cfg *Config) { cfg.HeartbeatTimeout, cfg.Interval = 2*time.Second, time.Minute/10 })
		lead := c.leader()
		joined := c.start("n4", 0)
		c.eventually(func() bool { return joined.Ready() == nil })
		require.False(t, joined.State().Voter)
		require.NoError(t, lead.confirmLeadership(lead.raft.CurrentTerm()))
		for _, n := range c.running() {
			if n != lead && n != joined {
				lead.transport.Disconnect(n.transport.LocalAddr())
			}
		}
		require.ErrorIs(t, lead.confirmLeadership(lead.raft.CurrentTerm()), errNotAccepted)
	})
}

func TestConfirmations_AnswersToEarlierRequestsDoNotCount(t *testing.T) {
	t.Parallel()
	c, voters := newConfirmations(), []raft.ServerID{"a", "b", "c"}
	c.add("b", confirmation{term: 2, round: 1})
	c.add("c", confirmation{term: 1, round: 2})
	require.False(t, c.majority(voters, "a", confirmation{term: 2, round: 2}))
	c.add("b", confirmation{term: 2, round: 2})
	c.add("b", confirmation{term: 2, round: 1}) // a late answer
	require.True(t, c.majority(voters, "a", confirmation{term: 2, round: 2}))
}

// The server is removed between the check of the autopilot and its change.
func TestAddVoter_DoesNotBringARemovedServerBack(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t.TempDir())
	s := ready(t, start(t, cfg))
	server := configured(raft.Nonvoter, "other", endpoint{"n2", "127.0.0.1:1"})
	require.NoError(t, s.raft.AddNonvoter(server.ID, server.Address, 0, wait).Error())
	takeSnapshot(t, s)
	require.NoError(t, s.Close())
	_, cfg.Transport = raft.NewInmemTransport("")
	s = ready(t, start(t, cfg)) // it has the configuration from the snapshot

	overtaken := memberRaft{s.raft, func() (configuration, error) {
		c, err := s.appliedConfiguration()
		require.NoError(t, s.raft.RemoveServer(server.ID, 0, wait).Error())
		return c, err
	}}
	require.ErrorContains(t, overtaken.AddVoter(server.ID, server.Address, 0, wait).Error(), "configuration changed")
	require.Len(t, s.servers(), 1)
}
