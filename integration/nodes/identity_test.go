package nodes

import (
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// tenant is one of several clusters on a network. All have the same name and the same names
// of nodes. The IP addresses of its instances begin with its prefix.
type tenant struct {
	*Cluster
	prefix string
}

func startTenant(t *testing.T, prefix string, nodes int, options ...Option) *tenant {
	t.Helper()
	c := &tenant{StartCluster(t, nodes, options...), prefix}
	Register(t, c.Nodes[0], Persistent(Service{Name: "kept"}.At(prefix+"1", 80)))
	return c
}

func (c *tenant) register(node *Node, form string) error {
	r, err := node.TryRaw(http.MethodPost, V1Instance, "", form+"&port=80")
	if err == nil && r.Status != http.StatusOK {
		err = fmt.Errorf("%s of %s refuses %s: %d %s", node.Name, c.prefix, form, r.Status, r.Body)
	}
	return err
}

// serves registers an ephemeral instance on each of the nodes, and requires that the lists
// have no instance of another cluster.
func (c *tenant) serves(nodes ...*Node) error {
	for k, node := range nodes {
		if err := c.register(node, "serviceName=orders&ip="+c.prefix+strconv.Itoa(k+1)); err != nil {
			return err
		}
		lists, err := node.Lists()
		if err != nil {
			return fmt.Errorf("%s of %s: %w", node.Name, c.prefix, err)
		}
		for service, list := range lists {
			for address := range strings.FieldsSeq(list) {
				if !strings.HasPrefix(address, c.prefix) {
					return fmt.Errorf("%s of %s lists %s of another cluster in %s", node.Name, c.prefix, address, service)
				}
			}
		}
	}
	return nil
}

// writes requires that each of the nodes accepts a persistent write.
func (c *tenant) writes(t *testing.T, nodes ...*Node) {
	t.Helper()
	for k, node := range nodes {
		Eventually(t, Secs(20), func() error {
			return c.register(node, "serviceName=kept&ephemeral=false&ip="+c.prefix+strconv.Itoa(10+k))
		})
	}
}

// A node dies, and a node of a new cluster gets its address. The other nodes still try to
// reach it there.
func TestIdentity_AddressIsReused(t *testing.T) {
	Long(t)
	Simulate(t, func(t *testing.T) {
		a := startTenant(t, "10.1.0.", 3)
		a.Nodes[2].Kill(t)
		ports := []int{a.Nodes[2].Port}
		b := &tenant{prefix: "10.2.0."}
		b.Cluster = StartCluster(t, 3, func(n *Node) {
			if len(ports) > 0 {
				n.Port = ports[0]
				ports = nil
			}
		})
		Always(t, Secs(12), func() error {
			if err := a.serves(a.Nodes[:2]...); err != nil {
				return err
			}
			return b.serves(b.Nodes...)
		})
		a.writes(t, a.Nodes[:2]...)
		b.writes(t, b.Nodes...)
		require.NoError(t, a.serves(a.Nodes[:2]...))
		require.NoError(t, b.serves(b.Nodes...))
		require.Equal(t, []string{"n1", "n2"}, a.Nodes[0].Alive())
	})
}

// A node returns with another address. The others forget the former one.
func TestIdentity_FormerAddressIsForgotten(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, 3)
	moved := c.Nodes[2]
	moved.Kill(t)
	var attempts atomic.Int32
	for _, port := range []int{moved.Port + 1001, moved.Port - 1000} { // calls, Raft
		l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", net.JoinHostPort(moved.Host, strconv.Itoa(port)))
		require.NoError(t, err)
		t.Cleanup(func() { _ = l.Close() })
		go func() {
			for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
				attempts.Add(1)
				_ = conn.Close()
			}
		}()
	}
	port, err := FreePort()
	require.NoError(t, err)
	moved.Port = port
	require.NoError(t, moved.Start())
	Eventually(t, Secs(40), func() error {
		before := attempts.Load()
		Pause(t, Secs(4))
		if n := attempts.Load() - before; n > 0 {
			return fmt.Errorf("%d attempts to connect within 4 s", n)
		}
		return nil
	})
}

// An empty node names nodes of two clusters in --join.
func TestIdentity_JoinNamesTwoClusters(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		// With equal names of nodes, the conflicts of names keep the clusters apart.
		a := startTenant(t, "10.1.0.", 3)
		b := startTenant(t, "10.2.0.", 3, func(n *Node) { n.Letter = "m" })
		node, err := NewNode(WithDataDir(filepath.Join(t.TempDir(), "lost")),
			WithArgs("--node", "lost", "--join", a.Nodes[0].Gossip()+","+b.Nodes[0].Gossip(), "--bootstrap-expect", "0"))
		require.NoError(t, err)
		t.Cleanup(node.Close)
		both := func() error {
			if err := a.serves(a.Nodes...); err != nil {
				return err
			}
			return b.serves(b.Nodes...)
		}
		// Until its first tick with a leader, a node waits for the data of any new peer.
		Always(t, Secs(1), both)
		require.NoError(t, node.Launch())
		Always(t, Secs(5), both)
		node.Kill(t)
		Always(t, Secs(5), both)
		a.writes(t, a.Nodes...)
		b.writes(t, b.Nodes...)
		require.NoError(t, both())
	})
}

