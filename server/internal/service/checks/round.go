package checks

import (
	"context"
	"net/netip"
	"slices"
	"unique"

	"rollcall/internal/problem"
	"rollcall/server/internal/service/probe"
)

const noticeBurst = 20

// round is the probes that nodes make of a target at the same time.
type round struct {
	target *target
	use    use // names the target to peers and in the log
	rules  rules
	plan   plan
	began  instant
	last   Class // of the round before
	queued bool  // it has waited for a slot of its host

	own      Result // of the helper if this node did not probe
	others   []Result
	standing standing
}

func (c *Checker) beginLocked(t *target, due instant) round {
	r := round{target: t, use: t.uses[0], rules: c.rules(t), began: present(), last: t.class, queued: t.reserved}
	r.plan = t.judge.plan(r.began, r.rules)
	// Read before the probe: a later contact can follow the end of a failure of this node's network.
	r.standing.contact = t.judge.bad > 0 && c.contactedLocked(t.ip, t.judge.badAt)
	c.metrics.late.Observe(r.began.sub(due).Seconds())
	return r
}

// run makes the probes of a round, stores a new verdict, and plans the next round.
func (c *Checker) run(r *round) {
	if r.target.starting {
		c.runStarting(r)
		return
	}
	switch e := r.target.endpoint(); {
	case r.plan.all:
		nodes, quorum := c.cluster.Others()
		answers := c.ask(r, nodes...)
		r.own = c.probe(c.ctx, e, false)
		r.others, r.standing.minority = answers(), !quorum
	case r.plan.own:
		r.own = c.probe(c.ctx, e, true)
	default:
		r.own = c.ask(r, r.plan.helper)()[0]
	}
	c.mu.Lock()
	out := c.judgeLocked(r)
	uses := r.target.contradicting(out.want)
	c.mu.Unlock()
	if len(uses) > 0 {
		c.write(uses, r.verdict(out))
	}
	c.reschedule(r, out.next)
}

// judgeLocked gives the results of a round to the judge, and records them for operators.
func (c *Checker) judgeLocked(r *round) outcome {
	t, now, restarted := r.target, present(), instantOf(c.timers.Restarted())
	defer c.byState.update(t, t.countedState())
	c.metrics.seconds.Observe(now.sub(r.began).Seconds())
	if restarted > t.at {
		t.judge.restart()
	}
	if restarted > r.began || len(t.uses) == 0 || !c.running {
		return outcome{next: r.rules.interval}
	}
	switch class := r.own.Class; {
	case t.lost(r.own.Denied, r.rules):
		r.own.Class = Failed
	case class == NoAnswer && r.last == Passed:
		c.alarmLocked(t, r.began)
	case class != NoAnswer && class.Counts() && r.plan.own:
		c.noteContactLocked(t.ip, now)
	}
	r.standing.calm = now.sub(restarted) < r.rules.interval
	out := t.judge.take(now, r.rules, r.plan, r.own, r.others, r.standing)
	if out.event != t.event && out.event != noEvent {
		c.noticeLocked(t, out.event, r.own.Text)
	}
	if out.event != t.event && out.event != noEvent && c.notices.Allow() {
		problem.Passing(c.log, "a health check does not count as usual",
			"why", events[out.event].why, "event", "check-"+events[out.event].state,
			"service", r.use.service.Value().String(), "instance", r.use.instance.Key().Address(), "result", r.own.Text, "helper", t.judge.helper)
	}
	t.served = t.served || r.own.Class == Passed
	t.known = t.known || t.served
	c.recordLocked(r, out.event, now)
	return out
}

// recordLocked keeps the result of a round for operators.
func (c *Checker) recordLocked(r *round, e event, now instant) {
	t := r.target
	t.event = e
	t.class = r.own.Class
	t.tookMs = int32(now.sub(r.began).Milliseconds())
	t.at = now
	c.troubled.update(t)
	if r.plan.own {
		t.reason = unique.Make(r.own.Text)
		t.refusal = r.own.Refusal
	}
}

// probe probes an endpoint once. ctx limits only the wait for its turn.
func (c *Checker) probe(ctx context.Context, e probe.Endpoint, routine bool) Result {
	queued := len(c.flightCh) >= min(crowd, cap(c.flightCh))
	if !c.spacer.wait(ctx) || !acquire(ctx, c.flightCh) {
		return Result{Text: "this node has too many probes in progress"}
	}
	if queued || !routine { // other probes have just passed the pacer; see take
		c.pacer.wait()
	}
	r := c.prober.Probe(e)
	<-c.flightCh
	r.Node = c.cfg.Node
	c.metrics.count(e.Settings.Value().Type, r.Class)
	return r
}

// contact is an answer of a host to this node.
type contact struct {
	ip string
	at instant
}

func (c *Checker) noteContactLocked(ip string, now instant) {
	if c.contacts[0].ip != ip {
		c.contacts[1] = c.contacts[0]
	}
	c.contacts[0] = contact{ip, now}
}

// contactedLocked reports whether a machine other than ip has sent this node anything since then.
func (c *Checker) contactedLocked(ip string, since instant) bool {
	return c.remote().After(since.time()) || slices.ContainsFunc(c.contacts[:], func(h contact) bool {
		address, err := netip.ParseAddr(h.ip)
		return h.ip != ip && h.at > since && (err != nil || !address.IsLoopback())
	})
}
