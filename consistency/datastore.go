package consistency

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"weak"

	"rollcall/naming"
)

// DataStore is the in-memory table of a store: published instances and records, indexed by
// service. Readers may call it from any goroutine; changes come from one writer at a time,
// the store that owns it. The writer's goroutine calls the watchers and listeners after each
// write, without the table's lock.
type DataStore struct {
	mu         sync.RWMutex
	services   map[naming.ServiceKey]*service
	shared     map[string]*service            // the records that belong to no service, by collection
	sorted     map[string][]naming.ServiceKey // by namespace; "" is all; missing: to be made
	generation uint64                         // raised when sorted is cleared
	usage      map[string]Usage               // by namespace
	instances  int
	records    int

	// Set before the first change.
	watchers  []func(Change)
	listeners []func(ServiceChanged)

	source atomic.Uint32 // see SetSource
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
	doubled   bool
	unusable  int32                // instances that are published as unhealthy, disabled or without weight
	named     int32                // instances whose ip is a host name
	irregular int32                // publishers that are not the canonical ip:port of their only instance
	revision  uint32               // raised with each publication; it wraps around
	last      *naming.Registration // the one that was published last; nil if there was none
	indexes   *indexes             // nil: the service is small
}

type record struct {
	instance *naming.Registration
	version  Version
	life     naming.Life
}

func (r record) datum(svc naming.ServiceKey, publisher string) Datum {
	return Datum{Key{svc, publisher, r.instance.Key()}, r.version, r.instance, r.life}
}

func (r record) hasLife() bool { return r.life != naming.Life{} }

// comparePrecedence implements [Datum.ComparePrecedence].
func (r record) comparePrecedence(o record) int {
	switch copied := r.instance.IsCopy(); {
	case copied == o.instance.IsCopy():
		return o.version.Compare(r.version)
	case copied:
		return 1
	}
	return -1
}

// NewDataStore returns an empty table.
func NewDataStore() *DataStore {
	return &DataStore{
		services: make(map[naming.ServiceKey]*service), shared: make(map[string]*service),
		sorted: make(map[string][]naming.ServiceKey), usage: make(map[string]Usage),
	}
}

// Publish applies a publication with the given version and emits its changes. Then it fires
// ServiceChanged, unless no client would see a difference.
func (d *DataStore) Publish(p Publication, v Version) {
	records := recordsOf(p.Instances, v)
	d.mu.Lock()
	old, doubled := d.publishLocked(p, records)
	d.mu.Unlock()
	c := Change{Key: Key{Service: p.Service, Publisher: p.Publisher}, Version: ChangeVersion{Version: v}, Cause: p.Cause, Actor: p.Actor}
	if d.emitPublication(c, old, records) || doubled {
		d.fire(ServiceChanged{Service: p.Service})
	}
}

func (d *DataStore) publishLocked(p Publication, records []record) (old []record, doubled bool) {
	s := d.services[p.Service]
	if s == nil {
		if len(p.Instances) == 0 {
			return nil, false
		}
		s = d.createLocked(p.Service)
	}
	s.revision++
	var shared SharedMetadata
	if s.last != nil {
		shared.Last = s.last.Metadata
	}
	for n, r := range records {
		records[n].instance = shared.Of(r.instance)
	}
	old = s.publishers[p.Publisher]
	s.setPublisher(p.Publisher, records)
	d.countLocked(s, len(records)-len(old), bytesOf(records)-bytesOf(old))
	return old, s.doubled
}

func (d *DataStore) createLocked(k naming.ServiceKey) *service {
	k = naming.ServiceKey{Namespace: strings.Clone(k.Namespace), Group: strings.Clone(k.Group), Name: strings.Clone(k.Name)}
	s := &service{key: k, publishers: make(map[string][]record, 1)}
	d.services[k] = s
	d.useLocked(k.Namespace, Usage{Services: 1})
	d.keysChangedLocked()
	return s
}

