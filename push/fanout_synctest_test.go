package push

import (
	"bytes"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"rollcall/internal/testing/runtest"

	"rollcall/internal/problem"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

// crowd subscribes n clients that acknowledge at once, and counts their pushes after the first.
func crowd(e *Engine, svc naming.ServiceKey, n int) *atomic.Int64 {
	pushes := new(atomic.Int64)
	for range n {
		var s *Subscriber
		s = e.NewSubscriber(Client{}, e.GRPC(), func() {
			if p, ok := s.Next(); ok {
				pushes.Add(1)
				s.Ack(p.Seq, true)
			}
		})
		s.Subscribe(svc, naming.Filter{})
	}
	pass(time.Second)
	pushes.Store(0)
	return pushes
}

// churn changes services n times with a pause after each, and returns the last weight.
func churn(e *Engine, r *registry, n int, pause time.Duration, services ...naming.ServiceKey) (last int) {
	for range n {
		for _, svc := range services {
			last = r.set(svc, "c")
			e.Notify(svc)
		}
		pass(pause)
	}
	return last
}

func TestFanOut_SmallServiceIsAlwaysCurrent(t *testing.T) {
	bubble(t, func(t *testing.T, e *Engine, r *registry, _ *prometheus.Registry) {
		crowd(e, service("a"), 2)
		c := subscribed(t, e, e.GRPC(), service("a"), accept)
		churn(e, r, 500, 2*ms, service("a"))
		got := c.take()
		require.Len(t, got, 500)
		for n, p := range got {
			require.Equal(t, time.Duration(n)*2*ms, p.at)
		}
	})
}

func TestFanOut_AtMostOneListPerMillisecond(t *testing.T) {
	bubble(t, func(t *testing.T, e *Engine, r *registry, _ *prometheus.Registry) {
		pushes := crowd(e, service("a"), 1)
		churn(e, r, 5000, ms/5, service("a"))
		require.LessOrEqual(t, pushes.Load(), (time.Second + burst).Milliseconds())
	})
}

func TestFanOut_MergingFollowsTheCost(t *testing.T) {
	for subscribers, want := range map[int]time.Duration{300: restFactor * 300 * pushCost, 1000: restFactor * 1000 * pushCost, 8000: maxRest} {
		bubble(t, func(t *testing.T, e *Engine, r *registry, _ *prometheus.Registry) {
			c := subscribed(t, e, e.GRPC(), service("a"), accept)
			crowd(e, service("a"), subscribers)
			last := churn(e, r, 100, 15*ms, service("a"))
			pass(time.Second)
			got := c.take()
			end := len(got) - 1
			require.InEpsilon(t, want, got[end].at-got[end-1].at, 0.1, "%d subscribers", subscribers)
			require.Equal(t, last, weight(got[end].Push))
		})
	}
}

// The test simulates one node of a cluster in which 100,000 clients subscribe to one service of 50
// instances.
func TestFanOut_HundredThousandSubscribers(t *testing.T) {
	for _, x := range []struct{ nodes, processors int }{{3, 4}, {3, 16}, {9, 4}, {9, 16}} {
		bubble(t, func(t *testing.T, e *Engine, r *registry, _ *prometheus.Registry) {
			e.cores = float64(x.processors*e.cfg.CPU) / 100
			subscribers := 100_000 / x.nodes
			for n := range 50 {
				r.set(service("a"), fmt.Sprint(n))
			}
			pushes, began := crowd(e, service("a"), subscribers), time.Now()
			for churn(e, r, 1, 0, service("a")); pushes.Load() < int64(subscribers); pass(ms) {
				require.Less(t, time.Since(began), time.Minute)
			}
			each := pushCost + time.Duration(listBytes(r.ServiceInfo(service("a"), naming.Filter{}))*sendNsPerByte)
			require.InEpsilon(t, float64(subscribers)*float64(each)/e.cores, time.Since(began)+burst, 0.05)
			t.Logf("%d nodes with %d CPUs: the last subscriber has the change after %v", x.nodes, x.processors, time.Since(began))
		})
	}
}

func TestFanOut_ServicesShareTheLimit(t *testing.T) {
	bubble(t, func(t *testing.T, e *Engine, r *registry, _ *prometheus.Registry) {
		var services []naming.ServiceKey
		var counts []*atomic.Int64
		for n := range 5 {
			services = append(services, service(fmt.Sprint(n)))
			counts = append(counts, crowd(e, services[n], 500*(n+1)))
		}
		small := subscribed(t, e, e.GRPC(), service("small"), accept)
		churn(e, r, 100, 10*ms, services...)
		for _, count := range counts {
			require.InEpsilon(t, time.Second/5, time.Duration(count.Load())*pushCost, 0.15, "a fifth of one core")
		}
		churn(e, r, 1, 7*turnCost, service("small"))
		require.Len(t, small.take(), 1, "after one turn of each other service")
	})
}

func TestFanOut_HugeListDelaysNoOtherService(t *testing.T) {
	bubble(t, func(t *testing.T, e *Engine, r *registry, _ *prometheus.Registry) {
		crowd(e, service("huge"), 1)
		small := subscribed(t, e, e.GRPC(), service("small"), accept)
		i := naming.NewRegistration("10.0.0.1", 80)
		r.restore(naming.Service{Key: service("huge"), Instances: slices.Repeat([]*naming.Registration{&i}, 100_000)})
		e.Notify(service("huge"))
		pass(0)
		churn(e, r, 1, 0, service("small"))
		require.Len(t, small.take(), 1)
	})
}

func TestFanOut_SlowClientGetsNoBacklog(t *testing.T) {
	bubble(t, func(t *testing.T, e *Engine, r *registry, _ *prometheus.Registry) {
		c := subscribed(t, e, e.GRPC(), service("a"), nil)
		for _, resume := range []func(Push){
			func(p Push) { accept(c, p) },
			func(Push) { pass(maxRest) },
		} {
			last := churn(e, r, 100, 5*ms, service("a"))
			got := c.take()
			require.Len(t, got, window)
			resume(got[len(got)-1].Push)
			pass(0)
			got = c.take()
			require.Len(t, got, 1)
			require.Equal(t, last, weight(got[0].Push))
			accept(c, got[0].Push)
		}
	})
}

func TestEngine_ReportsPushesAndTheirDelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		r, reg := newRegistry(), prometheus.NewRegistry()
		e, err := New(DefaultConfig(), problem.NewReporter(slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))), reg)
		require.NoError(t, err)
		e.Connect(r)
		runtest.Start(t, e.Run)
		s := e.NewSubscriber(Client{ID: "c1"}, e.GRPC(), func() {})
		s.Subscribe(service("a"), naming.Filter{})
		for _, delay := range []time.Duration{2 * time.Second, 900 * ms, 1200 * ms, 1300 * ms} {
			churn(e, r, 1, delay, service("a"))
			p, _ := s.Next()
			s.Ack(p.Seq, true)
		}
		s.Ack(7, true)
		require.Equal(t, map[string]int{"grpc": 3}, counters(t, reg, "rollcall_push_delay_seconds"), "the first push does not count")
		for text, count := range map[string]int{
			"level=WARN": 1, "service=a client=c1 delay=1.2s": 1, "push sent": 4, "push acknowledged": 4,
			`unknown acknowledgement" component=push client=c1 seq=7`: 1,
		} {
			require.Equal(t, count, strings.Count(log.String(), text), text)
		}
	})
}
