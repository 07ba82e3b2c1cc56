package replica

import (
	"cmp"
	"slices"
	"time"

	"rollcall/naming"
)

// Origin is one run of a node. It is the only writer of its log.
type Origin struct {
	Node string
	Boot uint64
}

// log holds the changes of one origin, each key once, at its newest change. This node
// writes its own log and has replicas of the others.
type log struct {
	Origin
	pages      []*page // in the order of the log; none is empty
	tombstones []slot  // the oldest first; some are outdated
	length     uint64  // every change up to here has arrived
	floor      uint64  // tombstones up to here are forgotten
	live       uint64  // entries that are no tombstones
	removed    int     // tombstones
	digest     uint64  // XOR of number over them

	// A transfer. Between its parts the replica is not a state of the log, because a key
	// that changes meanwhile moves to the end.
	goal uint64 // length of the sender's log
	base uint64 // floor at the beginning

	// The first copy. Its changes may be old.
	met     bool   // a message has told the length
	backlog uint64 // that length

	alive      bool      // membership says that the origin runs
	watched    bool      // it has said so at some time
	behindAt   time.Time // since when a peer has more of it; zero: none does
	askedAt    time.Time // a peer was last asked for it
	repairedAt time.Time // it was last fetched again because of a difference

	// Of a dead origin.
	lostAt   time.Time
	deadline time.Time // end of the grace period
	why      Death
	provenAt time.Time    // when why last rose above Silent
	ended    naming.Stamp // when its grace period did; 0: it has not
	hearsay  bool         // only a peer has said so, which may know of registrations that have not arrived here
	dropping bool
	restored bool // it comes from the journal of an earlier run, and its origin has not been heard since
	outdated bool // a new replica is transferred from the start

	scanned uint64 // NewTargets has visited the entries up to here

	seenAt naming.Stamp // this node first heard of the origin

	reviewing bool   // views are not up to date with its death or return
	reviewed  uint64 // they are up to here
}

// Death says why an origin is not alive.
type Death int

// The reasons, in rising order of certainty. Those after Silent prove that the process has ended.
const (
	Alive     Death = iota
	Unknown         // this node has never seen it run
	Silent          // it does not answer; it may be partitioned
	Left            // it was shut down
	Refused         // its connections were closed as by the end of a process, and nobody listens on its port
	Restarted       // another run of the node exists
)

func (d Death) String() string {
	return [...]string{"", "unknown", "silent", "left", "refused", "restarted"}[d]
}

// page holds the entries with the sequence numbers from number*pageSize on. A tree with an item
// for each entry takes three times the memory.
type page struct {
	number  uint64
	entries [pageSize]*entry
}

const pageSize = 32

// page returns the place of the page of a sequence number, and whether the log has it.
func (l *log) page(seq uint64) (int, bool) {
	return slices.BinarySearchFunc(l.pages, seq/pageSize, func(p *page, number uint64) int { return cmp.Compare(p.number, number) })
}

// set gives a sequence number to an entry, or with nil to none.
func (l *log) set(seq uint64, e *entry) {
	n, ok := l.page(seq)
	if !ok {
		l.pages = slices.Insert(l.pages, n, &page{number: seq / pageSize})
	}
	p := l.pages[n]
	p.entries[seq%pageSize] = e
	if *p == (page{number: p.number}) {
		l.pages = slices.Delete(l.pages, n, n+1)
	}
}

// complete reports whether the replica is a state of the log.
func (l *log) complete() bool { return l.length >= l.goal }

// covers reports whether the replica is complete and has all changes up to a length.
func (l *log) covers(length uint64) bool { return l.length >= length && l.complete() }

// meet notes the length of a log when this node first learns it.
func (l *log) meet(length uint64) {
	if !l.met {
		l.met, l.backlog = true, length
	}
}

// number is an entry's part of the digest. Entries with the same sequence number have the same content.
func number(a address, seq uint64) uint64 { return mix(a.hash ^ mix(seq)) }

// put gives an entry a state and makes it the last of the log. With seq 0 the log loses it.
func (l *log) put(e *entry, a address, seq uint64, to state) {
	if e.seq != 0 {
		l.set(e.seq, nil)
		if e.state.tombstone() {
			l.removed--
		} else {
			l.live--
			l.digest ^= number(a, e.seq)
		}
	}
	e.seq, e.state = seq, to
	if to == removed {
		e.reach, e.reported = unprobed, false
	}
	if seq == 0 {
		return
	}
	l.set(seq, e)
	if to.tombstone() {
		l.addTombstone(slot{seq, e})
	} else {
		l.live++
		l.digest ^= number(a, seq)
	}
}

// addTombstone appends a slot. It drops the outdated ones when they are the majority, because a client can deregister
// and register again much faster than tombstones expire.
func (l *log) addTombstone(s slot) {
	l.removed++
	l.tombstones = append(l.tombstones, s)
	if len(l.tombstones) > 2*l.removed+pageSize {
		l.tombstones = slices.DeleteFunc(l.tombstones, slot.outdated)
	}
}

// after calls fn for the entries behind a sequence number, in their order, until it returns
// false. fn must not change the log.
func (l *log) after(seq uint64, fn func(*entry) bool) {
	n, _ := l.page(seq + 1)
	for _, p := range l.pages[n:] {
		for _, e := range p.entries[:] {
			if e != nil && e.seq > seq && !fn(e) {
				return
			}
		}
	}
}

// first returns the first entries behind a sequence number.
func (l *log) first(seq uint64, count int) (out []*entry) {
	l.after(seq, func(e *entry) bool {
		if len(out) < count {
			out = append(out, e)
		}
		return len(out) < count
	})
	return out
}

// slot is a place in a log. It is outdated once the entry has changed again.
type slot struct {
	seq uint64
	e   *entry
}

func (s slot) outdated() bool { return s.e.seq != s.seq }
