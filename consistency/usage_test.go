package consistency

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

// recount computes the usage of a namespace from the content of a table.
func recount(d *DataStore, namespace string) (u Usage) {
	datums, records := d.Datums()
	for _, datum := range datums {
		if datum.Service.Namespace == namespace {
			u = u.Plus(Usage{Instances: 1, Bytes: MetadataBytes(datum.Instance)})
		}
	}
	for _, r := range records {
		if r.Service.Namespace == namespace {
			u.Bytes += RecordBytes(r.RecordKey, r.Value)
		}
	}
	u.Services = len(d.Services(namespace))
	return u
}

func TestUsage_FollowsEveryKindOfChange(t *testing.T) {
	random, d := rand.New(rand.NewPCG(1, 2)), NewDataStore()
	for step := range uint64(2000) {
		svc := naming.ServiceKey{Namespace: fmt.Sprint("n", random.IntN(2)), Group: "g", Name: fmt.Sprint(random.IntN(2))}
		i := new(naming.NewRegistration("127.0.0.1", random.IntN(2)))
		i.Metadata = naming.MetadataOf(map[string]string{"k": strings.Repeat("v", random.IntN(9))})
		record := RecordKey{Collection: []string{CollectionSettings, CollectionVerdicts}[random.IntN(2)], Service: svc}
		change := Write{Datum: Datum{Key: Key{Service: svc, Publisher: "p", Instance: i.Key()}}}
		switch random.IntN(9) {
		case 0:
			d.Publish(Publication{Service: svc, Publisher: "p", Instances: []*naming.Registration{i}}, Version{Time: step})
		case 1, 2:
			d.Publish(Publication{Service: svc, Publisher: "p"}, Version{Time: step})
		case 3:
			change.Instance = i
			d.Apply([]Write{change})
		case 4:
			d.Apply([]Write{change})
		case 5:
			require.NoError(t, d.Update(Update{RecordKey: record, Value: fmt.Append(nil, step)}, step+1))
		case 6, 7:
			require.NoError(t, d.Update(Update{RecordKey: record, Delete: true}, step+1))
		case 8:
			d.Replace(d.Datums())
		}
		require.Equal(t, recount(d, svc.Namespace), d.Usage(svc.Namespace), step)
	}
}
