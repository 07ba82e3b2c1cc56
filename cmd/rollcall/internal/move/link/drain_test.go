package link_test

import (
	"fmt"
	"math"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/move/link"
	"rollcall/internal/admin"
	"rollcall/internal/protocol/copies"
	"rollcall/internal/wire"
	"rollcall/naming"
)

// drain drains port 1 of the service orders.
func (s site) drain(t *testing.T, wait string) api.DrainResult {
	t.Helper()
	admin, err := admin.New(s.Addr(), "", "test")
	require.NoError(t, err)
	q := api.DrainQuery{Wait: wait}
	q.Service, q.Address = "orders", "127.0.0.1:1"
	result, err := admin.DrainInstances(t.Context(), q)
	require.NoError(t, err)
	return result
}

func TestRun_DrainWaitsUntilTheCopyIsWithdrawn(t *testing.T) {
	t.Parallel()
	refuse := func(count int) func(site) {
		return func(s site) { s.Answer(wire.TypeBatchInstance, count, http.StatusForbidden) }
	}
	for name, c := range map[string]struct {
		hold          time.Duration
		fault, repair func(site)
	}{
		"no answer": {fault: site.Freeze, repair: site.Thaw},
		"refusal":   {fault: refuse(math.MaxInt), repair: refuse(0)},
		"hold":      {hold: time.Hour, fault: func(site) {}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sites, cfg := twoSites(t)
			here, there := sites[link.Here], sites[link.There]
			here.set(t, "orders", 1, 2)
			cfg.Hold = c.hold
			start(t, cfg)
			there.await(t, "orders", "1' 2'")
			c.fault(there)
			pending := here.drain(t, "300ms").Pending
			require.Len(t, pending, 1)
			require.Equal(t, copies.App, pending[0].App)
			if c.repair != nil {
				c.repair(there)
				require.True(t, here.drain(t, "1m").Complete)
				require.Equal(t, "2'", there.shows("orders"))
			}
		})
	}
}

func TestRun_OneWay_DrainWaitsOnlyWhereCopiesAreMadeFrom(t *testing.T) {
	t.Parallel()
	sites, cfg := twoSites(t)
	here, there := sites[link.Here], sites[link.There]
	there.set(t, "orders", 1, 2)
	cfg.OneWay, cfg.Hold = true, 300*time.Millisecond
	start(t, cfg)
	here.await(t, "orders", "1' 2'")
	require.True(t, there.drain(t, "1m").Complete)
	require.Equal(t, "2'", here.shows("orders"))

	here.set(t, "orders", 1)
	there.Freeze()
	defer there.Thaw()
	require.True(t, here.drain(t, "1m").Complete)
}

// A restarted link finds the copies of its predecessor, among those of a third site.
func TestRun_DrainWaitsForACopyThatAnotherLinkHasLeft(t *testing.T) {
	t.Parallel()
	sites, cfg := twoSites(t)
	here, there := sites[link.Here], sites[link.There]
	here.set(t, "orders", 1, 2)
	here.drain(t, "1m")
	var left []naming.Instance
	for port := 1; port < 200; port += 2 {
		i := naming.NewInstance("127.0.0.1", port)
		i.ID = fmt.Sprint(port, "#copy")
		left = append(left, i)
	}
	require.NoError(t, there.app.RegisterBatch(t.Context(), named("orders"), left))
	start(t, cfg)
	eventually(t, func() bool { return strings.HasPrefix(there.shows("orders"), "1' 2' 3'") })
	eventually(t, func() bool {
		pending := here.drain(t, "1ms").Pending
		return len(pending) == 1 && pending[0].Current
	})
	require.False(t, here.drain(t, "300ms").Complete)
	require.NoError(t, there.app.RegisterBatch(t.Context(), named("orders"), left[1:]))
	require.True(t, here.drain(t, "1m").Complete)
}
