package integration

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// claimPatience bounds what must happen in a cluster without faults.
const claimPatience = 90 * time.Second

// claimChecker runs commands that claim a success while it makes faults, and verifies each success against
// the clients. It knows the cluster only by its command line and the protocols of clients.
type claimChecker struct {
	*Cluster
	network   *Network
	seed      uint64
	random    *rand.Rand // chooses the faults
	subjects  int
	witnesses []*witness
	clients   sync.WaitGroup

	partitioned atomic.Pointer[string] // describes the present partition
	verified    atomic.Int64

	mu     sync.Mutex
	counts map[string]int
	losses []*clientLoss
}

// clientLoss is a fault by which a node loses its clients. Waits must allow them a time to reconnect.
type clientLoss struct {
	node     *Node
	from, to time.Time // to is zero while it lasts
	grace    time.Duration
}

// The times of docs/use/drain.md.
const (
	restartGrace = 15 * time.Second
	pauseGrace   = 5 * time.Second
)

// loseClients records the beginning of such a fault.
func (c *claimChecker) loseClients(node *Node, grace time.Duration) (end func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	l := &clientLoss{node: node, from: time.Now(), grace: grace}
	c.losses = append(c.losses, l)
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		l.to = time.Now()
	}
}

// excused reports whether a documented limit applies: the client had no connection when the wait began, and it has
// had the time to reconnect if its node is to blame.
func (c *claimChecker) excused(a absence, began time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if a.from.IsZero() || a.from.After(a.to) {
		return false
	}
	before := a.from.Before(began.Add(observationLag))
	for _, l := range c.losses {
		if l.node == a.node && !a.from.Before(l.from) && (l.to.IsZero() || a.from.Before(l.to)) {
			// A node that stops before it has answered has not told the wait about its clients.
			return (before || l.from.Before(began.Add(observationLag))) && a.to.Sub(a.from) > l.grace-observationLag
		}
	}
	return before || a.timedOut // without a fault, only a busy machine causes a timeout
}

// claimFault is a fault of one node. A majority of the nodes remains.
type claimFault struct {
	name string
	run  func(c *claimChecker, t *testing.T, node *Node)
	// frozen is the longest time for which clients of the node stay frozen after the fault; 0: none is frozen.
	frozen time.Duration
}

func TestClaims(t *testing.T) {
	t.Parallel()
	seed := testSeed(t)
	faults := []claimFault{
		{"partition", (*claimChecker).partition, 0},
		{"restart and kill", (*claimChecker).restartAndKill, 20 * time.Second},
	}
	if !fullSize() {
		checkClaims(t, seed, 4, faults, 0)
		return
	}
	faults = append(faults, []claimFault{
		{"partition", (*claimChecker).partition, 5 * time.Second},
		{"kill", (*claimChecker).kill, 0},
		{"kill", (*claimChecker).kill, 25 * time.Second},
		{"restart", (*claimChecker).restart, 0},
		{"restart", (*claimChecker).restart, 25 * time.Second},
		{"freeze", (*claimChecker).freeze, 0},
		{"freeze", (*claimChecker).freeze, 10 * time.Second},
		{"no fault", (*claimChecker).noFault, 50 * time.Second},
	}...)
	for _, nodes := range []int{3, 4, 5} { // of four, a silent one is removed automatically
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			t.Parallel()
			checkClaims(t, seed, nodes, slices.Clone(faults), 100)
		})
	}
}

// checkClaims makes each fault once, and repeats that until it has verified enough claims between the faults.
func checkClaims(t *testing.T, seed uint64, nodes int, faults []claimFault, enough int64) {
	t.Helper()
	c := &claimChecker{network: StartNetwork(t), seed: seed, random: rand.New(rand.NewPCG(seed, uint64(nodes))), counts: map[string]int{}}
	c.Cluster = StartCluster(t, nodes, c.network.On())
	t.Cleanup(func() {
		c.clients.Wait()
		for _, what := range slices.Sorted(maps.Keys(c.counts)) {
			t.Logf("%4d %s", c.counts[what], what)
		}
	})
	c.Nodes[0].RequireTool(t, "status", "--wait", claimPatience.String())
	var subjects []*claimSubject
	for _, command := range []string{"drain", "drain", "drain", "set", "set", "apply", "apply", "status"} {
		subjects = append(subjects, c.addSubject(t, command))
	}
	subjects = c.allSucceed(t, subjects)

	ctx, cancel := context.WithCancel(t.Context())
	var claimants sync.WaitGroup
	t.Cleanup(claimants.Wait)
	defer cancel()
	for _, s := range subjects {
		claimants.Go(func() { c.keepClaiming(ctx, t, s) })
	}
	for enough += c.verified.Load(); ; {
		for _, f := range faults {
			c.inject(t, f, subjects)
		}
		if c.verified.Load() >= enough || t.Failed() {
			break
		}
	}
	cancel()
	claimants.Wait()
	c.Nodes[0].RequireTool(t, "status", "--wait", claimPatience.String())
	c.allSucceed(t, subjects)
}

