package consistency

import (
	"bytes"
	"maps"
	"slices"
	"strings"
	"sync"

	"rollcall/naming"
)

// DataStore is the in-memory table of a store: published instances and records, indexed by
// service. Readers may call it from any goroutine; changes come from one writer at a time,
// the store that owns it. The writer's goroutine calls the listeners after each change,
// without a lock held.
type DataStore struct {
	mu        sync.RWMutex
	services  map[naming.ServiceKey]*service
	shared    map[string]*service            // the records that belong to no service, by collection
	sorted    map[string][]naming.ServiceKey // by namespace; "" is all; missing: to be made
	usage     map[string]Usage               // by namespace
	instances int
	records   int
	listeners []func(ServiceChanged) // set before the first change
}

// service is the content of the table for one service. It is dropped when it is empty.
type service struct {
	key        naming.ServiceKey
	publishers map[string][]record // no entry is empty
	instances  int
	bytes      int                   // see Usage
	records    map[string]collection // none is empty
	// Decoded from records.
	settings  *naming.Settings
	overrides map[naming.InstanceKey]*naming.Override
	clusters  map[string]*naming.Cluster
	verdicts  map[naming.InstanceKey]*naming.Verdict // without those of passed checks
	// doubled is set when a reader found one address with several publishers: then an
	// equal registration can still change which of them is shown.
	doubled  bool
	revision uint64           // raised with each publication
	last     *naming.Instance // the one that was published last; nil if there was none
}

type record struct {
	instance *naming.Instance
	version  Version
}

// NewDataStore returns an empty table.
func NewDataStore() *DataStore {
	return &DataStore{
		services: make(map[naming.ServiceKey]*service), shared: make(map[string]*service),
		sorted: make(map[string][]naming.ServiceKey), usage: make(map[string]Usage),
	}
}

// Listen adds a listener; call it before the first change.
func (d *DataStore) Listen(fn func(ServiceChanged)) { d.listeners = append(d.listeners, fn) }

// Publish applies a publication with the given version and fires ServiceChanged, unless no
// client would see a difference.
func (d *DataStore) Publish(p Publication, v Version) {
	d.mu.Lock()
	changed := d.publishLocked(p, v)
	d.mu.Unlock()
	if changed {
		d.fire(ServiceChanged{Service: p.Service, Cause: p.Cause})
	}
}

func (d *DataStore) publishLocked(p Publication, v Version) (changed bool) {
	s := d.services[p.Service]
	if s == nil {
		if len(p.Instances) == 0 {
			return false
		}
		s = d.createLocked(p.Service)
	}
	s.revision++
	old := s.publishers[p.Publisher]
	records := recordsOf(p.Instances, v)
	changed = s.doubled || !slices.EqualFunc(old, records, func(a, b record) bool { return a.instance.Equal(b.instance) })
	if len(records) == 0 {
		delete(s.publishers, p.Publisher)
	} else {
		s.publishers[p.Publisher] = records
		s.last = records[0].instance
	}
	d.countLocked(s, len(records)-len(old), bytesOf(records)-bytesOf(old))
	return changed
}

func (d *DataStore) createLocked(k naming.ServiceKey) *service {
	k = naming.ServiceKey{Namespace: strings.Clone(k.Namespace), Group: strings.Clone(k.Group), Name: strings.Clone(k.Name)}
	s := &service{key: k, publishers: make(map[string][]record, 1)}
	d.services[k] = s
	d.useLocked(k.Namespace, Usage{Services: 1})
	clear(d.sorted)
	return s
}

func (d *DataStore) fire(c ServiceChanged) {
	for _, fn := range d.listeners {
		fn(c)
	}
}

// Published returns the instances of a publisher in a service; nil if it has none.
func (d *DataStore) Published(svc naming.ServiceKey, publisher string) []*naming.Instance {
	d.mu.RLock()
	defer d.mu.RUnlock()
	s := d.services[svc]
	if s == nil {
		return nil
	}
	var out []*naming.Instance
	for _, r := range s.publishers[publisher] {
		out = append(out, r.instance)
	}
	return out
}

// Service returns a service as [Store.Service] does.
func (d *DataStore) Service(k naming.ServiceKey) (naming.Service, bool) {
	d.mu.RLock()
	s := d.services[k]
	if s == nil {
		d.mu.RUnlock()
		return naming.Service{Key: k}, false
	}
	rows := make([]record, 0, s.instances)
	for _, records := range s.publishers {
		rows = append(rows, records...)
	}
	out := naming.Service{Key: k, Settings: s.settings}
	out.Overrides, out.Clusters, out.Verdicts = maps.Clone(s.overrides), maps.Clone(s.clusters), s.verdictsFor(rows)
	revision, doubled := s.revision, s.doubled
	d.mu.RUnlock()

	slices.SortFunc(rows, func(a, b record) int { // newest first within a row
		if c := a.instance.Key().Compare(b.instance.Key()); c != 0 {
			return c
		}
		return b.version.Compare(a.version)
	})
	out.Instances = make([]*naming.Instance, 0, len(rows))
	for n, r := range rows {
		if n == 0 || r.instance.Key() != rows[n-1].instance.Key() {
			out.Instances = append(out.Instances, r.instance)
		}
	}
	if len(out.Instances) < len(rows) && !doubled {
		d.mu.Lock()
		s.doubled = true
		moved := s.revision != revision || d.services[k] != s
		d.mu.Unlock()
		if moved { // an equal publication may have changed the winner without a notice
			return d.Service(k)
		}
	}
	return out, true
}

