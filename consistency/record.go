package consistency

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"maps"
	"slices"

	"rollcall/naming"
)

// The collections that [naming.Service] is composed of. The owner of any other collection
// defines its name.
const (
	CollectionSettings  = "settings"  // of a service; the name is empty
	CollectionClusters  = "clusters"  // settings of a cluster, by its name
	CollectionOverrides = "overrides" // see [OverrideKey]
	CollectionVerdicts  = "verdicts"  // see [VerdictKey]
)

// CollectionConfigs has one record for each configuration, which every change of that configuration writes.
const CollectionConfigs = "appconfig"

// CollectionDataKey holds the sealed key of configurations and credentials. Programs that do not know it would
// misread the records that it encrypts, so a replicated store keeps it from them.
const CollectionDataKey = "data-key"

// DataKeyRecord names the only record of [CollectionDataKey].
func DataKeyRecord() RecordKey { return RecordKey{Collection: CollectionDataKey, Name: "appconfig"} }

// CollectionApproval has a JSON object for each namespace whose changes need approval. An older release would ignore it
// and publish without approval, so a replicated store writes it in a format that those refuse.
const CollectionApproval = "approval"

// AwaitRestoreRecord names the record that exists while a cluster that has lost its data waits for a restore.
func AwaitRestoreRecord() RecordKey { return RecordKey{Collection: "lost-data", Name: "await-restore"} }

// ClosedAccessRecord names the record that exists once a cluster has had a login. Nothing removes it, not even a
// restore, so anonymous access never opens again by itself.
func ClosedAccessRecord() RecordKey { return RecordKey{Collection: "access", Name: "closed"} }

// RecordKey names a record. It is comparable.
type RecordKey struct {
	Collection string
	Service    naming.ServiceKey // the service that the record belongs to; zero: none
	Name       string
}

// Compare orders keys by service, collection and name.
func (k RecordKey) Compare(o RecordKey) int {
	return cmp.Or(k.Service.Compare(o.Service), cmp.Compare(k.Collection, o.Collection), cmp.Compare(k.Name, o.Name))
}

// ClusterKey names the settings of a cluster.
func ClusterKey(svc naming.ServiceKey, cluster string) RecordKey {
	return RecordKey{Collection: CollectionClusters, Service: svc, Name: cluster}
}

// OverrideKey names the override of an instance.
func OverrideKey(svc naming.ServiceKey, k naming.InstanceKey) RecordKey {
	return RecordKey{Collection: CollectionOverrides, Service: svc, Name: k.String()}
}

// VerdictKey names the verdict about an instance.
func VerdictKey(svc naming.ServiceKey, k naming.InstanceKey) RecordKey {
	return RecordKey{Collection: CollectionVerdicts, Service: svc, Name: k.String()}
}

// ReadVerdict decodes the value of a verdict. Most are empty, to save memory: the instance has passed
// a check, and its health has never changed. A value that this program cannot read means the same.
func ReadVerdict(value []byte) *naming.Verdict {
	return cmp.Or(decode[naming.Verdict](value), &naming.Verdict{Healthy: true})
}

// Record is one stored record. Its value is immutable.
type Record struct {
	RecordKey
	Version uint64 // set by the store; 0: there is no such record
	Value   []byte
}

// record returns a record; its version is 0 if there is none.
func (s *service) record(collection, name string) Record {
	version, value := s.records[collection].get(name)
	if value == nil {
		return Record{}
	}
	return Record{RecordKey{collection, s.key, name}, version, value}
}

// allRecords iterates over the records in no particular order.
func (s *service) allRecords(yield func(Record) bool) {
	for collection, records := range s.records {
		for name, e := range records {
			if !yield(Record{RecordKey{collection, s.key, name}, e.version, e.value}) {
				return
			}
		}
	}
}

