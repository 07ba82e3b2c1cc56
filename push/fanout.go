package push

import (
	"slices"
	"time"

	"rollcall/naming"
)

const (
	// Estimates of processor time, from `rollcall bench rollout`.
	pushCost      = 40 * time.Microsecond // one push and its acknowledgement, without the list
	sendNsPerByte = 1                     // sending a list
	listNsPerByte = 15                    // building, encoding and compressing a list

	// turnCost is the work after which a fan-out yields to the other services.
	turnCost = time.Millisecond
	// restFactor is the time from one fan-out of a service to the next, in multiples of its cost.
	restFactor = 3
	// maxRest limits that time.
	maxRest = 500 * time.Millisecond
	// burst is how far a budget may be overdrawn. It lets a few changes in a row pass at once.
	burst = maxRest / 10
)

// budget spaces out work, like a token bucket.
type budget struct{ paidAt time.Time }

// spend delays later work by d.
func (b *budget) spend(now time.Time, d time.Duration) { b.paidAt = later(b.paidAt, now).Add(d) }

// next returns the earliest time for more work.
func (b *budget) next() time.Time { return b.paidAt.Add(-burst) }

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// fanOut is one pass over the subscriptions of a service. Only the dispatcher uses it.
type fanOut struct {
	topic   *topic
	changed time.Time // of the oldest change that it delivers
	began   time.Time // zero before the first turn
	todo    []*subscription
	rest    time.Duration // from began to the next fan-out
}

// turn reads the newest lists, queues them for the next subscriptions of a fan-out, and returns
// the cost. A turn spends at least as much on pushes as on lists, so that a large service that
// changes all the time is not encoded again for each subscriber.
func (e *Engine) turn(f *fanOut, now time.Time) time.Duration {
	if f.began.IsZero() {
		e.mu.RLock()
		f.began, f.todo = now, slices.Clone(f.topic.subscriptions)
		e.mu.RUnlock()
	}
	var lists, pushes time.Duration
	sizes := make(map[*view]int)
	for ; len(f.todo) > 0 && pushes < max(turnCost, lists); f.todo = f.todo[1:] {
		x := f.todo[0]
		size, read := sizes[x.view]
		if !read {
			before, info := x.view.list.Load(), x.view.read(e)
			size = listBytes(info)
			sizes[x.view] = size
			firstList := len(sizes) == 1 && f.rest == 0 // of the whole fan-out
			// A change costs one list even if no view shows it.
			if info != before || firstList {
				lists += time.Duration(size * listNsPerByte)
				// Each list has its own millisecond as lastRefTime, which must not overtake the clock.
				f.rest += time.Millisecond
			}
		}
		if x.subscriber.offer(x, f.changed.Sub(e.started)) {
			pushes += pushCost + time.Duration(size*sendNsPerByte)
		}
	}
	f.rest += restFactor * (lists + pushes)
	return lists + pushes
}

// listBytes estimates the encoded size of a list from its first instance.
func listBytes(info *naming.ServiceInfo) int {
	if len(info.Hosts) == 0 {
		return 0
	}
	each := 250 + info.Hosts[0].Metadata.Size()
	return each * len(info.Hosts)
}
