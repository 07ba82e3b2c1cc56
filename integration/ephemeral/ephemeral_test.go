package ephemeral

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

func TestEphemeral_WrittenOnOneReadOnAll(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		for n := range 60 {
			at := c.Nodes[n%3]
			address := Params{"serviceName": "all", "ip": fmt.Sprintf("10.0.0.%d", n), "port": "80"}
			r := at.Do(t, http.MethodPost, "/nacos/v1/ns/instance", address)
			require.Equal(t, "ok", r.Body)
			_, ok := List(t, at, Params{"serviceName": "all"}).Host(fmt.Sprintf("10.0.0.%d:80", n))
			require.True(t, ok, "the node that took the registration does not show it")
			if n%2 == 1 { // a client may go to another node with its next request
				r = c.Nodes[(n+1)%3].Do(t, http.MethodDelete, "/nacos/v1/ns/instance", address)
				require.Equal(t, "ok", r.Body)
			}
		}
		for _, node := range c.Nodes {
			Eventually(t, Secs(2), func() error {
				if info := List(t, node, Params{"serviceName": "all"}); len(info.Hosts) != 30 {
					return fmt.Errorf("%s lists %d, not 30: %v", node.Name, len(info.Hosts), info.Addrs())
				}
				return nil
			})
		}
	})
}

// SDKs ignore a list that is not newer than the one that they have, even if it comes from another
// node.
func TestEphemeral_ListOfTheNextNodeCounts(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		s := NewService(t)
		provider := Connect(t, c.Nodes[0].GRPCAddr())
		provider.Register(t, s, Instance("10.0.0.1", 80)).OK(t)
		last := int64(0)
		for range 2 { // at the second visit, each node has computed its list before
			for _, node := range c.Nodes {
				Eventually(t, Secs(10), func() error { // an SDK closes a connection before it makes the next
					conn := Connect(t, node.GRPCAddr())
					defer conn.Close()
					info := conn.Subscribe(t, s, "")
					if len(info.Hosts) != 1 {
						return fmt.Errorf("%s lists %v", node.Name, info.Addrs())
					}
					require.Greater(t, info.LastRefTime, last, node.Name)
					last = info.LastRefTime
					return nil
				})
			}
		}
	})
}

func TestEphemeral_KilledNodeIsNotSeen(t *testing.T) {
	t.Parallel()
	// All clients are at one node, and take longer to come back than a client that is asked to
	// move may take.
	c := StartCluster(t, 3, WithArgs("--move-rate", "0"))
	f := StartFleet(t, c.Nodes)
	f.Redo = 15 * time.Second // some are back long after the node is known to be dead
	services := FleetServices(f, 300, 90, c.Nodes[0])
	f.Complete(t, 20*time.Second, c.Nodes...)
	f.Subscribe(100, services, c.Nodes[1:]...)
	f.Watched(t, 100*len(services))
	c.Nodes[0].Kill(t)
	f.Holds(t, 40*time.Second, c.Nodes[1:]...) // longer than the grace
	f.Unharmed(t)
}

func TestEphemeral_PausedNodeIsNotSeen(t *testing.T) {
	Long(t)
	t.Parallel()
	c := StartCluster(t, 3)
	f := StartFleet(t, c.Nodes)
	services := FleetServices(f, 300, 90, c.Nodes...)
	f.Complete(t, 20*time.Second, c.Nodes...)
	f.Subscribe(100, services, c.Nodes...)
	f.Watched(t, 100*len(services))
	c.Nodes[0].Pause(t)
	f.Holds(t, 30*time.Second, c.Nodes[1:]...)
	c.Nodes[0].Resume(t)
	f.Complete(t, 10*time.Second, c.Nodes...)
	f.Holds(t, 40*time.Second, c.Nodes...)
	f.Unharmed(t)
}

