package checks

import (
	"sync"
	"time"

	"rollcall/consistency"
	"rollcall/naming"
)

// reviewRest is the pause after a pass as a multiple of its duration. Each verdict changes its
// service, so reviews would take a whole core during an outage.
const reviewRest = 9

// reviews is the set of services whose targets must be updated from the store. Only one goroutine
// updates them at a time, so older data never replaces newer data.
type reviews struct {
	mu      sync.Mutex                 // not that of the Checker, for which the store must not wait
	changed map[naming.ServiceKey]bool // the zero key stands for all services
	idle    bool                       // no pass is planned or running; false before Start, which plans the first one
}

// Moved plans a review of all services, because hosts may have other owners.
func (c *Checker) Moved() { c.planReview(naming.ServiceKey{}) }

// Changed is a listener of the persistent store.
func (c *Checker) Changed(e consistency.ServiceChanged) {
	if e.Service != (naming.ServiceKey{}) {
		c.planReview(e.Service)
	}
}

// planReview adds a service to the next pass, and plans that pass if necessary.
func (c *Checker) planReview(svc naming.ServiceKey) {
	r := &c.reviews
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.changed[svc] = true; r.idle {
		r.idle = false
		c.after(0, c.reviewChanged)
	}
}

// reviewChanged makes one pass and plans the next one. A pass without changes is the last.
func (c *Checker) reviewChanged() {
	if c.store.Ready() != nil { // settings may be missing
		c.after(0, c.reviewChanged)
		return
	}
	began, services := time.Now(), c.reviews.take()
	if len(services) == 0 {
		return
	}
	if all := (naming.ServiceKey{}); services[all] {
		delete(services, all)
		for _, svc := range c.store.Services("") {
			services[svc] = true
		}
	}
	for svc := range services {
		s, _ := c.store.Service(svc)
		c.assign(&s)
		c.deleteObsolete(&s)
	}
	c.after(min(reviewRest*time.Since(began), firstProbe), c.reviewChanged)
}

// take removes and returns the work of a pass.
func (r *reviews) take() map[naming.ServiceKey]bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	services := r.changed
	r.changed, r.idle = make(map[naming.ServiceKey]bool), len(services) == 0
	return services
}
