package grpcapi

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/push"
)

// fuzzyBatch is the number of services in one message (grpc.md 3.11).
const fuzzyBatch = 10

// parsePattern reads "namespace>>group>>service". Java clients send ".*" for any text.
func parsePattern(s string) (p push.Pattern, ok bool) {
	parts := strings.SplitN(s, ">>", 4)
	if len(parts) != 3 || slices.Contains(parts, "") {
		return p, false
	}
	for n := range parts {
		if parts[n] == ".*" && n > 0 {
			parts[n] = "*"
		}
	}
	return push.Pattern{Namespace: parts[0], Group: parts[1], Name: parts[2]}, true
}

// fuzzyWatches are the patterns that one connection watches, and the messages about them.
type fuzzyWatches struct {
	conn *conn

	mu        sync.Mutex
	byPattern map[string]*fuzzyWatch // nil: the connection has ended
	queue     []*notice
	inFlight  map[uint64]*notice // by the request id, until they are acknowledged
}

// fuzzyWatch is one pattern. Its first round reports the services that match in batches;
// each later change is a message of its own.
type fuzzyWatch struct {
	*push.Watch
	pattern string // as the client wrote it
	selects push.Pattern
	initial bool // the client expects FINISH after the first round
	batches int  // of the first round that are not acknowledged
	begun   bool // the first round is in the queue

	paused   bool      // the client may not read the pattern; Watch collects the changes
	withheld []*notice // that were queued before
}

// notice is one message of a watch.
type notice struct {
	watch          *fuzzyWatch
	sync           string // kind of the batch; empty: a single change
	changes        []push.Change
	total, current int         // number of batches, and which one this is, from 1
	retry          *time.Timer // queues the notice again unless it is acknowledged
}

func (s *Server) fuzzyWatch(_ context.Context, c *call, body []byte) *wire.Payload {
	var q wire.FuzzyWatchRequest
	if answer := s.decode(c, body, &q); answer != nil {
		return answer
	}
	w, err := c.fuzzyWatches()
	if err != nil {
		return s.refuse(c, wire.TypeFuzzyAnswer, err, nil)
	}
	if q.WatchType != wire.WatchFuzzy && q.WatchType != wire.CancelWatchFuzzy {
		return unsupported(q.WatchType)
	}
	text := string(q.Pattern)
	p, ok := parsePattern(text)
	if !ok {
		return wire.ErrorAnswer(400, 400, "Param 'groupKeyPattern' is illegal, it should be namespace>>group>>service with * for any text.")
	}
	if denied := c.deny(naming.ServiceKey(p)); denied != nil {
		return denied
	}
	c.reader.Store(c.pass.Caller())
	if q.WatchType == wire.CancelWatchFuzzy {
		w.replace(text, nil)
		return wire.FuzzyAnswer()
	}
	var known []naming.ServiceKey
	if !q.Initializing.Value {
		for _, key := range q.Received {
			if svc, ok := wire.ParseServiceKey(string(key)); ok {
				known = append(known, svc)
			}
		}
	}
	watch, found := s.engine.Watch(p, known, s.cfg.FuzzyMatches, c.wake)
	if s.engine.Patterns() > s.cfg.FuzzyPatterns {
		watch.Close()
		return wire.FuzzyRefused(wire.CodeTooManyPatterns)
	}
	x := &fuzzyWatch{Watch: watch, pattern: text, selects: p, initial: q.Initializing.Value}
	if !w.replace(text, x) {
		return s.refuse(c, wire.TypeFuzzyAnswer, errGone, nil)
	}
	time.AfterFunc(s.engine.FirstDelay(), func() {
		defer c.closeOnPanic()
		w.begin(x)
	})
	if found > s.cfg.FuzzyMatches {
		return wire.FuzzyRefused(wire.CodeTooManyMatches)
	}
	return wire.FuzzyAnswer()
}

// fuzzyWatches returns the watches of the connection.
func (c *conn) fuzzyWatches() (*fuzzyWatches, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed || !c.naming {
		return nil, errGone
	}
	if c.fuzzy == nil {
		c.fuzzy = &fuzzyWatches{conn: c, byPattern: make(map[string]*fuzzyWatch), inFlight: make(map[uint64]*notice)}
	}
	return c.fuzzy, nil
}

// replace ends the watch of a pattern, with its messages, and sets the next one, if any.
// It returns false if the connection has ended.
func (w *fuzzyWatches) replace(pattern string, next *fuzzyWatch) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.byPattern == nil {
		if next != nil {
			next.Close()
		}
		return false
	}
	if old := w.byPattern[pattern]; old != nil {
		w.endLocked(old)
	}
	if next != nil {
		w.byPattern[pattern] = next
	}
	return true
}

func (w *fuzzyWatches) endLocked(x *fuzzyWatch) {
	x.Close()
	delete(w.byPattern, x.pattern)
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

// patterns returns the watched patterns.
func (w *fuzzyWatches) patterns() (out []naming.ServiceKey) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, x := range w.byPattern {
		out = append(out, naming.ServiceKey(x.selects))
	}
	return out
}

// begin queues the first round of a watch.
func (w *fuzzyWatches) begin(x *fuzzyWatch) {
	defer w.conn.wake()
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.byPattern[x.pattern] == x {
		kind := wire.FuzzyDiff
		if x.initial {
			kind = wire.FuzzyInit
		}
		changes := x.Next()
		x.begun, x.batches = true, (len(changes)+fuzzyBatch-1)/fuzzyBatch
		current := 0
		for batch := range slices.Chunk(changes, fuzzyBatch) {
			current++
			w.queue = append(w.queue, &notice{watch: x, sync: kind, changes: batch, total: x.batches, current: current})
		}
		w.finishLocked(x)
	}
}

// finishLocked queues the end of the first round if all its batches are acknowledged.
func (w *fuzzyWatches) finishLocked(x *fuzzyWatch) {
	if x.initial && x.batches == 0 {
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
		if !w.conn.authorizePush(naming.ServiceKey(x.selects)) {
			x.paused = true
			continue
		}
		w.queue = append(w.queue, x.withheld...)
		x.paused, x.withheld = false, nil
		for _, c := range x.Next() {
			w.queue = append(w.queue, &notice{watch: x, changes: []push.Change{c}})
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
		n.changes = slices.DeleteFunc(n.changes, func(c push.Change) bool { return n.watch.Reported(c.Service) != c.Exists })
		if n.sync == "" && len(n.changes) == 0 {
			continue
		}
		server := w.conn.server
		seq := server.seq.Add(1)
		w.inFlight[seq] = n
		n.retry = time.AfterFunc(server.engine.GRPC().Ack, func() { w.retry(seq) })
		if n.sync == "" {
			return wire.FuzzyChange(server.cfg.IP, seq, wire.FuzzyContext(n.changes[0]))
		}
		contexts := make([]wire.FuzzyContext, len(n.changes))
		for k, c := range n.changes {
			contexts[k] = wire.FuzzyContext(c)
		}
		return wire.FuzzySync(server.cfg.IP, seq, n.sync, n.watch.pattern, contexts, n.total, n.current)
	}
	return nil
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
		if n.sync == wire.FuzzyInit {
			n.watch.batches--
			w.finishLocked(n.watch)
		}
	}
	w.mu.Unlock()
	if n != nil {
		w.conn.wake()
	}
	return n != nil
}
