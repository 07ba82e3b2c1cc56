package consistency_test

import (
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

// Nodes cache each service that clients read, so it must not carry a verdict for every instance.
func TestDataStore_Service_OmitsPassedChecksThatChangeNothing(t *testing.T) {
	d, svc := consistency.NewDataStore(), naming.ServiceKey{Namespace: "a", Group: "g", Name: "db"}
	cases := []struct {
		registered    bool
		verdict       []byte // nil: none
		kept, healthy bool
	}{
		{true, nil, false, true},
		{true, []byte{}, false, true},
		{true, []byte(`{"healthy":true,"since":1}`), false, true},
		{true, []byte(`{"healthy":false}`), true, false},
		{false, nil, false, false},
		{false, []byte{}, true, true},
		{false, []byte(`{"healthy":true,"since":1}`), true, true},
		{false, []byte(`{"healthy":false}`), true, false},
	}
	var kept []naming.InstanceKey
	for port, c := range cases {
		i := &naming.Registration{Cluster: "DEFAULT", IP: "10.0.0.1", Port: port, Healthy: c.registered}
		d.Publish(consistency.Publication{
			Service: svc, Publisher: i.Key().Address(), Instances: []*naming.Registration{i},
		}, consistency.Version{Time: 1})
		require.NoError(t, d.Update(consistency.Update{RecordKey: consistency.VerdictKey(svc, i.Key()), Value: c.verdict}, 2))
		if c.kept {
			kept = append(kept, i.Key())
		}
	}
	s, _ := d.Service(svc)
	for port, i := range s.Effective() {
		require.Equal(t, cases[port].healthy, i.Healthy, "case %d", port)
	}
	require.Equal(t, kept, slices.SortedFunc(maps.Keys(s.Verdicts), naming.InstanceKey.Compare))
}
