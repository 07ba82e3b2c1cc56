package raftstore

import (
	"slices"
	"time"

	"rollcall/internal/system/compactmap"
)

// All nodes must use the same values, or they get different states from the same log. A
// change needs a new version of the command.
const (
	// requestMemory is how long the FSM remembers the request id of a write, measured by
	// the times in the commands.
	requestMemory = 10 * time.Minute
	// maxRequests limits the number of request ids. At 20,000 writes per second they
	// still cover 26 seconds, which is longer than any retry.
	maxRequests = 1 << 19
)

// request is a remembered write.
type request struct {
	id      [requestBytes]byte
	timeMs  uint64
	version uint64 // that the write created
}

// requests contains the remembered writes, in the order of the log. It is part of the
// FSM's state, so its content depends only on the commands.
type requests struct {
	order   []request // oldest first
	dropped int       // number of forgotten entries at the start of order
	byID    map[[requestBytes]byte]uint64
	limit   int
}

func newRequests() requests {
	return requests{byID: make(map[[requestBytes]byte]uint64), limit: maxRequests}
}

// find returns the version that an earlier write with the id created.
func (r *requests) find(id []byte) (version uint64, ok bool) {
	version, ok = r.byID[[requestBytes]byte(id)]
	return version, ok
}

func (r *requests) add(id []byte, timeMs, version uint64) {
	if len(r.byID) >= r.limit {
		r.drop()
	}
	r.order = append(r.order, request{[requestBytes]byte(id), timeMs, version})
	r.byID[[requestBytes]byte(id)] = version
}

// expire forgets all writes that are older than requestMemory.
func (r *requests) expire(nowMs uint64) {
	for r.dropped < len(r.order) && r.order[r.dropped].timeMs+uint64(requestMemory.Milliseconds()) <= nowMs {
		r.drop()
	}
}

func (r *requests) drop() {
	compactmap.Delete(&r.byID, r.order[r.dropped].id)
	r.dropped++
	if r.dropped > 1024 && r.dropped > len(r.order)/2 {
		r.order = slices.Clone(r.order[r.dropped:])
		r.dropped = 0
	}
}

// all returns a copy of the remembered writes, oldest first.
func (r *requests) all() []request { return slices.Clone(r.order[r.dropped:]) }

func (r *requests) replace(all []request) {
	*r = requests{order: all, byID: make(map[[requestBytes]byte]uint64, len(all)), limit: r.limit}
	for _, q := range all {
		r.byID[q.id] = q.version
	}
}
