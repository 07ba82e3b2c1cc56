package watch

import (
	"fmt"
	"runtime"
	"testing"

	"rollcall/naming"
)

// BenchmarkListeners measures the memory of each configuration that a client listens to, and the time to
// compare it again, which clients ask for every few minutes: as 5,000 processes of Dubbo do.
func BenchmarkListeners(b *testing.B) {
	const clients, each, names = 5000, 200, 10_000
	s := newNode(b)
	known := func(client int) []Known {
		out := make([]Known, each)
		for k := range out {
			out[k] = Known{Key: naming.ServiceKey{Namespace: "public", Group: "mapping", Name: fmt.Sprint("com.example.shop.Service", (client*each+k)%names)}}
		}
		return out
	}
	heap := func() float64 {
		runtime.GC()
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return float64(m.HeapAlloc)
	}
	before := heap()
	watchers := make([]*Watcher, clients)
	for k := range watchers {
		watchers[k] = s.Watch(func() {}, nil)
		watchers[k].Listen(b.Context(), known(k))
	}
	bytes := (heap() - before) / (clients * each)
	again, next := known(0), 0
	for b.Loop() {
		watchers[0].Listen(b.Context(), again)
		next++
	}
	b.ReportMetric(bytes, "B/listener")
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(next*each), "ns/listener")
	runtime.KeepAlive(watchers)
}
