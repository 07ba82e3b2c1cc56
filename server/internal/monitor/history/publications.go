package history

import (
	"hash/fnv"
	"maps"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/internal/protocol/quirks"
	"rollcall/internal/system/compactmap"
	"rollcall/naming"
)

// Window is how long after a publication its recipients are noted, and their departures count as following it.
const Window = 15 * time.Minute

const (
	maxPublications = 10_000
	maxRecipients   = 400_000 // in all publications, by [audience.size]; about 12 MB
	serviceSize     = 10      // an audience takes as much memory as this many recipients
)

// Version is one version of a configuration.
type Version struct {
	Config naming.ServiceKey
	Number int64
}

// Evidence says how well it is known that an instance was sent a version. Better knowledge has a higher value.
type Evidence uint8

// The degrees of evidence. Zero means that nothing suggests that the instance got the version.
const (
	Unsure       Evidence = iota + 1 // some process at its address got it
	ByAddress                        // the only process at its address got it
	ByEnd                            // a connection with its address got it, and has ended with it
	ByConnection                     // the connection that has registered it got it
)

// publication is a recent version with its recipients. Its exported fields are saved.
type publication struct {
	Version Version
	Time    time.Time
	Author  string
	Release string
	Removed bool
	Readers int // the most running clients that were known to have read it
	Sent    map[naming.ServiceKey]*audience
}

// audience has the recipients of a publication in one service.
type audience struct {
	Instances map[uint64]Evidence // by hashOf
	Certain   bool                // one of them is better than Unsure
}

func (r *audience) size() int { return serviceSize + len(r.Instances) }

func (r *audience) of(k naming.InstanceKey) Evidence { return r.Instances[hashOf(k)] }

func hashOf(k naming.InstanceKey) uint64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(k.Cluster + " " + k.Address())) // a hash never fails
	return h.Sum64()
}

// Published receives the events of this node, and keeps the changes of configurations.
func (t *Tracker) Published(e api.Event) {
	v := Version{naming.ServiceKey{Namespace: e.Namespace, Group: e.Group, Name: e.DataID}, e.Version}
	if e.DataID == "" || e.Version == 0 || quirks.WrittenByDubbo(v.Config) {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.forgetLocked(v) // a restore can start the numbers anew
	if len(t.publications) < maxPublications {
		t.publications[v] = &publication{
			Version: v, Time: e.Time, Author: e.Actor, Release: e.Release,
			Removed: e.Kind == api.EventConfigRemoved || e.Kind == api.EventGrayStopped,
		}
	}
}

// Recent returns the versions that were published within [Window], with their times.
func (t *Tracker) Recent() map[Version]time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	recent := make(map[Version]time.Time)
	for v, p := range t.publications {
		if time.Since(p.Time) < Window {
			recent[v] = p.Time
		}
	}
	return recent
}

// Unmatched returns the services whose instances are to be matched with the readers of configurations now. A failing
// service is returned after each departure, and then at growing intervals, because its connections may end later.
func (t *Tracker) Unmatched() (keys []naming.ServiceKey) {
	t.lockCurrent()
	defer t.mu.Unlock()
	now := time.Now()
	for k, s := range t.unmatched {
		if now.Before(s.matchAt) {
			continue
		}
		delete(t.unmatched, k)
		if !s.mayBeFailing() {
			continue
		}
		keys = append(keys, k)
		if age := now.Sub(s.Departures[len(s.Departures)-1].At); age < justAfter {
			t.unmatched[k], s.matchAt = s, now.Add(min(2*age, justAfter/2))
		}
	}
	return keys
}

// JustFailed returns the services that [Tracker.Unmatched] returns now or later. It does not change that schedule.
func (t *Tracker) JustFailed() []naming.ServiceKey {
	t.lockCurrent()
	defer t.mu.Unlock()
	return slices.DeleteFunc(slices.Collect(maps.Keys(t.unmatched)), func(k naming.ServiceKey) bool { return !t.unmatched[k].mayBeFailing() })
}

