package registry

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/naming"
)

// Parts of an override are reverted without an operator: a drain when the process has started again, a drain or the
// values at their end time, an enable when the client has changed that value, and imported values when the other registry
// has changed them.
//
// Every node schedules the revert, but only the leader writes it. The others retry until the record shows that nothing
// is left to revert, so a change of the leader loses none. Timers are never cancelled: a revert reads the override
// again, and does nothing if its part was replaced.

const (
	// restartAbsence is the shortest absence of an HTTP or persistent instance, or before a copy, that ends a drain without an end time.
	restartAbsence = 10 * time.Second
	// revertRetry is the time between two attempts to write a revert.
	revertRetry = time.Second
	// longestOverride keeps an end time within the range of the timers.
	longestOverride = 10 * 365 * 24 * time.Hour
)

// checkEndTime validates the end time of a request. nil and the zero time stand for none.
func checkEndTime(until *time.Time) error {
	if until == nil || until.IsZero() {
		return nil
	}
	if left := time.Until(*until); left > 0 && left <= longestOverride {
		return nil
	}
	return &naming.InvalidError{Fault: naming.FaultValue, Field: "until", Text: fmt.Sprintf(
		"until is %s: it must be in the future, and within 10 years", until.Format(time.RFC3339))}
}

// revert returns the fields that end a part of an override; nil if it has ended or was replaced.
type revert func(*naming.Override) []consistency.Field

// revertDrain returns the revert of one drain. It leaves a later drain of the instance alone.
func revertDrain(d *naming.Drained) revert {
	return func(o *naming.Override) []consistency.Field {
		if now := o.Drain(); now == nil || !now.Since.Equal(d.Since) || !now.Until.Equal(d.Until) {
			return nil
		}
		return withoutDrain(o)
	}
}

// revertValues returns the revert of the values of an override that has an end time. A drain stays.
func revertValues(until time.Time) revert {
	return func(o *naming.Override) []consistency.Field {
		switch {
		case o.Until == nil || !o.Until.Equal(until):
			return nil
		case o.Drain() != nil:
			return withoutValuesOfDrained()
		default:
			return removed("weight", "metadata", "until", "enabled")
		}
	}
}

// withoutValuesOfDrained returns the fields that remove everything from an override but its drain.
func withoutValuesOfDrained() []consistency.Field {
	return append(removed("weight", "metadata", "until"), consistency.Field{Path: []string{"drained", "enabled"}})
}

// revertEnable returns the revert of the enable in an override that was written at a time.
func revertEnable(at time.Time) revert {
	return func(o *naming.Override) []consistency.Field {
		switch d := o.Drain(); {
		case !o.At.Equal(at):
		case d != nil && d.Enabled != nil && *d.Enabled:
			return []consistency.Field{{Path: []string{"drained", "enabled"}}}
		case o.Enabled != nil && *o.Enabled:
			return removed("enabled")
		}
		return nil
	}
}

// endsEnable reports whether a change shows that a client has not been disabled ever since an operator enabled it.
func endsEnable(c consistency.Change) bool {
	if c.Source != consistency.SourceLive || c.After == nil || c.After.IsCopy() {
		return false
	}
	return c.After.Enabled || c.Before != nil && c.Before.Enabled
}

// revertImport returns a revert that removes the imported values from which a later copy differs. Such values were
// changed at the other registry, and must not apply again when the instance moves here. It has no effect on a later
// import.
func revertImport(at time.Time, copied *naming.Registration) revert {
	return func(o *naming.Override) (fields []consistency.Field) {
		if !o.Imported() || !o.At.Equal(at) {
			return nil
		}
		if o.Weight != nil && *o.Weight != copied.Weight {
			fields = removed("weight")
		}
		if o.Enabled != nil && *o.Enabled != copied.Enabled {
			fields = append(fields, removed("enabled")...)
		}
		for key, value := range o.Metadata {
			if copied.Metadata.Get(key) != value {
				fields = append(fields, consistency.Field{Path: []string{"metadata", key}})
			}
		}
		return fields
	}
}

