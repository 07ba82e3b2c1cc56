package history

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

// addedAllocations returns what one more publication adds to the search for incidents, after all instances of orders
// have deregistered. One of them has received each publication.
func addedAllocations(f *fixture, instances int) float64 {
	const publications = 100
	n1 := f.start("n1")
	var all []*naming.Registration
	for port := range instances {
		all = append(all, at(1+port))
	}
	f.publish(orders(), "batch", 0, all...)
	pass(2 * interval)
	for number := range int64(publications + 1) {
		send(n1, 1+number)
	}
	f.publish(orders(), "batch", consistency.CauseClient)
	pass(2 * interval)
	allocations := func(received int64) float64 {
		for number := range received {
			receive(n1, Version{named("orders.yaml"), 1 + number}, orders(), 1, ByConnection)
		}
		return testing.AllocsPerRun(5, func() { n1.Incidents() })
	}
	first := allocations(1)
	return (allocations(publications+1) - first) / publications
}

func TestIncidents_APublicationCostsNothingInAServiceWithoutCallers(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		f.callers = map[string][]string{}
		require.Less(t, addedAllocations(f, 1), 0.5)
	})
}

func TestIncidents_PublicationsShareTheListsOfDepartures(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		require.Less(t, addedAllocations(f, 99), 20.0) // strconv allocates for larger ports
	})
}

func TestReceived_TheLimitHoldsTheMemoryForServicesOfAnySize(t *testing.T) {
	for _, instances := range []int{1, 10, 1000} {
		run(t, func(t *testing.T, f *fixture) {
			n1, recipients := f.start("n1"), Recipients{}
			for n := range 1000 {
				k := named(fmt.Sprint(n / instances))
				if recipients[k] == nil {
					recipients[k] = make(map[naming.InstanceKey]Evidence)
				}
				recipients[k][at(n).Key()] = ByConnection
			}
			before, publications := liveHeap(), int64(0)
			for !n1.Received(send(n1, publications+1), 1, recipients) {
				publications++
			}
			size := liveHeap() - before
			t.Logf("%d publications take %.1f MB with %d instances in each service", publications, float64(size)/(1<<20), instances)
			require.Less(t, size, 20<<20)
		})
	}
}

// flood registers and deregisters an instance under each of some new names.
func (f *fixture) flood(first, names int, cause consistency.Cause) {
	for n := first; n < first+names; n++ {
		f.publish(named(fmt.Sprint("throw-away", n)), "flood", 0, at(1))
		f.publish(named(fmt.Sprint("throw-away", n)), "flood", cause)
	}
	pass(2 * interval)
}

func TestTracker_AFloodOfNamesDisplacesOnlyItsOwnHistory(t *testing.T) {
	for name, before := range map[string]func(f *fixture){
		"called":                 func(f *fixture) { f.call("n1", "caller"); f.crash(1) },
		"called at another node": func(f *fixture) { f.call("n2", "caller"); f.crash(1) },
		"called a moment ago":    func(f *fixture) { f.call("n1", "caller"); f.crash(1); pass(time.Minute); f.call("n1") },
		"long-lived":             func(f *fixture) { pass(time.Hour); f.end(consistency.CauseClient, 1); pass(time.Hour) },
	} {
		runUncalled(t, func(t *testing.T, f *fixture) {
			n1, _ := f.start("n1"), f.start("n2")
			f.publish(orders(), "1", 0, at(1))
			before(f)
			f.flood(0, 2*maxGone, consistency.CauseConnectionClosed)
			f.flood(2*maxGone, maxGone/2, consistency.CauseClient)
			require.True(t, n1.Knows(orders()), name)
			n1.mu.Lock()
			defer n1.mu.Unlock()
			require.InDelta(t, maxGone, len(n1.all), 1, name)
			require.LessOrEqual(t, max(len(n1.empty), len(n1.departed), len(n1.unmatched), n1.departures), len(n1.all), name)
		})
	}
}

// The departures are hidden behind the index, so a search through them would find none.
func TestService_AChangeReadsOnlyTheDeparturesThatItChanges(t *testing.T) {
	s, now := new(service), time.Now()
	for port := range 1000 {
		s.depart(departure{Instance: at(port).Key(), At: now, Cause: consistency.CauseConnectionClosed})
	}
	for n := range s.Departures {
		s.Departures[n].Instance = naming.InstanceKey{}
	}
	require.Len(t, s.absences(at(7).Key()), 1)
	s.arrive(consistency.Key{Instance: at(7).Key()}, now, false)
	require.Equal(t, now, s.Departures[7].Returned)
	for port := range 1000 {
		s.arrive(consistency.Key{Instance: at(1000 + port).Key()}, now, false)
	}
	require.Empty(t, s.index.open, "a further arrival has nothing to visit")
}
