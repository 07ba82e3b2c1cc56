package push

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"rollcall/internal/problem"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

func TestPattern_Matches(t *testing.T) {
	for pattern, want := range map[string]map[string]bool{
		"a":     {"a": true, "ab": false, "": false},
		"*":     {"": true, "a": true},
		"a*":    {"a": true, "ab": true, "ba": false},
		"*a":    {"a": true, "ba": true, "ab": false},
		"*a*":   {"bab": true, "b": false},
		"a*b":   {"ab": true, "acb": true, "a": false, "abc": false},
		"a*a":   {"a": false, "aa": true},
		"a*b*c": {"abc": true, "axbxc": true, "ac": false, "acb": false},
		"?":     {"a": false, "?": true},
	} {
		for s, matches := range want {
			svc := naming.ServiceKey{Namespace: "n", Group: "g", Name: s}
			require.Equal(t, matches, Pattern{"n", "g", pattern}.Matches(svc), "%s %s", pattern, s)
			svc.Group, svc.Name = s, "s"
			require.Equal(t, matches, Pattern{"n", pattern, "s"}.Matches(svc), "%s %s", pattern, s)
		}
	}
	require.False(t, Pattern{"*", "*", "*"}.Matches(service("a")), "a namespace has no wildcards")
}

// watch returns a watch of the services of the tests that counts its wakes.
func watch(t *testing.T, e *Engine, limit int, known ...naming.ServiceKey) (w *Watch, found int, woken *atomic.Int32) {
	t.Helper()
	woken = new(atomic.Int32)
	w, err := e.Watch(WatchRequest{
		Pattern: Pattern{"public", "g", "*"}, Known: known, MaxMatches: limit, MaxPatterns: 1, Wake: func() { woken.Add(1) },
	})
	require.NoError(t, err)
	t.Cleanup(w.Close)
	return w, w.Found(), woken
}

// change makes services appear or disappear and tells the engine.
func change(e *Engine, r *registry, exists bool, services ...naming.ServiceKey) {
	r.register(exists, services...)
	for _, svc := range services {
		e.Notify(svc)
	}
	pass(0)
}

func TestWatch_ReportsServicesThatAppearAndDisappear(t *testing.T) {
	bubble(t, func(t *testing.T, e *Engine, r *registry, _ *prometheus.Registry) {
		a, b, c, other := service("a"), service("b"), service("c"), naming.ServiceKey{Namespace: "public", Group: "other", Name: "a"}
		r.register(true, b, a, other)
		r.register(false, c)
		w, found, woken := watch(t, e, 0)
		require.Equal(t, 2, found)
		require.Equal(t, []Change{{a, true}, {b, true}}, w.Next())
		require.Empty(t, w.Next())

		change(e, r, true, a, b, other)
		require.Zero(t, woken.Load(), "the services existed before")
		change(e, r, true, c)
		change(e, r, false, b)
		require.EqualValues(t, 2, woken.Load())
		require.True(t, w.Reported(b))
		require.Equal(t, []Change{{c, true}, {b, false}}, w.Next())
		require.False(t, w.Reported(b))

		change(e, r, false, a)
		change(e, r, true, a)
		require.Empty(t, w.Next(), "it is back")

		w.Close()
		w.Close()
		change(e, r, false, a)
		require.Empty(t, w.Next())
	})
}

func TestWatch_BeginsWithTheDifferenceToTheKnownServices(t *testing.T) {
	bubble(t, func(t *testing.T, e *Engine, r *registry, _ *prometheus.Registry) {
		r.register(true, service("a"), service("b"))
		w, found, _ := watch(t, e, 0, service("a"), service("gone"), naming.ServiceKey{Namespace: "other", Group: "g", Name: "a"})
		require.Equal(t, 2, found)
		require.Equal(t, []Change{{service("b"), true}, {service("gone"), false}}, w.Next())
		change(e, r, false, service("a"))
		require.Equal(t, []Change{{service("a"), false}}, w.Next())
	})
}

func TestWatch_Limit(t *testing.T) {
	bubble(t, func(t *testing.T, e *Engine, r *registry, _ *prometheus.Registry) {
		r.register(true, service("a"), service("b"), service("c"))
		w, found, _ := watch(t, e, 2)
		require.Equal(t, 3, found)
		require.Equal(t, []Change{{service("a"), true}, {service("b"), true}}, w.Next())
		change(e, r, true, service("d"))
		require.Empty(t, w.Next())
		change(e, r, false, service("c"))
		require.Empty(t, w.Next(), "it was never reported")
		change(e, r, true, service("0"))
		change(e, r, false, service("b"))
		require.Equal(t, []Change{{service("0"), true}, {service("b"), false}}, w.Next(), "what disappears makes room")
		require.True(t, w.Truncated())
		change(e, r, false, service("a"))
		require.Equal(t, []Change{{service("a"), false}, {service("d"), true}}, w.Next(), "also for what was left out")
		require.False(t, w.Truncated())
	})
}

// lateSource changes services after it has read them, and before the reader has the answer.
type lateSource struct {
	*registry
	then func()
}

func (s *lateSource) Search(q naming.Search) []naming.ServiceKey {
	out := s.registry.Search(q)
	s.then()
	return out
}

func TestWatch_ChangesWhileItBeginsAreNotLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := &lateSource{registry: newRegistry()}
		source.register(true, service("a"), service("b"))
		e, _ := start(t, source)
		source.then = func() {
			change(e, source.registry, false, service("a"))
			change(e, source.registry, true, service("c"))
		}
		w, _, _ := watch(t, e, 0, service("c"))
		require.Equal(t, []Change{{service("b"), true}}, w.Next())
	})
}

func TestWatches_LimitsTheDifferentPatterns(t *testing.T) {
	var table Watches
	add := func(name string) (*Watch, error) {
		q := WatchRequest{Pattern: Pattern{"public", "*", name}, MaxPatterns: 1}
		return table.Add(q, func() []naming.ServiceKey { return nil })
	}
	first, err := add("a")
	require.NoError(t, err)
	again, err := add("a")
	require.NoError(t, err)
	first.Close()
	_, err = add("b")
	require.ErrorIs(t, err, ErrTooManyPatterns)
	again.Close()
	_, err = add("b")
	require.NoError(t, err)
}

// A web page, or anything else that lists all services, needs no more than this.
func ExampleEngine_Watch() {
	registry := newRegistry()
	registry.register(true, service("orders"), service("users"))
	engine, _ := New(DefaultConfig(), problem.NewReporter(nil), nil)
	engine.Connect(registry)
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	go engine.Run(ctx)

	wakeCh := make(chan struct{}, 1)
	w, _ := engine.Watch(WatchRequest{Pattern: Pattern{Namespace: "public", Group: "*", Name: "*"}, MaxPatterns: 1, Wake: func() {
		select {
		case wakeCh <- struct{}{}:
		default:
		}
	}})
	defer w.Close()
	show := func() {
		for _, c := range w.Next() {
			fmt.Println(c.Key.Name, c.Exists)
		}
	}
	show()

	registry.register(false, service("users"))
	engine.Notify(service("users"))
	<-wakeCh
	show()
	// Output:
	// orders true
	// users true
	// users false
}