// mayBeFailing reports whether half of the instances are missing, or the last one to depart had just returned. Each
// incident has one of these signs, and few deployments do.
func (s *service) mayBeFailing() bool {
	open := 0
	for _, d := range s.Departures {
		last := &s.Departures[len(s.Departures)-1]
		if d.Instance == last.Instance && d.At.Before(last.At) && last.At.Sub(d.At) <= restartSpan {
			return true
		}
		if d.Open {
			open++
		}
	}
	return open > 0 && open >= s.Timeline.InTraffic
}

// Recipients has the instances that were sent a version. The value 0 refutes an earlier match by address.
type Recipients map[naming.ServiceKey]map[naming.InstanceKey]Evidence

// Received records the recipients of a recent version, and the number of its readers. It keeps the better evidence.
// It deletes from recipients the instances that had left before the publication, because their process may have read
// it for another service. While the tracker is full, it records nothing.
func (t *Tracker) Received(v Version, readers int, recipients Recipients) (full bool) {
	t.lockCurrent()
	defer t.mu.Unlock()
	p := t.publications[v]
	if full = t.recipients >= maxRecipients; p == nil || full {
		return full
	}
	p.Readers = max(p.Readers, readers)
	if p.Sent == nil {
		p.Sent = make(map[naming.ServiceKey]*audience)
	}
	for k, instances := range recipients {
		if s := t.departed[k]; s != nil {
			s.dropDepartedBefore(p.Time, instances)
		}
		if len(instances) == 0 {
			continue
		}
		if p.Sent[k] == nil {
			p.Sent[k] = &audience{Instances: make(map[uint64]Evidence)}
			t.recipients += serviceSize
		}
		r := p.Sent[k]
		t.recipients -= len(r.Instances)
		for instance, how := range instances {
			before := r.of(instance)
			refutes := how == 0 && before <= ByAddress
			if refutes || how > before {
				r.Instances[hashOf(instance)] = how
			}
		}
		t.recipients += len(r.Instances)
		certain := slices.ContainsFunc(slices.Collect(maps.Values(r.Instances)), func(how Evidence) bool { return how > Unsure })
		if certain != r.Certain {
			r.Certain = certain
			t.touchLocked(k).setReceived(p, certain)
		}
	}
	return false
}

// dropDepartedBefore deletes the instances that have been gone since before a time.
func (s *service) dropDepartedBefore(at time.Time, instances map[naming.InstanceKey]Evidence) {
	gone := make(map[naming.InstanceKey]bool) // by the last departure of each
	for _, d := range s.Departures {
		if _, found := instances[d.Instance]; found {
			gone[d.Instance] = d.At.Before(at) && d.Returned.IsZero()
		}
	}
	maps.DeleteFunc(instances, func(k naming.InstanceKey, _ Evidence) bool { return gone[k] })
}

func (s *service) setReceived(p *publication, received bool) {
	m := mark{Kind: markPublication, Version: p.Version.Number, Value: configValue(p.Version.Config)}
	if received {
		s.received = append(s.received, p)
		s.Timeline.mark(p.Time, m)
		return
	}
	s.forget(p)
	s.Timeline.Marks = slices.DeleteFunc(s.Timeline.Marks, func(o mark) bool { return o.Version == m.Version && o.Value == m.Value })
}

func (s *service) forget(p *publication) {
	s.received = slices.DeleteFunc(s.received, func(o *publication) bool { return o == p })
}

func (p *publication) precedes(departure time.Time) bool {
	return !departure.Before(p.Time) && departure.Sub(p.Time) <= Window
}

func (s *service) departedAfter(p *publication) bool {
	return s != nil && s.last(func(d *departure) bool { return p.precedes(d.At) }) != nil
}

// expirePublicationsLocked keeps an old publication while a departure that it precedes is remembered.
func (t *Tracker) expirePublicationsLocked(now time.Time) {
	for v, p := range t.publications {
		needed := now.Sub(p.Time) < Window
		for k, r := range p.Sent {
			if !needed && r.Certain {
				needed = t.departed[k].departedAfter(p)
			}
		}
		if !needed {
			t.forgetLocked(v)
		}
	}
}

func (t *Tracker) forgetLocked(v Version) {
	if p := t.publications[v]; p != nil {
		for k, r := range p.Sent {
			t.recipients -= r.size()
			if s := t.all[k]; s != nil {
				s.forget(p)
			}
		}
		compactmap.Delete(&t.publications, v)
	}
}