// revertLeftovers is the revert of the fields that remain when a node without drains and authors has
// enabled an instance or removed all values.
func revertLeftovers(o *naming.Override) []consistency.Field {
	staleDrain := mentionsDrain(o) && o.Drain() == nil
	hasTimes := o.Until != nil || !o.At.IsZero()
	staleTimes := hasTimes && !o.HasValues()
	if staleDrain || staleTimes {
		return removed("drained")
	}
	return nil
}

// revertOverride writes a revert. ok is false if there was nothing to end.
func (r *Registry) revertOverride(
	ctx context.Context, tx *consistency.Tx, s subject, cause consistency.Cause, undo revert,
) (ok bool, err error) {
	err = tx.UntilUnchanged(ctx, consistency.ServiceScope(s.service), func(tx *consistency.Tx) error {
		record := r.router.Record(consistency.OverrideKey(s.service, s.instance))
		fields := undo(readOverride(record.Value))
		u := consistency.Update{RecordKey: record.RecordKey, IfVersion: &record.Version, Set: fields, Cause: cause}
		ok = u.Set != nil
		if !ok {
			return nil
		}
		return r.writeOverride(ctx, tx, u, "")
	})
	return ok, err
}

// scheduleRevert has the leader write a revert at a time or as soon as possible after it.
func (r *Registry) scheduleRevert(s subject, at time.Time, cause consistency.Cause, undo revert) {
	retry := func() { r.scheduleRevert(s, time.Now().Add(revertRetry), cause, undo) }
	r.timers.At(at, func(time.Time) {
		switch {
		case undo(r.override(s)) == nil:
		case !r.cluster.IsLeader():
			retry()
		default:
			r.later(func(ctx context.Context) {
				err := r.router.Decide(ctx, consistency.ServiceScope(s.service), func(tx *consistency.Tx) error {
					_, err := r.revertOverride(ctx, tx, s, cause, undo)
					return err
				})
				if err != nil {
					problem.OverrideUnended.Seen(r.log, problem.Self(), err,
						"service", s.service.String(), "instance", s.instance.Address())
					retry()
					return
				}
				problem.OverrideUnended.Set(r.log, problem.Self(), nil)
			})
		}
	})
}

// override returns the override of an instance; an empty one if there is none.
func (r *Registry) override(s subject) *naming.Override {
	return readOverride(r.router.Record(consistency.OverrideKey(s.service, s.instance)).Value)
}

// watchOverrides receives the changes of both stores, and schedules the reverts of drains and overrides.
func (r *Registry) watchOverrides(c consistency.Change) {
	s := subject{c.Service, c.Instance}
	if c.Collection == consistency.CollectionOverrides || c.Collection == consistency.CollectionVerdicts {
		s.instance, _ = naming.ParseInstanceKey(c.Name) // no instance has the zero key
	} else if c.Collection != "" {
		return
	}
	if c.Collection == consistency.CollectionOverrides {
		r.scheduleRevertsOf(s, readOverride(c.Old), readOverride(c.New))
		return
	}
	if !r.hasOverride(s) {
		return
	}
	if c.Before != nil && c.Before.Ephemeral && c.After == nil && c.Cause.Requested() {
		r.scheduleRevert(s, time.Now().Add(replicationTime), c.Cause, r.revertDeregistered(s))
	}
	o := r.override(s)
	if undo := revertEnable(o.At); endsEnable(c) && undo(o) != nil {
		r.scheduleRevert(s, time.Now(), consistency.CauseClient, undo)
	}
	switch d := o.Drain(); {
	case c.After != nil && o.For(c.After, c.Life) != o:
		r.scheduleRevert(s, time.Now(), causeOfEnd(o, c.Life), revertEnded(c.After, c.Life))
	case o.Imported() && c.After != nil && c.After.IsCopy() && c.Source != consistency.SourceDisk:
		r.scheduleRevert(s, time.Now(), consistency.CauseReplaced, revertImport(o.At, c.After))
	case d == nil:
	case c.Collection == "":
		r.drainedChanged(s, d, c)
	case d.Until.IsZero() && recoveredDuring(d, c):
		r.scheduleRevert(s, time.Now(), consistency.CauseReturned, revertDrain(d))
	}
}

