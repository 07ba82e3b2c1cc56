package console

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

func TestMap_Of200Services_ShowsAFailureWithoutScrolling(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	apps := shop{node: n}
	var fronts []string
	for k := range 14 {
		var workers []string
		for i := range 13 {
			workers = append(workers, fmt.Sprintf("JOBS@@worker-%d-%d", k, i))
			register(t, n, workers[i], 9000, nil)
		}
		fronts = append(fronts, fmt.Sprint("inventory-gateway-front-", k))
		apps.provide(t, fronts[k], workers...)
	}
	apps.provide(t, "gateway", append(fronts, "web")...)
	apps.provide(t, "web", "checkout")
	apps.provide(t, "checkout", "orders")
	apps.provide(t, "orders").Abort(t)

	b := open(t, n, "overview")
	b.sees("Callers have no instance", "orders No instances", "JOBS 182 more")
	count := func(selector string) int { return eval[int](b, "document.querySelectorAll(%s).length", selector) }
	require.Equal(t, 2, count(".map-box:not(.fold)"))
	require.Equal(t, 1, count(".map g.bad"), "the arrow from its caller")
	require.True(t, eval[bool](b, `[...document.querySelectorAll('.map-box.bad')].map((e) => e.getBoundingClientRect())
		.every((box) => box.bottom <= innerHeight && box.right <= innerWidth)`))
	b.check("map")

	b.click("css=.map-box.failing")
	b.until("the path from the gateway is shown", func() bool { return count(".map g.bad") == 3 })
	const places = "[...document.querySelectorAll('.map-drawing li')].map((e) => e.style.cssText + e.querySelector('bdi').innerText)"
	before := eval[[]string](b, places)
	apps.provide(t, "orders")
	b.sees("orders 1/1")
	require.Equal(t, before, eval[[]string](b, places), "boxes stay put")

	b.click("Reset the view")
	b.until("the map is unfolded", func() bool { return count(".map-box") == 40 })
	b.show(look{"en", "light", 390})
	b.until("each name is whole", func() bool {
		return eval[bool](b, `[...document.querySelectorAll('.map-box .status')].every((e) => e.scrollWidth <= e.clientWidth)`)
	})
	b.resize(1280, 800)

	b.fill("Find a service", "worker-13-12")
	b.sees("front-13", "worker-13-12")
	b.lacks("checkout 1/1")
	b.click("Reset the view")
	b.click("css=.map-box[title^=checkout]")
	b.until("only its callers and callees are left", func() bool { return count(".map-drawing .map-box") == 4 })
	b.click("Open checkout")
	b.sees("Timeline")
}
