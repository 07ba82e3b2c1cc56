package integration

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
)

// AwaitAddresses waits until a node has that many instances of a service.
func AwaitAddresses(t *testing.T, n *Node, service string, want int) {
	t.Helper()
	Eventually(t, Secs(20), func() error {
		if got := List(t, n, Params{"serviceName": service}).Addrs(); len(got) != want {
			return fmt.Errorf("%s lists %v, want %d instances", n.Name, got, want)
		}
		return nil
	})
}

// Drain runs the command for addresses of the stage's service, and returns its result and exit code.
func (s *Stage) Drain(n *Node, args ...string) (result api.DrainResult, code int) {
	s.t.Helper()
	out, stderr, code := n.Tool(s.t, append([]string{"instance", "drain", "-o", "json"}, args...)...)
	require.NoError(s.t, json.Unmarshal([]byte(out), &result), stderr)
	return result, code
}

// Call subscribes to the stage's service from another host, once all nodes list a number of instances.
func (s *Stage) Call(instances int, options ...GRPCOption) *Conn {
	s.t.Helper()
	for _, n := range s.Nodes {
		AwaitAddresses(s.t, n, s.Service.Name, instances)
	}
	caller := Connect(s.t, s.N3.GRPCAddr(), append(options, WithClientIP("127.0.0.77"))...)
	caller.Subscribe(s.t, s.Service, "")
	return caller
}

// InTraffic returns the instances of the service that get traffic, as a node lists them.
func (s *Stage) InTraffic(n *Node) []string {
	s.t.Helper()
	var listed struct{ Instances []api.Instance }
	require.NoError(s.t, json.Unmarshal([]byte(n.RequireTool(s.t, "instance", "list", s.Service.Name, "--consistent",
		"-o", "json")), &listed))
	var addresses []string
	for _, i := range listed.Instances {
		if i.InTraffic {
			addresses = append(addresses, i.Address)
		}
	}
	return addresses
}

// The tests in lifecycle_*_test.go each replay one sequence of faults. Package lifecycle combines faults at random.

// The address of the instances of a [Stage].
const (
	StageIP   = "127.0.1.1"
	StagePort = 9000
)

// Stage is a cluster of three nodes with one service, whose instances differ in their ports.
type Stage struct {
	*Cluster
	t          *testing.T
	N1, N2, N3 *Node
	Service    Service
	Network    *Network // nil: the nodes are on loopback
}

// StartStage starts the nodes of a stage.
func StartStage(t *testing.T, options ...Option) *Stage {
	t.Helper()
	c := StartCluster(t, 3, options...)
	return &Stage{Cluster: c, t: t, N1: c.Nodes[0], N2: c.Nodes[1], N3: c.Nodes[2], Service: NewService(t)}
}

// SimulateStage runs a simulated test whose nodes can be partitioned.
func SimulateStage(t *testing.T, test func(*testing.T, *Stage), options ...Option) {
	t.Helper()
	Simulate(t, func(t *testing.T) {
		network := StartNetwork(t)
		s := StartStage(t, append(options, network.On())...)
		s.Network = network
		test(t, s)
	})
}

// LeaderAndFollower waits for a leader, and returns it and another node.
func (s *Stage) LeaderAndFollower() (leader, follower *Node) {
	s.t.Helper()
	if leader = s.AwaitLeader(s.t); leader == s.N1 {
		return leader, s.N2
	}
	return leader, s.N1
}

// PortRange returns consecutive ports.
func PortRange(first, count int) []int {
	ports := make([]int, count)
	for k := range ports {
		ports[k] = first + k
	}
	return ports
}

// Connect opens the connection of a Go SDK, which gets no special grace periods.
func (s *Stage) Connect(n *Node) *Conn {
	s.t.Helper()
	return Connect(s.t, n.GRPCAddr(), WithSetup(Fields{"clientVersion": "Nacos-Go-Client:v2.3.2"}))
}

// Publish registers on a new connection. The metadata names the node.
func (s *Stage) Publish(n *Node, port int) *Conn {
	s.t.Helper()
	conn := s.Connect(n)
	conn.Register(s.t, s.Service, Instance(StageIP, port, Fields{"metadata": Fields{"at": n.Name}})).OK(s.t)
	return conn
}

// Withdraw deregisters, and closes the connection.
func (s *Stage) Withdraw(conn *Conn, port int) {
	s.t.Helper()
	conn.Deregister(s.t, s.Service, Instance(StageIP, port)).OK(s.t)
	conn.Close()
}

// Lasting returns the parameters of an HTTP instance that needs no heartbeat during a test.
func (s *Stage) Lasting(port int) Params {
	s.t.Helper()
	return s.Service.At(StageIP, port).With(Params{"metadata": BeatTimes(s.t, Secs(5), time.Hour, time.Hour)})
}

// Write makes an HTTP request about an instance, and closes its connection after the timeout.
func (s *Stage) Write(n *Node, method string, p Params, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(s.t.Context(), timeout)
	defer cancel()
	r, err := n.TryRaw(method, V1Instance, p.Encode(), "", func(r *http.Request) { *r = *r.WithContext(ctx) })
	if err == nil && r.Status != http.StatusOK {
		return fmt.Errorf("%s at %s: status %d: %s", method, n.Name, r.Status, r.Body)
	}
	return err
}

// WriteAll makes HTTP requests about a lasting instance, each after the previous one is acknowledged.
func (s *Stage) WriteAll(n *Node, port int, methods ...string) error {
	for _, method := range methods {
		if err := s.Write(n, method, s.Lasting(port), time.Minute); err != nil {
			return err
		}
	}
	return nil
}

// Each calls a function for all ports at once.
func (s *Stage) Each(ports []int, do func(port int) error) {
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

// Lists is a condition: each of the nodes lists exactly these ports.
func (s *Stage) Lists(nodes []*Node, ports ...int) func() error {
	want := slices.Sorted(slices.Values(ports))
	return func() error {
		for _, n := range nodes {
			var got []int
			for _, h := range List(s.t, n, s.Service.Params()).Hosts {
				got = append(got, h.Port)
			}
			if slices.Sort(got); !slices.Equal(got, want) {
				return fmt.Errorf("%s lists %v, want %v", n.Name, got, want)
			}
		}
		return nil
	}
}

// AwaitLists waits until each of the nodes lists exactly these ports. It gives up before a grace period can end.
func (s *Stage) AwaitLists(nodes []*Node, ports ...int) {
	s.t.Helper()
	Eventually(s.t, Secs(15), s.Lists(nodes, ports...))
}

// RequireLasting requires that all running nodes come to list exactly these ports, and keep to that.
func (s *Stage) RequireLasting(ports ...int) {
	s.t.Helper()
	s.AwaitLists(s.Running(), ports...)
	Always(s.t, Secs(8), s.Lists(s.Running(), ports...))
}

// AwaitMove waits until all nodes list the registration that was made at this node.
func (s *Stage) AwaitMove(to *Node) {
	s.t.Helper()
	Eventually(s.t, Secs(15), func() error {
		for _, n := range s.Nodes {
			hosts := List(s.t, n, s.Service.Params()).Hosts
			if len(hosts) != 1 || hosts[0].Metadata["at"] != to.Name {
				return fmt.Errorf("%s does not list the registration at %s", n.Name, to.Name)
			}
		}
		return nil
	})
}
