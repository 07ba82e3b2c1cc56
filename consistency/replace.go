package consistency

import (
	"cmp"
	"maps"
	"slices"

	"rollcall/naming"
)

// Replace makes the given instances and records the whole content. It emits the differences, and
// fires ServiceChanged once for each service and each collection without a service that differ.
func (d *DataStore) Replace(datums []Datum, records []Record) {
	fresh := NewDataStore()
	writes := make([]Write, len(datums))
	var metadata SharedMetadata
	for n, dt := range datums {
		dt.Instance = metadata.Of(dt.Instance)
		writes[n].Datum = dt
	}
	fresh.Apply(writes)
	fresh.loadLocked(records) // no other goroutine knows the table
	changed := make(map[ServiceChanged]bool)
	d.mu.Lock()
	services, shared := d.services, d.shared
	d.services, d.shared, d.instances, d.records = fresh.services, fresh.shared, fresh.instances, fresh.records
	d.usage = fresh.usage
	d.keysChangedLocked()
	for k, s := range services {
		if s.doubled { // versions decide which publisher is shown
			changed[ServiceChanged{Service: k}] = true
		}
	}
	d.mu.Unlock()

	// Only the writer changes these maps, so it reads them without the lock.
	for _, k := range keysOfBoth(services, fresh.services) {
		if d.emitService(k, services[k], fresh.services[k]) {
			changed[ServiceChanged{Service: k}] = true
		}
	}
	for _, name := range keysOfBoth(shared, fresh.shared) {
		if d.emitService(naming.ServiceKey{}, shared[name], fresh.shared[name]) {
			changed[ServiceChanged{Collection: name}] = true
		}
	}
	for c := range changed {
		d.fire(c)
	}
}

// emitService emits the differences between two states of a service, which may be nil. It reports
// whether there are any.
func (d *DataStore) emitService(k naming.ServiceKey, old, now *service) (differs bool) {
	old, now = cmp.Or(old, new(service)), cmp.Or(now, new(service))
	for _, publisher := range keysOfBoth(old.publishers, now.publishers) {
		c := Change{Key: Key{Service: k, Publisher: publisher}, Source: SourceSnapshot}
		differs = d.emitPublication(c, old.publishers[publisher], now.publishers[publisher]) || differs
	}
	for _, collection := range keysOfBoth(old.records, now.records) {
		for _, name := range keysOfBoth(old.records[collection], now.records[collection]) {
			before, after := old.record(collection, name), now.record(collection, name)
			c := Change{Key: Key{Service: k}, Collection: collection, Name: name, Old: before.Value, New: after.Value, Source: SourceSnapshot}
			c.Version.Time = after.Version
			if after.Value == nil {
				c.Version = ChangeVersion{Version{Time: before.Version}, StepRemoved}
			}
			differs = d.emit(c) || differs
		}
	}
	return differs
}

// keysOfBoth returns each key of two maps once.
func keysOfBoth[K comparable, V any](a, b map[K]V) []K {
	keys := slices.Collect(maps.Keys(a))
	for k := range b {
		if _, both := a[k]; !both {
			keys = append(keys, k)
		}
	}
	return keys
}