// recoveredDuring reports whether the change of a health check's result shows an instance that became unhealthy during
// a drain and is healthy again. A persistent instance need not register after a restart, so this counts as one.
// The restart of an ephemeral instance shows in its life.
func recoveredDuring(d *naming.Drained, c consistency.Change) bool {
	if c.Source != consistency.SourceLive || c.Old == nil || c.New == nil || c.Cause == consistency.CauseChecksOff {
		return false
	}
	before := consistency.ReadVerdict(c.Old)
	failedDuringDrain := before.Process == "" && !before.Healthy && before.SinceMs >= d.Since.UnixMilli()
	return failedDuringDrain && consistency.ReadVerdict(c.New).Healthy
}

// scheduleRevertsOf schedules the reverts for the new end times and the leftovers of a changed override.
func (r *Registry) scheduleRevertsOf(s subject, old, o *naming.Override) {
	if d := o.Drain(); d == nil || revertDrain(d)(old) == nil { // no drain, or a new one
		r.stops.take(s)
		if d != nil && !d.Until.IsZero() {
			r.scheduleRevert(s, d.Until, consistency.CauseEndReached, revertDrain(d))
		}
	}
	if o.Until != nil && revertValues(*o.Until)(old) == nil {
		r.scheduleRevert(s, *o.Until, consistency.CauseEndReached, revertValues(*o.Until))
	}
	if revertLeftovers(o) != nil {
		r.scheduleRevert(s, time.Now(), consistency.CauseOperator, revertLeftovers)
	}
}

// drainedChanged ends a drain when the process has started again, and no connection shows that. An absence does not
// prove a start, so it ends only a drain without an end time.
func (r *Registry) drainedChanged(s subject, d *naming.Drained, c consistency.Change) {
	switch now := time.Now(); {
	case c.Source != consistency.SourceLive || c.Cause == consistency.CauseNodeLost: // the process may have run all the time
		r.stops.take(s)
	case c.Cause == consistency.CauseHeartbeatExpired && c.Before != nil:
		silence := c.Before.BeatTimeout()
		if c.After == nil {
			silence = c.Before.DeleteTimeout()
		}
		if c.After != nil || len(r.publishedAs(s.service, s.instance)) == 0 {
			r.stops.note(s, stop{since: now.Add(-silence)})
		}
	case c.After == nil:
		if len(r.publishedAs(s.service, s.instance)) == 0 {
			r.stops.note(s, stop{now, c.Cause == consistency.CauseClient || c.Cause == consistency.CauseOperator})
		}
	case c.Publisher != s.instance.Address() && !c.After.IsCopy() && d.Stamp != 0: // the life of the address decides
		r.stops.take(s)
	default:
		stopped, absent := r.stops.take(s)
		sameProcess := slices.Contains(d.Starts, c.After.Metadata.Get(naming.MetaStart))
		backAfterAbsence := absent && c.Cause == consistency.CauseRegistered && now.Sub(stopped.since) >= restartAbsence
		switch {
		case stopped.deregistered:
			r.scheduleRevert(s, now, consistency.CauseProcessStarted, revertDrain(d))
		case backAfterAbsence && !sameProcess && d.Until.IsZero():
			r.timers.At(now, func(time.Time) { // the timers know by then whether this node was paused
				if !r.timers.Restarted().After(stopped.since) {
					r.scheduleRevert(s, now, consistency.CauseReturned, revertDrain(d))
				}
			})
		}
	}
}

// stop says since when the process of a drained instance may have been down.
type stop struct {
	since        time.Time
	deregistered bool // on request
}

// stops has the drained instances that are gone or send no heartbeats.
type stops struct {
	mu        sync.Mutex
	bySubject map[subject]stop
}

func (all *stops) note(s subject, stopped stop) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.bySubject == nil {
		all.bySubject = make(map[subject]stop)
	}
	all.bySubject[s] = stopped
}

// take returns and forgets the stop of an instance.
func (all *stops) take(s subject) (stop, bool) {
	all.mu.Lock()
	defer all.mu.Unlock()
	stopped, ok := all.bySubject[s]
	delete(all.bySubject, s)
	return stopped, ok
}
