package consistency

import (
	"rollcall/internal/system/compactmap"
	"rollcall/naming"
)

// Usage is what a namespace or a service holds.
type Usage struct {
	Services  int
	Instances int // doubles by several publishers counted
	Bytes     int // of metadata: see [MetadataBytes] and [RecordBytes]
}

// Plus returns the sum of two usages.
func (u Usage) Plus(o Usage) Usage {
	return Usage{u.Services + o.Services, u.Instances + o.Instances, u.Bytes + o.Bytes}
}

// entryBytes is what an entry of metadata counts besides its texts. It takes at least that in the map of an SDK.
const entryBytes = 32

// MetadataBytes returns the size of the metadata and the id of an instance.
func MetadataBytes(i *naming.Registration) int {
	size := len(i.ID)
	for key, value := range i.Metadata.All() {
		size += len(key) + len(value) + entryBytes
	}
	return size
}

// RecordBytes returns the size of a record of a service with a value, which may be nil. Only the
// records that users write count.
func RecordBytes(k RecordKey, value []byte) int {
	if value == nil || !writtenByUsers(k.Collection) {
		return 0
	}
	return len(k.Name) + len(value)
}

func writtenByUsers(collection string) bool {
	return collection == CollectionSettings || collection == CollectionClusters || collection == CollectionOverrides
}

func bytesOf(records []record) (size int) {
	for _, r := range records {
		size += MetadataBytes(r.instance)
	}
	return size
}

// countLocked adds to the usage of a service, and drops a service that has become empty.
func (d *DataStore) countLocked(s *service, instances, bytes int) {
	s.instances += instances
	s.bytes += bytes
	d.instances += instances
	added := Usage{Instances: instances, Bytes: bytes}
	if len(s.publishers) == 0 && len(s.records) == 0 {
		compactmap.Delete(&d.services, s.key)
		d.keysChangedLocked()
		added.Services = -1
	}
	d.useLocked(s.key.Namespace, added)
}

func (d *DataStore) useLocked(namespace string, added Usage) {
	if sum := d.usage[namespace].Plus(added); sum.Services > 0 {
		d.usage[namespace] = sum
	} else {
		delete(d.usage, namespace)
	}
}

// Usage returns what a namespace holds, in constant time.
func (d *DataStore) Usage(namespace string) Usage {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.usage[namespace]
}
