package raftstore

import (
	"context"
	"io"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"rollcall/internal/problem"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"rollcall/internal/system/socket"
	"rollcall/internal/testing/simulation"
)

// membership is a list of nodes over TCP.
type membership struct {
	mu    sync.Mutex
	nodes map[string]*Store
	moved map[string]string // addresses that the membership reports instead of the real ones
}

func (m *membership) start(t testing.TB, name, dir string, expect int, tune func(*Config)) *Store {
	t.Helper()
	cfg := DefaultConfig()
	tune(&cfg)
	cfg.Node, cfg.Dir, cfg.Expect, cfg.Bind = name, dir, expect, "127.0.0.1:0"
	s, err := New(cfg, problem.NewReporter(nil))
	require.NoError(t, err)
	require.NoError(t, s.Start(peerList(m.peers)))
	m.mu.Lock()
	m.nodes[name] = s
	m.mu.Unlock()
	return s
}

func (m *membership) peers() []Peer {
	m.mu.Lock()
	defer m.mu.Unlock()
	var peers []Peer
	for name, s := range m.nodes {
		st := s.State()
		if at := m.moved[name]; at != "" {
			st.Addr, st.Role = at, RoleFollower
		}
		peers = append(peers, Peer{Name: name, ID: st.ID, Addr: st.Addr, Expect: st.Expect, HasState: st.HasState, Alive: st.Role != RoleStopped})
	}
	return peers
}

// peerList is a cluster of which only the list of nodes is known.
type peerList func() []Peer

func (l peerList) Peers() []Peer { return l() }

func (peerList) Stats(context.Context, string) (Stats, error) {
	return Stats{}, errUnreachable
}

func (peerList) ReadIndex(context.Context, string) (uint64, error) { return 0, errUnreachable }

// A frozen peer accepts connections and never answers.
func TestStore_CloseDoesNotWaitForAFrozenPeer(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		l, err := socket.Listen("127.0.0.1:0")
		require.NoError(t, err)
		var conns sync.WaitGroup
		said := make(chan struct{}, 1000)
		conns.Go(func() {
			for {
				c, err := l.Accept()
				if err != nil {
					return
				}
				conns.Go(func() {
					defer func() { _ = c.Close() }()
					for b := make([]byte, 1<<10); ; said <- struct{}{} {
						if _, err := c.Read(b); err != nil {
							return
						}
					}
				})
			}
		})
		m := &membership{nodes: make(map[string]*Store), moved: make(map[string]string)}
		for _, name := range []string{"a", "b", "c"} {
			m.start(t, name, t.TempDir(), 3, fast)
		}
		var lead *Store
		require.Eventually(t, func() bool {
			for _, s := range m.nodes {
				if l, _ := s.currentLeader(); l.self && len(s.voters()) == 3 {
					lead = s
				}
			}
			return lead != nil
		}, wait, tick)
		require.NoError(t, lead.Publish(t.Context(), publication(service(1), host(1))))
		for name, s := range m.nodes {
			if s != lead {
				m.mu.Lock()
				m.moved[name] = l.Addr().String()
				m.mu.Unlock()
				require.NoError(t, s.Close())
				break
			}
		}
		<-said // a greeting, and more than that
		<-said
		require.NoError(t, lead.Close())
		for _, s := range m.nodes {
			require.NoError(t, s.Close())
		}
		require.NoError(t, l.Close())
		conns.Wait()
	})
}

// Three nodes create a cluster over TCP, and restart on other ports.
func TestStore_ThreeNodesOverTCP(t *testing.T) {
	t.Parallel()
	m := &membership{nodes: make(map[string]*Store)}
	dirs := map[string]string{"a": t.TempDir(), "b": t.TempDir(), "c": t.TempDir()}
	for round := range 2 {
		for name, dir := range dirs {
			m.start(t, name, dir, 3, fast)
		}
		for name, s := range m.nodes {
			require.Eventually(t, func() bool {
				l, _ := s.currentLeader()
				return l.node != ""
			}, wait, tick, name)
		}
		require.Eventually(t, func() bool {
			for _, s := range m.nodes {
				if s.Publish(t.Context(), publication(service(round), host(round))) == nil {
					return true
				}
			}
			return false
		}, wait, tick)
		for _, s := range m.nodes {
			require.Eventually(t, func() bool { return s.Stat(service(round)).Exists && s.Stat(service(0)).Exists }, wait, tick)
		}
		for _, s := range m.nodes {
			require.NoError(t, s.Close())
		}
	}
}

