package consistency

import (
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

func inZone(port int, zone string) *naming.Instance {
	i := naming.NewInstance("127.0.0.1", port)
	i.Metadata = map[string]string{"zone": zone}
	return &i
}

// countMaps returns the number of different maps that hold the metadata of instances.
func countMaps(instances []*naming.Instance) int {
	seen := make(map[uintptr]bool)
	for _, i := range instances {
		seen[reflect.ValueOf(i.Metadata).Pointer()] = true
	}
	return len(seen)
}

func TestDataStore_StoresEqualMetadataOnce(t *testing.T) {
	svc := naming.ServiceKey{Namespace: "n", Group: "g", Name: "orders"}
	instances := []*naming.Instance{inZone(1, "a"), inZone(2, "a"), inZone(3, "b"), inZone(4, "b")}
	published, replaced := NewDataStore(), NewDataStore()
	var datums []Datum
	for _, i := range instances {
		address := i.Key().Address()
		published.Publish(Publication{Service: svc, Publisher: address, Instances: []*naming.Instance{i}}, Version{Time: 1})
		datums = append(datums, Datum{Key: Key{svc, address, i.Key()}, Instance: i})
	}
	replaced.Replace(datums, nil)

	for name, d := range map[string]*DataStore{"published": published, "replaced": replaced} {
		s, _ := d.Service(svc)
		require.Equal(t, instances, s.Instances, name)
		require.Equal(t, 2, countMaps(s.Instances), name)
	}
	require.Equal(t, 4, countMaps(instances), "the caller's instances are unchanged")
}
