package history

import (
	"cmp"
	"hash/fnv"
	"maps"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/internal/quirks"
	"rollcall/naming"
)

// Window is how long after a publication its recipients are noted, and their ends count as following it.
const Window = 15 * time.Minute

const (
	maxPublications = 10_000
	maxReceipts     = 200_000 // in all publications; about 5 MB
)

// Version is one version of a configuration.
type Version struct {
	Config naming.ServiceKey
	Number int64
}

// Receipt says how well it is known that an instance was sent a version. Better knowledge has a higher value.
type Receipt uint8

// The receipts. Zero means that nothing suggests that the instance got the version.
const (
	Unsure       Receipt = iota + 1 // some process at its address got it
	ByAddress                       // the only process at its address got it
	ByEnd                           // a connection with its address got it, and has ended with it
	ByConnection                    // the connection that has registered it got it
)

// publication is a recent version with its recipients. Its exported fields are saved.
type publication struct {
	Version Version
	Time    time.Time
	Author  string
	Release string
	Removed bool
	Sent    map[naming.ServiceKey]*receipts
}

// receipts are the recipients of a publication in one service.
type receipts struct {
	Instances map[uint64]Receipt // by hashOf
	Certain   bool               // one of them is better than Unsure
}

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

// Retract forgets that an instance was sent a version, if only its address has suggested that.
func (t *Tracker) Retract(v Version, k naming.ServiceKey, instance naming.InstanceKey) {
	t.mu.Lock()
	defer t.mu.Unlock()
	p := t.publications[v]
	if p == nil || p.Sent[k] == nil || p.Sent[k].Instances[hashOf(instance)] > ByAddress {
		return
	}
	r, l := p.Sent[k], &t.serviceLocked(k).Timeline
	delete(r.Instances, hashOf(instance))
	r.Certain = slices.ContainsFunc(slices.Collect(maps.Values(r.Instances)), func(how Receipt) bool { return how > Unsure })
	l.Marks = slices.DeleteFunc(l.Marks, func(m mark) bool {
		return !r.Certain && m.Version == v.Number && m.Value == configValue(v.Config)
	})
}

// Received records that an instance was sent a recent version. It keeps the better of two receipts.
func (t *Tracker) Received(v Version, k naming.ServiceKey, instance naming.InstanceKey, how Receipt) {
	t.mu.Lock()
	defer t.mu.Unlock()
	p := t.publications[v]
	if p == nil || t.receipts >= maxReceipts {
		return
	}
	if p.Sent == nil {
		p.Sent = make(map[naming.ServiceKey]*receipts)
	}
	if p.Sent[k] == nil {
		p.Sent[k] = &receipts{Instances: make(map[uint64]Receipt)}
	}
	r, hash := p.Sent[k], hashOf(instance)
	if r.Instances[hash] == 0 {
		t.receipts++
	}
	r.Instances[hash] = max(r.Instances[hash], how)
	if how > Unsure && !r.Certain {
		r.Certain = true
		t.serviceLocked(k).Timeline.mark(p.Time, mark{Kind: markPublication, Version: v.Number, Value: configValue(v.Config)})
	}
}

func (p *publication) precedes(end time.Time) bool {
	return !end.Before(p.Time) && end.Sub(p.Time) <= Window
}

// expirePublicationsLocked keeps an old publication while an end that it precedes is remembered.
func (t *Tracker) expirePublicationsLocked(now time.Time) {
	t.receipts = 0
	maps.DeleteFunc(t.publications, func(_ Version, p *publication) bool {
		needed, size := now.Sub(p.Time) < Window, 0
		for k, r := range p.Sent {
			size += len(r.Instances)
			needed = needed || r.Certain && t.services[k].endedAfter(p)
		}
		if needed {
			t.receipts += size
		}
		return !needed
	})
}

func (s *service) endedAfter(p *publication) bool {
	if s == nil {
		return false
	}
	for _, a := range s.Ends.Addresses {
		if p.precedes(a.ended()) {
			return true
		}
	}
	return p.precedes(s.Emptied)
}

// ChangedBefore returns the publications that the lost or restarting instances of a service were sent before their
// end, without their texts and their present state. Those that most of them got are first, and then the newest.
// It counts the healthy services that visible accepts; nil: all.
func (t *Tracker) ChangedBefore(k naming.ServiceKey, visible func(naming.ServiceKey) bool) (out []api.PrecedingChange) {
	now, _ := t.router.Service(k)
	changes, healthy := t.changedBefore(&now)
	for n, c := range changes {
		// Beside a later version, the first one is only the content that the processes have started with.
		replaces := func(o api.PrecedingChange) bool {
			return o.ConfigName == c.ConfigName && o.Version > 1 && !o.Time.Before(c.Time) // a restore can start the numbers anew
		}
		if c.Version == 1 && slices.ContainsFunc(changes, replaces) {
			continue
		}
		for _, other := range healthy[n] {
			if visible == nil || visible(other) {
				c.HealthyServices++
			}
		}
		out = append(out, c)
	}
	slices.SortFunc(out, func(a, b api.PrecedingChange) int {
		return cmp.Or(b.Lost.Sent-a.Lost.Sent, b.Time.Compare(a.Time))
	})
	return out
}

