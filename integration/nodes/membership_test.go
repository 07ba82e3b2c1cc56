package nodes

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	. "rollcall/integration"
	"rollcall/internal/problem/problemtest"
)

func TestLife_DrainedNodeHasNoClients(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3, WithOwnAddresses())
		f := StartFleet(t, c.Nodes)
		services := FleetServices(f, 150, 60, c.Nodes...)
		f.Complete(t, 20*time.Second, c.Nodes...)
		f.Subscribe(30, services, c.Nodes...)
		f.Watched(t, 30*len(services))
		drained := c.Nodes[0]
		require.Positive(t, drained.Connections(t))

		drained.RequireTool(t, "node", "drain", "--wait=0")
		require.False(t, drained.Ready(), "a load balancer must send nobody there")
		require.Eventually(t, func() bool { return drained.Connections(t) == 0 }, 20*time.Second, 50*time.Millisecond)
		f.Complete(t, 10*time.Second, c.Nodes...)
		r := drained.Query(t, http.MethodPost, "/nacos/v1/ns/instance", Params{"serviceName": "late", "ip": "10.0.0.1", "port": "80"})
		require.Equal(t, http.StatusOK, r.Status, "who comes all the same is served: %s", r.Body)

		drained.RequireTool(t, "node", "undrain")
		require.True(t, drained.Ready())
		require.Eventually(t, func() bool {
			return drained.Connections(t) >= 50
		}, 30*time.Second, 100*time.Millisecond, "clients come back: its share is 60")
		c.Check(t, f)
		f.Unharmed(t)
	})
}

// A client that moved to another node and deregisters there disappears at once, though its
// first node is still shutting down.
func TestLife_WhoMovedIsGoneWhenItSaysSo(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 2, WithOwnAddresses()) // a target needs an IP address of its own
		old, err := TryConnect(c.Nodes[0].GRPCAddr())
		require.NoError(t, err)
		defer old.Close()
		r, err := old.TryRegister(Service{Name: "moves"}, Instance("10.0.0.1", 80))
		require.NoError(t, err)
		require.Zero(t, r.ErrorCode)
		c.Nodes[0].RequireTool(t, "node", "drain", "--wait=0")
		m := old.NextExceptDetection(t, time.Minute)
		require.Equal(t, "ConnectResetRequest", m.Type)
		require.Contains(t, string(m.Body), fmt.Sprintf(`"serverPort":"%d"`, c.Nodes[1].HTTPPort()))

		to, err := TryConnect(c.Nodes[1].GRPCAddr())
		require.NoError(t, err)
		defer to.Close()
		old.Close()
		for _, node := range c.Nodes { // the client may take its time
			Always(t, time.Second, HostsAre(t, node, Service{Name: "moves"}, "10.0.0.1:80"))
		}
		r, err = to.TryRegister(Service{Name: "moves"}, Instance("10.0.0.1", 80))
		require.NoError(t, err)
		require.Zero(t, r.ErrorCode)
		Always(t, 500*time.Millisecond, HostsAre(t, c.Nodes[0], Service{Name: "moves"}, "10.0.0.1:80"))
		r, err = to.TryCall("InstanceRequest",
			Service{Name: "moves"}.Fields().With(Fields{"type": "deregisterInstance", "instance": Instance("10.0.0.1", 80)}))
		require.NoError(t, err)
		require.Zero(t, r.ErrorCode)
		for _, node := range c.Nodes {
			Eventually(t, 3*time.Second, HostsAre(t, node, Service{Name: "moves"}))
		}
	})
}

func TestLife_LeavesForGoodAndComesBack(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		w := c.StartWriters(t)
		c.AwaitVoters(t, "n1", "n2", "n3")
		leaver := c.AwaitLeader(t) // the hardest one
		name := c.Name(leaver)
		leaver.RequireTool(t, "node", "leave")
		require.Eventually(t, func() bool { return !leaver.Running() }, 20*time.Second, 20*time.Millisecond)
		require.Zero(t, leaver.ExitCode(t))
		rest := slices.DeleteFunc([]string{"n1", "n2", "n3"}, func(n string) bool { return n == name })
		c.AwaitVoters(t, rest...)
		require.NoError(t, leaver.Start())
		c.AwaitVoters(t, "n1", "n2", "n3")
		w.Stop()
		c.Check(t, nil, w.All...)
	})
}

