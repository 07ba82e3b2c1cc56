package raftstore

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/internal/testing/simulation"
)

func TestNodes_BeginTogetherAndRedirect(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := startCluster(t, 3, patient)
		lead, follower := c.leader(), c.follower()
		var redirect *consistency.RedirectError
		require.ErrorAs(t, follower.Publish(t.Context(), publication(service(1), host(1))), &redirect)
		require.Equal(t, lead.name, redirect.Node)

		for n, node := range c.running() {
			require.NoError(t, c.publish(node, publication(service(n), host(n))))
			require.True(t, node.Stat(service(n)).Exists, "who wrote sees it at once")
		}
		c.same()
		cluster := lead.State().Cluster
		require.Len(t, cluster, len(newUUID()))
		for _, n := range c.running() {
			c.eventually(func() bool { return n.State().Cluster == cluster })
		}
	})
}

func TestNodes_OneOfTheExpectedIsLate(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := newCluster(t, func(cfg *Config) { cfg.LeaderWait = 50 * time.Millisecond })
		first := c.start("n1", 3)
		c.start("n2", 3)
		c.eventually(func() bool { return len(first.view().peers) == 2 })
		err := first.Publish(t.Context(), publication(service(1), host(1)))
		require.ErrorIs(t, err, consistency.ErrNoLeader)
		require.ErrorContains(t, err, "expects 3 nodes to begin and reaches: n2")
		require.ErrorIs(t, first.Ready(), consistency.ErrNotReady)
		require.False(t, first.State().HasState)

		c.start("n3", 3)
		c.awaitReady()
		require.NoError(t, c.publish(first, publication(service(1), host(1))))
		c.same()
		require.Len(t, c.leader().State().Servers, 3)
		for _, s := range c.leader().State().Servers {
			require.True(t, s.Voter)
		}
	})
}

// All nodes restart at addresses that are not in Raft's configuration.
func TestNodes_AllRestartAtOtherAddresses(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := startCluster(t, 3, nil)
		for n, node := range c.running() {
			require.NoError(t, c.publish(node, publication(service(n), host(n))))
		}
		c.same()
		want := content(c.leader().table)
		for _, name := range c.names() {
			c.kill(name)
		}
		for _, name := range c.names() {
			c.start(name, 0)
		}
		c.awaitReady()
		require.ElementsMatch(t, want, content(c.leader().table))
		require.NoError(t, c.publish(c.follower(), publication(service(9), host(9))))
		c.same()
	})
}

func TestNodes_CloseHandsLeadershipOver(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := startCluster(t, 3, nil)
		c.close(c.leader().name)
		require.NoError(t, c.publish(c.follower(), publication(service(1), host(1))))
	})
}

func TestNodes_Leads_CompleteWhileAllAreAlive(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := startCluster(t, 3, patient)
		lead, follower := c.leader(), c.follower()
		c.eventually(func() bool { term, complete := lead.Leads(); return term > 0 && complete })
		term, _ := follower.Leads()
		require.Zero(t, term)
		c.kill(follower.name)
		c.eventually(func() bool { term, complete := lead.Leads(); return term > 0 && !complete })
	})
}

func TestNodes_StepDown(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := startCluster(t, 3, patient)
		lead := c.leader()
		require.NoError(t, lead.StepDown())
		c.eventually(func() bool { return c.leader() != lead })
		require.NoError(t, lead.StepDown(), "a follower has nothing to transfer")
		require.NoError(t, c.publish(lead, publication(service(1), host(1))))
	})
}

// A write that a leader has in its log when it is partitioned may be lost or not. The caller
// must not get an error that means that nothing was written.
func TestNodes_FirstElectedIsSetAfterAStartOfAllNodesAndNotByAHandover(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := startCluster(t, 3, patient)
		c.writeAll(c.follower(), 0, 1)
		c.same() // each node knows the leader
		first := c.leader().State()
		require.NotZero(t, first.FirstElected)
		c.close(first.Node)
		require.Zero(t, c.leader().State().FirstElected)
	})
}

