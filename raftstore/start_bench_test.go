package raftstore

import (
	"fmt"
	"math"
	"os"
	"runtime"
	"slices"
	"testing"
	"time"

	"rollcall/internal/problem"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"rollcall/consistency"
)

// BenchmarkStart starts a store from two folders with the same state, in turns, and reports the median
// times and their ratio. One has snapshots and an empty log. The other has the longest log that the
// store allows: all entries between its two snapshots, and then one less than makes a snapshot due.
//
//	tiny     entries of one operation, the smallest there is
//	single   entries of one changed registration
//	batched  full entries of changed registrations
//	records  full entries of changed overrides, each of which is decoded and encoded as JSON
//	large    entries of 200 KB
func BenchmarkStart(b *testing.B) {
	for _, instances := range []int{100, 100_000} {
		registration := func(n int) *Operation {
			at := n % instances
			i := host(at)
			i.Weight = float64(2 + n/instances%2)
			return publishOperation(consistency.Publication{Service: service(at / 10), Publisher: i.Key().Address(), Instances: publication(service(0), i).Instances})
		}
		for _, log := range []struct {
			name       string
			operations int
			operation  func(n int) *Operation
		}{
			{"tiny", 1, func(n int) *Operation { return updateOperation(blob(0, n%2)) }},
			{"single", 1, registration},
			{"batched", maxOperations, registration},
			{"records", maxOperations, func(n int) *Operation { return updateOperation(override(service(0), host(0), float64(n%9))) }},
			{"large", 1, func(n int) *Operation { return updateOperation(blob(0, 200<<10+n%2)) }},
		} {
			b.Run(fmt.Sprintf("instances=%d/%s", instances, log.name), func(b *testing.B) {
				s := ready(b, start(b, startConfig(b.TempDir(), math.MaxInt64)))
				fill := entriesOf(b, min(instances, 250), registration)
				appendEntries(b, s, (instances+249)/250, fill)
				next, entries := entriesOf(b, log.operations, log.operation), 0
				for range keptSnapshots {
					takeSnapshot(b, s)
					entries = longestLog(b, s.fsm, next)
					appendEntries(b, s, entries, next)
				}
				require.NoError(b, s.Close())
				long, short := s.cfg.Dir, compacted(b, s.cfg.Dir)
				var fromLog, fromSnapshot []time.Duration
				for b.Loop() {
					fromLog, fromSnapshot = append(fromLog, timeStart(b, long)), append(fromSnapshot, timeStart(b, short))
				}
				b.ReportMetric(float64(entries*log.operations), "operations")
				b.ReportMetric(medianMs(fromLog), "log-ms")
				b.ReportMetric(medianMs(fromSnapshot), "snapshot-ms")
				b.ReportMetric(medianMs(fromLog)/medianMs(fromSnapshot), "ratio")
				b.ReportMetric(0, "ns/op")
			})
		}
	}
}

func startConfig(dir string, snapshotBytes int64) Config {
	cfg := testConfig(dir)
	cfg.SnapshotBytes = snapshotBytes
	return cfg
}

// entriesOf returns a function that makes the next log entry with a number of operations.
func entriesOf(t testing.TB, count int, operation func(n int) *Operation) func() []byte {
	t.Helper()
	n := 0
	return func() []byte {
		operations := make([][]byte, count)
		for at := range operations {
			operations[at] = encoded(t, operation(n))
			n++
		}
		return encodeCommand(operations, time.Now())
	}
}

// longestLog returns how many entries can follow a snapshot of the FSM before the next one is due.
func longestLog(t testing.TB, f *fsm, next func() []byte) (entries int) {
	t.Helper()
	twin := restored(t, f)
	twin.growth.limit = DefaultConfig().SnapshotBytes
	for entries = -1; len(twin.fullCh) == 0; entries++ {
		twin.Apply(&raft.Log{Index: twin.index.load() + 1, Data: next()})
	}
	return entries
}

// appendEntries writes entries without waiting for each, so that they share syncs of the disk.
func appendEntries(t testing.TB, s *Store, count int, next func() []byte) {
	t.Helper()
	var writers errgroup.Group
	writers.SetLimit(maxAppendEntries)
	for range count {
		entry := next()
		writers.Go(func() error { return s.raft.Apply(entry, 0).Error() })
	}
	require.NoError(t, writers.Wait())
}

// compacted returns a copy of a folder in which snapshots have replaced the log.
func compacted(t testing.TB, dir string) string {
	t.Helper()
	to := t.TempDir()
	require.NoError(t, os.CopyFS(to, os.DirFS(dir)))
	s := ready(t, start(t, startConfig(to, math.MaxInt64)))
	require.NoError(t, s.reclaim())
	require.NoError(t, s.Close())
	return to
}

// timeStart returns the time until a store in a folder is ready.
func timeStart(t testing.TB, dir string) time.Duration {
	t.Helper()
	runtime.GC()
	began := time.Now()
	s, err := New(startConfig(dir, math.MaxInt64), problem.NewReporter(nil))
	require.NoError(t, err)
	defer func() { require.NoError(t, s.Close()) }()
	require.NoError(t, s.Start(nil))
	require.Eventually(t, func() bool { return s.Ready() == nil }, wait, 200*time.Microsecond)
	return time.Since(began)
}

func medianMs(times []time.Duration) float64 {
	slices.Sort(times)
	return times[len(times)/2].Seconds() * 1000
}
