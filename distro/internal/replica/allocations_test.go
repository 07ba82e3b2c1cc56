package replica

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/internal/testing/allocationtest"
)

// An operation is ten registrations, their message, its merge at a peer, and the answer. The limit is about a tenth
// above the count.
func TestAllocations_OfReplication(t *testing.T) {
	origin, peer := quietCore("n1", "n2"), quietCore("n2", "n1")
	waiting := make([]consistency.Publication, 20_000)
	for n := range waiting {
		waiting[n] = publication(n)
	}
	now := origin.now
	deliver := func(from, to *Core) error {
		message, _ := from.Next(now, to.own.Node)
		m, err := Decode(message)
		if err == nil {
			to.Handle(now, from.own.Node, m)
		}
		return err
	}
	allocationtest.Require(t, allocationtest.Limit{Objects: 144, Bytes: 22300}, func() error {
		now = now.Add(batchInterval)
		for _, p := range waiting[:10] {
			origin.Publish(now, p)
		}
		waiting = waiting[10:]
		if err := deliver(origin, peer); err != nil {
			return err
		}
		return deliver(peer, origin)
	})
	require.Equal(t, origin.own.live, peer.logs[origin.own.Origin].live)
}
