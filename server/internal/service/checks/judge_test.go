package checks

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

var ordinary = rules{rise: 3, fall: 3, interval: 2 * time.Second, pending: time.Second, silent: 5 * time.Second, factor: 0.75} //nolint:gochecknoglobals // a constant

// run feeds a judge that decides alone with the results of its own probes, and returns the times at
// which the health changed.
func run(j *judge, r rules, classes ...Class) (changes []string) {
	now := time.Unix(0, 0)
	for _, class := range classes {
		out := j.take(instantOf(now), r, plan{own: true, all: true}, Result{Class: class}, nil, standing{contact: true})
		if out.want != unknown && out.want != j.shown {
			changes = append(changes, fmt.Sprintf("%v %v", now.Sub(time.Unix(0, 0)), out.want == healthy))
			j.shown = out.want
		}
		now = now.Add(out.next)
	}
	return changes
}

func TestJudge(t *testing.T) {
	for name, c := range map[string]struct {
		shown   health
		reached bool
		results []Class
		changes []string
	}{
		"first passed":                     {results: []Class{Passed, Passed}, changes: []string{"0s true"}},
		"refused twice":                    {results: []Class{Failed, Failed, Failed}, changes: []string{"250ms false"}},
		"refused once":                     {healthy, true, []Class{Failed, Passed, Failed, Passed}, nil},
		"degraded":                         {healthy, true, []Class{Degraded, Degraded, Degraded}, []string{"2s false"}},
		"degraded with a pause":            {healthy, true, []Class{Degraded, Degraded, Passed, Degraded, Degraded}, nil},
		"never reached":                    {results: []Class{NoAnswer, NoAnswer, NoAnswer, NoAnswer, NoAnswer, NoAnswer}},
		"reached before":                   {healthy, true, []Class{NoAnswer, NoAnswer, NoAnswer}, []string{"2s false"}},
		"inconclusive results":             {healthy, true, []Class{Degraded, Inconclusive, Degraded, Inconclusive, Inconclusive, Misconfigured}, nil},
		"no route":                         {healthy, true, []Class{NoAnswer, NoAnswer, NoRoute, NoRoute, NoRoute, NoAnswer}, nil},
		"mixed verdicts, passed":           {mixed, true, []Class{Passed, Passed, Passed}, []string{"2s true"}},
		"mixed verdicts, refused":          {mixed, true, []Class{Failed, Failed}, []string{"250ms false"}},
		"recovers after three":             {unhealthy, true, []Class{Passed, Passed, Degraded, Passed, Passed, Passed}, []string{"5s true"}},
		"dead, silent, then alive for one": {unhealthy, true, []Class{NoAnswer, Passed, NoAnswer}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			require.Equal(t, c.changes, run(&judge{shown: c.shown, reached: c.reached}, ordinary, c.results...))
		})
	}
	j := &judge{shown: unhealthy, eager: true}
	require.Equal(t, []string{"0s true"}, run(j, ordinary, Passed), "after a repeated registration")
}

func TestJudge_FlappingTargetsRecoverLater(t *testing.T) {
	j, now, changes := &judge{shown: healthy, reached: true}, time.Unix(0, 0), 0
	for now.Before(time.Unix(600, 0)) {
		class := Passed
		if now.Unix()/5%2 == 1 {
			class = Failed
		}
		out := j.take(instantOf(now), ordinary, plan{own: true, all: true}, Result{Class: class}, nil, standing{contact: true})
		if out.want != unknown && out.want != j.shown {
			j.shown = out.want
			changes++
		}
		now = now.Add(out.next)
	}
	require.LessOrEqual(t, changes, 12)
	require.GreaterOrEqual(t, changes, 4)
}

// world is a target and some nodes. Routes break, nodes stand still and lose each other.
type world struct {
	rnd     *rand.Rand
	now     time.Time
	alive   bool            // the target
	routes  []bool          // from a node to the target
	blocked []Class         // the result of a node while its route is broken
	links   map[[2]int]bool // broken links between nodes
	paused  []time.Time     // until then
}

func (w *world) linked(a, b int) bool {
	return !w.links[[2]int{min(a, b), max(a, b)}] && !w.paused[b].After(w.now)
}

// majority reports whether a node can write.
func (w *world) majority(n int) bool {
	count := 1
	for o := range w.routes {
		if o != n && w.linked(n, o) {
			count++
		}
	}
	return count > len(w.routes)/2
}

func (w *world) probe(n int) Result {
	switch name := strconv.Itoa(n); {
	case !w.routes[n]:
		return Result{Class: w.blocked[n], Node: name}
	case w.alive:
		return Result{Class: Passed, Node: name}
	default:
		return Result{Class: Failed, Node: name}
	}
}

// repair ends all pauses and partitions, and optionally repairs all routes.
func (w *world) repair(routes bool) {
	clear(w.links)
	clear(w.paused)
	for n := range w.routes {
		w.routes[n] = w.routes[n] || routes
	}
}