func TestLife_LeaveOnStop(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3, WithArgs("--leave-on-stop"))
		c.AwaitVoters(t, "n1", "n2", "n3")
		c.Nodes[2].Stop(t)
		c.AwaitVoters(t, "n1", "n2")
	})
}

// A node refuses to leave when the remaining nodes would have no majority.
func TestLife_RefusesToLeaveWithoutAMajority(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		c.AwaitVoters(t, "n1", "n2", "n3")
		c.Nodes[2].Kill(t)
		require.Eventually(t, func() bool {
			states, err := c.Nodes[0].States()
			return err == nil && slices.ContainsFunc(states, func(s NodeState) bool { return s.Name == "n3" && !s.Alive })
		}, 20*time.Second, 50*time.Millisecond)
		_, stderr, code := c.Nodes[0].Tool(t, "node", "leave")
		require.NotZero(t, code)
		require.Contains(t, stderr, "1 of 2 voters are alive")
		require.True(t, c.Nodes[0].Running())
	})
}

func TestLife_GrowsToFiveAndShrinks(t *testing.T) {
	Long(t)
	Simulate(t, func(t *testing.T) {
		addresses := WithOwnAddresses() // so that rebalancing can name its targets
		c := StartCluster(t, 3, addresses)
		w := c.StartWriters(t)
		f := StartFleet(t, slices.Clone(c.Nodes))
		services := FleetServices(f, 150, 30, c.Nodes...)
		f.Complete(t, 20*time.Second, c.Nodes...)
		f.Subscribe(15, services, c.Nodes...)
		f.Watched(t, 15*len(services))

		c.Join(t, addresses)
		c.Join(t, addresses)
		f.Knows(c.Nodes...)
		c.AwaitVoters(t, "n1", "n2", "n3", "n4", "n5")
		for _, node := range c.Nodes[3:] {
			require.Eventually(t, func() bool {
				return node.Connections(t) >= 20
			}, 40*time.Second, 100*time.Millisecond, "clients come to the new node")
		}
		f.Complete(t, 20*time.Second, c.Nodes...)

		for _, node := range slices.Backward(c.Nodes[3:]) {
			node.RequireTool(t, "node", "leave")
			require.Eventually(t, func() bool { return !node.Running() }, 20*time.Second, 20*time.Millisecond)
		}
		c.AwaitVoters(t, "n1", "n2", "n3")
		w.Stop()
		c.Check(t, f, w.All...)
		f.Unharmed(t)
	})
}

// A dead machine is replaced by another one with an empty disk, the same name and
// another address.
func TestLife_ReplacedUnderItsName(t *testing.T) {
	Long(t)
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		w := c.StartWriters(t)
		f := StartFleet(t, c.Nodes)
		services := FleetServices(f, 60, 30, c.Nodes...)
		f.Complete(t, 20*time.Second, c.Nodes...)
		f.Subscribe(15, services, c.Nodes...)
		f.Watched(t, 15*len(services))
		dead := c.Nodes[1]
		dead.Kill(t)
		require.NoError(t, os.RemoveAll(dead.DataDir()))
		port, err := FreePort()
		require.NoError(t, err)
		dead.Port = port
		WithDataDir(filepath.Join(t.TempDir(), "anew"))(dead)
		require.NoError(t, dead.Start())
		c.AwaitVoters(t, "n1", "n2", "n3")
		w.Stop()
		c.Check(t, f, w.All...)
		f.Unharmed(t)
	})
}

// All nodes are replaced by empty ones. Each replacement starts as soon as the last one is
// ready.
func TestLife_AllReplacedOneAfterAnother(t *testing.T) {
	Long(t)
	t.Parallel()
	c := StartCluster(t, 3)
	w := c.StartWriters(t)
	f := WatchedFleet(t, c, 60, 30, 15)
	for range 2 {
		for _, node := range c.Nodes {
			node.Kill(t)
			require.NoError(t, os.RemoveAll(node.DataDir()))
			began := time.Now()
			require.NoError(t, node.Start())
			t.Logf("%s was ready after %v", node.Name, time.Since(began))
		}
	}
	f.Holds(t, 2*time.Second)
	w.Stop()
	c.Check(t, f, w.All...)
	f.Unharmed(t)
}