// Stat returns facts about a service in constant time.
func (d *DataStore) Stat(k naming.ServiceKey) Stat {
	d.mu.RLock()
	defer d.mu.RUnlock()
	s := d.services[k]
	if s == nil {
		return Stat{}
	}
	st := Stat{Exists: true, Instances: s.instances, Bytes: s.bytes, Overrides: len(s.overrides), Settings: s.settings, Key: s.key}
	if s.last != nil {
		st.Metadata, st.IP = s.last.Metadata, s.last.IP
	}
	return st
}

// Publications returns the publications of a service, sorted by publisher. The slice is the
// caller's, the instances are shared.
func (d *DataStore) Publications(svc naming.ServiceKey) []Publication {
	d.mu.RLock()
	defer d.mu.RUnlock()
	s := d.services[svc]
	if s == nil {
		return nil
	}
	out := make([]Publication, 0, len(s.publishers))
	for _, publisher := range slices.Sorted(maps.Keys(s.publishers)) {
		p := Publication{Service: svc, Publisher: publisher}
		for _, r := range s.publishers[publisher] {
			p.Instances = append(p.Instances, r.instance)
		}
		out = append(out, p)
	}
	return out
}

// Services returns sorted keys as [Store.Services] does.
func (d *DataStore) Services(namespace string) []naming.ServiceKey {
	d.mu.RLock()
	list, ok := d.sorted[namespace]
	d.mu.RUnlock()
	if ok {
		return list
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for k := range d.services {
		if namespace == "" || k.Namespace == namespace {
			list = append(list, k)
		}
	}
	slices.SortFunc(list, naming.ServiceKey.Compare)
	if len(list) > 0 { // unknown namespaces are not remembered: clients choose their names
		d.sorted[namespace] = list
	}
	return list
}

// Counts returns the number of services and of published instances.
func (d *DataStore) Counts() (services, instances int) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return len(d.services), d.instances
}

// Datums returns all instances and records, in no particular order. The slices are the
// caller's.
func (d *DataStore) Datums() ([]Datum, []Record) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	holders := slices.AppendSeq(slices.Collect(maps.Values(d.shared)), maps.Values(d.services))
	datums, records := make([]Datum, 0, d.instances), make([]Record, 0, d.records)
	for _, s := range holders {
		records = slices.AppendSeq(records, s.allRecords)
		for publisher, published := range s.publishers {
			for _, r := range published {
				datums = append(datums, Datum{Key: Key{Service: s.key, Publisher: publisher, Instance: r.instance.Key()}, Version: r.version, Instance: r.instance})
			}
		}
	}
	return datums, records
}

// Replace makes the given instances and records the whole content, then fires
// ServiceChanged for each service and each collection without a service that differ.
func (d *DataStore) Replace(datums []Datum, records []Record) {
	fresh := NewDataStore()
	changes := make([]Change, len(datums))
	for n, dt := range datums {
		changes[n].Datum = dt
	}
	fresh.Apply(changes)
	fresh.loadLocked(records) // no other goroutine knows the table
	d.mu.Lock()
	old, shared := d.services, d.shared
	d.services, d.shared, d.instances, d.records = fresh.services, fresh.shared, fresh.instances, fresh.records
	d.usage = fresh.usage
	clear(d.sorted)
	// Under the lock, because readers mark services in the new content.
	changed := make(map[ServiceChanged]bool)
	for k, s := range old {
		if now := fresh.services[k]; now == nil || !s.looksLike(now) {
			changed[ServiceChanged{Service: k}] = true
		}
	}
	for k := range fresh.services {
		if old[k] == nil {
			changed[ServiceChanged{Service: k}] = true
		}
	}
	for _, collections := range [...]map[string]*service{shared, fresh.shared} {
		for name := range collections {
			if !sameRecords(shared[name], fresh.shared[name]) {
				changed[ServiceChanged{Collection: name}] = true
			}
		}
	}
	d.mu.Unlock()
	for c := range changed {
		d.fire(c)
	}
}

// looksLike returns whether clients see no difference. It may return false for equal
// services if several publishers have one address, as then versions decide.
func (s *service) looksLike(o *service) bool {
	if s.instances != o.instances || len(s.publishers) != len(o.publishers) || s.doubled || !sameRecords(s, o) {
		return false
	}
	for publisher, records := range s.publishers {
		others := o.publishers[publisher]
		if len(records) != len(others) {
			return false
		}
		for _, r := range records {
			n := indexOf(others, r.instance.Key())
			if n < 0 || !r.instance.Equal(others[n].instance) {
				return false
			}
		}
	}
	return true
}

// sameRecords reports whether two services, which may be nil, have the same records.
func sameRecords(a, b *service) bool {
	if a == nil || b == nil {
		return (a == nil || len(a.records) == 0) && (b == nil || len(b.records) == 0)
	}
	return maps.EqualFunc(a.records, b.records, func(a, b collection) bool {
		return maps.EqualFunc(a, b, func(x, y entry) bool { return bytes.Equal(x.value, y.value) })
	})
}

// recordsOf returns one record per key; of two instances with one key the later one wins.
func recordsOf(instances []*naming.Instance, v Version) []record {
	records := make([]record, 0, len(instances))
	if len(instances) == 1 {
		return append(records, record{instances[0], v})
	}
	at := make(map[naming.InstanceKey]int, len(instances))
	for _, i := range instances {
		if n, ok := at[i.Key()]; ok {
			records[n].instance = i
			continue
		}
		at[i.Key()] = len(records)
		records = append(records, record{i, v})
	}
	return records
}

func indexOf(records []record, k naming.InstanceKey) int {
	return slices.IndexFunc(records, func(r record) bool { return r.instance.Key() == k })
}