// Update changes one record in one of three ways.
type Update struct {
	RecordKey
	Delete bool
	Value  []byte // replaces the stored value unless it is nil
	// Set sets fields of the stored value, which is a JSON object or absent. All other
	// fields stay as they are, also those that this program does not know. An object that
	// loses its last field is removed, and so is the record.
	Set []Field
	// IfVersion makes the update fail with [ErrConflict] unless the record has this
	// version, or is absent if it is 0. Without it there is no condition.
	IfVersion *uint64
	// Untracked saves the memory with which nodes recognize a retry of the update. Use it only with
	// IfVersion: a retry then fails with [ErrConflict] although the update was applied.
	Untracked bool
	// With has further updates that are applied together with this one, or none is. All conditions
	// are checked first. Within such a group, an update without Delete, Value and Set is only a
	// condition: its record keeps its version. Members are applied in their order and before this
	// update, take its Cause and Actor, get no line in the audit, and must have no With.
	With []Update

	Cause Cause  // CauseNone: see [Update.By]
	Actor string // set by the store
	// Note replaces the key and the values in the audit, for a record whose own are secret or unreadable.
	Note *Note
}

// By returns the update with the actor of a request, whose cause is CauseOperator unless it has
// one. Outside a request the actor is the node. A store calls it before it passes the update on.
func (u Update) By(ctx context.Context, node string) Update {
	u.Actor = ActorOf(ctx)
	if u.Actor == "" {
		u.Actor = node
	} else if u.Cause == CauseNone {
		u.Cause = CauseOperator
	}
	return u
}

// Field is a value within a JSON object.
type Field struct {
	Path  []string        // names of the nested fields that lead to the value
	Value json.RawMessage // empty: the field is removed
}

// Fields returns the fields of a struct or map as they are encoded in JSON.
func Fields(v any) ([]Field, error) {
	b, err := json.Marshal(v)
	if err != nil {
		return nil, fmt.Errorf("encode fields: %w", err)
	}
	var values map[string]json.RawMessage
	if err := json.Unmarshal(b, &values); err != nil {
		return nil, fmt.Errorf("encode fields: %w", err)
	}
	fields := make([]Field, 0, len(values))
	for _, name := range slices.Sorted(maps.Keys(values)) {
		fields = append(fields, Field{Path: []string{name}, Value: values[name]})
	}
	return fields, nil
}

// Apply returns the value of the record after the update; nil: there is none. It decodes and encodes the record once,
// whatever the number of fields.
func (u *Update) Apply(value []byte) ([]byte, error) {
	switch {
	case u.Delete:
		return nil, nil
	case u.Value != nil:
		return u.Value, nil
	}
	d := draft{text: value}
	for _, f := range u.Set {
		if err := d.setField(f); err != nil {
			return nil, fmt.Errorf("set field %q of record %s/%s: %w", f.Path, u.Collection, u.Name, err)
		}
	}
	return d.encode()
}

// EncryptsCredentials reports whether the update stores a check with [naming.Checker.Encrypted]. An older release would
// send the masks instead, so a replicated store writes it in a format that those refuse.
func (u *Update) EncryptsCredentials() bool {
	if u.Collection != CollectionClusters {
		return false
	}
	value, _ := u.Apply(nil) // an invalid update stores nothing
	cluster := decode[naming.Cluster](value)
	return cluster != nil && cluster.Checker.Encrypted != ""
}

// holderLocked returns the service that holds a record. It adds a missing one.
func (d *DataStore) holderLocked(k RecordKey) *service {
	s := d.recordsOf(k.Service, k.Collection)
	switch {
	case s == nil && k.Service == (naming.ServiceKey{}):
		s = new(service)
		d.shared[k.Collection] = s
	case s == nil:
		s = d.createLocked(k.Service)
	}
	if s.records == nil {
		s.records = make(map[string]collection, 1)
	}
	return s
}

