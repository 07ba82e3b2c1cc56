package consistency

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

// The lookups of one address must agree with the whole service, with and without a scan.
func TestDataStore_LookupsAgreeWithTheWholeService(t *testing.T) {
	svc := naming.ServiceKey{Namespace: "public", Group: "g", Name: "s"}
	ips := []string{"a.test", "A.test.", "::1", "[0::1]", "127.0.0.1"}
	d, random := NewDataStore(), rand.New(rand.NewPCG(1, 2)) //nolint:gosec // a repeatable sequence
	var v Version
	for range 2000 {
		i := naming.NewInstance(ips[random.IntN(len(ips))], 80)
		p := Publication{Service: svc, Publisher: i.Key().Address()}
		if random.IntN(4) == 0 {
			p.Publisher = "connection"
		}
		if random.IntN(2) == 0 {
			p.Instances = []*naming.Instance{&i}
		}
		v.Time++
		d.Publish(p, v)

		whole, exists := d.Service(svc)
		all, _ := d.Datums()
		for _, ip := range ips {
			k := naming.InstanceKey{Cluster: i.Cluster, IP: ip, Port: 80}
			part, ok := d.ServiceAt(svc, k)
			require.Equal(t, exists, ok)
			require.Same(t, whole.Find(k), part.Find(k))
			var want []Datum
			for _, datum := range all {
				if naming.CanonicalHost(datum.Instance.IP) == naming.CanonicalHost(ip) {
					want = append(want, datum)
				}
			}
			require.ElementsMatch(t, want, d.AtAddress(svc, ip, 80))
		}
	}
}

func TestDataStore_ScansOnlyWhilePublishersNeedIt(t *testing.T) {
	svc, d := naming.ServiceKey{Namespace: "public", Group: "g", Name: "s"}, NewDataStore()
	publishers := map[string]string{"a.test:80": "a.test", "B.test:80": "B.test", "connection": "c.test"}
	for publisher, ip := range publishers {
		d.Publish(Publication{Service: svc, Publisher: publisher, Instances: []*naming.Instance{new(naming.NewInstance(ip, 80))}}, Version{})
	}
	s := d.services[svc]
	require.Equal(t, [2]int32{1, 1}, [2]int32{s.connections, s.respelled})
	d.Publish(Publication{Service: svc, Publisher: "connection"}, Version{})
	d.Publish(Publication{Service: svc, Publisher: "B.test:80"}, Version{})
	require.Zero(t, [2]int32{s.connections, s.respelled})
}
