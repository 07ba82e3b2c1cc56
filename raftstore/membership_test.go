package raftstore

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/internal/testing/simulation"
	"rollcall/naming"
)

// configured returns the names in Raft's configuration. Servers without a vote are in
// parentheses, and unknown names are "?". The result is empty if the nodes have different
// configurations or there is no leader.
func (c *cluster) configured() string {
	seen := make(map[string]bool)
	led := false
	for _, n := range c.running() {
		st := n.State()
		if n.cut {
			continue
		}
		led = led || st.Role == RoleLeader
		var names []string
		for _, server := range st.Servers {
			name := server.Name
			if c.peerID(name) != server.ID {
				name = "?"
			}
			if !server.Voter {
				name = "(" + name + ")"
			}
			names = append(names, name)
		}
		slices.SortFunc(names, func(a, b string) int { return strings.Compare(strings.Trim(a, "()"), strings.Trim(b, "()")) })
		seen[strings.Join(names, " ")] = true
	}
	if len(seen) != 1 || !led {
		return ""
	}
	for names := range seen {
		return names
	}
	return ""
}

func (c *cluster) awaitConfigured(want string) {
	c.t.Helper()
	deadline := time.Now().Add(wait)
	for c.configured() != want && time.Now().Before(deadline) {
		<-time.After(tick)
	}
	require.Equal(c.t, want, c.configured())
}

// peerID returns the last known server id of a node.
func (c *cluster) peerID(name string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if n := c.nodes[name]; n != nil {
		return n.peer.ID
	}
	return ""
}

// The leader adds each new node without a vote. After the node has caught up it gets one,
// while there are fewer than five.
func TestMembership_OneNodeGrowsToSix(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := newCluster(t, patient) // a voter that seems unhealthy loses its vote
		first := c.start("n1", 1)
		c.awaitReady()
		c.writeAll(first, 0, 10)
		c.eventually(func() bool { return first.raft.ReloadableConfig().HeartbeatTimeout == first.cfg.leaseTimeout() })
		want := "n1"
		for i := 2; i <= 6; i++ {
			name := fmt.Sprint("n", i)
			c.start(name, 0)
			if i > 5 {
				name = "(" + name + ")"
			}
			want += " " + name
			c.awaitConfigured(want)
		}
		c.awaitReady()
		c.same()
		require.NoError(t, c.publish(c.node("n6"), publication(service(99), host(1))))
		c.same()
		c.eventually(func() bool {
			return !slices.ContainsFunc(c.leader().State().Servers, func(s Server) bool {
				return !s.Alive || !s.Healthy || !s.LagKnown || s.Voter == (s.Name == "n6")
			})
		})

		// The node without a vote gets the vote of a failed one.
		var gone string
		for _, n := range c.running() {
			if n.name != "n6" && n != c.leader() {
				gone = n.name
			}
		}
		c.kill(gone)
		c.awaitConfigured(strings.Replace(strings.ReplaceAll(want, "(n6)", "n6"), gone, "("+gone+")", 1))
	})
}

func TestMembership_FiveNodesWithTwoDown(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := startCluster(t, 5, nil)
		c.awaitConfigured("n1 n2 n3 n4 n5")
		c.kill(c.leader().name)
		c.kill(c.leader().name)
		for n, node := range c.running() {
			require.NoError(t, c.publish(node, publication(service(n), host(n))))
		}
		c.same()
		c.awaitConfigured("n1 n2 n3 n4 n5") // with three of five left nobody is removed for being away
	})
}

// A node loses its disk and starts again as a new server with the same name and address. It
// receives a snapshot, and replaces the old server.
func TestMembership_WipedNodeCatchesUpBySnapshot(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := startCluster(t, 3, func(cfg *Config) {
			patient(cfg) // another leader would have the whole log
		})
		lead := c.leader()
		for n := range 3 {
			c.writeAll(lead, 10*n, 10)
			takeSnapshot(t, lead.Store)
		}
		n := c.follower()
		id, addr := n.ID(), raft.ServerAddress(n.Addr())
		c.kill(n.name)
		c.wipe(n.name)
		n = c.startAt(n.name, 0, addr)
		require.NotEqual(t, id, n.ID())
		require.ErrorIs(t, n.Ready(), consistency.ErrNotReady)
		c.eventually(func() bool { return n.Ready() == nil })
		require.Len(t, n.Services(""), 30, "it is ready when it has everything")
		c.awaitConfigured("n1 n2 n3")
		c.same()
		list, err := listSnapshots(n.dir)
		require.NoError(t, err)
		require.NotEmpty(t, list)
		c.kill(lead.name)
		require.NoError(t, c.publish(n, publication(service(99), host(1))), "the new server votes")
	})
}

