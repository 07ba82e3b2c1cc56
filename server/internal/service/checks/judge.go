package checks

import (
	"cmp"
	"time"
)

// health is the verdict that is stored.
type health uint8

const (
	unknown health = iota // clients see the registered health
	healthy
	unhealthy
	mixed // only some instances of a target are unhealthy
)

// rules are the settings that the judge goes by.
type rules struct {
	rise, fall int32         // equal results in a row that change the health
	exact      bool          // an operator has chosen fall, so neither a definite failure nor a short pause shortens it
	interval   time.Duration // between two probes of a stable target
	pending    time.Duration // while a change may be near
	silent     time.Duration // for a target without an answer for a minute
	factor     float64       // each equal result multiplies the time between probes by 1/factor
	strict     bool          // silence counts also if no node has ever reached the target
}

const (
	secondProbe  = 250 * time.Millisecond // from the first failed probe to the second, which decides
	askInterval  = time.Minute            // between two questions to all nodes while nothing changes
	calmTime     = 10 * time.Minute       // without a change, after which a target no longer counts as flapping
	calmFalls    = 3                      // changes to unhealthy within calmTime that are normal
	maxDoublings = 3                      // of rise for a flapping target
)

// judge decides about the health of one target. It is told results and the time, and has no
// goroutine, socket or clock. A missing answer is evidence against this node as much as against the
// target: so all other nodes probe it too before it becomes unhealthy.
type judge struct {
	helper  string // node that reaches the target although this one does not
	wait    time.Duration
	askedAt instant // all nodes
	badAt   instant // the first of the bad results in a row
	fellAt  instant

	passed, failed, bad int32 // in a row; bad: degraded or no answer
	falls               int32 // changes to unhealthy without a pause of calmTime

	shown   health
	reached bool // a node has had an answer
	eager   bool // one passed probe is enough
	noRoute bool // from this node
}

// plan selects the nodes that probe next.
type plan struct {
	own, all bool
	helper   string
}

// plan returns the nodes that probe next: all of them if the result can make the target unhealthy.
func (j *judge) plan(now instant, r rules) plan {
	mayFall := r.suffice(j.failed+1, j.bad) || r.suffice(j.failed, j.bad+1)
	decides := j.shown != unhealthy && mayFall
	overdue := now.sub(j.askedAt) >= askInterval
	switch {
	case j.helper != "" && !decides && !overdue:
		return plan{helper: j.helper}
	case j.helper != "", decides, j.noRoute:
		return plan{own: true, all: true}
	}
	// Peers probe a failing target once a minute, because the fault may be in the network of this node.
	return plan{own: true, all: overdue && (j.bad > 0 || j.shown >= unhealthy)}
}

// standing is the state of this node, which decides whether a bad result counts.
type standing struct {
	calm     bool // it was paused, or has just begun: nothing becomes unhealthy
	contact  bool // it has had data from another machine since the first bad result
	minority bool // it forms no quorum with the nodes that it has asked
}

// outcome is the consequence of a round of probes.
type outcome struct {
	want  health // that this round has proven; unknown: none
	event event
	next  time.Duration // until the next probe
}

// take judges the results of a plan; own is that of the helper if this node did not probe.
func (j *judge) take(now instant, r rules, p plan, own Result, others []Result, at standing) outcome {
	out := outcome{next: r.pending}
	if p.all {
		j.askedAt = now
	}
	if p.own {
		j.noRoute = own.Class == NoRoute
	}
	confirmed, witness := !at.minority, ""
	for _, o := range others {
		confirmed = confirmed && o.Class != Inconclusive
		if o.Class == Passed {
			witness = o.Node
		} else if own.Class == NoRoute && o.Class.Counts() {
			own = o
		}
	}
	switch {
	case !p.own && !own.Class.Counts(): // the helper is gone
		j.askedAt = 0
	case own.Class == Passed:
		if p.own {
			j.helper = ""
		}
		j.pass(now, r, &out)
	case witness != "":
		j.helper = witness
		j.pass(now, r, &out)
	case own.Class == Inconclusive:
		out.next = r.interval
	case own.Class == Misconfigured:
		out.event, out.next = misconfigured, 5*r.interval
	case own.Class == NoRoute && j.reached:
		j.restart()
		out.event, out.next = frozen, r.interval
	case own.Class == NoRoute:
		out.event, out.next = unreachable, max(r.interval, r.silent)
	case !j.fail(now, r, own.Class, &out), !p.all, at.calm:
	case !confirmed, own.Class == NoAnswer && len(others) == 0 && !at.contact:
		out.event = frozen
	default:
		j.fall(now)
		out.want = unhealthy
	}
	out.event = cmp.Or(out.event, j.lastingEvent(now))
	return out
}