func TestEphemeral_RollingRestartIsNotSeen(t *testing.T) {
	Long(t)
	t.Parallel()
	c := StartCluster(t, 3)
	f := StartFleet(t, c.Nodes)
	services := FleetServices(f, 300, 90, c.Nodes...)
	f.Complete(t, 20*time.Second, c.Nodes...)
	f.Subscribe(100, services, c.Nodes...)
	f.Watched(t, 100*len(services))
	for _, node := range c.Nodes {
		node.Restart(t)
		f.Complete(t, 10*time.Second, c.Nodes...)
	}
	f.Holds(t, 40*time.Second, c.Nodes...)
	f.Unharmed(t)
}

func TestEphemeral_PartitionHeals(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		network := StartNetwork(t)
		c := StartCluster(t, 3, network.On())
		f := StartFleet(t, c.Nodes)
		services := FleetServices(f, 60, 60, c.Nodes...)
		f.Complete(t, 20*time.Second, c.Nodes...)
		f.Subscribe(30, services, c.Nodes...)
		f.Watched(t, 30*len(services))

		network.Isolate(t, c.Nodes[0], c.Nodes...)
		// Both sides take registrations and deregistrations.
		both := []*Node{c.Nodes[0], c.Nodes[1]}
		for k, node := range both {
			f.Publish(fmt.Sprintf("cut-%d", k), 20, node)
		}
		f.Leave(services[0], 5)
		f.Holds(t, 60*time.Second) // nothing is asked of the lists: the sides differ
		network.Heal(t)
		f.Complete(t, 10*time.Second, c.Nodes...)
		f.Holds(t, 40*time.Second, c.Nodes...)
		f.Unharmed(t)
	})
}

func TestEphemeral_WhatDiesWithItsNodeGoes(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		const grace = 5 * time.Second
		c := StartCluster(t, 3, WithArgs("--grace", grace.String()))
		f := StartFleet(t, c.Nodes)
		f.Publish("stays", 20, c.Nodes[0], c.Nodes[1])
		f.Complete(t, 20*time.Second, c.Nodes...)
		f.Publish("goes", 40, c.Nodes[0])
		f.Complete(t, 20*time.Second, c.Nodes...)
		c.Nodes[0].Kill(t)
		f.Die("goes", 40)
		began := time.Now()
		f.Complete(t, 60*time.Second, c.Nodes[1:]...)
		t.Logf("gone everywhere %v after the death of the node; the grace is %v", time.Since(began), grace)
		require.Greater(t, time.Since(began), grace)
		f.Unharmed(t)
	})
}

// The grace period of 45 s is for gRPC clients. HTTP clients that died with a node must not get it.
func TestEphemeral_DeadHTTPClientsOfAStoppedNodeExpire(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]func(*testing.T, *Cluster) []*Node{
		"killed":    func(t *testing.T, c *Cluster) []*Node { t.Helper(); c.Nodes[0].Kill(t); return c.Nodes[1:] },
		"restarted": func(t *testing.T, c *Cluster) []*Node { t.Helper(); c.Nodes[0].Restart(t); return c.Nodes },
	} {
		t.Run(name, func(t *testing.T) {
			Simulate(t, func(t *testing.T) {
				const count = 30
				c := StartCluster(t, 3)
				s := NewService(t)
				await := func(want int, nodes []*Node) {
					Eventually(t, 40*time.Second, func() error {
						for _, n := range nodes {
							if found := len(List(t, n, s.Params()).Hosts); found != want {
								return fmt.Errorf("%s lists %d instances, want %d", n.Addr(), found, want)
							}
						}
						return nil
					})
				}
				for port := range count {
					Register(t, c.Nodes[port%3], s.At("127.0.0.1", 1+port))
				}
				await(count, c.Nodes)
				await(0, fault(t, c))
			})
		})
	}
}

func TestEphemeral_RestartOfASingleNodeIsNotSeen(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		f := StartFleet(t, []*Node{n})
		services := FleetServices(f, 99, 99, n)
		f.Complete(t, 20*time.Second, n)
		f.Subscribe(10, services, n)
		f.Watched(t, 10*len(services))
		dead := NewService(t)
		client := Connect(t, n.GRPCAddr(), Silent())
		client.Register(t, dead, Instance("10.0.0.1", 80)).OK(t)
		n.Stop(t)
		client.Close()
		n.Restart(t)
		restarted := time.Now()
		RequireHosts(t, n, dead, "10.0.0.1:80")
		f.Holds(t, 45*time.Second, n) // longer than the grace period
		RequireHosts(t, n, dead)
		require.Empty(t, f.Removals)
		t.Logf("%v after the restart", time.Since(restarted))
	})
}