// A follower catches up after 10,000 writes. Its listeners get events only for services that
// have changed.
func TestMembership_StoppedFollowerCatchesUp(t *testing.T) {
	t.Parallel()
	for _, by := range []string{"log", "snapshot"} {
		t.Run(by, func(t *testing.T) {
			simulation.Run(t, func(t *testing.T) {
				var mu sync.Mutex
				heard := make(map[string]map[naming.ServiceKey]bool)
				c := newCluster(t, func(cfg *Config) {
					patient(cfg)
				})
				c.prepare = func(name string, s *Store) {
					s.Listen(func(changed consistency.ServiceChanged) {
						mu.Lock()
						defer mu.Unlock()
						if heard[name] != nil {
							heard[name][changed.Service] = true
						}
					})
				}
				c.startAll(3)
				lead := c.leader()
				c.writeAll(lead, 0, 50)
				c.same()
				n := c.follower()
				c.cut(n.name, true)
				var writers sync.WaitGroup
				for w := range 1000 {
					writers.Go(func() {
						for round := range 10 {
							if err := c.publish(lead, publication(service(10+w%20), host(10*w+round))); err != nil {
								t.Error(err)
							}
						}
					})
				}
				writers.Wait()
				if by == "snapshot" {
					lead = c.leader()
					takeSnapshot(t, lead.Store)
					takeSnapshot(t, lead.Store)
					first, err := lead.logs.FirstIndex()
					require.NoError(t, err)
					require.Greater(t, first, n.raft.LastIndex()+1)
				}
				mu.Lock()
				heard[n.name] = make(map[naming.ServiceKey]bool)
				mu.Unlock()
				begin := time.Now()
				c.cut(n.name, false)
				c.eventually(func() bool { return n.fsm.index.load() == c.leader().fsm.index.load() })
				t.Logf("caught up by %s after %s", by, time.Since(begin))
				c.same()
				mu.Lock()
				defer mu.Unlock()
				require.Len(t, heard[n.name], 20)
				for k := range heard[n.name] {
					require.Regexp(t, `service-[12]\d$`, k.Name)
				}
			})
		})
	}
}

func TestMembership_DeadNodeIsRemoved(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := startCluster(t, 4, func(cfg *Config) { cfg.DeadAfter = 300 * time.Millisecond })
		c.awaitConfigured("n1 n2 n3 n4")
		c.leader()
		c.kill("n4")
		c.awaitConfigured("n1 n2 n3")
		c.kill("n3")
		lead := c.leader()
		c.eventually(func() bool {
			away, ok := lead.view().away[c.node("n3").ID()]
			return ok && time.Since(away) > 3*lead.cfg.DeadAfter
		})
		c.awaitConfigured("n1 n2 n3") // three stay, dead or not

		n := c.start("n4", 0) // it comes back with its old data
		c.eventually(func() bool { return n.Ready() == nil })
		c.awaitConfigured("n1 n2 n4")
	})
}

// The autopilot decides to give a vote to a server that is removed at this moment.
func TestPilot_RemovedServerGetsNoVote(t *testing.T) {
	t.Parallel()
	s := ready(t, start(t, testConfig(t.TempDir())))
	require.ErrorContains(t, memberRaft{s.raft, s.appliedConfiguration}.AddVoter("gone", "127.0.0.1:1", 0, wait).Error(), "the server was removed")
	require.Len(t, s.servers(), 1)
}

// A fourth node joins three. When one dies, the others do not need its vote.
func TestMembership_DeadNodeOfFourIsRemoved(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := startCluster(t, 3, nil)
		c.start("n4", 0)
		c.awaitConfigured("n1 n2 n3 n4")
		gone := c.follower().name
		c.kill(gone)
		rest := strings.Join(slices.DeleteFunc(c.names(), func(name string) bool { return name == gone }), " ")
		c.awaitConfigured(rest)
		c.kill(c.leader().name)
		require.NoError(t, c.publish(c.leader(), publication(service(1), host(1))))
		c.awaitConfigured(rest) // three stay, dead or not
	})
}

func TestMembership_Remove(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := startCluster(t, 3, patient)
		lead, gone := c.leader(), c.follower()
		var redirect *consistency.RedirectError
		require.ErrorAs(t, gone.Remove(t.Context(), lead.name), &redirect)
		require.ErrorContains(t, lead.Remove(t.Context(), "n9"), "raft has no node n9")
		for _, n := range []string{lead.name, gone.name, gone.ID()} {
			require.ErrorContains(t, lead.Remove(t.Context(), n), "stop it first")
		}
		c.kill(gone.name)
		c.eventually(func() bool { return lead.Remove(t.Context(), gone.name) == nil })
		require.Len(t, lead.State().Servers, 2)
		var invalid *naming.InvalidError
		require.ErrorAs(t, lead.Remove(t.Context(), gone.name), &invalid)
		require.Equal(t, naming.FaultResourceUnknown, invalid.Fault)
		require.NoError(t, c.publish(lead, publication(service(1), host(1))))
	})
}

