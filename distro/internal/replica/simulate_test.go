package replica

import (
	"fmt"
	"os"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// The environment sets the number of seeds and the first one, or a single seed, which is run with a trace.
const (
	envSeeds = "ROLLCALL_SIM_SEEDS"
	envFirst = "ROLLCALL_SIM_FIRST"
	envSeed  = "ROLLCALL_SIM_SEED"
)

// seedsByDefault is how many seeds each run of the tests simulates; `make simulate`
// runs as many as it is told.
const seedsByDefault = 10

func setting(t *testing.T, env string, unset uint64) uint64 {
	t.Helper()
	text := os.Getenv(env)
	if text == "" {
		return unset
	}
	n, err := strconv.ParseUint(text, 10, 64)
	require.NoError(t, err, env)
	return n
}

// simulate runs one seed: some minutes with faults, then time to settle.
func simulate(seed uint64, trace func(string)) *sim {
	s := newSim(seed, 5)
	s.trace = trace
	for _, n := range s.nodes {
		s.at(s.between(0, 2*time.Second), n.boots)
	}
	s.elect()
	s.runFor(5 * time.Second)
	for n := range 24 {
		s.addClient(n%3 == 2)
	}
	s.at(time.Second, s.actor)
	s.at(time.Second, s.watchGhosts)
	s.at(10*time.Second, s.faulty)
	s.runFor(s.between(time.Minute, 5*time.Minute))
	s.settle()
	return s
}

// actor lets the clients do something now and then.
func (s *sim) actor() {
	if s.quiet {
		return
	}
	if c := s.clients[s.random.IntN(len(s.clients))]; c.alive {
		s.act(c)
	} else if s.chance(0.5) {
		if s.byAddr[c.ip] == c && s.chance(0.5) {
			s.succeed(c)
		} else if living := slices.DeleteFunc(slices.Clone(s.clients), func(c *simClient) bool { return !c.alive }); len(living) < 30 {
			s.addClient(c.http)
		}
	}
	s.at(s.between(0, 600*time.Millisecond), s.actor)
}

// faulty makes faults.
func (s *sim) faulty() {
	if s.quiet {
		return
	}
	n := s.nodes[s.random.IntN(len(s.nodes))]
	o := s.nodes[s.random.IntN(len(s.nodes))]
	working := 0
	for _, n := range s.nodes {
		if n.working() {
			working++
		}
	}
	length := s.between(500*time.Millisecond, 40*time.Second)
	if s.chance(0.1) {
		length = s.between(time.Minute, 4*time.Minute)
	}
	switch x := s.random.IntN(13); {
	case x < 2 && n.up && working > 2:
		n.crash()
		if s.chance(0.3) { // clients on the same host
			for _, c := range s.clients {
				if c.home == nil && !c.connected && !c.http && c.alive && s.chance(0.1) {
					c.alive = false
					s.log("%s dies with its node", c.ip)
				}
			}
		}
		s.at(length, n.boots)
	case x < 4 && n.working() && working > 2:
		n.pause(length)
	case x < 6 && n != o: // one way or both
		s.log("cut %s -> %s", n.name, o.name)
		s.cut(n.id, o.id)
		both := s.chance(0.5)
		if both {
			s.cut(o.id, n.id)
		}
		s.at(length, func() {
			s.mend(n.id, o.id)
			s.mend(o.id, n.id)
			s.log("mend %s - %s", n.name, o.name)
		})
	case x < 8: // a partition
		side := make([]bool, len(s.nodes))
		var names []string
		for i := range side {
			if side[i] = s.chance(0.4); side[i] {
				names = append(names, s.nodes[i].name)
			}
		}
		s.log("partition %v", names)
		each := func(do func(a, b int)) {
			for a := range side {
				for b := range side {
					if side[a] != side[b] {
						do(a, b)
					}
				}
			}
		}
		each(s.cut)
		s.at(length, func() {
			each(s.mend)
			s.log("partition %v ends", names)
		})
	case x < 9:
		s.loss = []float64{0, 0.01, 0.1, 0.3}[s.random.IntN(4)]
		s.log("loss %v", s.loss)
	case x < 10 && n.working() && !n.leaving && working > 3: // a graceful restart
		s.log("%s leaves", n.name)
		n.leaving = true
		run := n.run
		for _, c := range s.clients {
			if c.home == n && c.homeRun == run && c.connected {
				c.lost(s.between(0, 3*time.Second))
			}
		}
		s.at(2*time.Second, func() {
			if n.run == run && n.up {
				n.crash()
				s.at(length, n.boots)
			}
		})
	case x == 12 && n.working():
		n.spoil()
	case x < 11 && len(s.nodes) < 7:
		n := s.addNode()
		n.boots()
	}
	s.at(s.between(time.Second, 20*time.Second), s.faulty)
}

// settle ends all faults and looks at what is left when nothing is under way.
func (s *sim) settle() {
	s.log("no more faults")
	s.quiet, s.loss = true, 0
	for pair := range s.cuts {
		s.mend(pair[0], pair[1])
	}
	for range 10 { // pauses and restarts end by themselves
		if slices.ContainsFunc(s.nodes, func(n *simNode) bool { return !n.working() || n.leaving }) {
			s.runFor(30 * time.Second)
		}
	}
	for _, n := range s.nodes {
		if !n.up {
			n.boots()
		}
	}
	for range 12 { // the isolation limit is the longest wait
		if s.runFor(time.Minute); len(s.unfinished()) == 0 {
			break
		}
	}
	s.runFor(time.Minute)
	for _, text := range s.unfinished() {
		s.fail("%s", text)
	}
}

// unfinished returns what must not be left when nothing is under way.
func (s *sim) unfinished() (left []string) {
	add := func(format string, args ...any) { left = append(left, fmt.Sprintf(format, args...)) }
	first := s.nodes[0]
	for _, n := range s.nodes {
		if d := n.difference(); d != "" {
			add("%s in the end: %s", n.name, d)
		}
		for _, l := range n.core.ordered {
			f := first.core.logs[l.Origin]
			switch {
			case hasEnded(l):
			case !l.alive:
				add("%s still has %d of %v", n.name, l.live, l.Origin)
			case f == nil:
				add("%s does not have the log of %v", first.name, l.Origin)
			case f.digest != l.digest || f.live != l.live || f.length != l.length || f.floor != l.floor:
				add("%s and %s differ about %v: %d %d %d, %d %d %d", first.name, n.name, l.Origin, f.live, f.length, f.floor, l.live, l.length, l.floor)
			}
		}
		if !n.core.Loaded() {
			add("%s is not ready", n.name)
		}
		for _, p := range n.core.alive {
			if p.position != n.core.own.length {
				add("%s and %s have not finished", n.name, p.name)
			}
		}
		if w := n.core.connWaits.Len() + n.core.httpWaits.Len(); w > 0 {
			add("%s still waits for %d clients", n.name, w)
		}
	}
	return left
}

// failed are seeds that showed a fault during development.
func failed() []uint64 {
	return []uint64{
		9,    // a removal that was never seen before ended the client's other entries
		244,  // a log that its origin did not deliver was not fetched elsewhere
		270,  // a peer had acted on a part of a log that it could not pass on yet
		538,  // a node that was still loading took a new removal for an old one
		1210, // a node that had served clients ended a log from its file without a sync round
		1299, // a node that this one had given up was reported as alive
		5006, // the same
		5295, // a silent node had returned and failed again while this one was paused
		8882, // an entry of an ended log replaced a listed one before that log was listed again
	}
}

func TestSimulate_SeedsThatFailed(t *testing.T) {
	t.Parallel()
	for _, seed := range failed() {
		require.Empty(t, simulate(seed, nil).broken, "seed %d", seed)
	}
}

func TestSimulate(t *testing.T) {
	t.Parallel()
	if seed := setting(t, envSeed, 0); seed != 0 {
		s := simulate(seed, func(line string) { fmt.Println(line) }) //nolint:forbidigo // asked for
		require.Empty(t, s.broken)
		return
	}
	begin := time.Now()
	seeds, first := setting(t, envSeeds, seedsByDefault), setting(t, envFirst, 1)
	var mu sync.Mutex
	var bad []uint64
	var apart atomic.Int64
	var workers sync.WaitGroup
	next := first
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for {
				mu.Lock()
				seed := next
				next++
				enough := seed >= first+seeds || len(bad) >= 20
				mu.Unlock()
				if enough {
					return
				}
				s := simulate(seed, nil)
				if s.clocksApart {
					apart.Add(1)
				}
				if len(s.broken) == 0 {
					continue
				}
				t.Errorf("seed %d: %q", seed, s.broken[:min(len(s.broken), 4)])
				mu.Lock()
				bad = append(bad, seed)
				mu.Unlock()
			}
		})
	}
	workers.Wait()
	slices.Sort(bad)
	require.Empty(t, bad)
	t.Logf("%d seeds in %v, %d without a shared clock", seeds, time.Since(begin).Round(time.Millisecond), apart.Load())
}