// Published returns the instances of a publisher in a service; nil if it has none.
func (d *DataStore) Published(svc naming.ServiceKey, publisher string) []*naming.Registration {
	d.mu.RLock()
	defer d.mu.RUnlock()
	s := d.services[svc]
	if s == nil {
		return nil
	}
	var out []*naming.Registration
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
	out := naming.Service{Key: k, Settings: s.settings}
	out.Overrides, out.Clusters = maps.Clone(s.overrides), maps.Clone(s.clusters)
	out.Verdicts = s.withPassedChecks(maps.Clone(s.verdicts), s.published)
	if last := s.lastSorted(); last != nil {
		d.mu.RUnlock()
		out.Instances, out.Lives = last.instances, last.lives
		return out, true
	}
	rows := make([]record, 0, s.instances)
	for _, records := range s.publishers {
		rows = append(rows, records...)
	}
	revision, doubled, large := s.revision, s.doubled, s.indexes != nil
	d.mu.RUnlock()

	slices.SortFunc(rows, func(a, b record) int {
		if c := a.instance.Key().Compare(b.instance.Key()); c != 0 {
			return c
		}
		return a.comparePrecedence(b)
	})
	published := len(rows)
	rows = slices.CompactFunc(rows, func(a, b record) bool { return a.instance.Key() == b.instance.Key() })
	out.Instances, out.Lives = columnsOf(rows)
	// Writers do not search for addresses with several publishers. The first reader that finds one sets the flag,
	// and from then on Publish notifies the listeners even of an equal publication.
	if len(rows) < published && !doubled {
		d.mu.Lock()
		s.doubled = true
		moved := s.revision != revision || d.services[k] != s
		d.mu.Unlock()
		if moved { // an equal publication may have changed the winner without a notice
			return d.Service(k)
		}
	}
	if large {
		d.mu.RLock()
		if s.revision == revision {
			s.indexes.sorted.Store(new(weak.Make(&sorted{out.Instances, out.Lives})))
		}
		d.mu.RUnlock()
	}
	return out, true
}

// published iterates over the instances of all publishers.
func (s *service) published(yield func(*naming.Registration) bool) {
	for _, records := range s.publishers {
		for _, r := range records {
			if !yield(r.instance) {
				return
			}
		}
	}
}

// columnsOf returns the instances of records, and their lives as [naming.Service] has them.
func columnsOf(rows []record) (instances []*naming.Registration, lives []naming.Life) {
	instances = make([]*naming.Registration, len(rows))
	if slices.ContainsFunc(rows, record.hasLife) {
		lives = make([]naming.Life, len(rows))
	}
	for n, r := range rows {
		instances[n] = r.instance
		if lives != nil {
			lives[n] = r.life
		}
	}
	return instances, lives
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
	st.Named = int(s.named)
	st.Doubts = int(s.unusable) + len(s.verdicts)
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
	list, generation := d.keys(namespace)
	slices.SortFunc(list, naming.ServiceKey.Compare)
	list = slices.Compact(list) // a service may have been dropped and created again
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(list) > 0 && generation == d.generation { // unknown namespaces are not remembered: clients choose their names
		d.sorted[namespace] = list
	}
	return list
}

// keys returns the services of a namespace, and the generation at its start. Writers wait only for a part of them.
func (d *DataStore) keys(namespace string) (list []naming.ServiceKey, generation uint64) {
	const partSize = 256
	var part []naming.ServiceKey
	visited := 0
	d.mu.RLock()
	generation = d.generation
	for k := range d.services {
		if namespace == "" || k.Namespace == namespace {
			part = append(part, k)
		}
		visited++
		if visited%partSize == 0 {
			d.mu.RUnlock()
			list, part = append(list, part...), part[:0]
			d.mu.RLock()
		}
	}
	d.mu.RUnlock()
	return append(list, part...), generation
}

func (d *DataStore) keysChangedLocked() {
	d.generation++
	clear(d.sorted)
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

// recordsOf returns one record per key; of two instances with one key the later one wins.
func recordsOf(instances []*naming.Registration, v Version) []record {
	records := make([]record, 0, len(instances))
	if len(instances) == 1 {
		return append(records, record{instance: instances[0], version: v})
	}
	at := make(map[naming.InstanceKey]int, len(instances))
	for _, i := range instances {
		if n, ok := at[i.Key()]; ok {
			records[n].instance = i
			continue
		}
		at[i.Key()] = len(records)
		records = append(records, record{instance: i, version: v})
	}
	return records
}

func indexOf(records []record, k naming.InstanceKey) int {
	return slices.IndexFunc(records, func(r record) bool { return r.instance.Key() == k })
}