// Nodes that the membership does not know are at the addresses in Raft's configuration.
func TestStore_ThreeNodesRestartWithoutMembership(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		m := &membership{nodes: make(map[string]*Store)}
		for _, name := range []string{"a", "b", "c"} {
			m.start(t, name, t.TempDir(), 3, fast)
		}
		publish := func(n int) {
			require.Eventually(t, func() bool {
				return slices.ContainsFunc(slices.Collect(maps.Values(m.nodes)), func(s *Store) bool {
					l, _ := s.currentLeader()
					return l.self && s.Publish(t.Context(), publication(service(n), host(n))) == nil
				})
			}, wait, tick)
		}
		publish(1)
		for _, s := range m.nodes {
			require.Eventually(t, func() bool { return s.Stat(service(1)).Exists }, wait, tick)
		}
		for _, s := range m.nodes {
			require.NoError(t, s.Close())
		}
		for name, old := range m.nodes {
			cfg := tcpConfig(old.cfg.Dir)
			fast(&cfg)
			cfg.Node, cfg.Bind = name, old.Addr()
			s, err := New(cfg, problem.NewReporter(nil))
			require.NoError(t, err)
			t.Cleanup(func() { require.NoError(t, s.Close()) })
			require.NoError(t, s.Start(peerList(func() []Peer { return nil })))
			m.nodes[name] = s
		}
		publish(2)
	})
}

// The library stops reading answers after the first refusal. Entries behind the refused one
// must not block its sender for ever.
func TestPipeline_EndsWithARefusal(t *testing.T) {
	t.Parallel()
	follower, err := raft.NewTCPTransport("127.0.0.1:0", nil, 1, wait, io.Discard)
	require.NoError(t, err)
	defer func() { require.NoError(t, follower.Close()) }()
	leader, err := raft.NewTCPTransport("127.0.0.1:0", nil, 1, wait, io.Discard)
	require.NoError(t, err)
	defer func() { require.NoError(t, leader.Close()) }()
	const accepted = 3
	done := make(chan struct{})
	var others sync.WaitGroup
	defer others.Wait()
	defer close(done)
	others.Go(func() {
		for n := 0; ; n++ {
			select {
			case rpc := <-follower.Consumer():
				rpc.Respond(&raft.AppendEntriesResponse{Term: 2, Success: n < accepted}, nil)
			case <-done:
				return
			}
		}
	})
	s, err := New(testConfig(t.TempDir()), problem.NewReporter(nil))
	require.NoError(t, err)
	defer func() { require.NoError(t, s.Close()) }()
	p, err := newPeerTransport(s, leader).AppendEntriesPipeline("f", follower.LocalAddr())
	require.NoError(t, err)
	defer func() { require.NoError(t, p.Close()) }()

	send := func() error {
		_, err := p.AppendEntries(&raft.AppendEntriesRequest{Term: 1}, new(raft.AppendEntriesResponse))
		return err
	}
	for n := range accepted {
		require.NoError(t, send())
		require.True(t, (<-p.Consumer()).Response().Success, "entry %d", n)
	}
	require.NoError(t, send())
	require.False(t, (<-p.Consumer()).Response().Success) // the library reads no further
	ended := make(chan error, 1)
	others.Go(func() {
		var err error
		for err == nil {
			err = send()
		}
		ended <- err
	})
	select {
	case err := <-ended:
		require.Error(t, err)
	case <-time.After(wait):
		require.NoError(t, p.Close()) // lets the sender go
		require.Fail(t, "an entry waits for ever")
	}
}

// A follower refuses a commit index that arrives before the entries.
func TestPipeline_RepeatsARefusedCommitIndex(t *testing.T) {
	t.Parallel()
	s := ready(t, start(t, testConfig(t.TempDir())))
	require.NoError(t, s.Publish(t.Context(), publication(service(1), host(1))))
	ctx, cancel := context.WithCancel(t.Context())
	p := &pipeline{s: s, ctx: ctx, cancel: cancel}
	commit := s.raft.CommitIndex()
	p.sent.Store(&raft.AppendEntriesRequest{Term: s.raft.CurrentTerm(), PrevLogEntry: commit, LeaderCommitIndex: commit - 1})
	sentCh, answerCh := make(chan uint64), make(chan bool)
	var wg sync.WaitGroup
	wg.Go(func() {
		p.sendCommits(func(args *raft.AppendEntriesRequest) bool {
			sentCh <- args.LeaderCommitIndex
			return <-answerCh
		})
	})
	for _, taken := range []bool{false, false, true} {
		require.Equal(t, commit, <-sentCh)
		answerCh <- taken
	}
	select {
	case <-sentCh:
		t.Fatal("told once more, after it was taken")
	case <-time.After(5 * retryDelay):
	}
	p.sent.Store(&raft.AppendEntriesRequest{Term: s.raft.CurrentTerm(), PrevLogEntry: commit + 1, LeaderCommitIndex: commit})
	require.NoError(t, s.Publish(t.Context(), publication(service(2), host(1))))
	require.Equal(t, commit+1, <-sentCh)
	cancel()
	answerCh <- true
	wg.Wait()
}

