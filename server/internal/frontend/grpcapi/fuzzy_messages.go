package grpcapi

import (
	"slices"
	"sync"
	"time"

	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/access"
)

// fuzzyBatch is the number of names in one message (grpc.md 3.11).
const fuzzyBatch = 10

// fuzzyWatches are the patterns that one connection watches, and the messages about them.
type fuzzyWatches struct {
	conn *conn

	mu        sync.Mutex
	byPattern map[fuzzyID]*fuzzyWatch // nil: the connection has ended
	queue     []*notice
	inFlight  map[uint64]*notice // by the request id, until they are acknowledged
}

// fuzzyEncoding writes the messages about services, or those about configurations.
type fuzzyEncoding struct {
	sync   func(serverIP string, seq uint64, batch wire.FuzzyBatch) *wire.Payload
	change func(serverIP string, seq uint64, c wire.FuzzyContext) *wire.Payload

	// syncOnlyAdds keeps removals out of batches. The Java SDK adds every service of a batch to its set, so it would
	// ignore the removal of a service that it has, and restore a service that a single change has removed.
	syncOnlyAdds bool
}

// fuzzyID identifies a watch within its connection.
type fuzzyID struct {
	permission access.Permission // tells services from configurations
	pattern    string            // as the client wrote it
}

// fuzzyWatch is one pattern. Its first round reports the names that match in batches;
// each later change is a message of its own.
type fuzzyWatch struct {
	*push.Watch
	id       fuzzyID
	encoding fuzzyEncoding
	selects  push.Pattern
	initial  bool // the client expects FINISH after the first round
	pending  int  // messages of the first round that are neither acknowledged nor obsolete
	begun    bool // the first round is in the queue

	paused   bool      // the client may not read the pattern; Watch collects the changes
	withheld []*notice // that were queued before
}

// notice is one message of a watch.
type notice struct {
	watch          *fuzzyWatch
	sync           string // kind of the batch; empty: a single change
	changes        []push.Change
	total, current int         // number of batches, and which one this is, from 1
	firstRound     bool        // counts in fuzzyWatch.pending
	retry          *time.Timer // queues the notice again unless it is acknowledged
}

// fuzzyWatches returns the watches of the connection.
func (c *conn) fuzzyWatches() (*fuzzyWatches, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil, errGone
	}
	if c.fuzzy == nil {
		c.fuzzy = &fuzzyWatches{conn: c, byPattern: make(map[fuzzyID]*fuzzyWatch), inFlight: make(map[uint64]*notice)}
	}
	return c.fuzzy, nil
}

// replace ends the watch of a pattern, with its messages, and sets the next one, if any.
// It returns false if the connection has ended.
func (w *fuzzyWatches) replace(id fuzzyID, next *fuzzyWatch) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.byPattern == nil {
		if next != nil {
			next.Close()
		}
		return false
	}
	if old := w.byPattern[id]; old != nil {
		w.endLocked(old)
	}
	if next != nil {
		w.byPattern[id] = next
	}
	return true
}

func (w *fuzzyWatches) endLocked(x *fuzzyWatch) {
	x.Close()
	delete(w.byPattern, x.id)
	w.queue = slices.DeleteFunc(w.queue, func(n *notice) bool { return n.watch == x })
	for seq, n := range w.inFlight {
		if n.watch == x {
			n.retry.Stop()
			delete(w.inFlight, seq)
		}
	}
}

// close ends all watches with their connection.
func (w *fuzzyWatches) close() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, x := range w.byPattern {
		w.endLocked(x)
	}
	w.byPattern = nil
}

// patterns returns the watched patterns that need a permission.
func (w *fuzzyWatches) patterns(p access.Permission) (out []naming.ServiceKey) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for id, x := range w.byPattern {
		if id.permission == p {
			out = append(out, naming.ServiceKey(x.selects))
		}
	}
	return out
}

// begin queues the first round of a watch.
func (w *fuzzyWatches) begin(x *fuzzyWatch) {
	defer w.conn.wake()
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.byPattern[x.id] != x {
		return
	}
	round := x.firstRound()
	x.begun = true
	x.pending = len(round)
	w.queue = append(w.queue, round...)
	w.finishLocked(x)
}

