package registry

import (
	"context"
	"slices"
	"time"

	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/naming"
)

// The records of a service expire some time after its last instance has gone, except for the settings that somebody has
// set. An override expires some time after its instance. An imported override waits until its instance has moved here,
// however long that takes: the instance would otherwise get traffic that an operator has taken from it.
//
// These records are persistent, while ephemeral instances are known only by gossip, so a partitioned or
// paused node may miss an instance that is back. Therefore every node tracks the absence, but only one that has led the
// cluster for the whole period deletes, and only the versions that it saw at the beginning.

// noteAbsence receives the changes of both stores, and follows which services and overridden
// instances are gone. Only a live change begins an absence: an older one may have been undone since.
func (r *Registry) noteAbsence(c consistency.Change) {
	whole, one := subject{service: c.Service}, subject{c.Service, c.Instance}
	switch {
	case c.Collection == consistency.CollectionOverrides:
		r.overrideChanged(c)
	case c.Collection != "":
	case c.After != nil:
		r.empty.end(whole)
		if r.hasOverride(one) {
			r.absent.end(one)
			r.reviewTimer(one)
		}
	case c.Source == consistency.SourceLive:
		nodeLost := c.Cause == consistency.CauseNodeLost
		if r.hasOverride(one) && !r.awaitsMove(one, c.Before) {
			r.planExpiry(r.absent.begin(one, nodeLost))
		}
		if st, _ := r.router.Stat(c.Service); st.Instances == 0 {
			r.planExpiry(r.empty.begin(whole, nodeLost))
		}
	}
}

func (r *Registry) overrideChanged(c consistency.Change) {
	k, err := naming.ParseInstanceKey(c.Name)
	if err != nil {
		return
	}
	one := subject{c.Service, k}
	r.reviewTimer(one)
	switch {
	case c.New == nil:
		r.absent.end(one)
	case readOverride(c.New).Imported(): // the instance is at the other registry, even if it has just left this one
	case c.Source == consistency.SourceLive && r.clients.RecentlyLost(c.Service, k) != nil:
		r.planExpiry(r.absent.begin(one, false))
	}
}

// awaitsMove reports whether an imported override has lost only the copy of its instance, which may be on its way here.
func (r *Registry) awaitsMove(s subject, removed *naming.Registration) bool {
	return removed != nil && removed.IsCopy() && r.override(s).Imported()
}

func (r *Registry) hasOverride(s subject) bool {
	return r.router.Store(false).Stat(s.service).Overrides > 0 && r.router.Record(consistency.OverrideKey(s.service, s.instance)).Version > 0
}

// reviewTimer has the heartbeat timer of an instance examined, because an override can change its timeouts.
func (r *Registry) reviewTimer(s subject) {
	r.timers.At(time.Now(), func(time.Time) { r.clients.Review(s.service, s.instance.Address()) })
}

// expiry is one attempt to delete the records of an absence. It keeps the state at its beginning.
type expiry struct {
	*absence
	begun    time.Time
	term     uint64
	versions map[consistency.RecordKey]uint64
}

// planExpiry begins an attempt on the timers' goroutine: the caller may hold the lock of a store.
func (r *Registry) planExpiry(a *absence) {
	r.timers.At(time.Now(), func(time.Time) { r.beginExpiry(a) })
}

func (r *Registry) beginExpiry(a *absence) {
	e := expiry{a, time.Now(), r.cluster.Leads(), make(map[consistency.RecordKey]uint64)}
	for _, record := range r.expiring(a) {
		e.versions[record.RecordKey] = record.Version
	}
	r.timers.At(e.begun.Add(a.in.expiry), func(time.Time) {
		r.later(func(ctx context.Context) { r.expire(ctx, e) })
	})
}

// expire deletes records after a time in which this node led the cluster, was not paused, no
// node joined, and nobody changed the records. Otherwise the time starts again. So every node
// remembers what is gone, and any of them can finish the work as the leader.
func (r *Registry) expire(ctx context.Context, e expiry) {
	keptUntilReturn := e.nodeLost && e.in == r.absent // the override of an instance that was lost with its node
	if !e.lasts() || keptUntilReturn {
		return
	}
	if r.listed(e.subject) { // by another publisher
		e.end()
		return
	}
	if len(e.versions) > 0 && r.mayDelete(e) {
		if err := r.deleteExpired(ctx, e); err != nil {
			problem.ExpiredUndeleted.Seen(r.log, problem.Self(), err)
		} else {
			problem.ExpiredUndeleted.Set(r.log, problem.Self(), nil)
		}
	}
	if len(r.expiring(e.absence)) > 0 {
		r.beginExpiry(e.absence)
	} else {
		e.end()
	}
}

// listed reports whether an instance is published, or any instance of a service.
func (r *Registry) listed(s subject) bool {
	service, _ := r.router.Service(s.service)
	if s.instance == (naming.InstanceKey{}) {
		return len(service.Instances) > 0
	}
	return service.Find(s.instance) != nil
}

// expiring returns the records that end with an absence. Verdicts are left to package checks.
func (r *Registry) expiring(a *absence) []consistency.Record {
	if a.nodeLost {
		return nil
	}
	if a.in == r.absent {
		record := r.router.Record(consistency.OverrideKey(a.service, a.instance))
		return slices.DeleteFunc([]consistency.Record{record}, func(c consistency.Record) bool { return c.Version == 0 })
	}
	return slices.DeleteFunc(r.router.Records(a.service, ""), func(c consistency.Record) bool {
		if c.Collection == consistency.CollectionOverrides {
			if readOverride(c.Value).Imported() { // it ends only with the absence of its own instance
				return true
			}
			k, _ := naming.ParseInstanceKey(c.Name)
			own := r.absent.of(subject{a.service, k})
			return own != nil && own.nodeLost
		}
		return c.Collection != collectionEphemeral
	})
}

// mayDelete reports whether the conditions of [Registry.expire] have been met since the beginning of an attempt.
func (r *Registry) mayDelete(e expiry) bool {
	written := func(c consistency.Record) bool { return c.Version != e.versions[c.RecordKey] }
	ledThroughout := e.term != 0 && r.cluster.Leads() == e.term
	undisturbed := ledThroughout && !r.timers.Restarted().After(e.begun)
	return undisturbed && e.lasts() && !slices.ContainsFunc(r.expiring(e.absence), written)
}

// deleteExpired deletes the records of an attempt unless they were written since they were read.
func (r *Registry) deleteExpired(ctx context.Context, e expiry) error {
	tx, err := r.router.Current(ctx) // a majority confirms that this node leads
	if err != nil || !r.mayDelete(e) {
		return err
	}
	for _, record := range r.expiring(e.absence) {
		if hasTimedDrain(record) { // it expires in an attempt after the end of the drain
			continue
		}
		u := consistency.Update{RecordKey: record.RecordKey, Delete: true, IfVersion: new(e.versions[record.RecordKey]), Cause: e.in.cause}
		if err := tx.Update(ctx, u); err != nil {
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

// Run removes expired services and overrides until ctx ends, by making the writes that later has queued.
func (r *Registry) Run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case write := <-r.cleanCh:
			limited, cancel := context.WithTimeout(ctx, cleanTimeout)
			if limited.Err() == nil {
				write(limited)
			}
			cancel()
		}
	}
}
