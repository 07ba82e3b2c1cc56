package drain

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	. "rollcall/integration"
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
	graceEnd time.Time
	forgets  bool // the process ends
}

// The times of docs/reference/instances.md.
const (
	restartGrace = 15 * time.Second
	pauseGrace   = 5 * time.Second
)

// loseClients records the beginning of such a fault.
func (c *claimChecker) loseClients(node *Node, grace time.Duration, forgets bool) (end func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	l := &clientLoss{node: node, from: time.Now(), graceEnd: time.Now().Add(grace), forgets: forgets}
	c.losses = append(c.losses, l)
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		l.to = time.Now()
	}
}

// firstRound is the time after which the long run assumes that a command has asked all nodes.
const firstRound = 3 * time.Second

// covers reports whether a claim includes a client. On a busy machine the wait may have begun and ended at any time
// during the command. So at each moment of it, a node must have known the client, or owed it the time to reconnect.
// The long run, which needs an idle machine, also includes a client that has left after the first round.
func (c *claimChecker) covers(result claim, visits []visit) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	covered := result.began
	for _, v := range visits {
		known, expected := c.endsLocked(v)
		if FullSize() && !v.timedOut && v.from.Before(result.began) && known.Sub(result.began) > firstRound {
			return true
		}
		if v.from.Before(covered) && expected.After(covered) {
			covered = expected
		}
	}
	return covered.After(result.ended)
}

// endsLocked returns until when the node of a visit has known the client, and until when waits had to expect it.
func (c *claimChecker) endsLocked(v visit) (known, expected time.Time) {
	for _, l := range c.losses {
		switch {
		case l.node != v.node || l.from.After(v.to) || !l.to.IsZero() && l.to.Before(v.asked):
		case l.from.Before(v.from): // the answer may be from the process that has ended
			return v.from, v.from
		case l.forgets || l.graceEnd.After(v.to):
			return l.from, l.graceEnd
		}
	}
	return v.to, v.to
}

// claimFault is a fault of one node. A majority of the nodes remains.
type claimFault struct {
	name string
	run  func(c *claimChecker, t *testing.T, node *Node)
	// frozen is the longest time for which clients of the node stay frozen after the fault; 0: none is frozen.
	frozen time.Duration
}

func TestSuccess_AgreesWithWhatClientsHave(t *testing.T) {
	AloneAtFullSize(t)
	seed := TestSeed(t)
	faults := []claimFault{
		{"partition", (*claimChecker).partition, 0},
		{"restart and kill", (*claimChecker).restartAndKill, restartGrace},
	}
	runClaimScenes(t, seed)
	if !FullSize() {
		t.Run("4 nodes", func(t *testing.T) {
			t.Parallel()
			checkClaims(t, seed, 4, faults, 0)
		})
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
	prepareClaims(t, c.Nodes[0], "status", "--wait", claimPatience.String())
	var subjects []*claimSubject
	for _, command := range []string{"drain", "drain", "drain", "set", "set", "apply", "gray", "status"} {
		subjects = append(subjects, c.addSubject(t, command))
	}
	c.allSucceed(t, subjects)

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
	prepareClaims(t, c.Nodes[0], "status", "--wait", claimPatience.String())
	c.allSucceed(t, subjects)
}

// awaitClaims waits for a condition. After a violation it ends the test instead.
func awaitClaims(t *testing.T, check func() error) {
	t.Helper()
	Eventually(t, claimPatience, func() error {
		err := check()
		if t.Failed() {
			t.FailNow()
		}
		return err
	})
}

// prepareClaims repeats a command until it succeeds, and returns its output.
func prepareClaims(t *testing.T, node *Node, args ...string) string {
	t.Helper()
	var result claim
	awaitClaims(t, func() error {
		result = runClaim(t, node, args...)
		return result.err()
	})
	return result.output
}

// allSucceed waits for a successful claim about each subject.
func (c *claimChecker) allSucceed(t *testing.T, subjects []*claimSubject) {
	t.Helper()
	awaitClaims(t, func() error {
		failures := make([]error, len(subjects))
		var wg sync.WaitGroup
		for k, s := range subjects {
			wg.Go(func() { failures[k] = c.claimWithoutFault(t, s).err() })
		}
		wg.Wait()
		return errors.Join(failures...)
	})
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
	t.Logf("%s %s: %s, %d of its clients frozen", time.Now().Format(claimClock), node.Name, f.name, len(thaws))
	f.run(c, t, node)
	t.Logf("%s %s is back", time.Now().Format(claimClock), node.Name)
	c.hold(t, f.frozen/2, f.frozen)
	for _, thaw := range thaws {
		thaw()
	}
	healed := time.Now()
	awaitClaims(t, func() error {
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
	Pause(t, least+time.Duration(c.random.Int64N(int64(most-least)+1)))
}

// partition separates a node from its peers for long enough to be removed. Clients still reach it.
func (c *claimChecker) partition(t *testing.T, node *Node) {
	t.Helper()
	c.network.Isolate(t, node, c.Nodes...)
	c.partitioned.Store(new(fmt.Sprintf("%s has been partitioned since %s", node.Name, time.Now().Format(claimClock))))
	c.hold(t, 22*time.Second, 28*time.Second)
	c.partitioned.Store(nil)
	c.network.Heal(t)
}

func (*claimChecker) noFault(t *testing.T, _ *Node) { t.Helper() }

func (c *claimChecker) freeze(t *testing.T, node *Node) {
	t.Helper()
	length := time.Second + time.Duration(c.random.Int64N(int64(19*time.Second)))
	grace := length
	if length > pauseGrace { // the node may not notice a shorter one
		grace += pauseGrace
	}
	defer c.loseClients(node, grace, false)()
	node.Pause(t)
	defer node.Resume(t)
	Pause(t, length)
}

func (c *claimChecker) kill(t *testing.T, node *Node) {
	t.Helper()
	defer c.loseClients(node, restartGrace, true)()
	node.Kill(t)
	c.startAgain(t, node, 8*time.Second)
}

func (c *claimChecker) restart(t *testing.T, node *Node) {
	t.Helper()
	defer c.loseClients(node, restartGrace, true)()
	node.Stop(t)
	c.startAgain(t, node, 0)
}

func (c *claimChecker) restartAndKill(t *testing.T, node *Node) {
	t.Helper()
	c.restart(t, node)
	next := c.Nodes[(slices.Index(c.Nodes, node)+1)%len(c.Nodes)]
	t.Logf("%s %s: kill", time.Now().Format(claimClock), next.Name)
	defer c.loseClients(next, restartGrace, true)()
	next.Kill(t)
	c.startAgain(t, next, 0)
}

// startAgain starts a node that has just ended, after a random time.
func (c *claimChecker) startAgain(t *testing.T, node *Node, most time.Duration) {
	t.Helper()
	c.hold(t, 0, most)
	node.Restart(t)
}

// count counts an outcome for the report, and returns how often it has occurred.
func (c *claimChecker) count(what string) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.counts[what]++
	return c.counts[what]
}
