package raftstore

import (
	"context"
	"hash/maphash"
	"sync"
	"time"

	"rollcall/consistency"
	"rollcall/naming"
)

const (
	// orderTolerance is how far apart two registrations, or two deregistrations, may be to count as concurrent, so that
	// both succeed in any order.
	orderTolerance = 500 * time.Millisecond
	// orderMemory is how long a stamp is remembered at least. No write takes that long to reach the leader.
	orderMemory = time.Minute
)

var errOvertaken = refusal{consistency.ErrConflict, "nothing was written: a later request has changed the instance"}

// order keeps a late publication from undoing a later one of the same publisher, as when a client has given up at one
// node and gone on at another. Every node notes the stamps in its log, and the leader checks a write before it appends
// it. So the FSM's state does not depend on the stamps, and they need no new format. Safe for concurrent use.
type order struct {
	seed maphash.Seed

	mu            sync.Mutex
	recent, older map[subject]naming.Stamp // the latest
	since         naming.Stamp             // when recent was begun
}

// subject stands for the registrations or the deregistrations of a publisher in a service.
type subject struct {
	hash    uint64
	removes bool
}

// position is the place of a publication in the order. Any other write has no stamp.
type position struct {
	subject
	stamp naming.Stamp
}

func newOrder() *order {
	return &order{seed: maphash.MakeSeed(), recent: make(map[subject]naming.Stamp)}
}

func (o *order) positionOf(p consistency.Publication) position {
	hash := maphash.Comparable(o.seed, consistency.Key{Service: p.Service, Publisher: p.Publisher})
	return position{subject{hash, len(p.Instances) == 0}, p.Stamp}
}

// positionIn is positionOf for an encoded operation.
func (o *order) positionIn(operation []byte) position {
	var p consistency.Publication
	readFields(string(operation), func(tag, _ uint64, value string) bool {
		return tag != 1<<3|typeBytes || readPublication(value, &p)
	})
	return o.positionOf(p)
}

// admit notes a position, unless it has been overtaken. Then it returns false.
func (o *order) admit(p position) bool {
	if p.stamp == 0 {
		return true
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	same, opposite := o.latestLocked(p.subject), o.latestLocked(subject{p.hash, !p.removes})
	if p.stamp < opposite || p.stamp.Add(orderTolerance) < same {
		return false
	}
	if p.stamp > o.since.Add(orderMemory) {
		o.recent, o.older, o.since = make(map[subject]naming.Stamp), o.recent, p.stamp
	}
	o.recent[p.subject] = max(same, p.stamp)
	return true
}

func (o *order) latestLocked(s subject) naming.Stamp { return max(o.recent[s], o.older[s]) }

// submitInOrder is [batcher.submit]. Before a new leader appends a stamped write, it applies the earlier entries, to
// learn their stamps.
func (s *Store) submitInOrder(ctx context.Context, operation []byte) (index uint64, err error) {
	if !s.isEstablished() && s.fsm.order.positionIn(operation).stamp != 0 {
		if err := s.awaitEstablished(ctx); err != nil {
			return 0, err
		}
	}
	return s.batcher.submit(ctx, operation)
}
