package nodes

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// keep registers a persistent instance and returns nil if the node acknowledged it.
func keep(n *Node, k int) error {
	q := "serviceName=probe&port=80&ephemeral=false&ip=10.9.0." + strconv.Itoa(k)
	r, err := n.TryRaw(http.MethodPost, "/nacos/v1/ns/instance", q, "")
	if err == nil && r.Status != http.StatusOK {
		err = fmt.Errorf("%d %s", r.Status, r.Body)
	}
	return err
}

func TestFault_LeaderLost(t *testing.T) {
	Long(t)
	t.Parallel()
	c := StartCluster(t, 3)
	w := c.StartWriters(t)
	f := WatchedFleet(t, c, 60, 30, 15)
	leader := c.AwaitLeader(t)
	others := c.Followers(t)
	began := time.Now()
	leader.Kill(t)
	require.Eventually(t, func() bool { return keep(others[0], 1) == nil }, 20*time.Second, 10*time.Millisecond)
	t.Logf("writes are accepted %v after the leader was killed", time.Since(began))
	f.Holds(t, 8*time.Second, others...)
	require.NoError(t, leader.Start())
	w.Stop()
	c.Check(t, f, w.All...)
	f.Unharmed(t)
}

// Without a majority, ephemeral instances change as usual, persistent ones are still
// served, and writes of these are refused with a reason.
func TestFault_MajorityLostAndBack(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		f := WatchedFleet(t, c, 60, 30, 15)
		require.NoError(t, keep(c.Nodes[0], 1))
		survivor := c.Nodes[0]
		c.Nodes[1].Kill(t)
		c.Nodes[2].Kill(t)
		f.Holds(t, 35*time.Second, survivor) // longer than the grace
		require.True(t, survivor.Ready())
		f.Publish("alone", 9, survivor)
		f.Complete(t, 10*time.Second, survivor)
		require.ErrorContains(t, keep(survivor, 2), "no leader")
		require.Len(t, List(t, survivor, Params{"serviceName": "probe"}).Hosts, 1)
		c.StartAll(t)
		require.Eventually(t, func() bool { return keep(survivor, 2) == nil }, 20*time.Second, 10*time.Millisecond)
		c.Check(t, f)
		f.Unharmed(t)
	})
}

// A node that starts without a majority is not ready at first, and then serves its own
// data.
func TestFault_StartsAlone(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		require.NoError(t, keep(c.Nodes[0], 1))
		c.Settle(t)
		c.StopAll(t)
		began := time.Now()
		require.NoError(t, c.Nodes[0].Launch())
		var refused Response
		require.Eventually(t, func() bool {
			var err error
			refused, err = c.Nodes[0].TryRaw(http.MethodGet, "/nacos/v1/ns/instance/list", "serviceName=probe", "")
			return err == nil
		}, 20*time.Second, 20*time.Millisecond)
		require.Equal(t, http.StatusServiceUnavailable, refused.Status)
		require.Contains(t, refused.Body, "server is STARTING")
		r, err := c.Nodes[0].TryRaw(http.MethodGet, "/readyz", "", "")
		require.NoError(t, err)
		require.Contains(t, r.Body, "1 of 3 nodes reached")
		require.Eventually(t, c.Nodes[0].Ready, 30*time.Second, 50*time.Millisecond)
		t.Logf("ready alone after %v", time.Since(began))
		require.Len(t, List(t, c.Nodes[0], Params{"serviceName": "probe"}).Hosts, 1)
		c.StartAll(t)
		c.Check(t, nil)
	})
}

