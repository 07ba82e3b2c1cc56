package push

import (
	"context"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"rollcall/internal/problem"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

func inClusterA(i *naming.Registration) bool { return i.Cluster == "a" }

// leaving is a service with instances in the clusters a and b, and one subscriber that has its list.
type leaving struct {
	*client
	engine   *Engine
	registry *registry
	svc      naming.ServiceKey
}

func newLeaving(t *testing.T, policy func(*Engine) Policy, f naming.Filter) *leaving {
	t.Helper()
	l := &leaving{registry: newRegistry(), svc: service("s")}
	l.registry.set(l.svc, "a")
	l.registry.set(l.svc, "b")
	l.engine, _ = start(t, l.registry)
	l.client = connect(t, l.engine, policy(l.engine), nil)
	l.Subscribe(l.svc, f)
	l.Ack(l.next(t).Seq, true)
	return l
}

// next returns the only push of the next 100 ms.
func (l *leaving) next(t *testing.T) Push {
	t.Helper()
	time.Sleep(100 * time.Millisecond)
	pushes := l.take()
	require.Len(t, pushes, 1)
	return pushes[0].Push
}

func (l *leaving) change(cluster string) {
	l.registry.set(l.svc, cluster)
	l.engine.Notify(l.svc)
}

func (l *leaving) removeA() {
	s := l.registry.content(l.svc)
	s.Instances = s.Instances[1:]
	l.registry.restore(s)
	l.engine.Notify(l.svc)
}

func (l *leaving) progress() Progress { return l.engine.Progress(l.svc, inClusterA)[0] }

func TestProgress_HoldsUntilAListWithoutTheInstanceIsAcknowledged(t *testing.T) {
	for name, scenario := range map[string]func(*testing.T, *leaving){
		"acknowledged": func(t *testing.T, l *leaving) {
			t.Helper()
			l.removeA()
			p := l.next(t)
			require.True(t, l.progress().Holds)
			require.False(t, l.progress().Current)
			require.Equal(t, 100*time.Millisecond, l.progress().Behind)
			l.Ack(p.Seq, true)
			require.True(t, l.progress().Current)
		},
		"refused and repeated": func(t *testing.T, l *leaving) {
			t.Helper()
			l.removeA()
			l.Ack(l.next(t).Seq, false)
			require.True(t, l.progress().Holds)
			require.Equal(t, 1, l.progress().Refusals)
			time.Sleep(time.Second)
			l.Ack(l.next(t).Seq, true)
		},
		"acknowledged after a newer push": func(t *testing.T, l *leaving) {
			t.Helper()
			l.change("b")
			with := l.next(t)
			l.removeA()
			without := l.next(t)
			l.change("b")
			l.next(t)
			l.Ack(with.Seq, true)
			require.True(t, l.progress().Holds)
			l.Ack(without.Seq, true)
			require.False(t, l.progress().Current)
		},
		"back for one push": func(t *testing.T, l *leaving) {
			t.Helper()
			l.removeA()
			l.Ack(l.next(t).Seq, true)
			l.change("a")
			l.next(t)
			l.removeA()
			l.next(t)
			require.True(t, l.progress().Holds)
			time.Sleep(6 * time.Second)
			require.True(t, l.progress().Holds, "also after the timeout of that push")
			l.Ack(l.next(t).Seq, true)
		},
		"unsubscribed": func(_ *testing.T, l *leaving) {
			l.removeA()
			synctest.Wait()
			l.Close()
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := newLeaving(t, (*Engine).GRPC, naming.Filter{})
				require.True(t, l.progress().Holds)
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				done := make(chan error)
				go func() { done <- l.engine.Await(ctx, l.svc, inClusterA) }()
				scenario(t, l)
				before := time.Now()
				require.NoError(t, <-done)
				require.Zero(t, time.Since(before))
				for _, p := range l.engine.Progress(l.svc, inClusterA) {
					require.False(t, p.Holds)
				}
			})
		})
	}
}

func TestProgress_OtherClusterDoesNotHold(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		require.False(t, newLeaving(t, (*Engine).GRPC, clusters("b")).progress().Holds)
	})
}

func TestPolls_AreCountedOnceExpireAndAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e, _ := start(t, newRegistry())
		list := &naming.ServiceInfo{Key: service("s"), CacheMs: 10_000}
		subscribed := e.NewSubscriber(Client{ID: "subscribed"}, e.GRPC(), func() {})
		subscribed.Subscribe(list.Key, naming.Filter{})
		for _, id := range []string{"one", "one", "subscribed"} {
			e.Polled(Client{ID: id}, "grpc", list)
		}
		polls, more := e.Polls(list.Key)
		require.Equal(t, []Poll{{Subscription{Client: Client{ID: "one"}}, "grpc", time.Now(), time.Now(), time.Now().Add(10 * time.Second)}}, polls)
		require.False(t, more)

		for n := range 2 * pollsPerShard {
			e.Polled(Client{IP: strconv.Itoa(n)}, "http", list)
		}
		polls, more = e.Polls(list.Key)
		require.Len(t, polls, pollsPerShard-1)
		require.True(t, more)

		e.Polled(Client{IP: "brief"}, "http", &naming.ServiceInfo{Key: list.Key})
		_, more = e.Polls(list.Key)
		require.True(t, more, "a shorter cache time does not end the wait for the others")

		time.Sleep(13 * time.Second)
		e.Polled(Client{IP: "new"}, "http", list)
		polls, more = e.Polls(list.Key)
		require.Len(t, polls, 1)
		require.False(t, more)
	})
}

func BenchmarkPolled(b *testing.B) {
	e, err := New(DefaultConfig(), problem.NewReporter(nil), nil)
	require.NoError(b, err)
	list, client := &naming.ServiceInfo{Key: service("s"), CacheMs: 10_000}, Client{IP: "10.0.0.9", Agent: "Nacos-Java-Client:v1.4.6"}
	b.ReportAllocs()
	for b.Loop() {
		e.Polled(client, "http", list)
	}
}

func TestDeny_IsReportedOnceAndBlamesNobody(t *testing.T) {
	for name, policy := range map[string]func(*Engine) Policy{"gRPC": (*Engine).GRPC, "UDP": (*Engine).UDP} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, e *Engine, r *registry, reg *prometheus.Registry) {
				var denials, others atomic.Int32
				e.ListenFailures(func(f Failure) {
					if f.Denied {
						denials.Add(1)
					} else {
						others.Add(1)
					}
				})
				var allowed atomic.Bool
				c := subscribed(t, e, policy(e), service("a"), func(c *client, p Push) {
					if allowed.Load() {
						accept(c, p)
					} else {
						c.Deny(p.Seq)
					}
				})
				r.set(service("a"), "c")
				e.Notify(service("a"))
				pass(time.Minute + 500*ms)
				require.Len(t, c.take(), 61, "it is offered each second")
				p := c.Progress()[0]
				require.True(t, p.Denied)
				require.False(t, p.Current)
				require.Zero(t, p.Refusals)
				require.Equal(t, []int32{1, 0}, []int32{denials.Load(), others.Load()})
				require.Zero(t, counters(t, reg, "rollcall_push_failed_total")[p.Transport])

				allowed.Store(true)
				pass(time.Second)
				p = c.Progress()[0]
				require.True(t, p.Current)
				require.False(t, p.Denied)
			})
		})
	}
}
