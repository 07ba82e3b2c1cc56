package integration

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// The tests in lifecycle_*_test.go each replay one sequence of faults. Package lifecycle combines faults at random.

const (
	stageIP   = "127.0.1.1"
	stagePort = 9000
)

// stage is a cluster of three nodes with one service, whose instances differ in their ports.
type stage struct {
	*Cluster
	t          *testing.T
	n1, n2, n3 *Node
	service    Service
	network    *Network // nil: the nodes are on loopback
}

func startStage(t *testing.T, options ...Option) *stage {
	t.Helper()
	c := StartCluster(t, 3, options...)
	return &stage{Cluster: c, t: t, n1: c.Nodes[0], n2: c.Nodes[1], n3: c.Nodes[2], service: newService(t)}
}

// simulateStage runs a simulated test whose nodes can be partitioned.
func simulateStage(t *testing.T, test func(*testing.T, *stage), options ...Option) {
	t.Helper()
	Simulate(t, func(t *testing.T) {
		network := StartNetwork(t)
		s := startStage(t, append(options, network.On())...)
		s.network = network
		test(t, s)
	})
}

func (s *stage) leaderAndFollower() (leader, follower *Node) {
	s.t.Helper()
	if leader = s.await(s.t); leader == s.n1 {
		return leader, s.n2
	}
	return leader, s.n1
}

func portRange(first, count int) []int {
	ports := make([]int, count)
	for k := range ports {
		ports[k] = first + k
	}
	return ports
}

// connect opens the connection of a Go SDK, which gets no special grace periods.
func (s *stage) connect(n *Node) *Conn {
	s.t.Helper()
	return Connect(s.t, n.GRPCAddr(), WithSetup(Fields{"clientVersion": "Nacos-Go-Client:v2.3.2"}))
}

// publish registers on a new connection. The metadata names the node.
func (s *stage) publish(n *Node, port int) *Conn {
	s.t.Helper()
	conn := s.connect(n)
	conn.Register(s.t, s.service, Instance(stageIP, port, Fields{"metadata": Fields{"at": n.name}})).OK(s.t)
	return conn
}

// withdraw deregisters, and closes the connection.
func (s *stage) withdraw(conn *Conn, port int) {
	s.t.Helper()
	conn.Deregister(s.t, s.service, Instance(stageIP, port)).OK(s.t)
	conn.Close()
}

// lasting returns the parameters of an HTTP instance that needs no heartbeat during a test.
func (s *stage) lasting(port int) Params {
	s.t.Helper()
	return s.service.at(stageIP, port).With(Params{"metadata": beatTimes(s.t, secs(5), time.Hour, time.Hour)})
}

// write makes an HTTP request about an instance, and closes its connection after the timeout.
func (s *stage) write(n *Node, method string, p Params, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(s.t.Context(), timeout)
	defer cancel()
	r, err := n.TryRaw(method, v1Instance, p.encode(), "", func(r *http.Request) { *r = *r.WithContext(ctx) })
	if err == nil && r.Status != http.StatusOK {
		return fmt.Errorf("%s at %s: status %d: %s", method, n.name, r.Status, r.Body)
	}
	return err
}

// writeAll makes HTTP requests about a lasting instance, each after the previous one is acknowledged.
func (s *stage) writeAll(n *Node, port int, methods ...string) error {
	for _, method := range methods {
		if err := s.write(n, method, s.lasting(port), time.Minute); err != nil {
			return err
		}
	}
	return nil
}

// each calls a function for all ports at once.
func (s *stage) each(ports []int, do func(port int) error) {
	s.t.Helper()
	errs := make([]error, len(ports))
	var wg sync.WaitGroup
	for k, port := range ports {
		wg.Go(func() { errs[k] = do(port) })
	}
	wg.Wait()
	for _, err := range errs {
		require.NoError(s.t, err)
	}
}

// lists is a condition: each of the nodes lists exactly these ports.
func (s *stage) lists(nodes []*Node, ports ...int) func() error {
	want := slices.Sorted(slices.Values(ports))
	return func() error {
		for _, n := range nodes {
			var got []int
			for _, h := range list(s.t, n, s.service.Params()).Hosts {
				got = append(got, h.Port)
			}
			if slices.Sort(got); !slices.Equal(got, want) {
				return fmt.Errorf("%s lists %v, want %v", n.name, got, want)
			}
		}
		return nil
	}
}

// awaitLists waits until each of the nodes lists exactly these ports. It gives up before a grace period can end.
func (s *stage) awaitLists(nodes []*Node, ports ...int) {
	s.t.Helper()
	eventually(s.t, secs(15), s.lists(nodes, ports...))
}

// requireLasting requires that all running nodes come to list exactly these ports, and keep to that.
func (s *stage) requireLasting(ports ...int) {
	s.t.Helper()
	s.awaitLists(s.Running(), ports...)
	always(s.t, secs(8), s.lists(s.Running(), ports...))
}

// awaitMove waits until all nodes list the registration that was made at this node.
func (s *stage) awaitMove(to *Node) {
	s.t.Helper()
	eventually(s.t, secs(15), func() error {
		for _, n := range s.Nodes {
			hosts := list(s.t, n, s.service.Params()).Hosts
			if len(hosts) != 1 || hosts[0].Metadata["at"] != to.name {
				return fmt.Errorf("%s does not list the registration at %s", n.name, to.name)
			}
		}
		return nil
	})
}
