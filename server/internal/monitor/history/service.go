package history

import (
	"cmp"
	"encoding/json"
	"hash/crc32"
	"slices"
	"time"

	"rollcall/consistency"
	"rollcall/internal/protocol/traffic"
	"rollcall/internal/system/compactmap"
	"rollcall/internal/text/printable"
	"rollcall/naming"
)

const maxVersions = 16 // values of the metadata key version that a service tells apart

// service is the history of one service. Its exported fields are saved.
type service struct {
	Timeline   timeline
	Versions   []uint32    // checksums of the values of version that its instances had last
	Departures []departure // the oldest first
	Habit      habit
	Arrived    time.Time      // when an instance with a new address last arrived
	Emptied    time.Time      // since when it has had no instance in traffic; zero: it has one
	Removal    string         // the cause of the removal of its last instance; empty: that is no outage
	Ends       *legacyCrashes // only in a history of release 0.5.0

	// Fallback counts the instances that are in traffic only because too few are healthy. It fills the padding of the
	// fields below.
	Fallback uint16

	gone     bool                             // it has no instances
	called   bool                             // it has had callers at this node since it has gone
	restarts int32                            // since it was counted
	index    *departureIndex                  // see [service.indexed]
	received []*publication                   // that are known to have reached an instance
	written  time.Time                        // of its last change; zero: that is unknown
	born     uptime                           // when this node first saw it
	needed   uptime                           // when its outage last had instances, or callers at this node
	matchAt  time.Time                        // see [Tracker.Unmatched]
	overdue  map[naming.InstanceKey]time.Time // since when an instance has been unhealthy for lack of heartbeats
}

// uptime is a moment as the time since the start of the tracker. It takes a third of the memory of a [time.Time].
type uptime = time.Duration

// isDown reports whether the service has had instances, and has none in traffic.
func (s *service) isDown() bool {
	isUnused := s.gone && s.Removal == ""
	return !s.Emptied.IsZero() && !isUnused
}

// touchLocked returns a service, and has it counted again.
func (t *Tracker) touchLocked(k naming.ServiceKey) *service {
	s := t.all[k]
	if s == nil {
		s = &service{born: time.Since(t.started)}
		t.all[k] = s
		// After a crash of all nodes, only the file tells that the service had instances.
		t.saveAfter = min(t.saveAfter, time.Duration(len(t.all))*savePausePerService)
	}
	t.changed[k], t.saveAfter = s, min(t.saveAfter, saveInterval)
	return s
}

// drainLocked applies the queue.
func (t *Tracker) drainLocked() {
	b, overflowed := t.queue.take()
	defer b.release()
	// The store removes the entry of a client's old connection just before it adds the new one, or later.
	for c := range b.all {
		if c.Cause == consistency.CauseRegisteredElsewhere {
			t.moved[c.instance()] = true
		}
	}
	var last *change
	for last = range b.all {
		t.applyLocked(last)
	}
	t.agreed = nil // all later changes are newer than the copy
	if len(t.moved) > 0 && last != nil && last.Cause != consistency.CauseRegisteredElsewhere {
		t.moved = make(map[consistency.Key]bool)
	}
	if overflowed {
		t.rereadLocked("unknown")
	}
}

// rereadLocked compares all services with the stores, after changes were missed. removal is the cause for those that
// have lost all instances meanwhile.
func (t *Tracker) rereadLocked(removal string) {
	t.records = nil
	for _, k := range t.router.Services("") {
		t.touchLocked(k)
	}
	for k, s := range t.all {
		t.changed[k], s.overdue, s.written = s, nil, time.Time{}
		if s.Timeline.InTraffic > 0 {
			s.Removal = cmp.Or(s.Removal, removal)
		}
		if len(s.Departures) > 0 {
			now, _ := t.router.Service(k)
			t.departed[k], t.unmatched[k] = s, s
			for n, d := range s.Departures {
				returned := now.Find(d.Instance) != nil && t.agreed[k].IsZero() // otherwise the queue has the return
				s.Departures[n].Open = d.Open && !returned
			}
		}
	}
}

func (t *Tracker) applyLocked(c *change) {
	if c.Collection == collection {
		t.records = nil
		return
	}
	for _, f := range t.followers {
		f.Changed(&c.Change, c.at)
	}
	s := t.touchLocked(c.Service)
	s.written = c.at
	at := cmp.Or(s.overdue[c.Instance], c.at)
	delete(s.overdue, c.Instance)
	switch {
	case c.Source == consistency.SourceDisk, c.at.Before(cmp.Or(t.agreed[c.Service], t.copied)):
	case c.Collection != "":
		s.markDrain(c)
	case c.Cause == consistency.CauseRegisteredElsewhere:
		s.reconnected(c.Key)
	case c.After == nil:
		t.removedLocked(s, c, at)
	case c.Cause == consistency.CauseHeartbeatExpired:
		if s.overdue == nil {
			s.overdue = make(map[naming.InstanceKey]time.Time)
		}
		s.overdue[c.Instance] = at
	case c.Before == nil && c.After.Ephemeral:
		s.arrive(c.Key, c.at, t.moved[c.instance()] || t.isDoubled(s, c))
	}
}