// A node with its own data is configured to join a cluster. It serves its clients, and `/readyz` says that
// it should get no more.
func TestIdentity_FolderOfAnotherCluster(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := startTenant(t, "10.1.0.", 3)
		stranger := &tenant{&Cluster{Nodes: []*Node{StartNode(t)}}, "10.2.0."}
		node := stranger.Nodes[0]
		Register(t, node, Persistent(Service{Name: "foreign"}.At("10.2.0.9", 80)))
		node.Stop(t)
		node.Args = append(node.Args, "--node", "n4", "--join", c.Nodes[0].Gossip())
		require.NoError(t, node.Launch())
		Eventually(t, Secs(20), func() error {
			said, err := node.TryRaw(http.MethodGet, "/readyz", "", "")
			if err == nil && (said.Status != http.StatusServiceUnavailable || !strings.Contains(said.Body, "start this node with an empty data directory")) {
				err = fmt.Errorf("readyz says %d %s", said.Status, said.Body)
			}
			return err
		})
		require.Contains(t, node.RequireTool(t, "node", "list"), "(n4: ")
		require.NoError(t, stranger.serves(node))
		stranger.writes(t, node)
		require.NoError(t, c.serves(c.Nodes...))
		require.Equal(t, []string{"n1", "n2", "n3"}, c.Nodes[0].Alive())

		// The remedy that it names.
		node.Stop(t)
		require.NoError(t, os.Rename(node.DataDir(), node.DataDir()+"-away"))
		require.NoError(t, node.Start())
		require.Equal(t, StateOf(t, c.Nodes[0], "").Cluster, StateOf(t, node, "").Cluster)
		c.writes(t, node)
	})
}

// Without --bootstrap-expect, an empty node joins the cluster of the node with data.
func TestIdentity_JoinWithoutExpect(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		for range 4 { // which node refused requests depended on random ids
			first := startTenant(t, "10.1.0.", 1)
			second := StartNode(t, WithArgs("--node", "n2", "--join", first.Nodes[0].Gossip()))
			second.Name = "n2"
			all := []*Node{first.Nodes[0], second}
			Always(t, Secs(2), func() error { return first.serves(all...) })
			first.writes(t, all...)
			RequireHosts(t, second, Service{Name: "kept"}, "10.1.0.1:80", "10.1.0.10:80", "10.1.0.11:80")
		}
	})
}

// Nodes of two clusters are killed and return with the addresses of each other, so that
// --join names nodes of both.
func TestIdentity_ClustersExchangeAddresses(t *testing.T) {
	Long(t)
	Simulate(t, func(t *testing.T) {
		rounds, seed := 3, rand.Uint64()
		if FullSize() {
			rounds = 50
		}
		t.Logf("seed %d", seed)
		random := rand.New(rand.NewPCG(seed, 0))
		a, b := startTenant(t, "10.1.0.", 3), startTenant(t, "10.2.0.", 3)
		others := func(c *tenant, gone int) []*Node { return slices.Delete(slices.Clone(c.Nodes), gone, gone+1) }
		for range rounds {
			i, j := random.IntN(3), random.IntN(3)
			left, right := a.Nodes[i], b.Nodes[j]
			serve := func() error {
				if err := a.serves(others(a, i)...); err != nil {
					return err
				}
				return b.serves(others(b, j)...)
			}
			left.Kill(t)
			right.Kill(t)
			left.Port, right.Port = right.Port, left.Port
			started := []*Node{left, right}
			random.Shuffle(2, func(i, j int) { started[i], started[j] = started[j], started[i] })
			require.NoError(t, started[0].Launch())
			Always(t, time.Duration(random.IntN(5000))*time.Millisecond, serve)
			require.NoError(t, started[1].Start())
			Eventually(t, ReadyTimeout, func() error {
				if err := serve(); err != nil {
					require.NoError(t, err)
				}
				if !started[0].Ready() {
					return fmt.Errorf("%s is not ready", started[0].Name)
				}
				return nil
			})
			Always(t, Secs(1), func() error {
				if err := a.serves(a.Nodes...); err != nil {
					return err
				}
				return b.serves(b.Nodes...)
			})
			a.writes(t, a.Nodes...)
			b.writes(t, b.Nodes...)
		}
	})
}