// A server is removed during a partition and comes back.
func TestMembership_RemovedVoterDoesNotDisturb(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := startCluster(t, 3, func(cfg *Config) { cfg.HeartbeatTimeout = time.Second })
		lead, removed := c.leader(), c.follower()
		c.cut(removed.name, true)
		require.NoError(t, lead.raft.RemoveServer(removed.id, 0, wait).Error())
		term := lead.raft.CurrentTerm()
		c.eventually(func() bool { return removed.raft.State() == raft.Candidate }) // it never heard of it
		// It can reach the others, but the membership does not know it any more.
		c.mu.Lock()
		removed.cut = false
		c.linkLocked()
		removed.cut = true
		c.mu.Unlock()
		for n := range 10 {
			require.NoError(t, c.publish(lead, publication(service(n), host(n))))
			<-time.After(lead.cfg.HeartbeatTimeout / 4)
		}
		require.Equal(t, term, lead.raft.CurrentTerm())
		require.Equal(t, raft.Leader, lead.raft.State())

		c.cut(removed.name, false) // now it is a member again, and taken in
		c.awaitConfigured("n1 n2 n3")
		c.same()
	})
}

// The nodes restart with swapped addresses.
func TestMembership_AddressesAreSwapped(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := startCluster(t, 3, nil)
		require.NoError(t, c.publish(c.leader(), publication(service(1), host(1))))
		addresses := make(map[string]raft.ServerAddress)
		for _, n := range c.running() {
			addresses[n.name] = raft.ServerAddress(n.Addr())
		}
		for _, name := range c.names() {
			c.kill(name)
		}
		for name, was := range map[string]string{"n1": "n2", "n2": "n3", "n3": "n1"} {
			c.startAt(name, 0, addresses[was])
		}
		c.awaitReady()
		require.NoError(t, c.publish(c.follower(), publication(service(2), host(2))))
		c.awaitConfigured("n1 n2 n3")
		c.same()
	})
}

// After each error the library waits longer before it sends entries again. So the transport
// must not return an error before the follower is back.
func TestMembership_EntriesWaitForAFollowerThatWasAway(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := startCluster(t, 3, patient)
		lead, away := c.leader(), c.follower()
		c.cut(away.name, true)
		c.eventually(func() bool { return !lead.Store.transport.reachable(away.id) })
		sentCh := make(chan error, 1)
		go func() {
			sentCh <- lead.Store.transport.AppendEntries(away.id, "", &raft.AppendEntriesRequest{PrevLogEntry: 1}, new(raft.AppendEntriesResponse))
		}()
		select {
		case err := <-sentCh:
			t.Fatal("returned too early: ", err)
		case <-time.After(100 * time.Millisecond):
		}
		c.cut(away.name, false)
		require.Error(t, <-sentCh)
		c.same()
	})
}

// A node that starts with an empty disk has the same name as the dead server.
func TestMembership_RemoveByName_RemovesTheDeadServer(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := startCluster(t, 3, patient)
		lead, wiped := c.leader(), c.follower()
		refuse := func(context.Context, string) error { return errUnreachable }
		c.refuse.Store(&refuse) // no node is healthy, so the leader removes none itself
		id := wiped.ID()
		c.kill(wiped.name)
		c.wipe(wiped.name)
		again := c.start(wiped.name, 0)
		c.eventually(func() bool { return len(lead.State().Servers) == 4 })
		c.eventually(func() bool { return lead.Remove(t.Context(), wiped.name) == nil })
		var left []string
		for _, server := range lead.State().Servers {
			left = append(left, server.ID)
		}
		require.Len(t, left, 3)
		require.NotContains(t, left, id)
		require.Contains(t, left, again.ID())
	})
}

// Raft's configuration has the name and the address of a server that the membership does
// not know.
func TestMembership_ConfigurationHasNamesAndAddresses(t *testing.T) {
	t.Parallel()
	s := start(t, testConfig(t.TempDir()))
	dead := configured(raft.Nonvoter, "the former n2", endpoint{"n2", "127.0.0.1:1"})
	require.NoError(t, ready(t, s).raft.AddNonvoter(dead.ID, dead.Address, 0, wait).Error())
	require.Eventually(t, func() bool { return s.view().name("the former n2") == "n2" }, wait, tick)
	require.Equal(t, raft.ServerAddress("127.0.0.1:1"), s.address(dead.ID, dead.Address))
	for _, healthy := range []bool{true, false} {
		v := *s.view()
		v.peers = append(slices.Clone(v.peers), Peer{Name: "n2", ID: "the present n2", Alive: true})
		require.Equal(t, healthy, v.replaced("the former n2", func(string) bool { return healthy }))
	}
	for _, e := range []endpoint{{"n1", "127.0.0.1:7848"}, {"a/b", "[::1]:7848"}, {"", "host:1"}} {
		require.Equal(t, e, parseEndpoint(configured(raft.Voter, newUUID(), e).Address))
	}
	require.Equal(t, endpoint{"", "host:1"}, parseEndpoint("host:1"))
}
