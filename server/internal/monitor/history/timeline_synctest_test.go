package history

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/problem/problemtest"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
)

// lastBuckets returns the end of the timeline of orders as low-high-last, with r for each restart and ? if it is unobserved.
func lastBuckets(t *Tracker, period string, count int) (out []string) {
	all := t.Timeline(orders(), period, naming.AllVisible()).Buckets
	for _, b := range all[len(all)-count:] {
		text := fmt.Sprintf("%d-%d-%d%s", b.Low, b.High, b.Last, slices.Repeat([]byte("r"), b.Restarts))
		if b.Unobserved {
			text = "?"
		}
		out = append(out, text)
	}
	return out
}

func TestTimeline_HasTheCountsOfEachStep(t *testing.T) {
	runUncalled(t, func(t *testing.T, f *fixture) {
		f.register(1, 2, 3)
		n1 := f.start("n1")
		pass(2 * time.Minute)
		f.crash(1, 2)
		f.register(1)
		pass(2 * time.Minute)
		require.Equal(t, []string{"?", "3-3-3", "3-3-3", "1-3-2r", "2-2-2", "2-2-2"}, lastBuckets(n1, api.PeriodHour, 6))
		require.Equal(t, []string{"?", "1-3-2r"}, lastBuckets(n1, api.PeriodDay, 2))
		hour := n1.Timeline(orders(), api.PeriodHour, naming.AllVisible())
		require.Equal(t, time.Now().UTC().Truncate(time.Minute), hour.Start.Add(59*time.Duration(hour.StepSeconds)*time.Second))

		pass(day)
		require.Equal(t, slices.Repeat([]string{"2-2-2"}, 96), lastBuckets(n1, api.PeriodDay, 96))
		f.end(consistency.CauseClient, 1, 3)
		pass(day + 2*time.Minute)
		n1.mu.Lock()
		defer n1.mu.Unlock()
		require.Empty(t, n1.all, "a service that has gone is forgotten")
	})
}

func TestTimeline_ShowsAnOutageThatProtectionHidesFromCallers(t *testing.T) {
	runUncalled(t, func(t *testing.T, f *fixture) {
		settings := consistency.RecordKey{Collection: consistency.CollectionSettings, Service: orders()}
		require.NoError(t, f.router.Direct().Set(t.Context(), settings, nil, naming.Settings{}))
		f.register(1)
		n1 := f.start("n1")
		pass(time.Minute)
		f.publish(orders(), "1", 0, at(1).With(func(i *naming.Registration) { i.Healthy = false }))
		pass(35 * time.Second)
		require.Equal(t, 1, n1.State(orders()).InTraffic)
		require.Equal(t, []string{"1-1-1", "0-1-0"}, lastBuckets(n1, api.PeriodHour, 2))
		f.register(1)
		pass(time.Minute)
		require.Equal(t, []string{"1-1-1", "0-1-1", "1-1-1"}, lastBuckets(n1, api.PeriodHour, 3))
	})
}

func TestTimeline_MarksPublicationsDrainsAndNewVersions(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		n1 := f.start("n1")
		for port, version := range []string{"1.0", "1.0", "1.1", "1.1"} {
			f.publish(orders(), fmt.Sprint(port), 0, at(port).With(func(i *naming.Registration) {
				i.Metadata = naming.MetadataOf(map[string]string{"version": version})
			}))
			pass(2 * mergeTime)
		}
		for port := range 2 {
			drained := naming.Override{Enabled: new(false), Drained: new(naming.Drained)}
			require.NoError(t,
				f.router.Direct().Set(t.Context(), consistency.OverrideKey(orders(), at(port).Key()), nil, drained))
		}
		pass(time.Second)
		send(n1, 8, 2, 3)
		send(n1, 9, 2, 3)
		send(n1, 10)
		marks := func(readable func(naming.ServiceKey) bool) (out []string) {
			for _, m := range n1.Timeline(orders(), api.PeriodHour, naming.AllVisible().Narrow(readable)).Marks {
				out = append(out, fmt.Sprintf("%s %s %d x%d %v", m.Kind, m.Value, m.Version, m.Count, m.Config))
			}
			return out
		}
		want := []string{
			"version 1.1 0 x1 <nil>", "drain 127.0.0.1:1 0 x2 <nil>",
			"publication  8 x1 &{public g orders.yaml}", "publication  9 x1 &{public g orders.yaml}",
		}
		require.Equal(t, want, marks(nil))
		require.Equal(t, want[:2], marks(func(naming.ServiceKey) bool { return false }))
		pass(time.Hour)
		require.Empty(t, marks(nil))
	})
}

// incident leaves orders with a loss that follows a publication, among more services than a page has.
func incident(f *fixture, tracker *Tracker) {
	for n := range pageSize {
		f.publish(named(fmt.Sprint("a", n)), "other", 0, at(1))
	}
	f.deploy()
	send(tracker, 8, 1, 2, 3)
	f.crash(1, 2, 3)
	pass(lossDelay)
}

func requireIncident(t *testing.T, tracker *Tracker) {
	t.Helper()
	require.Equal(t, []string{"instances-lost 3 of 1"}, incidents(tracker))
	require.Len(t, tracker.ChangedBefore(orders(), naming.AllVisible()), 1)
	require.Len(t, tracker.Timeline(orders(), api.PeriodHour, naming.AllVisible()).Marks, 1)
}

