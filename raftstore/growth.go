package raftstore

import "sync/atomic"

// The time that a start spends on each thing, in units of the time for one byte of a snapshot.
// BenchmarkStart shows whether they fit.
const (
	entryCost     = 6 << 10 // read by the store and twice by the library, and once more in the next cycle
	operationCost = 2 << 10
	itemCost      = 2 << 10 // an instance, a record or a line of the audit in a snapshot
	requestCost   = 512     // a request id in a snapshot
)

// growth measures the log since the last snapshot, and decides when the next one is due. Only the FSM's
// goroutine uses it, except for kept.
type growth struct {
	limit int64        // Config.SnapshotBytes
	kept  atomic.Int64 // size of the last snapshot in bytes

	bytes       int64 // of the entries
	replayCost  int64 // of the entries, without their bytes
	restoreCost int64 // of the last snapshot, without its bytes
}

// restart begins a new cycle after a snapshot.
func (g *growth) restart(i *image) {
	g.bytes, g.replayCost = 0, 0
	g.restoreCost = int64(len(i.datums)+len(i.records)+len(i.lines))*itemCost + int64(len(i.requests))*requestCost
}

// add counts an entry.
func (g *growth) add(bytes, operations int) {
	g.bytes += int64(bytes)
	g.replayCost += entryCost + int64(operations)*operationCost
}

// due reports whether the log takes too much space, or too much time at a start. Both bounds grow with
// the last snapshot, so that a large state is not written again for every few entries.
func (g *growth) due() bool {
	kept := g.kept.Load()
	return g.bytes > max(g.limit, kept*5/4) || g.replayCost > max(g.limit/8, (g.restoreCost+kept)*3/2)
}
