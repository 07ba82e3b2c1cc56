package events

import (
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/problem/problemtest"
	"rollcall/naming"
)

func TestStore_MergesOnlyRepetitionsInARow(t *testing.T) {
	n, began := alone(t), time.Now().Add(-time.Hour).UTC()
	add := func(minute int, kind api.EventKind, instance int, cause string) {
		e := event(kind, "a", instance)
		e.ID, e.Cause = idOf(minute, instance), cause
		n.addAt(began.Add(time.Duration(minute)*time.Minute), e)
	}
	for k := range 4 {
		add(k, api.EventPushFailed, 1, "")
		add(k, []api.EventKind{api.EventRegistered, api.EventExpired}[k%2], 2, "")
		add(k, api.EventDeregistered, 3, consistency.CauseOperator.String())
	}
	got := n.all(t, api.EventQuery{Address: ipOf(1)})
	require.Len(t, got, 1)
	require.Equal(t, 4, got[0].Count)
	require.True(t, got[0].First.Equal(began))
	require.Len(t, n.all(t, api.EventQuery{Address: ipOf(2)}), 4)
	require.Len(t, n.all(t, api.EventQuery{Address: ipOf(3)}), 4)
	add(20, api.EventPushFailed, 1, "")
	require.Len(t, n.all(t, api.EventQuery{Address: ipOf(1)}), 2)
}

func heapBytes() int {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int(m.HeapAlloc)
}

// Neither one busy service nor many displace the causes of a mass removal.
func TestStore_FullMemoryKeepsRemovalsAndQuietServices(t *testing.T) {
	n := alone(t)
	before := heapBytes()
	n.Record(event(api.EventDrained, "quiet", 1))
	for k := range 1000 {
		n.Watch(change("orders", k, consistency.CauseConnectionClosed))
	}
	flood := func(service func(int) string) {
		require.NoError(t, n.lock(t.Context()))
		defer n.mu.Unlock()
		for k := range maxEvents + 1000 {
			e := event(api.EventRegistered, service(k), k)
			e.Time, e.Cluster, e.Cause, e.Actor = time.Now(), "DEFAULT", "registered", "1766721600000_127.0.0.1_54321"
			n.store.add(&e)
		}
	}
	flood(func(int) string { return "busy" })
	require.Len(t, n.all(t, api.EventQuery{Kind: "drained"}), 1)
	flood(strconv.Itoa)
	require.Len(t, n.all(t, api.EventQuery{ServiceName: api.ServiceName{Service: "orders"}, Page: api.Page{Size: 500}}), 1000)
	n.stop()
	require.LessOrEqual(t, len(n.store.entries), maxEvents)
	grown := heapBytes() - before
	t.Log(len(n.store.entries), "events in", grown, "bytes")
	require.Less(t, grown, 10<<20)
}

func TestQueue_CountsRegistrationsBeyondTheRate(t *testing.T) {
	n, total := alone(t), 0
	const registrations = 20 * maxPerSecond
	for k := range registrations {
		n.Watch(change("a", k, consistency.CauseRegistered))
	}
	got := n.all(t, api.EventQuery{Page: api.Page{Size: 500}})
	for _, e := range got {
		total += e.Count
	}
	require.Equal(t, registrations, total)
	require.Less(t, len(got), registrations)
}

func TestLog_WatchDoesNotAllocate(t *testing.T) {
	n, c := alone(t), change("a", 1, consistency.CauseRegistered)
	n.stop()
	require.Zero(t, testing.AllocsPerRun(5000, func() { n.Watch(c) }))
}

func BenchmarkWatch(b *testing.B) {
	n, c := alone(b), change("a", 1, consistency.CauseRegistered)
	b.ReportAllocs()
	for b.Loop() {
		c.Version.Time++
		n.Watch(c)
	}
}

