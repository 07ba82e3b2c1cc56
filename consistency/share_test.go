package consistency

import (
	"testing"
	"unsafe"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

func inZone(port int, zone string) *naming.Registration {
	i := naming.NewRegistration("127.0.0.1", port)
	i.Metadata = naming.MetadataOf(map[string]string{"zone": zone})
	return &i
}

// countCopies returns the number of places in memory that hold the zones of instances.
func countCopies(instances []*naming.Registration) int {
	seen := make(map[*byte]bool)
	for _, i := range instances {
		seen[unsafe.StringData(i.Metadata.Get("zone"))] = true
	}
	return len(seen)
}

func TestDataStore_StoresEqualMetadataOnce(t *testing.T) {
	svc := naming.ServiceKey{Namespace: "n", Group: "g", Name: "orders"}
	instances := []*naming.Registration{inZone(1, "a"), inZone(2, "a"), inZone(3, "b"), inZone(4, "b")}
	published, replaced := NewDataStore(), NewDataStore()
	var datums []Datum
	for _, i := range instances {
		address := i.Key().Address()
		published.Publish(
			Publication{Service: svc, Publisher: address, Instances: []*naming.Registration{i}}, Version{Time: 1},
		)
		datums = append(datums, Datum{Key: Key{svc, address, i.Key()}, Instance: i})
	}
	replaced.Replace(datums, nil)

	for name, d := range map[string]*DataStore{"published": published, "replaced": replaced} {
		s, _ := d.Service(svc)
		require.Equal(t, instances, s.Instances, name)
		require.Equal(t, 2, countCopies(s.Instances), name)
	}
	require.Equal(t, 4, countCopies(instances), "the caller's instances are unchanged")
}
