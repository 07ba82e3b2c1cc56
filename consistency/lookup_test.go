package consistency

import (
	"fmt"
	"math/rand/v2"
	"runtime/debug"
	"slices"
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
		i := naming.NewRegistration(ips[random.IntN(len(ips))], 80)
		p := Publication{Service: svc, Publisher: i.Key().Address()}
		if random.IntN(4) == 0 {
			p.Publisher = "connection"
		}
		if random.IntN(2) == 0 {
			p.Instances = []*naming.Registration{&i}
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
		d.Publish(Publication{
			Service: svc, Publisher: publisher, Instances: []*naming.Registration{new(naming.NewRegistration(ip, 80))},
		}, Version{})
	}
	s := d.services[svc]
	require.Equal(t, int32(2), s.irregular)
	d.Publish(Publication{Service: svc, Publisher: "connection"}, Version{})
	d.Publish(Publication{Service: svc, Publisher: "B.test:80"}, Version{})
	require.Zero(t, s.irregular)
}

// Batches grow and shrink, so that the service gains and loses its indexes.
func TestDataStore_IndexesFollowEveryChange(t *testing.T) {
	svc := naming.ServiceKey{Namespace: "public", Group: "g", Name: "s"}
	ips := []string{"a.test", "A.test.", "::1", "[0::1]", "127.0.0.1"}
	d, random := NewDataStore(), rand.New(rand.NewPCG(1, 2)) //nolint:gosec // a repeatable sequence
	instance := func() *naming.Registration {
		return new(naming.NewRegistration(ips[random.IntN(len(ips))], 1+random.IntN(30)))
	}
	for step := range uint64(1500) {
		publisher, i := fmt.Sprint("connection", random.IntN(3)), instance()
		w := Write{Datum: Datum{Key: Key{svc, publisher, i.Key()}, Version: Version{Time: step}}}
		switch random.IntN(3) {
		case 0:
			p := Publication{Service: svc, Publisher: publisher}
			for range random.IntN(2) * random.IntN(2*maxScanned) {
				p.Instances = append(p.Instances, instance())
			}
			d.Publish(p, w.Version)
		case 1:
			w.Instance = i
			fallthrough
		default:
			d.Apply([]Write{w})
		}

		all, _ := d.Datums()
		plain := NewDataStore()
		plain.Replace(all, nil)
		want, _ := plain.Service(svc)
		for range 2 {
			got, _ := d.Service(svc)
			require.True(t, slices.EqualFunc(want.Instances, got.Instances, (*naming.Registration).Equal))
		}
		for range 10 {
			k := instance().Key()
			at := func(i *naming.Registration) bool { return i.Port == k.Port && naming.SameHost(i.IP, k.IP) }
			require.Equal(t, d.Matching(svc, at), d.AtAddress(svc, k.IP, k.Port))
			part, _ := d.ServiceAt(svc, k)
			require.Equal(t, want.Find(k), part.Find(k))
		}
	}
}

func TestDataStore_ReadersOfALargeServiceDoNotVisitAllInstances(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1)) // a collection discards the sorted instances
	svc, d := naming.ServiceKey{Namespace: "public", Group: "g", Name: "s"}, NewDataStore()
	p := Publication{Service: svc, Publisher: "connection"}
	for port := range 5000 {
		p.Instances = append(p.Instances, new(naming.NewRegistration("127.0.0.1", 1+port)))
	}
	d.Publish(p, Version{})
	visited := 0
	d.services[svc].candidates("127.0.0.1", 80, func(string, record) { visited++ })
	require.Equal(t, 1, visited)
	first, _ := d.Service(svc)
	second, _ := d.Service(svc)
	require.Same(t, &first.Instances[0], &second.Instances[0])
}