// After a crash without a journal, clients keep the lists that they have, until the others had time to return.
func TestEphemeral_CrashOfASingleNodeShortensNoList(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		var addresses []string
		provide := func(from, to int) {
			for k := from; k < to; k++ {
				Register(t, n, s.At(fmt.Sprintf("10.0.0.%d", k), 80))
			}
		}
		for k := range 10 {
			addresses = append(addresses, fmt.Sprintf("10.0.0.%d:80", k))
		}
		provide(0, 10)
		KillWithoutJournal(t, n)
		require.NoError(t, n.Launch())
		require.Eventually(t, n.Ready, 20*time.Second, 10*time.Millisecond)
		provide(0, 5)

		c := Connect(t, n.GRPCAddr())
		r := c.Call(t, "SubscribeServiceRequest", s.Fields().With(Fields{"clusters": "", "subscribe": true})).Refused(t, 300)
		require.Equal(t, "SubscribeServiceResponse", r.Type, "the Go SDK stops to subscribe after another type")
		require.NotNil(t, r.ServiceInfo, "the Rust SDK cannot read an answer without it")
		require.Zero(t, r.ServiceInfo.LastRefTime, "SDKs must ignore the list")
		c.Call(t, "ServiceQueryRequest",
			s.Fields().With(Fields{"cluster": "", "healthyOnly": false, "udpPort": 0})).Refused(t, 300)
		for _, path := range []string{V1List, V2List} {
			answer := n.Do(t, http.MethodGet, path, s.Params())
			require.Equal(t, http.StatusServiceUnavailable, answer.Status, answer.Body)
			require.Contains(t, answer.Body, "server is STARTING")
		}
		provide(5, 10)
		require.ElementsMatch(t, addresses, c.NextPush(t, 20*time.Second).Addrs(), "the first push is complete")
		RequireHosts(t, n, s, addresses...)
	})
}

func TestEphemeral_SilentClientGoesEverywhere(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		s := NewService(t)
		client := Connect(t, c.Nodes[0].GRPCAddr(), Silent())
		client.Register(t, s, Instance("10.0.0.1", 80)).OK(t)
		for _, node := range c.Nodes {
			Eventually(t, Soon, HostsAre(t, node, s, "10.0.0.1:80"))
		}
		began := time.Now()
		for _, node := range c.Nodes {
			Eventually(t, Secs(45), HostsAre(t, node, s))
		}
		t.Logf("gone everywhere after %v", time.Since(began))
	})
}

func TestEphemeral_SubscribersOfAllNodesAreListed(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		s := NewService(t)
		for k, node := range c.Nodes {
			Connect(t, node.GRPCAddr(), WithClientIP(fmt.Sprintf("10.0.0.%d", k+1))).Subscribe(t, s, "")
		}
		listed := func(node *Node, more Params) (addresses []string) {
			var list struct {
				Count       int
				Subscribers []struct{ IP string }
			}
			node.Do(t, http.MethodGet, "/nacos/v1/ns/service/subscribers", s.Params().With(more)).JSON(t, &list)
			require.Len(t, list.Subscribers, list.Count)
			for _, x := range list.Subscribers {
				addresses = append(addresses, x.IP)
			}
			return addresses
		}
		for k, node := range c.Nodes {
			require.Equal(t, []string{"10.0.0.1", "10.0.0.2", "10.0.0.3"}, listed(node, nil))
			require.Equal(t, []string{fmt.Sprintf("10.0.0.%d", k+1)}, listed(node, Params{"aggregation": "false"}))
		}
		c.Nodes[2].Kill(t) // nodes that do not answer are omitted
		require.Equal(t, []string{"10.0.0.1", "10.0.0.2"}, listed(c.Nodes[0], nil))
	})
}