func TestNodes_PartitionedLeader_OutcomeIsUnknown(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := startCluster(t, 3, func(cfg *Config) {
			patient(cfg) // the leader must not lose its role before the write
			cfg.LeaderWait = 500 * time.Millisecond
		})
		lead := c.leader()
		c.cut(lead.name, true)
		require.ErrorIs(t, lead.Publish(t.Context(), publication(service(1), host(1))), consistency.ErrUnknownOutcome)
		c.eventually(func() bool { l, _ := lead.currentLeader(); return !l.self })
		err := lead.Publish(t.Context(), publication(service(2), host(2)))
		require.ErrorIs(t, err, consistency.ErrNoLeader)
		require.ErrorContains(t, err, "2 of the voting nodes n1, n2, n3 are needed, reachable: "+lead.name)

		require.NoError(t, c.publish(c.follower(), publication(service(3), host(3))))
		c.cut(lead.name, false)
		for _, n := range c.running() {
			c.eventually(func() bool { return n.Stat(service(3)).Exists })
			require.False(t, n.Stat(service(2)).Exists, "ErrNoLeader means that nothing was written")
		}
		c.same()
	})
}

func TestNodes_WriteWithoutQuorumFailsInTime(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := startCluster(t, 3, func(cfg *Config) { cfg.LeaderWait = 200 * time.Millisecond })
		lead := c.leader()
		for _, n := range c.running() {
			if n != lead {
				c.kill(n.name)
			}
		}
		c.eventually(func() bool { l, _ := lead.currentLeader(); return !l.self })
		err := lead.Publish(t.Context(), publication(service(1), host(1)))
		require.ErrorIs(t, err, consistency.ErrNoLeader)
		require.NotErrorIs(t, err, context.DeadlineExceeded, "it fails after LeaderWait, not after WriteTimeout")
		require.NoError(t, lead.Ready(), "it still serves reads")
	})
}

// A write whose answer was lost is sent again: to the next leader, and to a leader that has
// the write only from a snapshot. It is applied once.
func TestNodes_RepeatedRequestIsAppliedOnce(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := startCluster(t, 3, nil)
		lead := c.leader()
		register := must(EncodePublish(publication(service(1), host(1))))
		first, err := lead.Write(t.Context(), register, "request-1")
		require.NoError(t, err)
		require.NotZero(t, first)
		withdraw := publication(service(1))
		require.NoError(t, lead.Publish(t.Context(), withdraw)) // someone else deletes it

		c.kill(lead.name)
		repeat := func(n *node) {
			t.Helper()
			require.NoError(t, c.leaderDo(func(lead *node) error {
				again, err := lead.Write(t.Context(), register, "request-1")
				if err == nil {
					require.Equal(t, first, again, "the answer of the first time")
				}
				return err
			}))
			require.NoError(t, n.WaitConsistent(t.Context()))
			require.False(t, n.Stat(service(1)).Exists, "what was deleted does not come back")
		}
		repeat(c.leader())

		for _, n := range c.running() {
			takeSnapshot(t, n.Store)
		}
		for _, n := range c.running() {
			c.kill(n.name)
		}
		for _, name := range c.names() {
			c.start(name, 0)
		}
		c.awaitReady()
		repeat(c.follower())
		c.same()
	})
}

// The old leader is partitioned and does not know yet that there is a new one. A consistent
// read there must fail.
func TestNodes_WaitConsistentNeverReadsThePast(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := startCluster(t, 3, func(cfg *Config) {
			cfg.LeaderWait = 100 * time.Millisecond
			cfg.HeartbeatTimeout = 20 * time.Second // a leader keeps its role for 16 s
		})
		old, next := c.leader(), c.follower()
		require.NoError(t, c.publish(old, publication(service(1), host(1))))
		require.NoError(t, old.WaitConsistent(t.Context()))
		c.same()
		c.cut(old.name, true)
		elect := &raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}}
		for _, n := range c.running() {
			if n != old && n != next {
				require.NoError(t, n.Store.transport.TimeoutNow(next.id, "", elect, new(raft.TimeoutNowResponse)))
			}
		}
		c.eventually(func() bool { l, _ := next.currentLeader(); return l.self })
		require.NoError(t, c.publish(next, publication(service(1), host(2))))
		l, _ := old.currentLeader()
		require.True(t, l.self, "the old leader thinks that it leads")
		ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
		defer cancel()
		require.Error(t, old.WaitConsistent(ctx), "its state is old: %v", old.Published(service(1), "10.0.0.1:8080"))

		// It is an error while there is another election.
		consistent := func(n *node) {
			c.eventually(func() bool { return n.WaitConsistent(t.Context()) == nil })
		}
		for _, n := range c.running() {
			if n != old {
				consistent(n)
				require.Equal(t, []string{"10.0.0.2"}, ips(n.Published(service(1), "10.0.0.1:8080")))
			}
		}
		c.cut(old.name, false)
		consistent(old)
		require.Equal(t, []string{"10.0.0.2"}, ips(old.Published(service(1), "10.0.0.1:8080")))
	})
}

