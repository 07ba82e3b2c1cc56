package nodes

import (
	"cmp"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// chaos makes random faults, one at a time, each on one node of three. So a majority
// remains, and no running client's instance may disappear.
type chaos struct {
	*Cluster
	can     means
	network *Network
	skewed  string // a build whose clock can be shifted
	fleet   *Fleet
	random  *rand.Rand
	started map[string]int
}

// means are requirements of faults that not every machine meets.
type means uint

const (
	ofNetwork means = 1 << iota
	ofDisks
	ofClocks
)

// fault is one kind of fault.
type fault struct {
	name   string
	weight int
	needs  means
	run    func(t *testing.T, c *chaos, node *Node)
}

func faults() []fault {
	return []fault{
		{"kill", 3, 0, func(t *testing.T, c *chaos, node *Node) {
			t.Helper()
			node.Kill(t)
			c.wait(12 * time.Second)
			require.NoError(t, node.Start())
		}},
		{"restart", 3, 0, func(t *testing.T, _ *chaos, node *Node) {
			t.Helper()
			node.Restart(t)
		}},
		{"pause", 3, 0, func(t *testing.T, c *chaos, node *Node) {
			t.Helper()
			node.Pause(t)
			c.wait(20 * time.Second)
			node.Resume(t)
		}},
		{"drain", 1, 0, func(t *testing.T, c *chaos, node *Node) {
			t.Helper()
			node.RequireTool(t, "node", "drain", "--wait=0")
			c.wait(12 * time.Second)
			node.RequireTool(t, "node", "undrain")
		}},
		{"empty disk", 1, 0, func(t *testing.T, c *chaos, node *Node) {
			t.Helper()
			node.Kill(t)
			require.NoError(t, os.RemoveAll(node.DataDir()))
			require.NoError(t, node.Start())
			c.AwaitVoters(t, "n1", "n2", "n3") // until then another fault could take the majority
		}},
		{"isolate", 2, ofNetwork, func(t *testing.T, c *chaos, node *Node) {
			t.Helper()
			c.network.Isolate(t, node, c.Nodes...)
			c.wait(20 * time.Second)
			c.network.Heal(t)
		}},
		{"cut one way", 2, ofNetwork, func(t *testing.T, c *chaos, node *Node) {
			t.Helper()
			for _, other := range c.Nodes {
				if other != node && c.random.IntN(2) == 0 {
					c.network.CutOneWay(t, node, other)
				}
			}
			c.wait(20 * time.Second)
			c.network.Heal(t)
		}},
		{"lose packets", 1, ofNetwork, func(t *testing.T, c *chaos, node *Node) {
			t.Helper()
			for _, other := range c.Nodes {
				if other != node {
					c.network.Lose(t, node, other, 0.05+0.25*c.random.Float64())
				}
			}
			c.wait(15 * time.Second)
			c.network.Heal(t)
		}},
		{"slow line", 1, ofNetwork, func(t *testing.T, c *chaos, node *Node) {
			t.Helper()
			c.network.Delay(t, node, time.Duration(5+c.random.IntN(100))*time.Millisecond, 20*time.Millisecond)
			c.wait(20 * time.Second)
			c.network.Heal(t)
		}},
		{"move", 1, ofNetwork, func(t *testing.T, c *chaos, node *Node) {
			t.Helper()
			node.Stop(t)
			c.network.Move(t, node)
			require.NoError(t, node.Start())
		}},
		{"full disk", 1, ofDisks, func(t *testing.T, c *chaos, node *Node) {
			t.Helper()
			filler := FillDisk(t, filepath.Dir(node.DataDir()))
			c.wait(20 * time.Second)
			require.NoError(t, os.Remove(filler))
			MustBecome(t, "the node accepts writes again", func() string { return StateOf(t, node, "").ReadOnly })
		}},
		{"other clock", 1, ofClocks, func(t *testing.T, c *chaos, node *Node) {
			t.Helper()
			const most = 3600 // seconds
			node.Kill(t)
			node.Program = c.skewed
			node.Env = []string{SkewEnv + "=" + strconv.Itoa(c.random.IntN(2*most)-most)}
			require.NoError(t, node.Start())
		}},
	}
}

// wait keeps a fault for a random time, which is shorter in a short run.
func (c *chaos) wait(most time.Duration) {
	if !FullSize() {
		most /= 2
	}
	c.fleet.Pause(time.Duration(c.random.Int64N(int64(most))))
}

// next chooses a fault that can be made here.
func (c *chaos) next() fault {
	var all []fault
	for _, f := range faults() {
		for range f.weight {
			if f.needs&^c.can == 0 {
				all = append(all, f)
			}
		}
	}
	return all[c.random.IntN(len(all))]
}

// equip prepares the means for faults, and reports missing ones as skipped tests.
func (c *chaos) equip(t *testing.T) (options []Option) {
	t.Helper()
	have := func(m means, name, missing string) {
		if missing == "" {
			c.can |= m
			return
		}
		t.Run(name, func(t *testing.T) { t.Skipf("SKIP: there are no faults of the %s: %s", name, missing) })
	}
	if have(ofNetwork, "network", NetworkMissing()); c.can&ofNetwork != 0 {
		c.network = StartNetwork(t)
		// Nodes find each other by name, because their addresses change.
		options = append(options, c.network.On(), c.network.Named("rollcall-peers"))
	}
	_, err := MountDisk(t, 1)
	missing := ""
	if err != nil {
		missing = err.Error()
	}
	if have(ofDisks, "disks", missing); c.can&ofDisks != 0 {
		options = append(options, func(n *Node) {
			WithDataDir(filepath.Join(SmallDisk(t, 256), "data"))(n)
		})
	}
	if FullSize() { // it takes another build
		c.skewed = SkewedBuild(t)
		c.can |= ofClocks
	}
	return options
}

// TestChaos makes faults for ROLLCALL_TEST_CHAOS. ROLLCALL_TEST_SEED repeats the choices
// of a run, but not their exact timing.
func TestChaos(t *testing.T) {
	AloneAtFullSize(t)
	// longer than the grace period
	length := "10m"
	n := FleetSize()
	afterwards := 40 * time.Second
	if !FullSize() {
		length, n, afterwards = "20s", 30, 3*time.Second
	}
	d, err := time.ParseDuration(cmp.Or(os.Getenv("ROLLCALL_TEST_CHAOS"), length))
	require.NoError(t, err)
	seed := TestSeed(t)
	c := &chaos{random: rand.New(rand.NewPCG(seed, 1)), started: make(map[string]int)}
	c.Cluster = StartCluster(t, 3, c.equip(t)...)
	w := c.StartWriters(t)
	c.fleet = WatchedFleet(t, c.Cluster, n, n/2, max(15, n/10))
	for began, round := time.Now(), 1; time.Since(began) < d; round++ {
		f, node := c.next(), c.Nodes[c.random.IntN(3)]
		t.Logf("%s round %d: %s %s", time.Now().Format(time.TimeOnly), round, f.name, node.Name)
		f.run(t, c, node)
		c.started[f.name]++
		MustBecome(t, "the nodes list what is registered", func() string { return c.fleet.Wrong(c.Nodes) })
		c.fleet.Unharmed(t)
		c.wait(4 * time.Second)
	}
	c.fleet.Holds(t, afterwards, c.Nodes...)
	w.Stop()
	MustBecome(t, "the subscribers have the newest lists", c.fleet.Outdated)
	MustBecome(t, "the nodes agree", func() string { return Differing(c.Nodes) })
	c.Check(t, c.fleet, w.All...)
	t.Logf("seed %d: %v", seed, c.started)
}
