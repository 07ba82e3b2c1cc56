package registry

import (
	"context"
	"slices"
	"sync"
	"time"

	"rollcall/consistency"
	"rollcall/naming"
)

// emptyServices holds the services that have lost their last instance, and when that was.
// They stay listed for some time.
type emptyServices struct {
	expiry time.Duration
	mu     sync.Mutex
	since  map[naming.ServiceKey]time.Time // zero for a service with instances
}

func (e *emptyServices) listed(since time.Time) bool {
	return !since.IsZero() && time.Since(since) < e.expiry
}

// has reports whether a service is empty and still listed.
func (e *emptyServices) has(k naming.ServiceKey) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.listed(e.since[k])
}

// note records whether a service has instances now. It reports whether it has just lost them.
func (e *emptyServices) note(k naming.ServiceKey, instances int, now time.Time) (emptied bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	since, known := e.since[k]
	switch {
	case instances > 0:
		e.since[k] = time.Time{}
	case known && since.IsZero():
		e.since[k] = now
		return true
	}
	return false
}

// is reports whether a service has been empty all the time since then.
func (e *emptyServices) is(k naming.ServiceKey, since time.Time) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.since[k].Equal(since)
}

// remove drops a service unless it has instances again.
func (e *emptyServices) remove(k naming.ServiceKey) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if !e.since[k].IsZero() {
		delete(e.since, k)
	}
}

// keys returns the sorted keys of a namespace; of all namespaces if it is empty.
func (e *emptyServices) keys(namespace string) []naming.ServiceKey {
	e.mu.Lock()
	defer e.mu.Unlock()
	var out []naming.ServiceKey
	for k, since := range e.since {
		if e.listed(since) && (namespace == "" || k.Namespace == namespace) {
			out = append(out, k)
		}
	}
	slices.SortFunc(out, naming.ServiceKey.Compare)
	return out
}

// planExpiry plans the removal of a service that has lost its last instance, and of overrides
// without an instance. If an instance was lost with its node, its client may be alive and
// return later: then the records stay. planExpiry runs in the goroutine of the change, takes
// constant time and does not block.
func (r *Registry) planExpiry(k naming.ServiceKey, cause consistency.Cause) {
	st, _ := r.router.Stat(k)
	now, nodeLost := time.Now(), cause == consistency.CauseNodeLost
	if r.empty.note(k, st.Instances, now) {
		e := &expiry{
			after: r.cfg.EmptyServiceExpiry, gone: func() bool { return r.empty.is(k, now) },
			records: func() []consistency.Record {
				return slices.DeleteFunc(r.router.Records(k, ""), func(c consistency.Record) bool { return c.Collection == consistency.CollectionVerdicts }) // see package checks
			}, end: func() { r.empty.remove(k) },
		}
		if nodeLost {
			e.records = func() []consistency.Record { return nil }
		}
		r.timers.At(now, func(time.Time) { r.expire(e) }) // not here: the store may be locked
	}
	if !st.Exists && !r.engine.HasSubscribers(k) {
		r.views.drop(k)
	}
	if r.absent.plan(k, st.Overrides, nodeLost) {
		r.timers.At(now.Add(overrideDelay), func(time.Time) { r.watchOverrides(k) })
	}
}

// overrideDelay is the time from a change of a service to the check of its overrides, which
// covers all changes of that time.
const overrideDelay = time.Second

// watchOverrides plans the removal of overrides without an instance, and has the heartbeat
// timers of the other instances checked, because an override may have changed their timeouts.
func (r *Registry) watchOverrides(k naming.ServiceKey) {
	now := time.Now()
	s, _ := r.router.Service(k)
	lost := func(i naming.InstanceKey) bool { return r.clients.RecentlyLost(k, i) != nil }
	for _, i := range r.absent.check(&s, lost, now) {
		key := consistency.OverrideKey(k, i)
		r.expire(&expiry{
			after: r.cfg.OverrideExpiry, gone: func() bool { return r.absent.gone(k, i, now) },
			records: func() []consistency.Record {
				if record := r.router.Record(key); record.Version > 0 {
					return []consistency.Record{record}
				}
				return nil
			},
			end: func() {},
		})
	}
	for i := range s.Overrides {
		if s.Find(i) != nil {
			r.clients.Review(k, i.Address())
		}
	}
}