// The node that gets the request may just have lost leadership. Both conditions allow for
// elections on a busy machine: then the follower itself may lead.
func TestNodes_WaitConsistentAsksAgainAfterTheLeaderWentAway(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := startCluster(t, 3, patient)
		var refusals atomic.Int32
		refuse := func(context.Context, string) error {
			if refusals.Add(-1) >= 0 {
				return fmt.Errorf("%w: it leads no more", consistency.ErrNoLeader)
			}
			return nil
		}
		c.refuse.Store(&refuse)
		c.eventually(func() bool {
			follower := c.follower()
			refusals.Store(3)
			return follower.WaitConsistent(t.Context()) == nil && refusals.Load() < 0
		})
		refusals.Store(math.MaxInt32)
		c.eventually(func() bool {
			err := c.follower().WaitConsistent(t.Context())
			return errors.Is(err, consistency.ErrNoLeader) && strings.Contains(err.Error(), "it leads no more") && !errors.Is(err, context.DeadlineExceeded)
		})
	})
}

// A consistent read on any node shows every write that was acknowledged before it, also
// when the leader changes.
func TestNodes_WaitConsistentShowsWhatWasAcknowledged(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := startCluster(t, 3, func(cfg *Config) { cfg.LeaderWait, cfg.WriteTimeout = wait, wait })
		for round := range 30 {
			writer, reader := c.running()[round%3], c.running()[(round/3)%3]
			require.NoError(t, c.publish(writer, publication(service(1), host(round))))
			require.NoError(t, reader.WaitConsistent(t.Context()))
			require.Equal(t, host(round).IP, reader.Published(service(1), "10.0.0.1:8080")[0].IP)
			if round%5 == 4 {
				_ = c.leader().StepDown() // on a busy machine nobody may be able to take over
			}
		}
	})
}

func TestNodes_WaitAppliedEndsWithContextAndStore(t *testing.T) {
	t.Parallel()
	s := ready(t, start(t, testConfig(t.TempDir())))
	index, err := s.Write(t.Context(), must(EncodePublish(publication(service(1), host(1)))), "")
	require.NoError(t, err)
	require.NoError(t, s.WaitApplied(t.Context(), index))
	short, cancel := context.WithTimeout(t.Context(), 5*time.Millisecond)
	defer cancel()
	require.ErrorIs(t, s.WaitApplied(short, index+1), context.DeadlineExceeded)
	waits := make(chan error, 2)
	go func() { waits <- s.WaitApplied(t.Context(), index+100) }()
	go func() { waits <- s.WaitApplied(t.Context(), index+1) }()
	require.NoError(t, s.Publish(t.Context(), publication(service(1), host(2))))
	require.NoError(t, <-waits)
	require.NoError(t, s.Close())
	require.ErrorIs(t, <-waits, consistency.ErrClosed)
	require.ErrorIs(t, s.WaitConsistent(t.Context()), consistency.ErrClosed)
}