func TestFault_OneWayPartition(t *testing.T) {
	Long(t)
	Simulate(t, func(t *testing.T) {
		network := StartNetwork(t)
		c := StartCluster(t, 3, network.On())
		w := c.StartWriters(t)
		f := WatchedFleet(t, c, 60, 30, 15)
		leader := c.AwaitLeader(t)
		other := c.Followers(t)[0]
		network.CutOneWay(t, leader, other)
		f.Holds(t, 28*time.Second) // TCP retransmits after 26 s, and then only after 53 s
		third := c.Nodes[slices.IndexFunc(c.Nodes, func(n *Node) bool { return n != leader && n != other })]
		require.NoError(t, keep(third, 1), "writes go on through the nodes that hear each other")
		if err := keep(other, 2); err != nil { // it may be the new leader
			require.ErrorContains(t, err, "no leader")
		}
		network.Heal(t)
		require.Eventually(t, func() bool { return keep(other, 2) == nil }, 20*time.Second, 10*time.Millisecond)
		w.Stop()
		c.Check(t, f, w.All...)
		f.Unharmed(t)
	})
}

// closePorts closes the port with an offset from the main one between a node and each other.
func closePorts(t *testing.T, n *Network, protocol string, c *Cluster, node *Node, offset int) {
	t.Helper()
	for _, other := range c.Nodes {
		if other != node {
			n.ClosePort(t, protocol, node, node.Port+offset, other)
			n.ClosePort(t, protocol, other, other.Port+offset, node)
		}
	}
}

// A firewall closes one port between a node and the others. No running client's instance
// may disappear, and a log line names the closed connection.
func TestFault_APortIsClosed(t *testing.T) {
	Long(t)
	t.Parallel()
	for name, c := range map[string]struct {
		protocol  string
		offset    int    // of the port, from the main one
		says      string // the log, of one node at least
		persists  int    // how many nodes take persistent writes, at least
		separated bool   // the node learns of no new instances
	}{
		"gossip over UDP": {"udp", -1001, "", 3, false},
		"gossip over TCP": {"tcp", -1001, "changes do not reach it", 3, true},
		"calls":           {"tcp", 1001, "does not answer calls", 1, false},
		"raft":            {"tcp", -1000, "raft does not reach a node", 2, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			network := StartNetwork(t)
			all := StartCluster(t, 3, network.On())
			f := WatchedFleet(t, all, 30, 15, 9)
			closePorts(t, network, c.protocol, all, all.Nodes[0], c.offset)
			f.Holds(t, 10*time.Second)
			f.Publish("late", 9, all.Nodes...)
			if !c.separated {
				f.Complete(t, 10*time.Second, all.Nodes...)
			}
			require.Eventually(t, func() bool {
				return slices.ContainsFunc(all.Nodes, func(n *Node) bool { return strings.Contains(n.Logs(), c.says) })
			}, 30*time.Second, 100*time.Millisecond, "no log says so")
			taken := 0
			for k, node := range all.Nodes {
				if err := keep(node, k); err == nil {
					taken++
				} else {
					require.ErrorContains(t, err, "503", "a clear refusal")
				}
			}
			require.GreaterOrEqual(t, taken, c.persists)
			network.Heal(t)
			all.Check(t, f)
			f.Unharmed(t)
		})
	}
}

// Without a majority, a node does not know the new node of a client that left, and shows its instances as
// unhealthy.
func TestFault_LostClientIsUnhealthyWithoutAMajority(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3, WithArgs("--grace", "3s"))
		s := NewService(t)
		node := c.Nodes[0]
		client := Connect(t, node.GRPCAddr())
		client.Register(t, s, Instance("10.0.0.1", 1)).OK(t)
		c.Nodes[1].Kill(t)
		c.Nodes[2].Kill(t)
		Pause(t, Secs(5)) // a leader that was lost a moment ago may return
		client.Close()
		Eventually(t, Secs(60), func() error {
			if OnlyHost(t, List(t, node, s.Params())).Healthy {
				return errors.New("it is healthy")
			}
			return nil
		})
	})
}

