package history

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/consistency/storetest"
)

// replica returns a fixture for nodes of the same cluster that have their own ephemeral store, with these instances.
func (f *fixture) replica(ports ...int) *fixture {
	r := &fixture{
		t: f.t, dir: f.dir, ephemeral: storetest.NewFake(), persistent: f.persistent, log: f.log, stops: f.stops, nodes: f.nodes,
	}
	r.router = consistency.NewRouter(r.ephemeral, r.persistent)
	r.register(ports...)
	return r
}

func departuresOf(t *Tracker) int {
	t.lockCurrent()
	defer t.mu.Unlock()
	return len(t.all[orders()].Departures)
}

// Each node applies the removal of a crashed instance after its own sync round.
func TestTracker_AStartingNodeCountsEachCrashOnce(t *testing.T) {
	for name, c := range map[string]struct {
		listed []int // at the starting node
		peer   bool  // it is the last to remove the instances
	}{
		"the peer removes it later":          {listed: []int{3}, peer: true},
		"the starting node removes it later": {listed: []int{1, 2, 3}},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, func(t *testing.T, f *fixture) {
				f.start("n1")
				f.deploy()
				f.end(consistency.CauseClient, 4)
				starting, last := f.replica(c.listed...), f
				if !c.peer {
					f.crash(1, 2)
					last = starting
				}
				n2 := starting.start("n2")
				pass(interval / 2)
				last.crash(1, 2)
				pass(lossDelay)
				require.Equal(t, []string{"instances-lost 2 of 1"}, incidents(n2))
				require.Equal(t, 4+1+2, departuresOf(n2))
			})
		})
	}
}

func TestTracker_AnotherServiceThatDiffersHidesNoCrash(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		f.start("n1")
		f.deploy()
		starting := f.replica(1, 2, 3, 4)
		f.publish(named("other"), "p", 0, at(1))
		n2 := starting.start("n2")
		pass(interval / 2)
		starting.crash(1, 2, 3)
		pass(lossDelay)
		require.Equal(t, []string{"instances-lost 3 of 1"}, incidents(n2))
	})
}

func TestTracker_AReturnDuringTheCopyClosesOnlyItsOwnDeparture(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		f.start("n1")
		f.deploy()
		f.crash(1, 2, 3)
		starting := f.replica(4)
		f.publish(named("other"), "p", 0, at(1))
		n2 := starting.start("n2")
		pass(interval / 2)
		starting.register(1)
		require.Equal(t, 2, n2.State(orders()).Missing)
	})
}

func TestTracker_AStartingNodeCopiesAPeerThatKeepsOtherInstances(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		f.start("n1")
		f.deploy()
		n2 := f.replica(1, 2, 3).start("n2")
		pass(3 * time.Second)
		require.Equal(t, 4, departuresOf(n2))
	})
}