// A node that restarts while the others are down serves all committed data, also entries
// after the last snapshot, and reports that it may be stale.
func TestNodes_RestartWithoutTheOthers_ServesAsStale(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := startCluster(t, 3, func(cfg *Config) { cfg.LeaderWait = 50 * time.Millisecond })
		for n := range 5 {
			require.NoError(t, c.publish(c.running()[n%3], publication(service(n), host(n))))
		}
		c.same()
		for _, name := range c.names() {
			c.close(name)
		}
		n := c.start("n2", 0)
		require.Len(t, n.Services(""), 5, "it is there at once")
		require.ErrorIs(t, n.Ready(), consistency.ErrNotReady)
		c.eventually(func() bool { return n.Ready() == nil })
		require.True(t, n.Stale())
		require.ErrorIs(t, n.Publish(t.Context(), publication(service(1), host(1))), consistency.ErrNoLeader)
		require.ErrorIs(t, n.WaitConsistent(t.Context()), consistency.ErrNoLeader)

		c.start("n1", 0)
		c.eventually(func() bool { return !n.Stale() && n.Ready() == nil })
		require.NoError(t, c.publish(n, publication(service(9), host(9))))
	})
}

// Followers get the commit index before the library sends it, which takes at least half of
// the heartbeat timeout.
func TestNodes_FollowerShowsItsWriteSoon(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := startCluster(t, 3, func(cfg *Config) { cfg.HeartbeatTimeout = 20 * time.Second })
		follower := c.follower()
		for n := range 3 {
			ctx, cancel := context.WithTimeout(t.Context(), follower.cfg.HeartbeatTimeout/2)
			defer cancel()
			require.NoError(t, c.forward(ctx, follower, must(EncodePublish(publication(service(n), host(n))))))
		}
	})
}

// A frozen leader does not answer, and its connections stay open.
func TestNodes_NobodyWaitsForAFrozenLeader(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := startCluster(t, 3, nil)
		lead, follower := c.leader(), c.follower()
		writing, done := follower.WhileLeads(t.Context(), lead.name)
		defer done()
		frozen := func(ctx context.Context, leader string) error {
			if leader != lead.name {
				return nil
			}
			<-ctx.Done()
			return ctx.Err()
		}
		c.refuse.Store(&frozen)
		c.cut(lead.name, true)
		require.NoError(t, follower.WaitConsistent(t.Context()), "it does not wait for the old leader's answer")
		require.ErrorIs(t, writing.Err(), context.Canceled)
		require.NoError(t, t.Context().Err())
		late, done := follower.WhileLeads(t.Context(), lead.name)
		defer done()
		require.ErrorIs(t, late.Err(), context.Canceled, "it leads no more")
		other, done := follower.WhileLeads(t.Context(), c.leader().name)
		require.NoError(t, other.Err())
		done()
		require.ErrorIs(t, other.Err(), context.Canceled)
	})
}

// A node with a full disk applies no further entries.
func TestNodes_WaitShownDoesNotWaitForAFullDisk(t *testing.T) {
	t.Parallel()
	var disk faulty
	s := ready(t, start(t, testConfig(t.TempDir()), disk.replace))
	require.NoError(t, s.WaitShown(t.Context(), s.fsm.index.load()))
	ctx, cancel := context.WithTimeout(t.Context(), 2*diskInterval)
	defer cancel()
	require.ErrorIs(t, s.WaitShown(ctx, 1000), context.DeadlineExceeded)
	disk.set("space")
	require.NoError(t, s.WaitShown(t.Context(), 1000))
}

// A follower can apply an entry before the leader does. Once a read has shown the entry, no
// later read may miss it, whichever node it asks.
func TestNodes_ReadIndexIncludesEverythingCommitted(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 3, nil)
	lead, follower := c.leader(), c.follower()
	before := follower.fsm.index.load()
	lead.fsm.mu.Lock() // the leader applies nothing now
	var wrote sync.WaitGroup
	wrote.Go(func() { _ = c.publish(lead, publication(service(1), host(1))) })
	c.eventually(func() bool { return follower.fsm.index.load() > before })
	shown := follower.fsm.index.load()
	ctx, cancel := context.WithTimeout(t.Context(), wait)
	defer cancel()
	index, err := lead.ReadIndex(ctx)
	lead.fsm.mu.Unlock()
	require.NoError(t, err)
	require.GreaterOrEqual(t, index, shown)
	wrote.Wait()
}