// A node that others cannot reach is named after a minute. They stay in traffic.
func TestFault_UnreachableNodeIsNamed(t *testing.T) {
	Long(t)
	t.Parallel()
	for name, c := range map[string]struct {
		offset int // of the port, from the main one
		says   string
	}{
		"calls":  {1001, "warning: node n1 does not answer calls at its peer port"},
		"gossip": {-1001, "warning: node n1 is not reached by gossip"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			network := StartNetwork(t)
			all := StartCluster(t, 3, network.On())
			closed, others := all.Nodes[0], all.Nodes[1:]
			for _, other := range others {
				for _, protocol := range []string{"tcp", "udp"} {
					network.ClosePort(t, protocol, closed, closed.Port+c.offset, other)
					if c.offset < 0 {
						network.ClosePort(t, protocol, other, other.Port+c.offset, closed)
					}
				}
			}
			for _, other := range others {
				require.Eventually(t, func() bool {
					r := other.Query(t, http.MethodGet, "/readyz", nil)
					require.Equal(t, http.StatusOK, r.Status, r.Body)
					return strings.Contains(r.Body, c.says)
				}, 2*time.Minute, 100*time.Millisecond)
				require.Contains(t, other.RequireTool(t, "node", "list"), "(n1 ")
				require.Contains(t, other.Query(t, http.MethodGet, "/metrics", nil).Body, "rollcall_nodes_unreachable 1")
			}
		})
	}
}

// HTTP clients die while a node cannot be called, or after two of three nodes. Their instances
// do not stay healthy for good.
func TestFault_DeadHTTPClientsTurnUnhealthy(t *testing.T) {
	Long(t)
	t.Parallel()
	for name, c := range map[string]struct {
		begin func(*testing.T, *Network, *Cluster)
		limit time.Duration
	}{
		"peer port closed": {func(t *testing.T, network *Network, c *Cluster) {
			t.Helper()
			closePorts(t, network, "tcp", c, c.Nodes[0], 1001)
		}, 4 * time.Minute},
		"two nodes killed": {func(t *testing.T, _ *Network, c *Cluster) {
			t.Helper()
			c.Nodes[1].Kill(t)
			c.Nodes[2].Kill(t)
		}, 12 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			if c.limit > 5*time.Minute {
				OnlyAtFullSize(t)
			}
			t.Parallel()
			network := StartNetwork(t)
			all := StartCluster(t, 3, network.On())
			s := NewService(t)
			for k := range 12 {
				Register(t, all.Nodes[k%3],
					s.At(fmt.Sprintf("10.0.0.%d", k), 80).With(Params{"metadata": BeatTimes(t, Secs(5), Secs(6), time.Hour)}))
			}
			for _, node := range all.Nodes {
				Eventually(t, Soon, func() error {
					if n := len(List(t, node, s.Params()).Hosts); n != 12 {
						return fmt.Errorf("%s lists %d", node.Name, n)
					}
					return nil
				})
			}
			c.begin(t, network, all)
			began := time.Now()
			for _, node := range all.Running() {
				Eventually(t, c.limit, func() error {
					healthy := slices.DeleteFunc(List(t, node, s.Params()).Hosts, func(h Host) bool { return !h.Healthy })
					if len(healthy) > 0 {
						return fmt.Errorf("%s lists %d dead instances as healthy", node.Name, len(healthy))
					}
					return nil
				})
			}
			t.Logf("all are unhealthy after %v", time.Since(began))
		})
	}
}

func TestFault_PacketLoss(t *testing.T) {
	Long(t)
	t.Parallel()
	network := StartNetwork(t)
	c := StartCluster(t, 3, network.On())
	w := c.StartWriters(t)
	f := WatchedFleet(t, c, 60, 30, 15)
	for _, from := range c.Nodes {
		for _, to := range c.Nodes {
			if from != to {
				network.Lose(t, from, to, 0.1)
			}
		}
	}
	f.Publish("lossy", 30, c.Nodes...)
	f.Holds(t, 20*time.Second)
	network.Heal(t)
	w.Stop()
	c.Check(t, f, w.All...)
	f.Unharmed(t)
}

func TestFault_SlowNetwork(t *testing.T) {
	Long(t)
	t.Parallel()
	network := StartNetwork(t)
	c := StartCluster(t, 3, network.On())
	w := c.StartWriters(t)
	f := WatchedFleet(t, c, 60, 30, 15)
	for _, node := range c.Nodes {
		network.Delay(t, node, 50*time.Millisecond, 20*time.Millisecond)
		began := time.Now()
		require.Equal(t, http.StatusOK, node.Do(t, http.MethodGet, "/livez", nil).Status)
		require.Greater(t, time.Since(began), 50*time.Millisecond)
	}
	f.Publish("slow", 30, c.Nodes...)
	f.Holds(t, 15*time.Second)
	w.Stop()
	c.Check(t, f, w.All...)
	f.Unharmed(t)
}