// overriddenInstances holds the instances that have an override and were listed here, and
// since when they are gone.
type overriddenInstances struct {
	mu      sync.Mutex
	since   map[naming.ServiceKey]map[naming.InstanceKey]time.Time // zero for a listed instance
	planned map[naming.ServiceKey]bool                             // services with a planned check; true: one lost instances with their node
}

// plan reports whether a check of the service has to be planned.
func (o *overriddenInstances) plan(k naming.ServiceKey, overrides int, nodeLost bool) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	before, planned := o.planned[k]
	if !planned && overrides == 0 && o.since[k] == nil {
		return false
	}
	o.planned[k] = before || nodeLost
	return !planned
}

// check returns the instances that have gone since the last check. lost reports whether an
// instance that was not listed then was lost recently.
func (o *overriddenInstances) check(s *naming.Service, lost func(naming.InstanceKey) bool, now time.Time) (gone []naming.InstanceKey) {
	o.mu.Lock()
	defer o.mu.Unlock()
	nodeLost := o.planned[s.Key]
	delete(o.planned, s.Key)
	old := o.since[s.Key]
	delete(o.since, s.Key)
	current := make(map[naming.InstanceKey]time.Time)
	for i := range s.Overrides {
		since, known := old[i]
		switch {
		case s.Find(i) != nil:
			current[i] = time.Time{}
		case nodeLost && since.IsZero():
			current[i] = now // but it does not count as gone
		case known && since.IsZero(), !known && lost(i):
			current[i] = now
			gone = append(gone, i)
		case known:
			current[i] = since
		}
	}
	if len(current) > 0 {
		o.since[s.Key] = current
	}
	return gone
}

// gone reports whether an instance has been gone all the time since then.
func (o *overriddenInstances) gone(k naming.ServiceKey, i naming.InstanceKey, since time.Time) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	was, known := o.since[k][i]
	return known && was.Equal(since)
}

// expiry is the deletion of the records of a service or an instance that this node has
// listed and that is gone now.
type expiry struct {
	after   time.Duration
	gone    func() bool // it has not returned
	records func() []consistency.Record
	end     func() // there are no records any more
}

// expire deletes records after a time in which this node led the cluster, was not paused, no
// node joined, and nobody changed the records. Otherwise the time starts again. So every node
// remembers what is gone, and any of them can finish the work as the leader.
func (r *Registry) expire(e *expiry) {
	begin, term, records := time.Now(), r.cluster.Leads(), e.records()
	certain := func() bool {
		return term != 0 && r.cluster.Leads() == term && !r.timers.Restarted().After(begin) && e.gone() &&
			slices.EqualFunc(records, e.records(), func(a, b consistency.Record) bool { return a.RecordKey == b.RecordKey && a.Version == b.Version })
	}
	r.timers.At(begin.Add(e.after), func(time.Time) {
		switch {
		case !e.gone():
		case len(e.records()) == 0:
			e.end()
		case !certain():
			r.expire(e)
		default:
			r.later(func(ctx context.Context) {
				err := r.AwaitConsistent(ctx) // a majority confirms that this node leads
				if err == nil && certain() {
					err = r.deleteUnchanged(ctx, records)
				}
				if err != nil {
					r.log.Debug("delete expired records", "err", err)
				}
				if len(e.records()) > 0 {
					r.expire(e)
				} else {
					e.end()
				}
			})
		}
	})
}

// deleteUnchanged deletes records unless they were written since they were read.
func (r *Registry) deleteUnchanged(ctx context.Context, records []consistency.Record) error {
	for _, record := range records {
		if err := r.router.Update(ctx, consistency.Update{RecordKey: record.RecordKey, Delete: true, IfVersion: &record.Version}); err != nil {
			return err
		}
	}
	return nil
}

// cleanQueue is the number of deletions that may wait. A further one is planned again.
const cleanQueue = 1024

// later has the goroutine of the registry make a persistent write.
func (r *Registry) later(write func(context.Context)) {
	select {
	case r.cleanCh <- write:
	default:
		r.timers.At(time.Now().Add(time.Second), func(time.Time) { r.later(write) })
	}
}

// cleanTimeout bounds one write of clean.
const cleanTimeout = 5 * time.Second

// clean makes the writes that later has queued, until Close.
func (r *Registry) clean() {
	for {
		select {
		case <-r.ctx.Done():
			return
		case write := <-r.cleanCh:
			ctx, cancel := context.WithTimeout(r.ctx, cleanTimeout)
			if ctx.Err() == nil {
				write(ctx)
			}
			cancel()
		}
	}
}
