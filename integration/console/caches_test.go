package console

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

func TestDrain_SafeToStopWaitsForTheCacheOfSpringCloud(t *testing.T) {
	t.Parallel()
	for name, place := range map[string]string{"service": "service?name=orders", "host": "host?ip=127.0.0.7"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := integration.StartNode(t)
			register(t, n, "orders", 8080, integration.Params{"ip": "127.0.0.7"})
			register(t, n, "orders", 8080, integration.Params{"ip": "127.0.0.8"})
			spring := integration.Fields{"metadata": integration.Fields{"preserved.register.source": "SPRING_CLOUD"}}
			caller := application(t, n, "shop", "2.5.1")
			caller.Register(t, integration.Service{Name: "shop"}, integration.Instance("127.0.0.9", 8080, spring)).OK(t)
			caller.Subscribe(t, integration.Service{Name: "orders"}, "")
			b := open(t, n, place)
			n.RequireTool(t, "instance", "drain", "orders", "127.0.0.7:8080", "--wait=false")

			counting := []string{
				"Do not stop yet.", "s more.", "1 caller may have the old list in a cache", "1 of 1 caller has the new list.",
			}
			b.sees(counting...)
			b.reload()
			b.sees(counting...)
			require.NotContains(t, b.text(), "Safe to stop")
			require.Zero(t, eval[int](b, "document.querySelectorAll('.drains .good').length"))
			b.shoot(name + "-caches")

			n.RequireTool(t, "instance", "drain", "orders", "127.0.0.7:8080") // returns when the cache has expired
			b.sees("Safe to stop.")
			require.NotContains(t, b.text(), "s more")
			b.shoot(name + "-caches-expired")
		})
	}
}
