package client

import (
	"slices"

	"rollcall/internal/protocol/applied"
	"rollcall/naming"
)

// usage describes the instances of a service that the application can get; see package applied.
type usage struct {
	listed    *Service             // the newest list as the server sent it; nil: none, or the application may get any instance
	kept      []naming.InstanceKey // sorted
	appliedMs int64                // see applied.Report

	selections []applied.Selection
}

// usageLocked finds the instances that the application can still get although the server's list lacks them. It
// compares the lists themselves, so it covers every reason for which an instance is kept.
func (e *entry) usageLocked() usage {
	if e.listed == nil || e.cache.deferred && e.applied == nil {
		return usage{selections: e.selections}
	}
	u := usage{listed: e.listed, appliedMs: e.appliedMsLocked(), selections: e.selections}
	add := func(list []*naming.Instance) {
		for _, i := range missingIn(e.listed.Instances, list) {
			u.kept = append(u.kept, i.Key())
		}
	}
	add(e.shown.Load().service.Instances)
	add(e.passedOn)
	for _, s := range e.users {
		add(s.delivered)
		add(s.delivering)
	}
	slices.SortFunc(u.kept, naming.InstanceKey.Compare)
	u.kept = slices.Compact(u.kept)
	return u
}

// appliedMsLocked returns the time of the newest list that the owner has applied. An unchanged list counts as applied,
// because it causes no callback.
func (e *entry) appliedMsLocked() int64 {
	switch {
	case e.applied == nil:
		return 0
	case slices.EqualFunc(e.applied.Instances, e.listed.Instances, (*naming.Instance).Equal):
		return e.listed.LastRefTimeMs
	}
	// During a grace period, the applied list has the time of the server's list, and more instances.
	return min(e.applied.LastRefTimeMs, e.listed.LastRefTimeMs-1)
}

// missingIn returns the instances of some whose keys are not in list. Both must be sorted.
func missingIn(list, some []*naming.Instance) []*naming.Instance {
	_, missing, _ := diffSorted(some, list, byKey, func(_, _ *naming.Instance) bool { return true })
	return missing
}

// report returns the encoded report for a connection, and counts it as sent.
func (e *entry) report(session uint64, maxBytes int) []byte {
	e.mu.Lock()
	defer e.mu.Unlock()
	r := applied.Report{Service: e.key, Selections: e.selections}
	if u := e.usageLocked(); u.listed != nil && e.session == session {
		e.reported = u
		r.ListMs, r.Kept, r.AppliedMs = u.listed.LastRefTimeMs, u.kept, u.appliedMs
	}
	return r.Encode(maxBytes)
}

// use calls locked with the entry's lock held, and then schedules a report to the server.
func (e *entry) use(locked func()) {
	e.mu.Lock()
	defer e.mu.Unlock()
	locked()
	e.cache.reporter.Add(&e.reportJob)
}

// sendReport tells the server about a change since the last report. The reporter calls it.
func (r *redoService) sendReport(e *entry) {
	r.mu.Lock()
	conn := r.conn
	r.mu.Unlock()
	e.mu.Lock()
	last, now := e.reported, e.usageLocked()
	e.mu.Unlock()
	sameKept := slices.Equal(last.kept, now.kept)
	sameSelections := slices.EqualFunc(last.selections, now.selections, applied.Selection.Equal)
	unchanged := sameKept && sameSelections && last.listed == now.listed && last.appliedMs == now.appliedMs
	if unchanged || r.cache.find(e.key) != e {
		return
	}
	switch s := conn.(type) {
	case *grpcSession:
		if s.abilities[applied.Name] {
			_ = s.sendJSON(applied.Name, e.report(s.number, applied.StreamBytes)) // the reader notices a broken stream
		}
	case *httpSession: // a report needs a poll, so it waits for the next one unless a drain may depend on it
		shrunk := last.listed != nil && len(missingIn(now.listed.Instances, last.listed.Instances)) > 0
		drainMayWait := shrunk || !sameKept
		if s.client.udp != nil && drainMayWait {
			r.event(kindSubscription, e.key, func(x *redoItem) step {
				x.noticed = x.call != 0 // a poll in progress may carry the previous report
				return x.resync()
			})
		}
	}
}

// reportOf returns the report that goes with the acknowledgement of a datagram.
func (c *Client) reportOf(pushed *Service, session uint64) []byte {
	if e := c.cache.find(pushed.Key); e != nil {
		return e.report(session, applied.URLBytes)
	}
	// The server goes on pushing after the end of a subscription.
	return applied.Report{Service: pushed.Key, ListMs: pushed.LastRefTimeMs}.Encode(applied.URLBytes)
}