// changedBefore also returns the healthy services that got each change.
func (t *Tracker) changedBefore(now *naming.Service) (out []api.PrecedingChange, healthy [][]naming.ServiceKey) {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.services[now.Key]
	for _, p := range t.publications {
		r := p.Sent[now.Key]
		if r == nil || !r.Certain || !s.endedAfter(p) {
			continue
		}
		if c := p.describe(r, s.lost(r, now), inTraffic(now)); c.Lost.Sent > 0 {
			c.LeadMs = min(c.LeadMs, s.leadOfReturned(p, r).Milliseconds())
			out, healthy = append(out, c), append(healthy, t.healthyLocked(p))
		}
	}
	return out, healthy
}

// FirstEnds returns the versions that a lost or restarting instance of any service was sent, each with the first end of
// such an instance. It leaves out first versions, which every process starts with.
func (t *Tracker) FirstEnds() map[Version]time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	first := make(map[Version]time.Time)
	for v, p := range t.publications {
		for k, r := range p.Sent {
			s := t.services[k]
			if s == nil || v.Number == 1 {
				continue
			}
			for instance, a := range s.Ends.Addresses {
				end := a.ended()
				if p.precedes(end) && r.Instances[hashOf(instance)] > Unsure && (first[v].IsZero() || end.Before(first[v])) {
					first[v] = end
				}
			}
		}
	}
	return first
}

// leadOfReturned returns the time from a publication to the first end from which a recipient has returned, at most [Window].
func (s *service) leadOfReturned(p *publication, r *receipts) time.Duration {
	lead := Window
	for k, a := range s.Ends.Addresses {
		for _, end := range append(slices.Clip(a.Returns), a.Restarting) {
			if p.precedes(end) && r.Instances[hashOf(k)] > Unsure {
				lead = min(lead, end.Sub(p.Time))
			}
		}
	}
	return lead
}

// lost returns the ends of the lost and restarting instances, by hashOf. Once a service has no instance in traffic,
// the recipients that have deregistered count too.
func (s *service) lost(r *receipts, now *naming.Service) map[uint64]time.Time {
	lost := make(map[uint64]time.Time)
	if !s.Emptied.IsZero() {
		for hash := range r.Instances {
			lost[hash] = s.Emptied
		}
		for _, i := range now.Instances {
			delete(lost, hashOf(i.Key()))
		}
	}
	for k, a := range s.Ends.Addresses {
		if end := a.ended(); !end.IsZero() {
			lost[hashOf(k)] = end
		} else if a.Away && s.Emptied.Sub(a.Last) > 2*interval { // it was replaced before the service became empty
			delete(lost, hashOf(k))
		}
	}
	return lost
}

func (p *publication) describe(r *receipts, lost map[uint64]time.Time, present []*naming.Instance) api.PrecedingChange {
	c := api.PrecedingChange{
		ConfigName: api.ConfigNameOf(p.Version.Config), Version: p.Version.Number, Release: p.Release, Removed: p.Removed,
		Author: p.Author, Time: p.Time, LeadMs: Window.Milliseconds(),
	}
	count := func(reach *api.Reach, how Receipt) {
		reach.Instances++
		if how > Unsure {
			reach.Sent++
		} else if how == Unsure {
			reach.Unknown++
		}
		c.SameAddress = c.SameAddress || how == ByAddress || how == ByEnd
	}
	for hash, end := range lost {
		how := r.Instances[hash]
		if !p.precedes(end) {
			how = 0
		} else if how > Unsure {
			c.LeadMs = min(c.LeadMs, end.Sub(p.Time).Milliseconds())
		}
		count(&c.Lost, how)
	}
	for _, i := range present {
		if hash := hashOf(i.Key()); lost[hash].IsZero() {
			count(&c.Remaining, r.Instances[hash])
		}
	}
	return c
}

// healthyLocked returns the services that got a publication, have instances in traffic, and have lost none since.
func (t *Tracker) healthyLocked(p *publication) (keys []naming.ServiceKey) {
	for k, r := range p.Sent {
		if s := t.services[k]; r.Certain && s != nil && s.Timeline.InTraffic > 0 && !s.endedAfter(p) {
			keys = append(keys, k)
		}
	}
	return keys
}