// The other followers can commit an entry at any time, whichever way the entry takes to this one.
func TestPipeline_SendsTheCommitIndexOfEveryEntry(t *testing.T) {
	t.Parallel()
	for name, pipelined := range map[string]bool{"sent before the pipeline began": false, "sent after it was committed": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := ready(t, start(t, testConfig(t.TempDir())))
			require.NoError(t, s.Publish(t.Context(), publication(service(1), host(1))))
			term, commit := s.raft.CurrentTerm(), s.raft.CommitIndex()
			follower := &acceptingFollower{}
			transport := newPeerTransport(s, follower)
			before := &raft.AppendEntriesRequest{Term: term, PrevLogEntry: commit - 1, PrevLogTerm: term, LeaderCommitIndex: commit - 1}
			entry := *before
			entry.Entries = []*raft.Log{{Index: commit, Term: term}}
			if !pipelined {
				before = &entry
			}
			require.NoError(t, transport.AppendEntries("f", "f", before, new(raft.AppendEntriesResponse)))
			p, err := transport.AppendEntriesPipeline("f", "f")
			require.NoError(t, err)
			defer func() { require.NoError(t, p.Close()) }()
			if pipelined {
				require.Never(t, func() bool { return follower.commit.Load() >= commit }, 5*retryDelay, tick)
				_, err = p.AppendEntries(&entry, new(raft.AppendEntriesResponse))
				require.NoError(t, err)
			}
			require.Eventually(t, func() bool { return follower.commit.Load() == commit }, wait, tick)
		})
	}
}

// acceptingFollower accepts every request, and keeps the last commit index that came outside a pipeline.
type acceptingFollower struct {
	raft.Transport
	commit atomic.Uint64
}

func (f *acceptingFollower) AppendEntries(_ raft.ServerID, _ raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	f.commit.Store(args.LeaderCommitIndex)
	resp.Success = true
	return nil
}

func (*acceptingFollower) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return silentPipeline{}, nil
}

// silentPipeline takes requests and never answers.
type silentPipeline struct{}

func (silentPipeline) AppendEntries(*raft.AppendEntriesRequest, *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	return nil, nil
}
func (silentPipeline) Consumer() <-chan raft.AppendFuture { return nil }
func (silentPipeline) Close() error                       { return nil }

// A former leader keeps its long timeouts until another node leads.
func TestStore_LeaderHasLongerTimeouts(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := startCluster(t, 3, nil)
		old := c.leader()
		timeout := func(n *node) time.Duration { return n.raft.ReloadableConfig().HeartbeatTimeout }
		check := func() {
			t.Helper()
			c.eventually(func() bool {
				for _, n := range c.running() {
					want := n.cfg.HeartbeatTimeout
					if n == c.leader() {
						want *= leadFactor
					}
					if timeout(n) != want {
						return false
					}
				}
				return true
			})
		}
		check()
		require.NoError(t, old.StepDown())
		c.eventually(func() bool { return c.leader() != old })
		check()

		old = c.leader()
		for _, n := range c.running() {
			if n != old {
				c.kill(n.name)
			}
		}
		c.eventually(func() bool { return old.raft.State() != raft.Leader })
		<-time.After(3 * old.cfg.HeartbeatTimeout)
		require.Equal(t, leadFactor*old.cfg.HeartbeatTimeout, timeout(old))
	})
}

// A pipeline takes a connection for good, and a node with a full connection tracking table gets no new one.
func TestHeartbeats_NeedNoNewConnection(t *testing.T) {
	t.Parallel()
	m := storesOverTCP(t, 2, patient)
	lead := ready(t, m.leader(t))
	confirm := func() {
		for range 3 {
			_, err := lead.ReadIndex(t.Context())
			require.NoError(t, err)
		}
	}
	confirm()
	for _, s := range m.nodes {
		if s == lead {
			continue
		}
		require.NoError(t, s.streams.Listener.Close())
		for range transportPool {
			if p, err := lead.transport.AppendEntriesPipeline(s.id, raft.ServerAddress(s.Addr())); err == nil {
				require.NoError(t, p.Close())
			}
		}
	}
	confirm()
}