// firstRound returns the messages that bring the names of the client up to date.
func (x *fuzzyWatch) firstRound() []*notice {
	var batched []push.Change
	var batches, removals []*notice
	for _, c := range x.Next() {
		if x.encoding.syncOnlyAdds && !c.Exists {
			removals = append(removals, &notice{watch: x, changes: []push.Change{c}, firstRound: true})
		} else {
			batched = append(batched, c)
		}
	}
	kind := wire.FuzzyDiff
	if x.initial {
		kind = wire.FuzzyInit
	}
	total := (len(batched) + fuzzyBatch - 1) / fuzzyBatch
	for batch := range slices.Chunk(batched, fuzzyBatch) {
		n := &notice{watch: x, sync: kind, changes: batch, total: total, current: len(batches) + 1, firstRound: true}
		batches = append(batches, n)
	}
	return append(batches, removals...)
}

// completeLocked records that a message is acknowledged or obsolete.
func (w *fuzzyWatches) completeLocked(n *notice) {
	if n.firstRound {
		n.watch.pending--
		w.finishLocked(n.watch)
	}
}

// finishLocked queues the end of the first round if none of its messages is pending.
func (w *fuzzyWatches) finishLocked(x *fuzzyWatch) {
	if x.initial && x.pending == 0 {
		w.queue = append(w.queue, &notice{watch: x, sync: wire.FuzzyFinish, total: 1, current: 1})
	}
}

// next returns the next message for the stream, nil when there is none.
func (w *fuzzyWatches) next() *wire.Payload {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, x := range w.byPattern {
		if !x.begun {
			continue
		}
		if !w.conn.authorizePush(x.id.permission, naming.ServiceKey(x.selects)) {
			x.paused = true
			continue
		}
		w.queue = append(w.queue, x.withheld...)
		x.paused, x.withheld = false, nil
		for _, c := range x.Next() {
			n := &notice{watch: x, changes: []push.Change{c}}
			if !clientsCanMatch(x.selects) { // only configurations can have such a pattern
				n.sync, n.total, n.current = wire.FuzzyDiff, 1, 1
			}
			w.queue = append(w.queue, n)
		}
		if x.Truncated() {
			w.conn.reportFuzzyLimit(x.id, "--fuzzy-matches")
		}
	}
	for len(w.queue) > 0 {
		n := w.queue[0]
		w.queue = slices.Delete(w.queue, 0, 1)
		if n.watch.paused {
			n.watch.withheld = append(n.watch.withheld, n)
			continue
		}
		// What changed since has a message of its own.
		n.changes = slices.DeleteFunc(n.changes, func(c push.Change) bool { return n.watch.Reported(c.Key) != c.Exists })
		if n.sync == "" && len(n.changes) == 0 {
			w.completeLocked(n)
			continue
		}
		server := w.conn.server
		seq := server.seq.Add(1)
		w.inFlight[seq] = n
		n.retry = time.AfterFunc(server.engine.GRPC().Ack, func() { w.retry(seq) })
		return n.message(server.cfg.IP, seq)
	}
	return nil
}

func (n *notice) message(serverIP string, seq uint64) *wire.Payload {
	if n.sync == "" {
		return n.watch.encoding.change(serverIP, seq, wire.FuzzyContext(n.changes[0]))
	}
	batch := wire.FuzzyBatch{Sync: n.sync, Pattern: n.watch.id.pattern, Total: n.total, Current: n.current}
	for _, c := range n.changes {
		batch.Contexts = append(batch.Contexts, wire.FuzzyContext(c))
	}
	return n.watch.encoding.sync(serverIP, seq, batch)
}

// retry queues a message again that was not acknowledged in time.
func (w *fuzzyWatches) retry(seq uint64) {
	w.mu.Lock()
	if n := w.inFlight[seq]; n != nil {
		delete(w.inFlight, seq)
		w.queue = append(w.queue, n)
	}
	w.mu.Unlock()
	w.conn.wake()
}

// ack handles the answer to a message. It returns false if the message is not one of a
// watch. A refused message is repeated like one without an answer.
func (w *fuzzyWatches) ack(seq uint64, ok bool) bool {
	w.mu.Lock()
	n := w.inFlight[seq]
	if n != nil && ok {
		n.retry.Stop()
		delete(w.inFlight, seq)
		w.completeLocked(n)
	}
	w.mu.Unlock()
	if n != nil {
		w.conn.wake()
	}
	return n != nil
}
