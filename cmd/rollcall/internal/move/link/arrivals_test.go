package link_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/client/clienttest"
	"rollcall/cmd/rollcall/internal/move/link"
	"rollcall/internal/protocol/copies"
	"rollcall/internal/testing/nodetest"
)

// siteWithOrphan returns a site that lists port 1 of orders for an hour, although its client has left.
func siteWithOrphan(t *testing.T) site {
	t.Helper()
	n := clienttest.Start(nodetest.WithLinger{TB: t, Linger: time.Hour})
	leaving := dial(t, n.Addr())
	require.NoError(t, leaving.Register(t.Context(), named("orders"), hosts(1)[0]))
	n.Answer("", 1000, http.StatusBadRequest)
	require.ErrorContains(t, leaving.Close(), "deregister")
	n.Answer("", 0, 0)
	return site{n, dial(t, n.Addr())}
}

func TestRun_ClientMovesAndStops_ItsEarlierRegistrationDoesNotReturn(t *testing.T) {
	t.Parallel()
	for _, from := range []link.Side{link.Here, link.There} {
		for _, hold := range []time.Duration{0, 200 * time.Millisecond} {
			t.Run(fmt.Sprintf("from %s with a hold of %v", from, hold), func(t *testing.T) {
				t.Parallel()
				sites, cfg := twoSites(t)
				left, reached := siteWithOrphan(t), sites[from.Other()]
				cfg.Sides[from].Servers, cfg.Hold = []string{left.Addr()}, hold
				start(t, cfg)
				reached.await(t, "orders", "1'")

				reached.set(t, "orders", 1)
				eventually(t, func() bool { return left.Calls(copies.ArrivalsRequest) > 0 })
				reached.set(t, "orders", 1, 2) // its batch follows the answer to that request
				left.await(t, "orders", "1' 2'")
				reached.set(t, "orders", 3)
				left.await(t, "orders", "3'")
				reached.await(t, "orders", "3")
			})
		}
	}
}

// The first list of a side does not tell whether its registration is older than the one at the other side.
func TestRun_InstanceOfTheFirstList_KeepsTheGracePeriodAtTheOtherSide(t *testing.T) {
	t.Parallel()
	sites, cfg := twoSites(t)
	here, there := siteWithOrphan(t), sites[link.There]
	cfg.Sides[link.Here].Servers = []string{here.Addr()}
	there.set(t, "orders", 1, 2)
	start(t, cfg)
	here.await(t, "orders", "1 2'")
	there.set(t, "orders", 3)
	here.await(t, "orders", "1 3'")
}

func TestRun_NodeRefusesArrivals_TheyAreNotRepeated(t *testing.T) {
	t.Parallel()
	sites, cfg := twoSites(t)
	here, there := sites[link.Here], sites[link.There]
	here.Answer(copies.ArrivalsRequest, 1000, http.StatusBadRequest)
	there.set(t, "orders", 1)
	start(t, cfg)
	here.await(t, "orders", "1'")
	there.set(t, "orders", 1, 2)
	eventually(t, func() bool { return here.Calls(copies.ArrivalsRequest) > 0 })
	there.set(t, "orders", 2)
	here.await(t, "orders", "2'")
	require.Equal(t, 1, here.Calls(copies.ArrivalsRequest))
}
