package checks

import (
	"context"
	"slices"
	"sync"
	"time"
	"unique"

	"rollcall/consistency"
	"rollcall/internal/system/compactmap"
	"rollcall/naming"
	"rollcall/server/internal/service/probe"
)

// This file probes the starting instances whose clients are at this node. One passed probe admits a process to traffic.

const (
	// startInterval is the time between two probes of a starting process.
	startInterval = 500 * time.Millisecond
	// longestStart is the time after which a process that is still starting is reported.
	longestStart = time.Minute
)

// arrivals has the instances that may have begun to start, each once.
type arrivals struct {
	wakeCh chan struct{} // of capacity 1

	mu      sync.Mutex // not that of the Checker, for which the store must not wait
	waiting map[Instance]struct{}
}

func (a *arrivals) add(instances ...Instance) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.waiting == nil {
		a.waiting = make(map[Instance]struct{})
	}
	for _, i := range instances {
		a.waiting[i] = struct{}{}
	}
	select {
	case a.wakeCh <- struct{}{}:
	default:
	}
}

func (a *arrivals) take() map[Instance]struct{} {
	a.mu.Lock()
	defer a.mu.Unlock()
	taken := a.waiting
	a.waiting = nil
	return taken
}

// Starts is the listener for the starting instances of the ephemeral store.
func (c *Checker) Starts(svc naming.ServiceKey, k naming.InstanceKey) {
	c.arrivals.add(Instance{svc, k})
}

// takeArrivals has each starting instance probed at once, until ctx ends.
func (c *Checker) takeArrivals(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-c.arrivals.wakeCh:
		}
		for i := range c.arrivals.take() {
			c.followStart(i)
		}
	}
}

// followStart gives an instance a target while it is starting here, and takes it away afterwards.
func (c *Checker) followStart(i Instance) {
	cluster := c.decryptedCluster(i)
	c.mu.Lock() // before the read, so that an older state never replaces a newer one
	defer c.mu.Unlock()
	instance, life := c.ephemeral.Starting(i.Service, i.InstanceKey)
	if instance == nil {
		c.endStartLocked(i)
		return
	}
	if !cluster.Checks(true) || !c.switches().HealthCheckEnabled {
		c.ephemeral.Admit(i.Service, i.InstanceKey, life.Began(), consistency.CauseChecksOff)
		c.endStartLocked(i)
		return
	}
	u := use{service: unique.Make(i.Service), instance: instance, began: life.Began()}
	e := endpointOf(instance, cluster)
	if t := c.starting[i]; t != nil && t.endpoint() == e && t.useOf(u.service, instance).began == u.began {
		return
	}
	c.endStartLocked(i)
	c.beginStartLocked(u, e)
}

func (c *Checker) beginStartLocked(u use, e probe.Endpoint) {
	now := present()
	t := c.targets.add(&target{ip: e.Host, port: e.Port, settings: e.Settings, starting: true})
	defer c.byState.update(t, t.countedState())
	c.starting[u.name()] = t
	t.uses = append(t.uses, u)
	if len(t.uses) == 1 {
		c.enqueueLocked(t, now, true)
	} else {
		c.hurryLocked(t, now)
	}
	c.tickLocked(now)
}

func (c *Checker) endStartLocked(i Instance) {
	t := c.starting[i]
	if t == nil {
		return
	}
	compactmap.Delete(&c.starting, i)
	c.leaveLocked(t, t.uses[slices.IndexFunc(t.uses, func(u use) bool { return u.name() == i })])
}

// runStarting probes a starting target, and admits its instances or plans the next round.
func (c *Checker) runStarting(r *round) {
	t := r.target
	for _, u := range c.usesOf(t) { // the client may have left, or the settings may have changed
		c.followStart(u.name())
	}
	uses := c.usesOf(t) // a process that registers during the probe needs one of its own
	if len(uses) == 0 {
		return
	}
	r.plan = plan{own: true}
	r.own = c.probe(c.ctx, t.endpoint(), true)
	if r.own.Class == Passed {
		c.admit(uses, consistency.CauseCheckPassed)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if len(t.uses) == 0 || !c.running {
		return
	}
	if r.own.Class != Passed {
		c.noteFailedStartLocked(r)
		c.askAboutStartLocked(r, uses)
	}
	if t.again {
		t.again = false
		c.enqueueLocked(t, r.began, true)
		return
	}
	c.enqueueLocked(t, r.began.add(max(startInterval, c.shortestLocked())), false)
}

func (c *Checker) usesOf(t *target) []use {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(t.uses)
}

func (c *Checker) admit(uses []use, cause consistency.Cause) {
	for _, u := range uses {
		i := u.name()
		c.ephemeral.Admit(i.Service, i.InstanceKey, u.began, cause)
		c.followStart(i)
	}
}

// noteFailedStartLocked records a probe that has not passed. It reports the first one, and a start that takes too long.
func (c *Checker) noteFailedStartLocked(r *round) {
	t := r.target
	now := present()
	defer c.byState.update(t, t.countedState())
	if !r.queued {
		t.host.startFree = max(t.host.startFree, now).add(unknownSpacing)
	}
	if t.judge.failed == 0 {
		t.judge.badAt = r.began
	}
	t.judge.failed++
	e := noEvent
	if now.sub(t.judge.badAt) >= longestStart {
		e = stuck
	}
	if t.judge.failed == 1 || e != t.event {
		c.noticeLocked(t, stuck, r.own.Text)
	}
	c.recordLocked(r, e, now)
}

// askAboutStartLocked has the peers probe a target now and then, because the fault may be in the network of this node.
// The probes of this node go on meanwhile: a peer may hang.
func (c *Checker) askAboutStartLocked(r *round, uses []use) {
	t := r.target
	now := present()
	if t.asking || now.sub(t.judge.askedAt) < probe.DefaultInterval {
		return
	}
	t.asking = true
	t.judge.askedAt = now
	asked := *r
	asked.use = uses[0]
	c.wg.Go(func() {
		nodes, _ := c.cluster.Others()
		results := append([]Result{asked.own}, c.ask(&asked, nodes...)()...)
		for _, u := range uses {
			switch c.conclude(u.service.Value(), asked.rules.strict, results).Kind {
			case FoundPassing:
				c.admit([]use{u}, consistency.CauseCheckPassed)
			case FoundUnchecked:
				c.admit([]use{u}, consistency.CauseChecksOff)
			case FoundFailing, FoundNothing:
			}
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		t.asking = false
	})
}
