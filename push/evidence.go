package push

import (
	"slices"
	"time"
)

const (
	// storeTime is how long a client may take to store an answer.
	storeTime = time.Second
	// maxUnconfirmed limits the lists that a subscription keeps for a client that does not acknowledge. With the
	// default timeout, fewer pushes than this can be in flight.
	maxUnconfirmed = 3 * window
)

// evidence records which lists the client of a subscription may hold. Drains rest on it. It has no lock, clock or
// timer. Times count from the creation of the engine.
//
// It errs on the side of too many lists. A list is added when it is sent, and removed only when the client is known
// to have a newer one. For example, if A is confirmed and B and C are pushed, the client may hold any of the three.
// The acknowledgement of C leaves only C, whatever happened to B.
type evidence struct {
	confirmed   *content      // the client has stored this list or a newer one; nil: none
	unconfirmed []*content    // newer lists that it was sent, oldest first
	answer      *answer       // nil once a push has decided which list the client has
	usage       *usage        // nil unless the client sends reports
	updated     time.Duration // when latest last became a newer list
	served      bool          // a request of the client was answered with a list
}

// answer is a list that a client stores from the response to its own request. Nobody acknowledges a response, and SDKs
// store it on another thread than pushes. So the client may not have it yet, or may store it after a newer push.
type answer struct {
	list      *content
	at        time.Duration
	overtaken bool // a newer push was acknowledged, and is repeated
}

// latest returns the newest list that the client has confirmed or is about to store from an answer; nil: none.
func (e *evidence) latest() *content {
	if e.answer != nil && e.answer.list.ms() >= e.confirmed.ms() {
		return e.answer.list
	}
	return e.confirmed
}

// arriving reports whether the client was served a list, but may still have one from another node.
func (e *evidence) arriving() bool { return e.served && e.confirmed == nil }

// behind returns the time since the oldest change that the client lacks.
func (e *evidence) behind(now time.Duration) time.Duration {
	c := e.latest()
	if c == nil && len(e.unconfirmed) > 0 {
		c = e.unconfirmed[0]
	}
	if c == nil || c.outdated.Load() == 0 {
		return 0
	}
	return max(0, now-time.Duration(c.outdated.Load()))
}

// held returns the lists of this node that the client has or may still store. known is false if there may be others.
// reports is set for a client that sends reports.
func (e *evidence) held(reports bool) (lists []*content, known bool) {
	known = e.served || e.confirmed != nil
	if reports && known {
		lists, known = e.usage.contents()
	}
	if e.confirmed != nil {
		lists = append(lists, e.confirmed)
	}
	if e.answer != nil {
		lists = append(lists, e.answer.list)
	}
	lists = append(lists, e.unconfirmed...)
	return lists, known && !slices.ContainsFunc(lists, func(c *content) bool { return c.forgotten })
}

// sent records that a list is on its way to the client.
func (e *evidence) sent(c *content) {
	if c.ms() <= e.confirmed.ms() {
		return
	}
	e.unconfirmed = withContent(e.unconfirmed, c)
	if len(e.unconfirmed) > maxUnconfirmed {
		// Replace the two oldest lists by a placeholder. Until a confirmation removes it, held reports that the
		// client may have unknown instances.
		gap := &content{changedMs: e.unconfirmed[1].ms(), forgotten: true}
		gap.outdated.Store(e.unconfirmed[0].outdated.Load())
		e.unconfirmed = slices.Replace(e.unconfirmed, 0, 2, gap)
	}
}

// confirm records that the client has stored a list, which rules out all older ones.
func (e *evidence) confirm(c *content) {
	if c.ms() < e.confirmed.ms() {
		return
	}
	e.confirmed = c
	e.unconfirmed = slices.DeleteFunc(e.unconfirmed, func(u *content) bool { return u.ms() <= c.ms() })
}

// received notes when the client got a newer list, by an acknowledged push or an answer. For a client that sends
// reports it also adds the list to the usage.
func (e *evidence) received(c *content, now time.Duration, reports bool) {
	if c.ms() > e.latest().ms() {
		e.updated = now
	}
	if !reports {
		return
	}
	for _, earlier := range e.unconfirmed { // the application may have one whose acknowledgement came too late
		if earlier.ms() <= c.ms() {
			e.ensureUsage().acknowledged(earlier)
		}
	}
	e.ensureUsage().acknowledged(c)
}

// acknowledged records that the client has accepted a push.
func (e *evidence) acknowledged(c *content, now time.Duration, reports bool) {
	e.received(c, now, reports)
	e.confirm(c)
	if e.answer != nil && e.answer.list.ms() == c.ms() {
		e.answer = nil
	}
}

// resolveAnswer follows the acknowledgement of the last push, and forgets an older answer. If that push has closely
// followed the answer, it must first be repeated: the client could otherwise keep the answer until the next change.
// A client that sends reports orders its lists itself.
func (e *evidence) resolveAnswer(sentMs int64, sentAt time.Duration, reports bool) (repeat bool) {
	a := e.answer
	if a == nil || sentMs < a.list.ms() {
		return false
	}
	storedBeforePush := sentAt-a.at >= storeTime
	if a.overtaken || storedBeforePush || reports {
		e.answer = nil
		return false
	}
	a.overtaken = true
	return true
}

// answered records an answer that the client will store. Its request shows that it has stored the previous one.
func (e *evidence) answered(c *content, now time.Duration, reports bool) {
	e.received(c, now, reports)
	if e.answer == nil {
		e.answer = new(answer)
	} else {
		e.confirm(e.answer.list)
	}
	*e.answer, e.served = answer{list: c, at: now}, true
}

// recordShown records an answer that the application may use, but that does not replace a push. It reports whether the
// client has no other list from this subscription.
func (e *evidence) recordShown(c *content) (first bool) {
	first = !e.served && e.confirmed == nil
	e.served = true
	e.sent(c)
	return first
}

// assumeStored confirms the answer if it is older than storeTime.
func (e *evidence) assumeStored(now time.Duration) {
	if e.answer != nil && now-e.answer.at >= storeTime {
		e.confirm(e.answer.list)
	}
}
