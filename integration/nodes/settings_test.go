package nodes

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// tuned returns a service with settings and an override, both by an operator, and the client
// that published its instance through the node.
func tuned(t *testing.T, n *Node) (Service, *Conn) {
	t.Helper()
	s := NewService(t)
	CreateService(t, n, s, Params{"protectThreshold": "0.5"})
	client := Connect(t, n.GRPCAddr())
	client.Register(t, s, Instance("10.0.0.1", 80)).OK(t)
	Update(t, n, s.At("10.0.0.1", 80).With(Params{"weight": "5"}))
	return s, client
}

// thresholdAt returns the protection threshold of a service, 0 if it has no settings.
func thresholdAt(n *Node, s Service) (float64, error) {
	r, err := n.TryRaw(http.MethodGet, V1Service, s.Params().Encode(), "")
	if err != nil {
		return 0, err
	}
	var settings struct{ ProtectThreshold float64 }
	if r.Status == http.StatusOK {
		err = json.Unmarshal([]byte(r.Body), &settings)
	}
	return settings.ProtectThreshold, err
}

// isTuned requires that a node has the settings of a service, and shows its instance with the
// override.
func isTuned(n *Node, s Service) error {
	threshold, err := thresholdAt(n, s)
	if err != nil {
		return err
	}
	if threshold != 0.5 {
		return fmt.Errorf("%s has a threshold of %v for %s", n.Name, threshold, s.Name)
	}
	r, err := n.TryRaw(http.MethodGet, V1List, s.Params().Encode(), "")
	if err != nil {
		return err
	}
	var info ServiceInfo
	if err := json.Unmarshal([]byte(r.Body), &info); err != nil {
		return err
	}
	if len(info.Hosts) != 1 || info.Hosts[0].Weight != 5 {
		return fmt.Errorf("%s lists %+v of %s", n.Name, info.Hosts, s.Name)
	}
	return nil
}

// watchTime is how long a test waits for a deletion that must not come.
const watchTime = 10 * time.Minute

// requireExpires ends a client, and requires that the override of its instance is deleted. The settings of the service
// stay, because an operator has made them.
func requireExpires(t *testing.T, c *Cluster, s Service, client *Conn) {
	t.Helper()
	client.Close()
	node := c.Nodes[0]
	Eventually(t, watchTime, func() error {
		Pause(t, 90*time.Second) // above override-expiry, which each registration begins again
		client := Connect(t, node.GRPCAddr())
		defer client.Close()
		client.Register(t, s, Instance("10.0.0.1", 80)).OK(t)
		if host := OnlyHost(t, List(t, node, s.Params())); host.Weight != 1 {
			return fmt.Errorf("%s still has the override of %s", node.Name, s.Name)
		}
		return nil
	})
	threshold, err := thresholdAt(node, s)
	require.NoError(t, err)
	require.InDelta(t, 0.5, threshold, 0)
}

// Applications move to other nodes while one node does not learn of it. It must not take their
// instances for gone and delete what an operator has set.
func TestSettings_StayWhileANodeIsBlind(t *testing.T) {
	OnlyAtFullSize(t)
	t.Parallel()
	closed := func(offset int) func(*testing.T, *Network, *Cluster, *Node) func() {
		return func(t *testing.T, network *Network, c *Cluster, blind *Node) func() {
			t.Helper()
			closePorts(t, network, "tcp", c, blind, offset)
			return func() { network.Heal(t) }
		}
	}
	for name, fault := range map[string]struct {
		leader bool
		begin  func(*testing.T, *Network, *Cluster, *Node) (end func())
	}{
		"frozen follower": {false, func(t *testing.T, _ *Network, _ *Cluster, blind *Node) func() {
			t.Helper()
			blind.Pause(t)
			return func() { blind.Resume(t) }
		}},
		"gossip port closed": {true, closed(-1001)},
		"peer port closed":   {true, closed(1001)},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			network := StartNetwork(t)
			c := StartCluster(t, 3, network.On())
			services, clients := make([]Service, 3), make([]*Conn, 3)
			for k, node := range c.Nodes {
				services[k], clients[k] = tuned(t, node)
			}
			c.Settle(t)
			blind := c.AwaitLeader(t)
			if !fault.leader {
				blind = c.Followers(t)[0]
			}
			sighted := slices.DeleteFunc(slices.Clone(c.Nodes), func(n *Node) bool { return n == blind })
			end := fault.begin(t, network, c, blind)
			for k, s := range services {
				old := clients[k]
				to := sighted[0]
				if c.Nodes[k] == to {
					to = sighted[1]
				}
				clients[k] = Connect(t, to.GRPCAddr())
				clients[k].Register(t, s, Instance("10.0.0.1", 80)).OK(t)
				old.Close()
			}
			Pause(t, watchTime)
			end()
			for _, node := range c.Nodes {
				for _, s := range services {
					Eventually(t, Secs(60), func() error { return isTuned(node, s) })
				}
			}
			for k, s := range services {
				requireExpires(t, c, s, clients[k])
			}
		})
	}
}

// All nodes and applications stop, or new nodes get a backup. Applications need longer to
// return than settings outlive a service that has ended.
func TestSettings_StayUntilApplicationsReturn(t *testing.T) {
	Long(t)
	t.Parallel()
	for name, fault := range map[string]func(*testing.T, *Cluster) *Cluster{
		"power failure": func(t *testing.T, c *Cluster) *Cluster {
			t.Helper()
			for _, node := range c.Nodes {
				node.Kill(t)
			}
			c.StartAll(t)
			return c
		},
		"stop": func(t *testing.T, c *Cluster) *Cluster {
			t.Helper()
			c.StopAll(t)
			c.StartAll(t)
			return c
		},
		"restore": func(t *testing.T, c *Cluster) *Cluster {
			t.Helper()
			path := filepath.Join(t.TempDir(), "saved")
			c.Nodes[0].RequireTool(t, "snapshot", "save", path)
			fresh := StartCluster(t, 3)
			fresh.AwaitLeader(t)
			fresh.Nodes[1].RequireTool(t, "snapshot", "restore", path, "--yes")
			return fresh
		},
	} {
		t.Run(name, func(t *testing.T) {
			Simulate(t, func(t *testing.T) { requireSettingsOutlast(t, fault) })
		})
	}
}

func requireSettingsOutlast(t *testing.T, fault func(*testing.T, *Cluster) *Cluster) {
	t.Helper()
	c := StartCluster(t, 3)
	services := make([]Service, 6)
	for k := range services {
		services[k], _ = tuned(t, c.Nodes[k%3])
	}
	c.Settle(t)
	c = fault(t, c)
	Pause(t, watchTime)
	returned, away := services[:3], services[3:]
	for k, s := range returned {
		client := Connect(t, c.Nodes[k].GRPCAddr())
		client.Register(t, s, Instance("10.0.0.1", 80)).OK(t)
		for _, node := range c.Nodes {
			Eventually(t, Secs(20), func() error { return isTuned(node, s) })
		}
		defer requireExpires(t, c, s, client)
	}
	for _, s := range away {
		for _, node := range c.Nodes {
			threshold, err := thresholdAt(node, s)
			require.NoError(t, err)
			require.InDelta(t, 0.5, threshold, 0)
		}
	}
}