// isDoubled reports whether an instance was registered by a client that has reconnected, and whose old connection is
// still open. It looks only if the arrival could close a departure.
func (t *Tracker) isDoubled(s *service, c *change) bool {
	return len(s.Departures) > 0 && len(t.router.Store(true).AtAddress(c.Service, c.Instance.IP, c.Instance.Port)) > 1
}

// removedLocked records a removal. at is when the instance left traffic.
func (t *Tracker) removedLocked(s *service, c *change, at time.Time) {
	if c.Source == consistency.SourceCatchUp {
		return
	}
	s.Removal = c.Cause.String()
	if c.Cause == consistency.CauseNone {
		s.Removal = "snapshot restored"
	}
	d := departure{Instance: c.Instance, At: at, Cause: c.Cause, version: c.Version.Time}
	if c.Source != consistency.SourceLive || !c.Before.Ephemeral || c.Before.IsCopy() {
		return
	}
	absences := s.absences(d.Instance)
	// The store reports one removal for each earlier connection of the client.
	if slices.ContainsFunc(absences, func(o *departure) bool { return o.version == d.version }) {
		return
	}
	if d.Cause == consistency.CauseClient {
		s.Habit.add(true)
	} else if !d.isCrash() {
		return
	}
	// The history that a starting node has copied can have a removal that the node applies only later.
	known := slices.ContainsFunc(absences, func(o *departure) bool { return o.Open })
	if !known && t.departures < s.limitFor(&d) && t.wasServing(c) {
		s.depart(d)
		t.departures++
		t.departed[c.Service], t.unmatched[c.Service], s.matchAt = s, s, c.at
	}
}

// wasServing reports whether a removed instance was enabled and had a weight, with the overrides of operators.
func (t *Tracker) wasServing(c *change) bool {
	s, _ := t.router.Store(false).ServiceAt(c.Service, c.Instance)
	s.Instances = []*naming.Registration{c.Before}
	return traffic.Allowed(s.Effective()[0])
}

// countLocked records the present state of a service.
func (t *Tracker) countLocked(k naming.ServiceKey, s *service) {
	present, _ := t.router.Service(k)
	now := time.Now()
	before := s.healthy()
	s.count(&present)
	s.Timeline.record(now, before, s.healthy(), int(s.restarts))
	count := s.Timeline.InTraffic
	s.markVersions(&present, now)
	for n := len(s.Departures) - 1; n >= 0 && s.Departures[n].Remaining == uncounted; n-- {
		s.Departures[n].Remaining = count
	}
	if len(s.Departures) < minIndexed || len(present.Instances) == 0 { // the index is larger than the departures
		s.index = nil
	}
	s.restarts, s.gone, s.needed = 0, len(present.Instances) == 0, now.Sub(t.started)
	if s.gone {
		t.gone++
	} else {
		s.Removal, s.called = "", false
	}
	t.unsynced = t.unsynced || count == 0 || !s.Emptied.IsZero()
	if count == 0 {
		s.Emptied, t.empty[k] = cmp.Or(s.Emptied, s.written, now), s
	} else {
		s.Emptied = time.Time{}
		compactmap.Delete(&t.empty, k)
	}
}

// count updates the numbers of instances in traffic.
func (s *service) count(present *naming.Service) {
	all := inTraffic(present)
	fallback := 0
	for _, i := range all {
		if !traffic.Receives(i) {
			fallback++
		}
	}
	s.Timeline.InTraffic = len(all)
	s.Fallback = clamp(fallback)
}

// healthy returns the number that the timeline shows. Protection keeps failed instances in traffic, and must not hide
// their outage.
func (s *service) healthy() int { return s.Timeline.InTraffic - int(s.Fallback) }

// inTraffic returns the instances that callers choose. With protection they choose unhealthy ones too.
// The caller must not modify the result.
func inTraffic(s *naming.Service) []*naming.Registration {
	fallback := s.Fallback()
	out := func(i *naming.Registration) bool { return !traffic.ReceivesIn(i, fallback) }
	all := s.Effective()
	if slices.ContainsFunc(all, out) {
		return slices.DeleteFunc(slices.Clone(all), out)
	}
	return all
}

// markDrain marks a change of a record if it begins a drain.
func (s *service) markDrain(c *change) {
	isDrain := func(override []byte) bool {
		var o naming.Override
		return json.Unmarshal(override, &o) == nil && o.Drain() != nil
	}
	if c.Collection != consistency.CollectionOverrides || c.Source != consistency.SourceLive {
		return
	}
	if k, err := naming.ParseInstanceKey(c.Name); err == nil && isDrain(c.New) && !isDrain(c.Old) {
		s.Timeline.mark(c.at, mark{Kind: markDrain, Value: k.Address()})
	}
}

// markVersions marks new values of the metadata key version, except the first ones that it sees.
func (s *service) markVersions(present *naming.Service, now time.Time) {
	var sums []uint32
	for _, i := range present.Instances {
		value := i.Metadata.Get("version")
		sum := crc32.ChecksumIEEE([]byte(value))
		if value == "" || len(sums) == maxVersions || slices.Contains(sums, sum) {
			continue
		}
		sums = append(sums, sum)
		if s.Versions != nil && !slices.Contains(s.Versions, sum) {
			s.Timeline.mark(now, mark{Kind: markVersion, Value: printable.Clip(value, maxValueBytes)})
		}
	}
	if sums != nil {
		s.Versions = sums
	}
}
