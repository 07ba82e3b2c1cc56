package raftstore

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/internal/testing/simulation"
)

// slowTimeoutNow holds back the first TimeoutNow of a cluster, as a voter does that has just frozen.
type slowTimeoutNow struct {
	*raft.InmemTransport
	used     *atomic.Bool
	resumeCh <-chan struct{}
	answerCh chan<- error
}

func (s slowTimeoutNow) TimeoutNow(
	id raft.ServerID, to raft.ServerAddress, args *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse,
) error {
	if s.used.Swap(true) {
		return s.InmemTransport.TimeoutNow(id, to, args, resp)
	}
	<-s.resumeCh
	err := s.InmemTransport.TimeoutNow(id, to, args, resp)
	s.answerCh <- err
	return err
}

func TestStepDown_FrozenSuccessor_TheNextOneLeadsAndIsNotDeposed(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		var used atomic.Bool
		resumeCh := make(chan struct{})
		resume := sync.OnceFunc(func() { close(resumeCh) })
		defer resume()
		answerCh := make(chan error, 1)
		c := startCluster(t, 3, func(cfg *Config) {
			inMemory, _ := cfg.Transport.(*raft.InmemTransport)
			cfg.Transport = slowTimeoutNow{inMemory, &used, resumeCh, answerCh}
		})
		old := c.leader()
		term := old.raft.CurrentTerm()

		require.NoError(t, old.StepDown())
		c.eventually(func() bool { return c.leader() != old })
		winner := c.leader()

		resume()
		require.ErrorIs(t, <-answerCh, errLateTimeoutNow)
		c.writeAll(old, 0, 1)
		require.True(t, winner.leadsIn(term+1))
	})
}

// Repeated transfers to such a follower make the library's own transfer refuse all further writes.
func TestTransfer_ToALaggingFollower_LeavesALeaderThatWrites(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c, disks := startFaulty(t)
		lead := c.leader()
		lagging := c.follower()
		term := lead.raft.CurrentTerm()
		disks[lagging.name].set("write")
		for n := range 3 {
			require.NoError(t, lead.Publish(t.Context(), publication(service(n), host(n))))
			require.ErrorIs(t, lead.transferTo(raft.Server{ID: lagging.id}, term), context.DeadlineExceeded)
		}
		lead.transport.Disconnect(lagging.transport.LocalAddr())
		for n := range 3 {
			require.Error(t, lead.transferTo(raft.Server{ID: lagging.id}, term))
			require.NoError(t, lead.Publish(t.Context(), publication(service(n), host(n+1))))
		}
		require.True(t, lead.leadsIn(term), "a follower without the whole log starts no election")

		require.NoError(t, lead.StepDown())
		disks[lagging.name].set("")
		c.cut(lagging.name, false)
		c.eventually(func() bool { return c.leader() != lead })
		next := c.leader()
		require.NoError(t, next.transferTo(raft.Server{ID: lead.id}, next.raft.CurrentTerm()))
		c.eventually(func() bool { return c.leader() == lead })
		require.NoError(t, lead.Publish(t.Context(), publication(service(9), host(9))))
	})
}

func TestStepDown_UnderWrites_TakesOneTermAndLeavesNoOutcomeUnknown(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := startCluster(t, 3, nil)
		lead := c.leader()
		term := lead.raft.CurrentTerm()
		results := make([]error, 50)
		var writers sync.WaitGroup
		for n := range results {
			writers.Go(func() { results[n] = lead.Publish(t.Context(), publication(service(n), host(n))) })
			if n == len(results)/2 {
				require.NoError(t, lead.StepDown())
			}
		}
		writers.Wait()
		c.eventually(func() bool { return c.leader() != lead })
		require.True(t, c.leader().leadsIn(term+1))
		require.NoError(t, c.leader().WaitConsistent(t.Context()))
		for n, err := range results {
			require.NotErrorIs(t, err, consistency.ErrUnknownOutcome)
			require.Equal(t, err == nil, c.leader().Stat(service(n)).Exists, "write %d: %v", n, err)
		}
	})
}

func TestStandForElection_DeposesNoWinner(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := startCluster(t, 3, patient)
		lead := c.leader()
		term := lead.raft.CurrentTerm()
		c.eventually(func() bool { return lead.raft.LastIndex() == c.follower().raft.LastIndex() })
		followers := slices.DeleteFunc(c.running(), func(n *node) bool { return n == lead })

		followers[0].standForElection(term)
		c.eventually(func() bool { return c.leader() == followers[0] })
		followers[1].standForElection(term)
		c.writeAll(followers[1], 0, 1)
		require.True(t, followers[0].leadsIn(term+1))
	})
}

func TestInbox_ChecksTheTermAfterThePreviousRequest(t *testing.T) {
	t.Parallel()
	b := newInbox()
	peersCh := make(chan raft.RPC, 3)
	var term atomic.Uint64
	term.Store(1)
	var running sync.WaitGroup
	running.Go(func() { b.run(peersCh, term.Load) })
	defer running.Wait()
	defer b.cancel()

	answerCh := make(chan raft.RPCResponse, 1)
	legacy := &raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{Addr: []byte("10.0.0.1:7848")}}
	peersCh <- raft.RPC{Command: &raft.RequestVoteRequest{Term: 2}}
	peersCh <- raft.RPC{Command: timeoutNow("a", 1), RespChan: answerCh}
	peersCh <- raft.RPC{Command: legacy}

	require.IsType(t, new(raft.RequestVoteRequest), (<-b.outCh).Command)
	require.Eventually(t, func() bool { return len(peersCh) == 1 }, wait, tick)
	term.Store(2)
	require.Nil(t, (<-b.outCh).Command)
	require.ErrorIs(t, (<-answerCh).Error, errLateTimeoutNow)
	require.Same(t, legacy, (<-b.outCh).Command, "a leader of release 0.7.0 can hand over")
}