func TestTracker_AStartingNodeCopiesAPeer(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		n1, n2 := f.start("n1"), f.start("n2")
		pass(time.Minute)
		f.stop("n2", n2)
		incident(f, n1)
		pass(3 * time.Minute)
		n2 = f.start("n2")
		requireIncident(t, n2)
		require.Equal(t, lastBuckets(n2, api.PeriodHour, 60), lastBuckets(n1, api.PeriodHour, 60))
	})
}

func TestTracker_WithoutAnOlderPeer_ReadsItsFileAndShowsTheGap(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		n1 := f.start("n1")
		incident(f, n1)
		f.stop("n1", n1)
		pass(3 * time.Minute)
		f.start("empty")
		n1 = f.start("n1")
		requireIncident(t, n1)
		require.Equal(t, []string{"1-1-1", "?", "?", "1-1-1"}, lastBuckets(n1, api.PeriodHour, 4))

		f.stop("n1", n1)
		f.register(1, 2)
		require.Empty(t, incidents(f.start("n1")), "the instances have returned meanwhile")
	})
}

func TestClose_KeepsThePreviousFile(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		n1, path := f.start("n1"), filepath.Join(f.dir, "n1")
		for n := range pageSize + 1 {
			f.publish(named(fmt.Sprint(n)), "p", 0, at(1))
		}
		f.stop("n1", n1)
		saved, err := os.ReadFile(path)
		require.NoError(t, err)
		requireKept := func(when string) {
			after, err := os.ReadFile(path)
			require.NoError(t, err)
			require.True(t, slices.Equal(saved, after), when)
		}

		New(path, f.router, nil, fanout.New("n1", nil), f.log).Close(t.Context())
		requireKept("if the node has not started")

		n1 = f.start("n1")
		f.stops[n1]()
		late, cancel := context.WithCancel(t.Context())
		cancel()
		n1.Close(late)
		requireKept("if the shutdown has no time left")
	})
}

func TestTracker_StartsEmptyWithADamagedFile(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		n1, path := f.start("n1"), filepath.Join(f.dir, "n1")
		incident(f, n1)
		f.stop("n1", n1)
		saved, err := os.ReadFile(path)
		require.NoError(t, err)
		flipped := slices.Clone(saved)
		flipped[len(saved)/2]++
		for _, damaged := range [][]byte{nil, saved[:len(saved)/2], flipped, []byte("\ufeff{}\r\n")} {
			require.NoError(t, os.WriteFile(path, damaged, 0o600))
			n1 = f.start("n1")
			require.Empty(t, incidents(n1))
			require.Equal(t, []string{"?", "1-1-1"}, lastBuckets(n1, api.PeriodHour, 2))
			f.stop("n1", n1)
		}
	})
}

func TestTracker_ReportsAFileThatItCannotWrite(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		blocked := filepath.Join(f.dir, "n1.new")
		require.NoError(t, os.Mkdir(blocked, 0o700))
		f.start("n1")
		pass(2 * saveInterval)
		problemtest.Await(t, f.conditions, "write-failed")
		require.NoError(t, os.Remove(blocked))
		pass(saveInterval)
		problemtest.AwaitEnd(t, f.conditions, "write-failed")
	})
}

func TestTracker_ARegistrationAllocatesNothing(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		n1 := f.start("n1")
		f.register(1)
		c := consistency.Change{Key: consistency.Key{Service: orders(), Publisher: "2", Instance: at(2).Key()}, After: at(2)}
		require.Zero(t, testing.AllocsPerRun(100, func() { n1.Watch(c) }))
	})
}

func liveHeap() int {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC() // what earlier tests have left in a sync.Pool survives one collection
	runtime.ReadMemStats(&m)
	return int(m.HeapAlloc)
}

func TestTimeline_OfTenThousandChangingServicesTakes30MB(t *testing.T) {
	const services = 10_000
	before, all, began := liveHeap(), make(map[naming.ServiceKey]*service), time.Now()
	for n := range services {
		s := &service{Versions: []uint32{1, 2}}
		for step := range 100 + 60 { // a day, and then its last hour
			now := began.Add(time.Duration(min(step, 100))*dayScale().step + time.Duration(max(step-100, 0))*time.Minute)
			s.Timeline.record(now, step, step+1, 1)
			s.Timeline.mark(now, mark{Kind: markPublication, Value: "shared"})
		}
		all[named(fmt.Sprint(n))] = s
	}
	size := liveHeap() - before
	t.Logf("%.1f MB", float64(size)/(1<<20))
	require.Less(t, size, 30<<20)
	require.Len(t, all[named("0")].Timeline.Day, 96)
}

// A starting node can apply a removal after the peer whose history it has copied.
func TestTracker_ARemovalThatTheCopyHas_CountsOnce(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		n1 := f.start("n1")
		f.register(1, 2, 3)
		f.crash(1, 2)
		pass(time.Second)
		f.ephemeral.SetSource(consistency.SourceDisk)
		f.register(1, 2)
		f.ephemeral.SetSource(consistency.SourceLive)
		f.crash(1, 2)
		require.Equal(t, 2, n1.State(orders()).Missing)
	})
}