func TestLog_RestartShowsEachEventOnce(t *testing.T) {
	dir := t.TempDir()
	changes := []consistency.Change{change("a", 1, consistency.CauseRegistered), change("a", 1, consistency.CauseClient)}
	n := cluster{}.start(t, "n1", dir)
	for _, c := range changes {
		n.Watch(c)
	}
	want := n.all(t, api.EventQuery{})
	require.Len(t, want, 2)
	n.stop()

	n = cluster{}.start(t, "n1", dir)
	for _, source := range []consistency.Source{consistency.SourceDisk, consistency.SourceCatchUp} {
		for _, c := range changes {
			c.Source = source
			n.Watch(c)
		}
	}
	page, err := n.Query(t.Context(), api.EventQuery{}, naming.AllVisible())
	require.NoError(t, err)
	require.Equal(t, want, page.Items)
	require.Equal(t, want[1].Time, page.Since)

	missed := change("a", 2, consistency.CauseNodeLost)
	missed.Source = consistency.SourceCatchUp
	n.Watch(missed)
	require.True(t, n.all(t, api.EventQuery{})[0].Late)
}

func TestFiles_DamageCostsOnlyItsLines(t *testing.T) {
	line := func(k int) string {
		e := event(api.EventExpired, "a", k)
		e.Time = time.Now()
		return string(appendLine(nil, &e))
	}
	dir := t.TempDir()
	content := line(1) + "\x00\xff{\n{}\n" + string(make([]byte, 3*maxLineBytes)) + "\n" + line(2) + line(3)[:40]
	require.NoError(t, os.WriteFile(filepath.Join(dir, currentFile), []byte(content), 0o600))
	n := cluster{}.start(t, "n1", dir)
	n.Record(event(api.EventExpired, "a", 4))
	n.stop()
	require.Len(t, cluster{}.start(t, "n1", dir).all(t, api.EventQuery{}), 3)
}

func TestFiles_FailingDiskLosesNothingInMemoryAndCatchesUp(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "events")
	require.NoError(t, os.WriteFile(dir, nil, 0o600)) // no file can be created below it
	n := cluster{}.start(t, "n1", dir)
	flushed := make(chan bool, 2)
	defer n.Follow(func(api.Event) { flushed <- true })()
	for k := range 2 { // the write of the first has failed when the second arrives
		n.Record(event(api.EventExpired, "a", k))
		<-flushed
	}
	require.Len(t, n.all(t, api.EventQuery{}), 2)
	problemtest.Await(t, n.status, "write-failed")
	require.NoError(t, os.Remove(dir))
	n.stop()
	problemtest.AwaitEnd(t, n.status, "write-failed")
	require.Len(t, cluster{}.start(t, "n1", dir).all(t, api.EventQuery{}), 2)
}

func TestFiles_RotateAndKeepTheNewest(t *testing.T) {
	f := files{dir: t.TempDir(), limit: 2000}
	defer f.close()
	for k := range 100 {
		e := event(api.EventExpired, "a", k)
		e.Time, e.Count = time.Now(), k
		_, err := f.append(appendLine(nil, &e))
		require.NoError(t, err)
	}
	var kept []int
	damaged, err := f.read(func(e api.Event) { kept = append(kept, e.Count) })
	require.NoError(t, err)
	require.Zero(t, damaged)
	require.Equal(t, 100-len(kept), kept[0])
	for _, name := range []string{previousFile, currentFile} {
		file, err := os.Stat(filepath.Join(f.dir, name))
		require.NoError(t, err)
		require.LessOrEqual(t, file.Size(), f.limit)
	}
}

// BenchmarkRecord measures the work behind the queue for a registration that changes the weight.
func BenchmarkRecord(b *testing.B) {
	n, it := alone(b), item{change: change("a", 1, consistency.CauseRegistered)}
	n.stop()
	it.change.After.Metadata = naming.MetadataOf(map[string]string{"zone": "east", "version": "2"})
	it.change.Before = it.change.After.With(func(i *naming.Registration) { i.Weight = 2 })
	b.ReportAllocs()
	for b.Loop() {
		it.change.Version.Time++
		n.addLocked(n.describe(&it), time.Now().UnixNano())
		n.unwritten = n.unwritten[:0]
	}
}
