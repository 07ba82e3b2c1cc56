package ephemeral

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// Ephemeral data on several nodes. The simulator of package distro and the tests of the timers
// cover a jump of the wall clock.

func TestReplication_BeatsSprayedOverThreeNodes(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		s := NewService(t)
		instance := s.Params().With(Params{
			"ip": "10.0.0.1", "port": "8080",
			"metadata": `{"preserved.heart.beat.interval":"1000","preserved.heart.beat.timeout":"3000","preserved.ip.delete.timeout":"6000"}`,
		})
		require.Equal(t, "ok", c.Nodes[0].Do(t, http.MethodPost, "/nacos/v1/ns/instance", instance).Body)
		for _, node := range c.Nodes {
			Eventually(t, Soon, HostsAre(t, node, s, "10.0.0.1:8080"))
		}
		sub := Subscriber(t, c.Nodes[1], s, "")
		var wg sync.WaitGroup
		wg.Go(func() { sub.Quiet(t, Secs(30)) })
		for k := range 30 {
			r := c.Nodes[k%3].Do(t, http.MethodPut, "/nacos/v1/ns/instance/beat", s.Params().With(Params{"ip": "10.0.0.1", "port": "8080"}))
			require.Contains(t, r.Body, "10200")
			for _, node := range c.Nodes {
				h, ok := List(t, node, s.Params()).Host("10.0.0.1:8080")
				require.True(t, ok, "absent at second %d", k)
				require.True(t, h.Healthy, "unhealthy at second %d", k)
			}
			Pause(t, Secs(1))
		}
		wg.Wait()
		// Without heartbeats it expires on every node.
		for _, node := range c.Nodes {
			Eventually(t, Secs(10), HostsAre(t, node, s))
		}
	})
}

func TestReplication_ClientDiedWhileAllServersWereDown(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		s := NewService(t)
		instance := s.Params().With(Params{"ip": "10.0.0.1", "port": "8080", "metadata": `{"preserved.heart.beat.interval":"1000","preserved.heart.beat.timeout":"2000","preserved.ip.delete.timeout":"4000"}`})
		require.Equal(t, "ok", c.Nodes[0].Do(t, http.MethodPost, "/nacos/v1/ns/instance", instance).Body)
		for _, node := range c.Nodes {
			node.Stop(t)
		}
		c.StartAll(t)
		for _, node := range c.Nodes {
			Eventually(t, Secs(45), HostsAre(t, node, s)) // after the grace period
		}
	})
}

func TestReplication_DeadPeerDelaysNobody(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		c.Nodes[2].Kill(t)
		client := Connect(t, c.Nodes[0].GRPCAddr())
		name := NewService(t).Name
		for k := range 2000 {
			client.Register(t, Service{Name: fmt.Sprintf("%s-%d", name, k)}, Instance("10.0.0.1", 8080)).OK(t)
			if k%100 == 0 {
				Eventually(t, Secs(1), HostsAre(t, c.Nodes[1], Service{Name: fmt.Sprintf("%s-%d", name, k)}, "10.0.0.1:8080"))
			}
		}
		require.NoError(t, c.Nodes[2].Start())
		for k := range 2000 {
			Eventually(t, Secs(10), HostsAre(t, c.Nodes[2], Service{Name: fmt.Sprintf("%s-%d", name, k)}, "10.0.0.1:8080"))
		}
	})
}

func TestReplication_FullRestart(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		f := StartFleet(t, c.Nodes)
		f.PublishAll([]string{"a", "b", "c", "d", "e"}, 200, c.Nodes...)
		f.Complete(t, Secs(20), c.Nodes...)
		for _, node := range c.Nodes {
			KillWithoutJournal(t, node)
		}
		c.StartAll(t)
		f.Complete(t, Secs(20), c.Nodes...)
		f.Holds(t, Secs(40), c.Nodes...) // data of former runs has no effect
	})
}

func TestReplication_SameNameOtherAddress(t *testing.T) {
	t.Parallel()
	network := StartNetwork(t)
	c := StartCluster(t, 3, network.On())
	all := []string{"n1", "n2", "n3"}
	knows := func(at string) func() error {
		return func() error {
			for _, node := range c.Nodes {
				if alive := node.Alive(); !slices.Equal(alive, all) {
					return fmt.Errorf("%s sees %v", node.Addr(), alive)
				}
				r := node.Do(t, http.MethodGet, "/rollcall/v1/nodes", nil)
				if n := strings.Count(r.Body, `"address":"`+at+":"); n != 1 {
					return fmt.Errorf("%s has the address %d times: %s", node.Addr(), n, r.Body)
				}
			}
			return nil
		}
	}
	third := c.Nodes[2]
	third.Stop(t)
	network.Move(t, third)
	require.NoError(t, third.Start())
	Eventually(t, Secs(5), knows(third.Host))
	third.Kill(t)
	network.Move(t, third)
	require.NoError(t, third.Start())
	Eventually(t, Secs(15), knows(third.Host))
}