// disturb makes one random change.
func (w *world) disturb() {
	n, o := w.rnd.IntN(len(w.routes)), w.rnd.IntN(len(w.routes))
	switch {
	case w.rnd.IntN(4) == 0:
		w.alive = !w.alive
	case w.rnd.IntN(3) == 0:
		w.paused[n] = w.now.Add(time.Duration(w.rnd.IntN(30)) * time.Second)
	case w.rnd.IntN(2) == 0 && n != o:
		w.links[[2]int{min(n, o), max(n, o)}] = w.rnd.IntN(2) == 0
	default:
		w.routes[n] = !w.routes[n]
	}
}

// simulate returns what went wrong, or nothing.
func simulate(seed uint64) string {
	rnd := rand.New(rand.NewPCG(seed, 0)) //nolint:gosec // repeatable
	nodes := 3 + 2*rnd.IntN(2)
	w := &world{
		rnd: rnd, now: time.Unix(0, 0), alive: true, routes: make([]bool, nodes), links: make(map[[2]int]bool), paused: make([]time.Time, nodes),
	}
	for range nodes {
		w.blocked = append(w.blocked, []Class{NoRoute, NoAnswer, Failed}[rnd.IntN(3)])
	}
	w.repair(true)
	owner, j := 0, judge{}
	disturbAt, quietSince, probeAt := w.now.Add(10*time.Second), w.now, w.now
	for end := w.now.Add(20 * time.Minute); w.now.Before(end); {
		w.now = probeAt
		for !disturbAt.After(w.now) {
			disturbAt, quietSince = disturbAt.Add(time.Duration(1+rnd.IntN(20))*time.Second), w.now
			if rnd.IntN(6) == 0 {
				w.repair(rnd.IntN(2) == 0)
				disturbAt = disturbAt.Add(2 * time.Minute)
				continue
			}
			if w.disturb(); rnd.IntN(10) == 0 { // another node takes over
				owner, j = rnd.IntN(nodes), judge{shown: j.shown, reached: j.shown != unknown}
			}
		}
		if w.paused[owner].After(w.now) {
			probeAt = w.paused[owner]
			j.restart()
			continue
		}
		p := j.plan(instantOf(w.now), ordinary)
		own := w.probe(owner)
		var others []Result
		for o := range nodes {
			name := strconv.Itoa(o)
			if o == owner || !p.all && name != p.helper {
				continue
			}
			r := Result{Node: name}
			if w.linked(owner, o) {
				r = w.probe(o)
			}
			if !p.own {
				own = r
			} else {
				others = append(others, r)
			}
		}
		out := j.take(instantOf(w.now), ordinary, p, own, others, standing{contact: true})
		if out.want != unknown && out.want != j.shown && w.majority(owner) {
			if out.want == unhealthy && w.alive {
				for o := range nodes {
					if w.routes[o] && (o == owner || w.linked(owner, o)) {
						return fmt.Sprintf("unhealthy at %v although node %d reaches it; %+v", w.now.Sub(time.Unix(0, 0)), o, j)
					}
				}
			}
			j.shown = out.want
		}
		calm, limit := w.now.Sub(quietSince), 20*time.Second+time.Duration(max(0, j.falls-calmFalls))*10*time.Second
		switch {
		case !slices.Contains(w.routes, false) && calm > limit && (j.shown == healthy) != w.alive:
			return fmt.Sprintf("after %v without a fault the target is alive: %v; %+v", calm, w.alive, j)
		case slices.Contains(w.routes, true) && calm > limit+askInterval && j.shown == unhealthy && w.alive:
			return fmt.Sprintf("unhealthy although a node has reached it for %v; %+v", calm, j)
		}
		probeAt = w.now.Add(out.next)
	}
	return ""
}

// A working target is never shown as unhealthy while a node that the owner can ask reaches it.
// Without faults the health is right after 20 s. If only peers reach a target, its recovery may take
// a minute longer.
func TestJudge_Simulate(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	seeds := 300
	if text := os.Getenv("ROLLCALL_SIM_SEEDS"); text != "" {
		var err error
		seeds, err = strconv.Atoi(text)
		require.NoError(t, err)
	}
	for seed := range uint64(seeds) { //nolint:gosec // not negative
		require.Empty(t, simulate(seed), "seed %d", seed)
	}
}

// The targets of a host were registered at different times. After some rounds they are probed together.
func TestHost_ProbesItsTargetsTogether(t *testing.T) {
	const interval = 2 * time.Second
	h, next := new(host), make([]time.Time, 20)
	for k := range next {
		next[k] = time.Unix(100, 0).Add(time.Duration(k) * interval / time.Duration(len(next)))
	}
	for range 10 * len(next) {
		slices.SortFunc(next, time.Time.Compare)
		if next[0].Equal(next[len(next)-1]) {
			return
		}
		next[0] = h.together(instantOf(next[0]), interval).time()
	}
	require.Fail(t, "they are apart", "%v", next)
}

func TestJudge_NoVerdictWhileAPeerGivesNoResult(t *testing.T) {
	j := &judge{shown: healthy, reached: true}
	for now := time.Unix(0, 0); now.Before(time.Unix(3600, 0)); now = now.Add(time.Second) {
		out := j.take(instantOf(now), ordinary, j.plan(instantOf(now), ordinary), Result{Class: NoAnswer}, []Result{{Class: NoAnswer}, {}}, standing{contact: true})
		require.NotEqual(t, unhealthy, out.want, now.Unix())
	}
}