// loadLocked adds records with different keys to a table that has none.
func (d *DataStore) loadLocked(records []Record) {
	for _, r := range records {
		if r.Value == nil {
			continue
		}
		s := d.holderLocked(r.RecordKey)
		s.records[r.Collection] = s.records[r.Collection].with(r.Name, r.Version, r.Value)
		s.read(r.RecordKey, r.Value)
		if r.Service != (naming.ServiceKey{}) {
			d.countLocked(s, 0, RecordBytes(r.RecordKey, r.Value))
		}
		d.records++
	}
}

// read updates the fields of the service that a record is the source of. It ignores a value
// that this program cannot read.
func (s *service) read(k RecordKey, value []byte) {
	switch k.Collection {
	case CollectionSettings:
		s.settings = decode[naming.Settings](value).WithChecks(s.clusters)
	case CollectionClusters:
		s.clusters = with(s.clusters, k.Name, decode[naming.Cluster](value))
		_, settings := s.records[CollectionSettings].get("")
		s.settings = decode[naming.Settings](settings).WithChecks(s.clusters)
	case CollectionOverrides:
		if key, err := naming.ParseInstanceKey(k.Name); err == nil {
			s.overrides = with(s.overrides, key, decode[naming.Override](value))
		}
	case CollectionVerdicts:
		if key, err := naming.ParseInstanceKey(k.Name); err == nil {
			v := decode[naming.Verdict](value)
			if v != nil && v.Healthy && !v.Operator {
				v = nil // see withPassedChecks
			}
			s.verdicts = with(s.verdicts, key, v)
		}
	}
}

// withPassedChecks adds to out a verdict for each row that is registered as unhealthy and has passed its check.
func (s *service) withPassedChecks(
	out map[naming.InstanceKey]*naming.Verdict, instances iter.Seq[*naming.Registration],
) map[naming.InstanceKey]*naming.Verdict {
	records := s.records[CollectionVerdicts]
	switch {
	case len(records) == 0:
		return nil
	case s.unusable == 0:
		return out
	}
	for i := range instances {
		if k := i.Key(); !i.Healthy && out[k] == nil {
			if _, value := records.get(k.String()); value != nil && ReadVerdict(value).Process == "" {
				out = with(out, k, &naming.Verdict{Healthy: true})
			}
		}
	}
	return out
}

func decode[T any](value []byte) *T {
	if len(value) == 0 {
		return nil
	}
	out := new(T)
	if json.Unmarshal(value, out) != nil {
		return nil
	}
	return out
}

// with sets an entry, or removes it if the value is nil.
func with[K comparable, V any](m map[K]*V, k K, v *V) map[K]*V {
	if v == nil {
		delete(m, k)
		return m
	}
	if m == nil {
		m = make(map[K]*V)
	}
	m[k] = v
	return m
}

// Record returns a record; its version is 0 if there is none.
func (d *DataStore) Record(k RecordKey) Record {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.recordLocked(k)
}

func (d *DataStore) recordLocked(k RecordKey) Record {
	if s := d.recordsOf(k.Service, k.Collection); s != nil {
		return s.record(k.Collection, k.Name)
	}
	return Record{}
}

// Records returns the records of a service, or those that belong to none if the key is
// zero, sorted by their keys. Of a service, an empty collection means all.
func (d *DataStore) Records(svc naming.ServiceKey, collection string) []Record {
	d.mu.RLock()
	defer d.mu.RUnlock()
	s := d.recordsOf(svc, collection)
	if s == nil {
		return nil
	}
	var out []Record
	for r := range s.allRecords {
		if collection == "" || r.Collection == collection {
			out = append(out, r)
		}
	}
	slices.SortFunc(out, func(a, b Record) int { return a.Compare(b.RecordKey) })
	return out
}

func (d *DataStore) recordsOf(svc naming.ServiceKey, collection string) *service {
	if svc == (naming.ServiceKey{}) {
		return d.shared[collection]
	}
	return d.services[svc]
}