// allSucceed requires a successful claim about each subject, and returns those that had one.
func (c *claimChecker) allSucceed(t *testing.T, subjects []*claimSubject) []*claimSubject {
	t.Helper()
	succeeded := make([]*claimSubject, len(subjects))
	var wg sync.WaitGroup
	for k, s := range subjects {
		wg.Go(func() {
			if c.requireSuccess(t, s) {
				succeeded[k] = s
			}
		})
	}
	wg.Wait()
	return slices.DeleteFunc(succeeded, func(s *claimSubject) bool { return s == nil })
}

// inject makes a fault, heals it, and waits until claims succeed again.
func (c *claimChecker) inject(t *testing.T, f claimFault, subjects []*claimSubject) {
	t.Helper()
	node := c.Nodes[c.random.IntN(len(c.Nodes))]
	var thaws []func()
	for _, s := range subjects {
		// A frozen client keeps a wait from succeeding, and would hide the mistakes about all others.
		kind := []string{"gRPC", "1.x", ""}[c.random.IntN(3)]
		for _, w := range s.witnesses {
			if f.frozen > 0 && s.command != "status" && w.kind == kind && w.testify().node == node {
				thaws = append(thaws, w.freeze())
			}
		}
	}
	c.hold(t, time.Second, 4*time.Second) // the fault begins during the waits for the frozen clients
	t.Logf("%s %s: %s, %d of its clients frozen", time.Now().Format(claimClock), node.name, f.name, len(thaws))
	f.run(c, t, node)
	t.Logf("%s %s is back", time.Now().Format(claimClock), node.name)
	c.hold(t, f.frozen/2, f.frozen)
	for _, thaw := range thaws {
		thaw()
	}
	healed := time.Now()
	eventually(t, claimPatience, func() error {
		for _, s := range subjects {
			if s.proved.Load() < healed.UnixNano() {
				return fmt.Errorf("no claim about %s has succeeded since the faults were healed; the last was %s", s.name, s.last.Load())
			}
		}
		return nil
	})
}

func (c *claimChecker) hold(t *testing.T, least, most time.Duration) {
	t.Helper()
	pause(t, least+time.Duration(c.random.Int64N(int64(most-least)+1)))
}

// partition separates a node from its peers for long enough to be removed. Clients still reach it.
func (c *claimChecker) partition(t *testing.T, node *Node) {
	t.Helper()
	c.network.Isolate(t, node, c.Nodes...)
	c.partitioned.Store(new(fmt.Sprintf("%s has been partitioned since %s", node.name, time.Now().Format(claimClock))))
	c.hold(t, 22*time.Second, 28*time.Second)
	c.partitioned.Store(nil)
	c.network.Heal(t)
}

func (*claimChecker) noFault(t *testing.T, _ *Node) { t.Helper() }

func (c *claimChecker) freeze(t *testing.T, node *Node) {
	t.Helper()
	defer c.loseClients(node, pauseGrace)()
	node.Pause(t)
	defer node.Resume(t)
	c.hold(t, time.Second, 20*time.Second)
}

func (c *claimChecker) kill(t *testing.T, node *Node) {
	t.Helper()
	defer c.loseClients(node, restartGrace)()
	node.Kill(t)
	c.startAgain(t, node, 8*time.Second)
}

func (c *claimChecker) restart(t *testing.T, node *Node) {
	t.Helper()
	defer c.loseClients(node, restartGrace)()
	node.Stop(t)
	c.startAgain(t, node, 0)
}

func (c *claimChecker) restartAndKill(t *testing.T, node *Node) {
	t.Helper()
	c.restart(t, node)
	next := c.Nodes[(slices.Index(c.Nodes, node)+1)%len(c.Nodes)]
	t.Logf("%s %s: kill", time.Now().Format(claimClock), next.name)
	defer c.loseClients(next, restartGrace)()
	next.Kill(t)
	c.startAgain(t, next, 0)
}

// startAgain starts a node that has just ended, after a random time.
func (c *claimChecker) startAgain(t *testing.T, node *Node, most time.Duration) {
	t.Helper()
	for _, w := range c.witnesses {
		w.disconnected(node, "the node has ended") // a UDP subscriber cannot notice that
	}
	c.hold(t, 0, most)
	require.NoError(t, node.Start())
}

// count counts an outcome for the report, and returns how often it has occurred.
func (c *claimChecker) count(what string) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.counts[what]++
	return c.counts[what]
}
