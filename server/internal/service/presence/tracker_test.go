package presence

import (
	"fmt"
	"log/slog"
	"sync"
	"testing"

	"rollcall/internal/problem"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/consistency/storetest"
	"rollcall/distro"
	"rollcall/naming"
	"rollcall/server/internal/service/timers"
)

func service(name string) naming.ServiceKey {
	return naming.ServiceKey{Namespace: "public", Group: "g", Name: name}
}

// fixture is a tracker over the ephemeral store of a standalone node. Its timers do not run
// unless the test starts them.
type fixture struct{ *Tracker }

func newFixture(t *testing.T, log *slog.Logger) *fixture {
	t.Helper()
	store, err := distro.New(distro.Config{Node: "n1", Boot: 1}, problem.NewReporter(nil))
	require.NoError(t, err)
	f := &fixture{New(Config{Node: "n1"}, consistency.NewRouter(store, storetest.NewFake()), store, timers.New(log), new(DrainState), log)}
	require.NoError(t, store.Start(f))
	t.Cleanup(func() { require.NoError(t, store.Close()) })
	return f
}

// publication is the publication of an HTTP client with an instance on port 80.
func publication(svc naming.ServiceKey, ip string) consistency.Publication {
	i := naming.NewRegistration(ip, 80)
	return consistency.Publication{
		Service: svc, Publisher: i.Key().Address(), Instances: []*naming.Registration{&i}, Heartbeats: true,
	}
}

func (f *fixture) register(t *testing.T, svc naming.ServiceKey, ip string) {
	t.Helper()
	require.NoError(t, f.Register(t.Context(), publication(svc, ip)))
}

func (f *fixture) deregister(t *testing.T, svc naming.ServiceKey, ip string) {
	t.Helper()
	p := publication(svc, ip)
	p.Instances, p.Cause = nil, consistency.CauseClient
	require.NoError(t, f.store.Publish(t.Context(), p))
	f.Deregistered(svc, p.Publisher)
}

func TestTracker_EveryHTTPClientHasATimer(t *testing.T) {
	f := newFixture(t, slog.New(slog.DiscardHandler))
	k := key{service("a"), "10.0.0.1:80"}
	for range 3000 {
		f.register(t, k.service, "10.0.0.1")
		var wg sync.WaitGroup
		wg.Go(func() { f.deregister(t, k.service, "10.0.0.1") })
		wg.Go(func() { f.register(t, k.service, "10.0.0.1") })
		wg.Go(func() { f.Review(k.service, k.publisher) })
		wg.Go(func() {
			_, err := f.Heartbeat(k.service, k.publisher, 0)
			require.NoError(t, err)
		})
		wg.Wait()
		if f.Published(k.service, k.publisher) == nil {
			require.Zero(t, f.Clients())
			continue
		}
		h := f.find(k)
		require.NotNil(t, h)
		require.False(t, h.dropped)
		require.NotZero(t, h.planned)
		require.Equal(t, 1, f.Clients())
	}
}

func TestTracker_CountsClientsOfConcurrentRequests(t *testing.T) {
	f := newFixture(t, slog.New(slog.DiscardHandler))
	var wg sync.WaitGroup
	for k := range 8 {
		wg.Go(func() {
			for n := range 200 {
				svc, ip := service(fmt.Sprint(n%5)), fmt.Sprintf("10.0.0.%d", (n+k)%10)
				if n%3 < 2 {
					f.register(t, svc, ip)
				} else {
					f.deregister(t, svc, ip)
				}
			}
		})
	}
	wg.Wait()
	want := make(map[string]int)
	for _, k := range f.router.Services("") {
		s, _ := f.router.Service(k)
		for _, i := range s.Instances {
			want[i.Key().Address()]++
		}
	}
	require.Equal(t, want, f.publishers)
}
