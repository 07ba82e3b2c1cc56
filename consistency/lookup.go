package consistency

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"rollcall/internal/protocol/traffic"
	"rollcall/naming"
)

// This file finds the instances at one address. The publisher of an HTTP or persistent instance is
// its ip:port, so the map of publishers is the index. Two counts for each service tell when that
// lookup is incomplete; then the publishers are scanned, without a copy.

// setPublisher replaces the records of a publisher.
func (s *service) setPublisher(publisher string, records []record) {
	s.countPublisher(publisher, s.publishers[publisher], -1)
	s.countPublisher(publisher, records, 1)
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
	}
	switch {
	case len(records) == 0:
	case len(records) > 1 || !isAddressOf(publisher, records[0].instance):
		s.connections += delta
	case naming.CanonicalHost(records[0].instance.IP) != records[0].instance.IP:
		s.respelled += delta
	}
}

// isAddressOf reports whether a publisher is the ip:port of an instance. It does not allocate.
func isAddressOf(publisher string, i *naming.Instance) bool {
	rest, ok := strings.CutPrefix(publisher, i.IP)
	var buffer [24]byte
	return ok && rest == string(strconv.AppendInt(append(buffer[:0], ':'), int64(i.Port), 10))
}

// candidates calls fn with the records of the publisher at an address, or of all publishers if scan is set.
func (s *service) candidates(address string, scan bool, fn func(publisher string, r record)) {
	if !scan {
		for _, r := range s.publishers[address] {
			fn(address, r)
		}
		return
	}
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
	s.candidates(naming.Address(naming.CanonicalHost(ip), port), s.connections+s.respelled > 0, func(publisher string, r record) {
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
func (d *DataStore) Matching(svc naming.ServiceKey, fits func(*naming.Instance) bool) []Datum {
	d.mu.RLock()
	defer d.mu.RUnlock()
	s := d.services[svc]
	if s == nil {
		return nil
	}
	var out []Datum
	s.candidates("", true, func(publisher string, r record) {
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
	s.candidates(k.Address(), s.connections > 0, func(_ string, r record) {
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
		out.Verdicts = s.withPassedChecks(out.Verdicts, []record{shown})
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
func (r *Router) Matching(svc naming.ServiceKey, fits func(*naming.Instance) bool) []Datum {
	return append(r.ephemeral.Matching(svc, fits), r.persistent.Matching(svc, fits)...)
}