func TestReplication_LostMessagesExpireNobody(t *testing.T) {
	t.Parallel()
	network := StartNetwork(t)
	c := StartCluster(t, 3, network.On())
	s := NewService(t)
	at := Params{"ip": "10.0.0.1", "port": "8080"}
	for _, a := range c.Nodes {
		for _, b := range c.Nodes {
			if a != b {
				network.Lose(t, a, b, 0.2)
			}
		}
	}
	require.Equal(t, "ok", c.Nodes[0].Do(t, http.MethodPost, "/nacos/v1/ns/instance", s.Params().With(at)).Body)
	for _, node := range c.Nodes {
		Eventually(t, Secs(10), HostsAre(t, node, s, "10.0.0.1:8080"))
	}
	for range 10 { // twice the time of deletion
		require.Contains(t, c.Nodes[0].Do(t, http.MethodPut, "/nacos/v1/ns/instance/beat", s.Params().With(at)).Body, "10200")
		for _, node := range c.Nodes {
			require.NoError(t, HostsAre(t, node, s, "10.0.0.1:8080")())
		}
		Pause(t, Secs(5))
	}
}

func TestReplication_MemberMarkedDown(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		sees := func(want ...string) func() error {
			return func() error {
				if alive := c.Nodes[0].Alive(); !slices.Equal(alive, want) {
					return fmt.Errorf("alive: %v, want %v", alive, want)
				}
				return nil
			}
		}
		require.NoError(t, sees("n1", "n2", "n3")())
		c.Nodes[2].Kill(t)
		Eventually(t, Secs(10), sees("n1", "n2"))
		require.NoError(t, c.Nodes[2].Start())
		Eventually(t, Secs(5), sees("n1", "n2", "n3"))
	})
}

func TestReplication_Growing(t *testing.T) {
	Long(t)
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		f := StartFleet(t, c.Nodes)
		services := FleetServices(f, 30, 60, c.Nodes...)
		f.Complete(t, Secs(20), c.Nodes...)
		f.Subscribe(20, services, c.Nodes...)
		f.Watched(t, 20*len(services))
		fourth := c.Add(t)
		require.Empty(t, f.Wrong([]*Node{fourth}), "it is ready and does not have everything")
		for _, node := range c.Nodes {
			Eventually(t, Secs(5), func() error {
				if alive := node.Alive(); len(alive) != 4 {
					return fmt.Errorf("alive: %v", alive)
				}
				return nil
			})
		}
		f.Holds(t, Secs(35), c.Nodes...) // new owners do not expire clients
		f.Unharmed(t)
	})
}

// large registers instances in batches and returns how many it has registered.
func large(t *testing.T, node *Node, services, each int, metadata string) int {
	t.Helper()
	for k := range services {
		batch := make([]Fields, each)
		for n := range batch {
			batch[n] = Instance(fmt.Sprintf("10.%d.%d.%d", k, n>>8, n&255), 80, Fields{"metadata": Fields{"text": metadata}})
		}
		Connect(t, node.GRPCAddr()).Batch(t, Service{Name: "large-" + strconv.Itoa(k)}, batch...).OK(t)
	}
	return services * each
}

func TestReplication_MoreThanAMessageHolds(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		Within(t, Secs(20), func() time.Duration {
			c := StartCluster(t, 3)
			c.Nodes[2].Stop(t)
			total := large(t, c.Nodes[0], 40, 1000, strings.Repeat("x", 500))
			began := time.Now()
			require.NoError(t, c.Nodes[2].Start())
			took := time.Since(began)
			t.Logf("ready with %d instances after %v", total, took)
			for k := range 40 {
				require.Len(t, List(t, c.Nodes[2], Params{"serviceName": "large-" + strconv.Itoa(k)}).Hosts, 1000)
			}
			return took
		})
	})
}

func TestReplication_RegistrationStorm(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		f := StartFleet(t, c.Nodes)
		f.Beat("storm", 1000)
		f.Complete(t, Secs(30), c.Nodes...)
		f.Holds(t, Secs(40), c.Nodes...)
		f.Unharmed(t)
	})
}
