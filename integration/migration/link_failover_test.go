package migration

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/client"
	. "rollcall/integration"
	"rollcall/internal/protocol/clienthook"
	"rollcall/internal/protocol/copies"
	"rollcall/naming"
)

// longGrace makes an instance that waits for its grace period outlast every deadline of a test.
func longGrace() Option { return WithArgs("--grace", "1h", "--move-linger", "1h") }

// copier writes the copies of one service as a link does.
type copier struct {
	*client.Client
	service naming.ServiceKey
}

func newCopier(t *testing.T, service string, nodes ...*Node) copier {
	t.Helper()
	cfg := client.DefaultConfig()
	cfg.App, cfg.Servers = copies.App, nil
	for _, n := range nodes {
		cfg.Servers = append(cfg.Servers, n.Addr())
	}
	hooks := &clienthook.Hooks{Abilities: map[string]bool{copies.Ability: true}}
	c, err := client.New(clienthook.With(t.Context(), hooks), cfg)
	require.NoError(t, err)
	t.Cleanup(func() { _ = c.Close() })
	return copier{c, naming.ServiceKey{Name: service}}
}

// send replaces the copies by those with these ports.
func (c copier) send(t *testing.T, ports ...int) {
	t.Helper()
	var batch []naming.Instance
	for _, port := range ports {
		i := naming.NewInstance("127.0.0.1", port)
		i.ID = i.Key().Address() + naming.CopySuffix
		batch = append(batch, i)
	}
	require.NoError(t, c.RegisterBatch(t.Context(), c.service, batch))
}

func (c copier) node(nodes []*Node) *Node {
	return nodes[slices.IndexFunc(nodes, func(n *Node) bool { return n.Addr() == c.Server() })]
}

// listsPorts returns a check that all running nodes list exactly these ports.
func listsPorts(c *Cluster, service string, ports ...int) func() error {
	return func() error {
		for _, n := range c.Running() {
			r, err := n.TryRaw(http.MethodGet, V1List, url.Values{"serviceName": {service}}.Encode(), "")
			if err != nil {
				return err
			}
			var info ServiceInfo
			if err := json.Unmarshal([]byte(r.Body), &info); err != nil {
				return err
			}
			var listed []int
			for _, h := range info.Hosts {
				listed = append(listed, h.Port)
			}
			if slices.Sort(listed); !slices.Equal(listed, ports) {
				return fmt.Errorf("%s lists the ports %v, not %v", c.Name(n), listed, ports)
			}
		}
		return nil
	}
}

// The link sends its batches before the other nodes know that its node has crashed.
func TestLink_CopyThatIsWithdrawnDuringAFailoverEnds(t *testing.T) {
	t.Parallel()
	for name, batches := range map[string][][]int{
		"one of two before the reconnect": {{1, 2}, {1}},
		"one of two after the reconnect":  {{1, 2}, {1, 2}, {1}},
		"both":                            {{1, 2}, {}},
		"the only one":                    {{1}, {}},
	} {
		t.Run(name, func(t *testing.T) {
			Simulate(t, func(t *testing.T) {
				c := StartCluster(t, 3, longGrace())
				service := UniqueName(t)
				link := newCopier(t, service, c.Nodes...)
				link.send(t, batches[0]...)
				Eventually(t, time.Minute, listsPorts(c, service, batches[0]...))

				link.node(c.Nodes).Kill(t)
				for _, batch := range batches[1:] {
					link.send(t, batch...)
				}
				remaining := listsPorts(c, service, batches[len(batches)-1]...)
				Eventually(t, time.Minute, remaining)
				Always(t, 5*time.Second, remaining)
			})
		})
	}
}

func TestLink_CopyThatStaysIsListedThroughoutTwoFailovers(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 5, longGrace())
		service := UniqueName(t)
		link := newCopier(t, service, c.Nodes...)
		link.send(t, 1)
		Eventually(t, time.Minute, listsPorts(c, service, 1))
		for range 2 {
			link.node(c.Nodes).Kill(t)
			Always(t, 10*time.Second, listsPorts(c, service, 1))
			link.send(t, 1)
		}
	})
}

func TestLink_WithdrawalKeepsTheGracePeriodOfAnOwnInstance(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3, longGrace())
		s := NewService(t)
		Connect(t, c.Nodes[0].GRPCAddr()).Register(t, s, Instance("127.0.0.1", 1)).OK(t)
		link := newCopier(t, s.Name, c.Nodes[1])
		link.send(t, 1, 2)
		Eventually(t, time.Minute, listsPorts(c, s.Name, 1, 2))
		c.Nodes[0].Kill(t)
		Always(t, 10*time.Second, listsPorts(c, s.Name, 1, 2))

		link.send(t)
		Eventually(t, time.Minute, listsPorts(c, s.Name, 1))
		Always(t, 5*time.Second, listsPorts(c, s.Name, 1))
	})
}

// An SDK registers again some seconds after it has reconnected, and its application can stop before that.
func TestDeregistration_BeforeTheClientHasRegisteredAgain(t *testing.T) {
	t.Parallel()
	for name, leave := range map[string]func(*testing.T, *Node, *Conn){
		"killed node": func(t *testing.T, n *Node, _ *Conn) { n.Kill(t) },
		"drained node": func(t *testing.T, n *Node, old *Conn) {
			n.Tool(t, "node", "drain", "--wait", "0")
			require.Equal(t, "ConnectResetRequest", old.NextExceptDetection(t, time.Minute).Type)
			old.Close()
		},
	} {
		t.Run(name, func(t *testing.T) {
			Simulate(t, func(t *testing.T) {
				c := StartCluster(t, 3, longGrace())
				s := NewService(t)
				old := Connect(t, c.Nodes[0].GRPCAddr())
				old.Register(t, s, Instance("127.0.0.1", 1)).OK(t)
				Eventually(t, time.Minute, listsPorts(c, s.Name, 1))

				leave(t, c.Nodes[0], old)
				Connect(t, c.Nodes[1].GRPCAddr()).Deregister(t, s, Instance("127.0.0.1", 1)).OK(t)
				Eventually(t, time.Minute, listsPorts(c, s.Name))
			})
		})
	}
}

func TestDeregistration_KeepsTheInstanceOfAnotherOpenConnection(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3, longGrace())
		s := NewService(t)
		Connect(t, c.Nodes[0].GRPCAddr()).Register(t, s, Instance("127.0.0.1", 1)).OK(t)
		Eventually(t, time.Minute, listsPorts(c, s.Name, 1))
		for _, n := range c.Nodes {
			Connect(t, n.GRPCAddr()).Deregister(t, s, Instance("127.0.0.1", 1)).OK(t)
		}
		Pause(t, 200*time.Millisecond) // the instance is hidden until all nodes know that its client has answered
		Always(t, 5*time.Second, listsPorts(c, s.Name, 1))
		c.Nodes[0].Kill(t)
		Always(t, 10*time.Second, listsPorts(c, s.Name, 1))
	})
}
