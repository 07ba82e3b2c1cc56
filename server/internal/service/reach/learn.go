package reach

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"rollcall/consistency"
	"rollcall/server/internal/service/probe"
)

const (
	// window is the time in which a success stands for all instances at its address, and in which a host gets at most
	// probesPerHost probes of new instances.
	window        = time.Minute
	probesPerHost = 256
)

// attempt is the queue of the instances that wait for their first, second or third probe.
type attempt struct {
	delay   time.Duration
	waiting []waiting
	next    *attempt // nil: a failure is final
}

type waiting struct {
	consistency.ProbeTarget
	due time.Time
}

func (a *attempt) add(targets ...consistency.ProbeTarget) {
	if a == nil {
		return
	}
	due := time.Now().Add(a.delay)
	for _, t := range targets {
		a.waiting = append(a.waiting, waiting{t, due})
	}
}

// recent has the probes of the present window.
type recent struct {
	until   time.Time
	reached map[netip.AddrPort]bool
	byHost  map[netip.Addr]int
}

// learn is the goroutine that finds out which instances this node can reach. An application may register before it
// listens, so the first probe waits too.
func (p *Prober) learn(ctx context.Context) {
	first := &attempt{delay: 10 * time.Second, next: &attempt{delay: time.Minute, next: &attempt{delay: 10 * time.Minute}}}
	var r recent
	every(ctx, time.Second, func() {
		if !p.cfg.Enabled() || p.cfg.Overloaded() {
			return
		}
		if now := time.Now(); now.After(r.until) {
			r = recent{now.Add(window), make(map[netip.AddrPort]bool), make(map[netip.Addr]int)}
			for a := first; a != nil; a = a.next { // this bounds the queues by the number of instances
				a.waiting = slices.DeleteFunc(a.waiting, func(w waiting) bool { return !p.store.NeedsProbe(w.ProbeTarget) })
			}
		}
		first.add(p.store.NewTargets()...)
		for a := first; a != nil; a = a.next {
			targets := p.takeDue(a, r)
			p.connectAll(ctx, targets, learningShare, func(address netip.AddrPort, result probe.Class) {
				if r.reached[address] = result == probe.Passed; r.reached[address] {
					p.report(targets[address], true)
				} else {
					a.next.add(targets[address]...)
				}
			})
		}
	})
}

// takeDue removes the targets that are due, and returns those that need a probe: a second's worth at most.
func (p *Prober) takeDue(a *attempt, r recent) batch {
	targets, now := make(batch), time.Now()
	for len(a.waiting) > 0 && !a.waiting[0].due.After(now) && len(targets) < max(1, p.cfg.Rate/learningShare) {
		t := a.waiting[0].ProbeTarget
		a.waiting[0], a.waiting = waiting{}, a.waiting[1:]
		switch address := addressOf(t); {
		case !p.store.NeedsProbe(t):
		case r.reached[address]:
			p.store.Probed(t, true)
		case targets[address] != nil:
			targets.add(t)
		case r.byHost[address.Addr()] < probesPerHost:
			r.byHost[address.Addr()]++
			targets.add(t)
		default:
			a.next.add(t)
		}
	}
	return targets
}