// Nodes change their addresses, one by one and then all at once. They find each other by a
// DNS name with all addresses, like that of a Kubernetes service.
func TestFault_AddressesChange(t *testing.T) {
	Long(t)
	t.Parallel()
	network := StartNetwork(t)
	c := StartCluster(t, 3, network.On(), network.Named("rollcall-peers"))
	w := c.StartWriters(t)
	f := WatchedFleet(t, c, 60, 30, 15)
	for _, node := range c.Nodes {
		node.Stop(t)
		network.Move(t, node)
		require.NoError(t, node.Start())
		f.Complete(t, 20*time.Second, c.Nodes...)
	}
	f.Unharmed(t)
	for _, node := range c.Nodes {
		node.Kill(t)
		network.Move(t, node)
	}
	w.Stop()
	c.StartAll(t)
	c.Check(t, f, w.All...)
}

// A node that runs out of disk space refuses persistent data; nothing else changes while it can follow the leader.
func TestFault_FullDisk(t *testing.T) {
	Long(t)
	t.Parallel()
	disk := SmallDisk(t, 96)
	c := StartCluster(t, 3)
	full := c.Join(t, WithDataDir(filepath.Join(disk, "data")))
	c.AwaitVoters(t, "n1", "n2", "n3", "n4")
	w := c.StartWriters(t)
	f := WatchedFleet(t, c, 60, 30, 15)

	filler := FillDiskAlmost(t, disk)
	require.Eventually(t, func() bool {
		s := StateOf(t, full, "")
		return s.ReadOnly != ""
	}, 60*time.Second, 100*time.Millisecond, "the node does not say that its disk is full")
	t.Logf("n4 says: %s", StateOf(t, full, "").ReadOnly)
	require.Eventually(t, func() bool {
		return keep(c.Nodes[0], 1) == nil
	}, 10*time.Second, 20*time.Millisecond, "the others go on")
	f.Publish("full", 9, full)
	f.Complete(t, 10*time.Second, c.Nodes...)
	require.True(t, full.Ready())

	require.NoError(t, os.Remove(filler))
	require.Eventually(t, func() bool { return StateOf(t, full, "").ReadOnly == "" }, 60*time.Second, 100*time.Millisecond)
	w.Stop()
	c.Check(t, f, w.All...)
	f.Unharmed(t)
}

// The clock of one node of four is an hour off.
func TestFault_ClockAnHourOff(t *testing.T) {
	OnlyAtFullSize(t) // the build takes minutes
	program := SkewedBuild(t)
	t.Parallel()
	for name, offset := range map[string]time.Duration{"ahead": time.Hour, "behind": -time.Hour} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := StartCluster(t, 3)
			skewed := c.Join(t, WithProgram(program), WithEnv(SkewEnv+"="+strconv.Itoa(int(offset.Seconds()))))
			r, err := skewed.TryRaw(http.MethodGet, "/livez", "", "")
			require.NoError(t, err)
			date, err := http.ParseTime(r.Header.Get("Date"))
			require.NoError(t, err)
			require.WithinDuration(t, time.Now().Add(offset), date, time.Minute, "the node's clock is not off")
			w := c.StartWriters(t)
			f := WatchedFleet(t, c, 80, 40, 16)
			f.Leave("grpc-0", 5)
			f.Publish("skewed", 12, c.Nodes...)
			f.Complete(t, 10*time.Second, c.Nodes...)
			skewed.Kill(t)
			f.Holds(t, 35*time.Second, c.Nodes[:3]...) // longer than the grace
			require.NoError(t, skewed.Start())
			w.Stop()
			c.Check(t, f, w.All...)
			f.Unharmed(t)
		})
	}
}
