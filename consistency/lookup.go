package consistency

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"rollcall/internal/protocol/traffic"
	"rollcall/naming"
)

// This file finds the instances at one address. The publisher of an HTTP or persistent instance is its ip:port, so the
// map of publishers is the index. If a service has other publishers, it is scanned while it is small, and otherwise has
// [indexes].

// setPublisher replaces the records of a publisher.
func (s *service) setPublisher(publisher string, records []record) {
	old := s.publishers[publisher]
	s.countPublisher(publisher, old, -1)
	s.countPublisher(publisher, records, 1)
	s.reindex(publisher, old, records)
	if len(records) == 0 {
		delete(s.publishers, publisher)
		return
	}
	s.publishers[publisher] = records
	s.last = records[0].instance
}

func (s *service) countPublisher(publisher string, records []record, delta int32) {
	for _, r := range records {
		if !traffic.Receives(r.instance) {
			s.unusable += delta
		}
		if naming.IsHostName(r.instance.IP) {
			s.named += delta
		}
	}
	if len(records) == 0 {
		return
	}
	if i := records[0].instance; len(records) > 1 || !isAddressOf(publisher, i) || naming.CanonicalHost(i.IP) != i.IP {
		s.irregular += delta
	}
}

// isAddressOf reports whether a publisher is the ip:port of an instance. It does not allocate.
func isAddressOf(publisher string, i *naming.Registration) bool {
	rest, ok := strings.CutPrefix(publisher, i.IP)
	var buffer [24]byte
	return ok && rest == string(strconv.AppendInt(append(buffer[:0], ':'), int64(i.Port), 10))
}

// candidates calls fn with the records at an address in every spelling, and with a few others.
func (s *service) candidates(ip string, port int, fn func(publisher string, r record)) {
	switch {
	case s.irregular == 0:
		address := naming.Address(naming.CanonicalHost(ip), port)
		for _, r := range s.publishers[address] {
			fn(address, r)
		}
	case s.indexes != nil:
		s.indexed(ip, port, fn)
	default:
		s.scan(fn)
	}
}

// scan calls fn with all records.
func (s *service) scan(fn func(publisher string, r record)) {
	for publisher, records := range s.publishers {
		for _, r := range records {
			fn(publisher, r)
		}
	}
}

// AtAddress returns the instances at an address as [Store.AtAddress] does.
func (d *DataStore) AtAddress(svc naming.ServiceKey, ip string, port int) []Datum {
	d.mu.RLock()
	defer d.mu.RUnlock()
	s := d.services[svc]
	if s == nil {
		return nil
	}
	var out []Datum
	s.candidates(ip, port, func(publisher string, r record) {
		if i := r.instance; i.Port == port && naming.SameHost(i.IP, ip) {
			out = append(out, r.datum(svc, publisher))
		}
	})
	slices.SortFunc(out, byInstance)
	return out
}

func byInstance(a, b Datum) int {
	return cmp.Or(a.Instance.Key().Compare(b.Instance.Key()), strings.Compare(a.Publisher, b.Publisher))
}

// Matching returns the instances that fit as [Store.Matching] does.
func (d *DataStore) Matching(svc naming.ServiceKey, fits func(*naming.Registration) bool) []Datum {
	d.mu.RLock()
	defer d.mu.RUnlock()
	s := d.services[svc]
	if s == nil {
		return nil
	}
	var out []Datum
	s.scan(func(publisher string, r record) {
		if fits(r.instance) {
			out = append(out, r.datum(s.key, publisher))
		}
	})
	slices.SortFunc(out, byInstance)
	return out
}

// ServiceAt returns a part of a service as [Store.ServiceAt] does.
func (d *DataStore) ServiceAt(svc naming.ServiceKey, k naming.InstanceKey) (naming.Service, bool) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	out, s := naming.Service{Key: svc}, d.services[svc]
	if s == nil {
		return out, false
	}
	var shown record
	s.candidates(k.IP, k.Port, func(_ string, r record) {
		if r.instance.Key() != k {
			return
		}
		if shown.instance == nil || r.comparePrecedence(shown) < 0 {
			shown = r
		}
	})
	out.Settings, out.Clusters = s.settings, only(s.clusters, k.Cluster)
	out.Overrides, out.Verdicts = only(s.overrides, k), only(s.verdicts, k)
	if shown.instance != nil {
		out.Instances, out.Lives = columnsOf([]record{shown})
		out.Verdicts = s.withPassedChecks(out.Verdicts, slices.Values(out.Instances))
	}
	return out, true
}

// only returns a map with the entry of m for a key; nil if there is none.
func only[K comparable, V any](m map[K]*V, key K) map[K]*V {
	if m[key] == nil {
		return nil
	}
	return map[K]*V{key: m[key]}
}

// ServiceAt is [Router.Service] for one instance; see [Store.ServiceAt].
func (r *Router) ServiceAt(svc naming.ServiceKey, k naming.InstanceKey) (naming.Service, bool) {
	s, ok := r.persistent.ServiceAt(svc, k)
	if len(s.Instances) > 0 {
		return s, true
	}
	e, okE := r.ephemeral.ServiceAt(svc, k)
	s.Instances = e.Instances
	dropEnded(&s, &e)
	return s, ok || okE
}

// AtAddress returns the ephemeral and then the persistent instances at an address; see [Store.AtAddress].
func (r *Router) AtAddress(svc naming.ServiceKey, ip string, port int) []Datum {
	return append(r.ephemeral.AtAddress(svc, ip, port), r.persistent.AtAddress(svc, ip, port)...)
}

// Matching returns the ephemeral and then the persistent instances that fit; see [Store.Matching].
func (r *Router) Matching(svc naming.ServiceKey, fits func(*naming.Registration) bool) []Datum {
	return append(r.ephemeral.Matching(svc, fits), r.persistent.Matching(svc, fits)...)
}
