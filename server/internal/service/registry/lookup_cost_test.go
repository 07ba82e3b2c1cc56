package registry

import (
	"fmt"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

// bytesPerCall returns the allocated bytes of one call. A copy of a service is few allocations, but large ones.
func bytesPerCall(call func()) uint64 {
	const runs = 20
	least := ^uint64(0)
	var before, after runtime.MemStats
	for range 3 { // timers allocate too
		runtime.ReadMemStats(&before)
		for range runs {
			call()
		}
		runtime.ReadMemStats(&after)
		least = min(least, (after.TotalAlloc-before.TotalAlloc)/runs)
	}
	return least
}

// costsOfOneInstance fills a service and returns the allocated bytes of each request about one instance.
func costsOfOneInstance(t *testing.T, instances int, ipFormat, kind string) map[string]uint64 {
	t.Helper()
	f, ctx, svc := newFixture(t), t.Context(), service("large")
	instance := func(n int) *naming.Registration {
		return host(fmt.Sprintf(ipFormat, n), func(i *naming.Registration) { i.Ephemeral = kind != "persistent" })
	}
	register := func(n int) {
		if kind == "grpc" {
			require.NoError(t, f.Register(ctx, svc, fmt.Sprint("connection", n), instance(n)))
		} else {
			require.NoError(t, f.RegisterAddress(ctx, svc, instance(n)))
		}
	}
	for n := range instances {
		register(n + 1)
	}
	i, absent := instance(1), instance(9999)
	costs := make(map[string]uint64)
	measure := func(name string, call func() error) {
		costs[name] = bytesPerCall(func() { require.NoError(t, call(), name) })
	}
	measure("RegisteredIP", func() error { _, err := naming.RegisteredIP(f, svc, i.IP, i.Port); return err })
	measure("RegisteredIP of a new one", func() error { _, err := naming.RegisteredIP(f, svc, absent.IP, i.Port); return err })
	measure("Instance", func() error { _, err := f.Instance(svc, i.Key()); return err })
	measure("ChangeInstance", func() error { return f.ChangeInstance(ctx, svc, i.Key(), naming.Change{Weight: new(2.0)}) })
	measure("ChangeMetadata", func() error {
		_, err := f.ChangeMetadata(ctx, svc, []naming.InstanceKey{i.Key()}, map[string]string{"a": "b"}, nil)
		return err
	})
	measure("DeregisterAddress of an unknown one", func() error { return f.DeregisterAddress(ctx, svc, i.Ephemeral, absent.Key()) })
	measure("deregistration", func() error {
		defer register(2)
		if kind == "grpc" {
			return f.Deregister(ctx, svc, "connection2", instance(2).Key())
		}
		return f.Remove(ctx, svc, instance(2).Key())
	})
	costs["SetHealth"] = bytesPerCall(func() { require.Error(t, f.SetHealth(ctx, svc, i.Key(), false)) })
	costs["return at a limit"] = bytesPerCall(func() {
		st, _ := f.router.Stat(svc)
		require.True(t, f.isReregistration(consistency.Publication{Service: svc, Instances: []*naming.Registration{i}}, st))
	})
	return costs
}

func TestRequestsAboutOneInstance_DoNotCopyTheService(t *testing.T) {
	for _, c := range [][2]string{{"http", "host-%d.test"}, {"persistent", "[2001:db8::%d]"}, {"grpc", "Host-%d.test"}} {
		t.Run(c[0], func(t *testing.T) {
			small, large := costsOfOneInstance(t, 50, c[1], c[0]), costsOfOneInstance(t, 5000, c[1], c[0])
			for name, bytes := range large {
				if bytes > 2*small[name]+2000 {
					t.Errorf("%s allocates %d bytes with 50 instances and %d with 5,000", name, small[name], bytes)
				}
			}
		})
	}
}
