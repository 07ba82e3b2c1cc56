package raftstore

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"rollcall/internal/testing/simulation"
)

// delayedTransport delays the heartbeats of a leader, and the entries that are not pipelined.
type delayedTransport struct {
	raft.Transport
	delay *atomic.Int64
}

func (d delayedTransport) Lag() time.Duration { return time.Duration(d.delay.Load()) }

func (delayedTransport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

func (d delayedTransport) AppendEntries(id raft.ServerID, to raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	<-time.After(d.Lag())
	return d.Transport.AppendEntries(id, to, args, resp)
}

func (d delayedTransport) RequestPreVote(id raft.ServerID, to raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	return d.Transport.(raft.WithPreVote).RequestPreVote(id, to, args, resp)
}

func TestStretch_LaggingNodesKeepTheirLeader_ButNotWithoutAMajority(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		var lag atomic.Int64
		c := startCluster(t, 3, func(cfg *Config) {
			slow := delayedTransport{cfg.Transport, &lag}
			cfg.Transport, cfg.Process = slow, slow
		})
		lead := c.leader()
		<-time.After(time.Second)
		term := lead.raft.CurrentTerm()
		lag.Store(int64(3 * lead.cfg.HeartbeatTimeout))
		<-time.After(20 * time.Second)
		require.NoError(t, lead.Publish(t.Context(), publication(service(1), host(1))))
		require.Equal(t, term, lead.raft.CurrentTerm())

		lag.Store(int64(10 * time.Second)) // the followers are silent, although heartbeats seem to succeed
		<-time.After(time.Second)
		require.Error(t, lead.confirmLeadership(term))
		<-time.After(time.Second)
		require.False(t, lead.raft.State() == raft.Leader && lead.raft.CurrentTerm() == term, "it may only win a new election")

		lag.Store(0)
		<-time.After(20 * time.Second)
		follower := c.follower()
		require.Equal(t, follower.cfg.HeartbeatTimeout, follower.raft.ReloadableConfig().HeartbeatTimeout)
	})
}