// lastingEvent returns the event that does not depend on the last result.
func (j *judge) lastingEvent(now instant) event {
	switch {
	case j.helper != "" && j.shown != unhealthy:
		return disputed
	case j.falls > calmFalls && j.passed > 0 && j.shown == unhealthy && now.sub(j.fellAt) < calmTime:
		return flapping
	}
	return noEvent
}

// pass counts a passed probe.
func (j *judge) pass(now instant, r rules, out *outcome) {
	stable := j.failed == 0 && j.bad == 0
	j.failed, j.bad, j.reached = 0, 0, true
	j.passed++
	need := r.rise
	if now.sub(j.fellAt) < calmTime {
		need <<= min(max(0, j.falls-calmFalls), maxDoublings)
	}
	if j.shown >= unhealthy && !j.eager && j.passed < need {
		return
	}
	out.want, j.eager = healthy, false
	out.next = j.relax(r, stable && j.shown == healthy)
}

// fail counts a bad result, and reports whether there are enough for a change to unhealthy.
func (j *judge) fail(now instant, r rules, class Class, out *outcome) bool {
	if j.passed > 0 || j.badAt == 0 {
		j.badAt = now
	}
	stable := j.passed == 0
	j.passed = 0
	j.reached = j.reached || class != NoAnswer
	switch {
	case class == Failed:
		j.failed++
	case !j.reached && !r.strict:
		j.bad = 1 // so that other nodes are asked now and then
		out.event, out.next = unreachable, max(j.relax(r, stable), r.silent)
		return false
	default:
		j.bad++
	}
	if j.shown == unhealthy {
		out.next = j.relax(r, stable)
		if class == NoAnswer && now.sub(j.badAt) > time.Minute {
			out.next = max(out.next, r.silent)
		}
		return false
	}
	switch {
	case r.exact:
		out.next = r.interval
	case j.failed == 1 && class == Failed:
		out.next = secondProbe
	}
	return r.suffice(j.failed, j.bad)
}

// suffice reports whether so many definite failures and other bad results in a row make a target unhealthy.
func (r rules) suffice(failed, bad int32) bool {
	if r.exact {
		return failed+bad >= r.fall
	}
	return failed >= 2 || bad >= r.fall
}

// fall counts a change to unhealthy.
func (j *judge) fall(now instant) {
	if now.sub(j.fellAt) >= calmTime {
		j.falls = 0
	}
	if j.fellAt < j.badAt { // otherwise it could not be stored the last time
		j.falls++
	}
	j.fellAt, j.helper = now, ""
}

// relax returns the time to the next probe of a target while its health stays the same.
func (j *judge) relax(r rules, stable bool) time.Duration {
	if !stable || j.wait == 0 {
		j.wait = r.pending
	} else {
		j.wait = time.Duration(float64(j.wait) / r.factor)
	}
	j.wait = min(j.wait, max(r.interval, r.pending))
	return j.wait
}

// pending reports whether the last results contradict the health that clients see.
func (j *judge) pending(r rules) bool {
	if j.shown == unhealthy {
		return j.passed > 0
	}
	return j.shown == mixed || j.failed+j.bad > 0 && (j.reached || r.strict)
}

// restart forgets the results before a pause of this process or a loss of its network.
func (j *judge) restart() {
	j.passed, j.failed, j.bad, j.badAt = 0, 0, 0, 0
}

// event is a reason why results do not count as usual.
type event uint8

const (
	noEvent event = iota
	disputed
	unreachable
	misconfigured
	flapping
	frozen
	stuck // a process has been starting for too long
)
