package history

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/consistency/storetest"
	"rollcall/internal/problem"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
)

// BenchmarkLargeRegistry measures the work of a tracker with 100,000 services of ten instances, and the longest
// write meanwhile. That includes the pauses of the machine; run it with GOGC=off to exclude those of the collector.
func BenchmarkLargeRegistry(b *testing.B) {
	store := storetest.NewFake()
	write := func(name string, instances ...*naming.Registration) {
		_ = store.Publish(b.Context(), consistency.Publication{Service: named(name), Publisher: "p", Instances: instances})
	}
	var ten []*naming.Registration
	for port := range 10 {
		ten = append(ten, at(port))
	}
	for n := range 100_000 {
		write(fmt.Sprint(n), ten...)
	}
	router := consistency.NewRouter(store, storetest.NewFake())
	t := New(filepath.Join(b.TempDir(), "history"), router, peers{fixture: new(fixture)}, fanout.New("n1", nil), problem.NewReporter(nil))
	router.Watch(t.Watch)
	measure := func(name string, work func()) {
		b.Run(name, func(b *testing.B) {
			done, longest := make(chan struct{}), time.Duration(0)
			go func() {
				defer close(done)
				for range b.N {
					work()
				}
			}()
			for n := 0; ; n++ {
				began := time.Now()
				write("changing", ten[:n%2]...)
				longest = max(longest, time.Since(began))
				select {
				case <-done:
					b.ReportMetric(longest.Seconds()*1000, "longest-write-ms")
					return
				case <-time.After(time.Millisecond):
				}
			}
		})
	}
	measure("start", func() {
		t.load(b.Context())
		t.Flush()
	})
	measure("save", func() { require.NoError(b, t.save(b.Context())) })
	measure("idle", func() {
		t.round(b.Context())
		t.Incidents()
		t.Reports()
	})
	// This is all that the matching of a publication reads from the store, and only if clients use HTTP.
	measure("publication", func() {
		for _, k := range store.Services("") {
			store.Matching(k, func(*naming.Registration) bool { return false })
		}
	})
}
