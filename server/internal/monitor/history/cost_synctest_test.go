package history

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

// addedAllocations returns what one more publication adds to the search for incidents, after all instances of orders
// have deregistered. One of them has received each publication.
func addedAllocations(f *fixture, instances int) float64 {
	const publications = 100
	n1 := f.start("n1")
	var all []*naming.Instance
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
