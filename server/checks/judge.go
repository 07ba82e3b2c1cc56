package checks

import "time"

// Class is the kind of a probe's result.
type Class uint8

// The classes.
const (
	Inconclusive  Class = iota // nothing: a local error, or another node did not answer
	Misconfigured              // nothing, because of the settings
	Passed
	Failed   // the target says that it does not serve
	Degraded // it is reached and gives no valid answer
	NoAnswer // it is not reached
)

// String returns the word for logs, metrics and operators.
func (c Class) String() string {
	return [...]string{"inconclusive", "misconfigured", "passed", "failed", "degraded", "no-answer"}[c]
}

// Result is what one node found.
type Result struct {
	Class Class
	Text  string // why; empty after a passed probe
	Node  string
}

// health is the verdict that is stored.
type health uint8

const (
	unknown health = iota // clients see the registered health
	healthy
	unhealthy
)

// rules are the settings that the judge goes by.
type rules struct {
	rise, fall int           // equal results in a row that change the health
	interval   time.Duration // between two probes of a stable target
	pending    time.Duration // while a change may be near
	silent     time.Duration // for a target without an answer for a minute
	factor     float64       // each equal result multiplies the time between probes by 1/factor
	strict     bool          // silence counts also if no node has ever reached the target
}

const (
	secondProbe = 250 * time.Millisecond // from the first failed probe to the second, which decides
	askInterval = time.Minute            // between two questions to all nodes while nothing changes
	patience    = time.Minute            // for peers that give no result; then the owner decides without them
	calmTime    = 10 * time.Minute       // without a change, after which a target no longer counts as flapping
	calmFalls   = 3                      // changes to unhealthy within calmTime that are normal
	maxRise     = 8                      // times rise for a flapping target
)

// judge decides about the health of one target. It is told results and the time, and has no
// goroutine, socket or clock. A missing answer is evidence against this node as much as against the
// target: so all other nodes probe it too before it becomes unhealthy.
type judge struct {
	shown   health
	reached bool   // a node has had an answer
	eager   bool   // one passed probe is enough
	helper  string // node that reaches the target although this one does not

	passed, failed, bad int // in a row; bad: degraded or no answer
	wait                time.Duration
	askedAt             instant // all nodes
	missingAt           instant // first round in which a peer gave no result; zero: none
	badAt               instant // the first of the bad results in a row
	falls               int     // changes to unhealthy without a pause of calmTime
	fellAt              instant
}

// plan selects the nodes that probe next.
type plan struct {
	own, all bool
	helper   string
}

// plan returns the nodes that probe next: all of them if the result can make the target unhealthy.
func (j *judge) plan(now time.Time, r rules) plan {
	decides := j.shown != unhealthy && (j.failed > 0 || j.bad >= r.fall-1)
	overdue := now.Sub(j.askedAt.time()) >= askInterval
	switch {
	case j.helper != "" && !decides && !overdue:
		return plan{helper: j.helper}
	case j.helper != "", decides:
		return plan{own: true, all: true}
	}
	return plan{own: true, all: j.bad > 0 && overdue} // this node may be the only one without a route
}

// standing is the state of this node, which decides whether a bad result counts.
type standing struct {
	calm    bool // it was paused, or has just begun: nothing becomes unhealthy
	contact bool // it has had data from another machine since the first bad result; or it has others to ask
}

// outcome is what follows from a round of probes.
type outcome struct {
	want  health        // what is to be stored
	event string        // empty: nothing new for operators
	next  time.Duration // until the next probe
}

// take judges the results of a plan; own is that of the helper if this node did not probe.
func (j *judge) take(now time.Time, r rules, p plan, own Result, others []Result, at standing) outcome {
	out := outcome{want: j.shown, next: r.pending}
	if p.all {
		j.askedAt = instantOf(now)
	}
	if !p.own && own.Class <= Misconfigured { // the helper is gone
		j.askedAt = 0
		return out
	}
	missing, witness := false, ""
	for _, o := range others {
		missing = missing || o.Class == Inconclusive
		if o.Class == Passed {
			witness = o.Node
		}
	}
	switch {
	case own.Class == Inconclusive:
		out.next = r.interval
		return out
	case own.Class == Misconfigured:
		out.event, out.next = eventMisconfigured, 5*r.interval
		return out
	case own.Class == Passed:
		if p.own {
			j.helper = ""
		}
		j.pass(now, r, &out)
		return out
	case witness != "":
		if j.helper == "" && j.shown != unhealthy {
			out.event = eventDisputed
		}
		j.helper = witness
		j.pass(now, r, &out)
		return out
	}
	return j.fail(now, r, p, own, missing, at, out)
}

// pass counts a passed probe.
func (j *judge) pass(now time.Time, r rules, out *outcome) {
	stable := j.failed == 0 && j.bad == 0
	j.failed, j.bad, j.missingAt, j.reached = 0, 0, 0, true
	j.passed++
	need := r.rise
	if now.Sub(j.fellAt.time()) >= calmTime {
		j.falls = 0
	}
	for range min(j.falls-calmFalls, 3) {
		need *= 2
	}
	if j.shown == unknown || j.eager {
		need = 1
	}
	if j.shown == unhealthy && j.passed < need {
		return
	}
	out.want, j.eager = healthy, false
	out.next = j.relax(r, stable && j.shown == healthy)
}

// fail counts another result.
func (j *judge) fail(now time.Time, r rules, p plan, own Result, missing bool, at standing, out outcome) outcome {
	if j.passed > 0 || j.badAt == 0 {
		j.badAt = instantOf(now)
	}
	stable := j.passed == 0
	j.passed = 0
	j.reached = j.reached || own.Class != NoAnswer
	switch {
	case own.Class == Failed:
		j.failed++
	case own.Class == NoAnswer && !j.reached && !r.strict:
		j.bad = 1 // so that other nodes are asked now and then
		out.event, out.next = eventUnreachable, max(j.relax(r, stable), r.silent)
		return out
	default:
		j.bad++
	}
	if j.shown == unhealthy {
		out.next = j.relax(r, stable)
		if own.Class == NoAnswer && now.Sub(j.badAt.time()) > time.Minute {
			out.next = max(out.next, r.silent)
		}
		return out
	}
	if j.failed < 2 && j.bad < r.fall {
		if j.failed == 1 && own.Class == Failed {
			out.next = secondProbe
		}
		return out
	}
	if missing && j.missingAt == 0 {
		j.missingAt = instantOf(now)
	}
	switch {
	case !p.all, at.calm: // ask first
	case missing && now.Sub(j.missingAt.time()) < patience:
	case own.Class == NoAnswer && !at.contact:
		out.event = eventFrozen
	default:
		if now.Sub(j.fellAt.time()) >= calmTime {
			j.falls = 0
		}
		if j.fellAt < j.badAt { // otherwise it could not be stored the last time
			j.falls++
		}
		if j.falls > calmFalls {
			out.event = eventFlapping
		}
		j.fellAt, j.helper, j.missingAt = instantOf(now), "", 0
		out.want = unhealthy
	}
	return out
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
	return j.failed+j.bad > 0 && (j.reached || r.strict)
}

// restart forgets what was found before a pause of this process.
func (j *judge) restart() {
	j.passed, j.failed, j.bad, j.missingAt, j.badAt = 0, 0, 0, 0, 0
}

// The events that operators can look for.
const (
	eventDisputed      = "check-disputed"
	eventUnreachable   = "check-unreachable"
	eventMisconfigured = "check-misconfigured"
	eventFlapping      = "check-flapping"
	eventFrozen        = "check-frozen"
)
