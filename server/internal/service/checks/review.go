package checks

import (
	"sync"
	"time"

	"rollcall/consistency"
	"rollcall/naming"
)

// reviewRest is the pause after a review of services as a multiple of its duration. Each registration
// changes its service, so reviews would take a whole core while a large fleet registers.
const reviewRest = 9

// reviews has the changes of the store that the targets do not show yet. Only one goroutine makes a
// pass at a time, so older data never replaces newer data.
type reviews struct {
	restUntil time.Time // no service is reviewed before; used only by the running pass

	mu       sync.Mutex                 // not that of the Checker, for which the store must not wait
	services map[naming.ServiceKey]bool // the zero key stands for all services
	verdicts map[Instance]bool
	idle     bool // no pass is planned or running; false before Start, which plans the first one
}

// Moved plans a review of all services, because hosts may have other owners, or this node other keys.
func (c *Checker) Moved() { c.planReview(naming.ServiceKey{}) }

// Changed is a listener of the persistent store.
func (c *Checker) Changed(e consistency.ServiceChanged) {
	if e.Collection == consistency.CollectionVerdicts {
		if k, err := naming.ParseInstanceKey(e.Record); err == nil {
			c.planPass(func(r *reviews) { r.verdicts[Instance{e.Service, k}] = true })
			return
		}
	}
	if e.Service != (naming.ServiceKey{}) || e.Collection == consistency.CollectionDataKey { // the key concerns all services
		c.planReview(e.Service)
	}
}

// planReview adds a service to the next pass.
func (c *Checker) planReview(svc naming.ServiceKey) {
	c.planPass(func(r *reviews) { r.services[svc] = true })
}

// planPass adds work to the next pass, and plans that pass if necessary.
func (c *Checker) planPass(add func(*reviews)) {
	r := &c.reviews
	r.mu.Lock()
	defer r.mu.Unlock()
	if add(r); r.idle {
		r.idle = false
		c.after(0, c.reviewChanged)
	}
}

// reviewChanged makes one pass and plans the next one. A pass without changes is the last.
func (c *Checker) reviewChanged() {
	if c.store.Ready() == nil { // otherwise settings may be missing
		services, verdicts, idle := c.reviews.take()
		if idle {
			return
		}
		c.reviewVerdicts(verdicts)
		c.reviewServices(services)
	}
	c.after(0, c.reviewChanged)
}

// reviewVerdicts updates single instances. It starts the probes after repeated registrations
// without waiting for the next tick.
func (c *Checker) reviewVerdicts(instances map[Instance]bool) {
	for i := range instances {
		if !c.refresh(i) && c.cluster.Probes(i.IP) { // the verdict may be obsolete
			c.planReview(i.Service)
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.tickLocked(present())
}

// reviewServices updates all targets of services.
func (c *Checker) reviewServices(services map[naming.ServiceKey]bool) {
	if len(services) == 0 {
		return
	}
	began := time.Now()
	if all := (naming.ServiceKey{}); services[all] {
		delete(services, all)
		for _, svc := range c.store.Services("") {
			services[svc] = true
		}
	}
	for svc := range services {
		s, complete := c.readService(svc)
		if !complete { // the verdicts of the missing instances would look obsolete
			c.planReview(svc)
			continue
		}
		c.assign(&s)
		c.deleteObsolete(&s)
	}
	c.reviews.restUntil = time.Now().Add(min(reviewRest*time.Since(began), firstProbe))
}

// take removes and returns the work of a pass. It leaves the services until their rest has ended.
func (r *reviews) take() (services map[naming.ServiceKey]bool, verdicts map[Instance]bool, idle bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.idle = len(r.services) == 0 && len(r.verdicts) == 0
	verdicts, r.verdicts = r.verdicts, make(map[Instance]bool)
	if !time.Now().Before(r.restUntil) {
		services, r.services = r.services, make(map[naming.ServiceKey]bool)
	}
	return services, verdicts, r.idle
}
