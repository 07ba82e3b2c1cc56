package link_test

import (
	"math"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/move/link"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/wire"
	"rollcall/naming"
)

func TestRun_WritesAreRefused_ClosesOnlyForACopyThatMustGo(t *testing.T) {
	t.Parallel()
	drained := hosts(1, 2)
	drained[0].Weight = 0
	for name, c := range map[string]struct {
		next []naming.Instance
		want string
	}{"one stops": {hosts(2), "2'"}, "all stop": {nil, ""}, "weight 0": {drained, "1' 2'"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sites, cfg := twoSites(t)
			here, there := sites[link.Here], sites[link.There]
			here.set(t, "orders", 1, 2)
			here.set(t, "web", 4)
			there.set(t, "stock", 5)
			cfg.Keep = 100 * time.Millisecond
			r := start(t, cfg)
			r.awaitLine(t, "linked 3 services")
			there.Answer(wire.TypeBatchInstance, math.MaxInt, http.StatusForbidden)
			there.Answer(wire.TypeSubscribeService, math.MaxInt, http.StatusForbidden)
			here.set(t, "orders", 1, 2, 3)
			problemtest.Await(t, here.status, "link-failing")
			require.Equal(t, "1' 2'", there.shows("orders"), "a missing copy closes nothing")

			require.NoError(t, here.app.RegisterBatch(t.Context(), named("orders"), c.next))
			there.await(t, "orders", "")
			r.awaitLine(t, "cannot withdraw a copy of orders")
			require.Equal(t, "5'", here.shows("stock"), "the other direction stays")
			there.Answer(wire.TypeBatchInstance, 0, 0)
			there.await(t, "web", "4'")
			problemtest.AwaitEnd(t, here.status, "link-failing")
			there.await(t, "orders", c.want)
		})
	}
}

func TestRun_OverrideOfACopy_IsAProblem(t *testing.T) {
	t.Parallel()
	sites, cfg := twoSites(t)
	here, there := sites[link.Here], sites[link.There]
	here.set(t, "orders", 1)
	there.set(t, "stock", 2)
	r := start(t, cfg)
	r.awaitLine(t, "linked 2 services")
	override := func(weight float64, enabled bool) {
		ctx, list := t.Context(), hosts(1, 2)
		require.NoError(t, there.app.ChangeInstance(ctx, named("orders"), list[0].Key(), naming.Change{Weight: &weight}))
		require.NoError(t, here.app.ChangeInstance(ctx, named("stock"), list[1].Key(), naming.Change{Enabled: &enabled}))
	}
	override(5, false)
	r.awaitLine(t, "orders 127.0.0.1:1 is overridden there: weight is 5 instead of 1")
	r.awaitLine(t, "stock 127.0.0.1:2 is overridden here: it is disabled")
	require.Contains(t, problemtest.Await(t, here.status, "link-incomplete").Text, "masks the copy of 127.0.0.1:")
	override(1, true)
	problemtest.AwaitEnd(t, here.status, "link-incomplete")
}
