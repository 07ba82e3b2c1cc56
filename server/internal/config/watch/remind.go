package watch

import (
	"maps"
	"slices"
	"time"
)

const (
	tellInterval    = time.Second      // between two notices, unless the client listens again
	longestInterval = 30 * time.Second // between two notices that the client does not confirm
	maxDoublings    = 5                // of tellInterval, which then exceeds longestInterval
	ackTime         = 3 * time.Second  // for the acknowledgement of a client that reports no checksums
	remindInterval  = tellInterval / 4 // between two looks at what was told
)

// follow notes that the client has just learned of a change, so that remind can repeat the notice.
func (t *Table) follow(x *watch) {
	x.toldAt = time.Now().UnixMilli()
	t.remindOf(x)
}

// remindOf makes remind look at a watch until it needs no further notice.
func (t *Table) remindOf(x *watch) {
	if !x.pending {
		x.pending = true
		t.told = append(t.told, x)
	}
	t.remindLater()
}

// nextNotice returns how long after its last notice the client gets another one; ok is false if it needs none.
//
// An acknowledgement proves nothing: after each listen request, the Go SDK forgets the notices that it has
// acknowledged meanwhile. So a client that reports checksums is notified until it reports the current one. The
// interval grows, because some never do, for example after their listener was removed. Other clients may have no
// way to confirm, and get one repetition. So does an SDK that keeps its notices, until it has read the content.
func (x *watch) nextNotice() (after time.Duration, ok bool) {
	w := x.watcher
	awaitsReport := w.reports && (!w.keepsNotices || x.read)
	switch {
	case x.state != told && x.state != acked, x.current():
		return 0, false
	case x.dirty, awaitsReport && w.syncedAt > x.toldAt:
		return tellInterval, true
	case awaitsReport:
		return min(tellInterval<<x.repeats, longestInterval), true
	case x.read && x.sum != x.wanted():
		return tellInterval, x.repeats == 0
	}
	return ackTime, x.state == told && x.repeats == 0
}

// erasable reports whether the client would forget a notice on which it has not acted, unless a response lists it.
func (x *watch) erasable() bool {
	notified := x.state == told || x.state == acked
	return x.watcher.erasesNotices && notified && !x.current()
}

// erasable returns the configurations that a listen response must list, although its request has not.
func (w *Watcher) erasable() (known []Known) {
	if !w.erasesNotices {
		return nil
	}
	for _, x := range w.watches {
		if x.erasable() {
			known = append(known, Known{Key: x.entry.key, Public: x.public})
		}
	}
	return known
}

// repeatNotices queues the notices that are due, and keeps the watches in t.told that may need one later.
func (t *Table) repeatNotices(now time.Time) {
	for _, x := range t.told {
		after, needed := x.nextNotice()
		x.pending = needed
		if !needed || now.Sub(time.UnixMilli(x.toldAt)) < after {
			continue
		}
		if !x.dirty { // otherwise it is the first notice of another change
			x.repeats = min(x.repeats+1, maxDoublings)
		}
		t.tell(x, now)
	}
	t.told = slices.DeleteFunc(t.told, func(x *watch) bool { return !x.pending })
}

// remindLater starts remind after a while, unless it will run already.
func (t *Table) remindLater() {
	if !t.timing {
		t.timing = true
		t.background(func() {
			select {
			case <-time.After(remindInterval):
				t.remind()
			case <-t.ctx.Done():
			}
		})
	}
}

// remind repeats notices, and compares the unverified watches again once there is a leader.
func (t *Table) remind() {
	t.release()
	for t.sweep() {
	}
	t.mu.Lock()
	unverified := slices.Collect(maps.Keys(t.unverified))
	t.mu.Unlock()
	if len(unverified) > 0 && t.verify(t.ctx, unverified) != nil {
		unverified = nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	now := time.Now()
	for _, x := range unverified {
		if _, open := t.unverified[x]; open && !x.current() && !t.missing(x) {
			t.tell(x, now)
		}
		delete(t.unverified, x)
	}
	t.repeatNotices(now)
	t.timing = false
	if len(t.told)+len(t.unverified)+len(t.withheld) > 0 {
		t.remindLater()
	} else {
		t.scheduleSweep()
	}
}