func TestLife_FullStopAndStart(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		w := c.StartWriters(t)
		f := StartFleet(t, c.Nodes)
		FleetServices(f, 60, 30, c.Nodes...)
		f.Complete(t, 20*time.Second, c.Nodes...)
		w.Stop()
		Within(t, 10*time.Second, func() time.Duration {
			took := c.StopAll(t)
			began := time.Now()
			c.StartAll(t)
			t.Logf("stopped in %v, ready again after %v", took, time.Since(began))
			return took
		})
		c.Check(t, f, w.All...)
	})
}

// Two of four nodes leave at the same moment, then two of three. The leader is one of them.
func TestLife_TwoLeaveAtOnce(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		rounds := 1
		if FullSize() {
			rounds = 50
		}
		c := StartCluster(t, 4)
		for range rounds {
			for range 2 {
				c.AwaitVoters(t, namesOf(c.Running())...)
				leavers := []*Node{c.AwaitLeader(t), c.Followers(t)[0]}
				var calls sync.WaitGroup
				for _, node := range leavers {
					calls.Go(func() {
						if _, stderr, code := node.Tool(t, "node", "leave"); code != 0 {
							t.Error(stderr)
						}
					})
				}
				calls.Wait()
				for _, node := range leavers {
					require.Eventually(t, func() bool { return !node.Running() }, 70*time.Second, 20*time.Millisecond)
					require.Zero(t, node.ExitCode(t))
				}
				c.AwaitVoters(t, namesOf(c.Running())...)
				Register(t, c.Running()[0], Persistent(Service{Name: "kept"}.At("10.0.0.1", 80)))
				require.NoError(t, leavers[0].Start())
			}
			c.StartAll(t)
		}
	})
}

func namesOf(nodes []*Node) []string {
	var names []string
	for _, node := range nodes {
		names = append(names, node.Name)
	}
	return names
}

// A node is stopped and another one takes its place. The cluster can lose one more node.
func TestLife_StoppedNodeIsReplaced(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		c.Nodes[2].Stop(t)
		c.Join(t)
		c.AwaitVoters(t, "n1", "n2", "n4")
		problemtest.Await(t, c.Nodes[0].Status(t), api.ProblemNodeRemoved)
		c.Nodes[0].RequireTool(t, "node", "remove", "n3")
		problemtest.AwaitEnd(t, c.Nodes[0].Status(t), api.ProblemNodeRemoved)
		c.Nodes[0].Kill(t)
		for _, node := range c.Running() {
			Eventually(t, Secs(20), func() error {
				r, err := node.TryRaw(http.MethodPost, V1Instance, "", "serviceName=kept&ip=10.0.0.1&port=80&ephemeral=false")
				if err == nil && r.Status != http.StatusOK {
					err = fmt.Errorf("%s says %d %s", node.Name, r.Status, r.Body)
				}
				return err
			})
		}
	})
}

func TestLife_DrainNamesTheClientsThatStay(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartCluster(t, 3).Nodes[0]
		for k := range 4 { // these are not moved in their first 45 s
			labels := Fields{"module": "naming", "AppName": fmt.Sprint("shop", k)}
			conn := Connect(t, n.GRPCAddr(), WithSetup(Fields{"clientVersion": "Nacos-Python-Client:v3.2.0", "labels": labels}))
			conn.Subscribe(t, NewService(t), "")
		}
		_, stderr, code := n.Tool(t, "node", "drain", "--wait=10s")
		require.Equal(t, 1, code)
		require.Regexp(t, `shop. at 127.0.0.1 \(Nacos-Python-Client:v3.2.0\) and 1 more`, stderr)
		n.RequireTool(t, "node", "drain", "--wait")
	})
}

func TestLife_StoppingNodeAcceptsNoNewClient(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartCluster(t, 3).Nodes[0]
		Pause(t, Soon)                   // until it knows that the others take clients
		slow := Connect(t, n.GRPCAddr()) // it ignores the request to move
		n.Signal(t, syscall.SIGTERM)
		Pause(t, time.Second)
		slow.Call(t, "HealthCheckRequest", Fields{}).OK(t)
		_, err := TryConnect(n.GRPCAddr())
		require.ErrorContains(t, err, "connection refused")
	})
}
