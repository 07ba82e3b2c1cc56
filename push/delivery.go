package push

import "time"

// state is the stage of a [delivery]. The package documentation shows the transitions.
type state uint8

const (
	starting state = iota // the first push is not due yet, and changes wait for it
	due                   // the list must be sent even if it is unchanged
	inFlight              // the last push awaits its acknowledgement
	idle                  // the last push was acknowledged or given up
	backoff               // the last push has failed or was denied, and awaits its retry
	retrying              // that retry is due
	canceled              // the client has unsubscribed
	dropped               // the subscriber was closed
)

// window is the number of pushes in a row after which a subscription waits for the acknowledgement
// of the last one, for maxRest at most. Otherwise outdated lists would fill the buffers of a slow
// client, and a full UDP socket would drop the newest one.
const window = 8

// delivery decides when a subscription needs a push. It has no lock, clock or timer, and knows a list only
// by its ChangedMs. Times count from the creation of the engine.
type delivery struct {
	state   state
	denied  bool          // pushes do not reach the client for lack of permission; this outlasts their retries
	unacked uint8         // pushes since the newest one was acknowledged, up to window
	sends   int16         // number of times that the last push was sent
	seq     uint64        // of the last push
	sentMs  int64         // list of the last push
	sentAt  time.Duration // time of the last push
	changed time.Duration // oldest change that waits for a push; 0: none
}

func (d *delivery) ended() bool { return d.state == canceled || d.state == dropped }

// forced reports whether a push is due even without a change.
func (d *delivery) forced() bool { return d.state == due || d.state == retrying }

// awaits reports whether seq is the last push, and has no result yet.
func (d *delivery) awaits(seq uint64) bool { return d.state == inFlight && d.seq == seq }

// windowFull reports whether a change must wait for the client. spacing is [Policy].Spacing.
func (d *delivery) windowFull(now, spacing time.Duration) bool {
	if spacing > 0 {
		return d.state == inFlight || now-d.sentAt < spacing
	}
	return d.unacked == window && now-d.sentAt < maxRest
}

// move makes a transition, and returns false if the delivery is in another state than from.
func (d *delivery) move(from, to state) bool {
	if d.state != from {
		return false
	}
	d.state = to
	return true
}

// start makes the first push due. It returns false if that has happened before.
func (d *delivery) start() bool { return d.move(starting, due) }

// repeat makes an acknowledged list due again.
func (d *delivery) repeat() { d.move(idle, due) }

// retry ends the backoff of a push. It returns false if a newer push has been sent.
func (d *delivery) retry(seq uint64) bool { return d.seq == seq && d.move(backoff, retrying) }

// change records that the view has a list since a time, and reports whether that adds a push.
func (d *delivery) change(listMs int64, at time.Duration) bool {
	// The first push, and one that is waiting already, will carry the newest list anyway.
	if d.state == starting || d.ended() || d.changed != 0 || listMs == d.sentMs {
		return false
	}
	d.changed = max(at, d.sentAt)
	return true
}

// take removes the waiting change and returns its time. needed reports whether the list must be sent.
func (d *delivery) take(listMs int64) (changed time.Duration, needed bool) {
	changed, d.changed = d.changed, 0
	hasNewList := !d.ended() && listMs != d.sentMs
	return changed, d.forced() || hasNewList
}

// resends reports whether a push of a list is the retry of one that has left the node.
func (d *delivery) resends(listMs int64) bool {
	return d.state == retrying && !d.denied && listMs == d.sentMs
}

// send records a push, which replaces the one in flight.
func (d *delivery) send(seq uint64, listMs int64, now time.Duration) {
	if seq != d.seq {
		d.sends = 0
	}
	d.state, d.seq, d.sentMs, d.sentAt = inFlight, seq, listMs, now
	d.sends++
	d.unacked = min(d.unacked+1, window)
}

// acknowledge records that the client has accepted the push in flight.
func (d *delivery) acknowledge() { d.state, d.unacked, d.denied = idle, 0, false }

// fail records that the push in flight was refused or has timed out, and reports whether it will be retried.
// maxSends is [Policy].Sends.
func (d *delivery) fail(maxSends int) (retry bool) {
	d.state, d.denied = backoff, false
	if maxSends != 0 && int(d.sends) >= maxSends {
		d.state = idle
	}
	return d.state == backoff
}

// deny records that the push in flight was not sent, and reports whether it is the first such push in a row.
func (d *delivery) deny() (first bool) {
	first = !d.denied
	d.state, d.denied = backoff, true
	return first
}

// answer records that the client was permitted to read a list by its own request.
func (d *delivery) answer(listMs int64) { d.denied = d.denied && listMs < d.sentMs }
