package registry

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/naming"
)

// allRows reads all pages of a query.
func (f *fixture) allRows(t *testing.T, q ServiceQuery) (rows []api.ServiceRow, counts api.ServiceCounts) {
	t.Helper()
	for {
		page := f.Services(q)
		rows = append(rows, page.Rows...)
		if q.After = page.Next; q.After == (Position{}) {
			require.Len(t, rows, page.Total)
			return rows, page.Counts
		}
	}
}

// After any writes and any time, the index agrees with a reading of every service.
func TestIndex_RandomWrites_AgreesWithTheStores(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		var keys []naming.ServiceKey
		for n := range 12 {
			keys = append(keys, naming.ServiceKey{Namespace: fmt.Sprint("n", n/6), Group: fmt.Sprint("g", n/3%2), Name: fmt.Sprint("s", n%3)})
		}
		random, seen := rand.New(rand.NewPCG(1, 2)), make(map[string]bool)
		for range 1500 {
			k := keys[random.IntN(len(keys))]
			i := host(fmt.Sprint("10.0.0.", random.IntN(2)), func(i *naming.Registration) { i.Ephemeral = k.Name != "s0" })
			switch random.IntN(10) { // refused writes are part of the sequence
			case 0, 1, 2:
				i.Healthy, i.Enabled, i.Weight = random.IntN(3) > 0, random.IntN(5) > 0, float64(random.IntN(5))
				_ = f.RegisterAddress(t.Context(), k, i)
			case 3, 4:
				_ = f.DeregisterAddress(t.Context(), k, i.Ephemeral, i.Key())
			case 5:
				_ = f.ChangeInstance(t.Context(), k, i.Key(), naming.Change{Enabled: new(random.IntN(2) > 0)})
			case 6:
				_ = f.UpdateService(t.Context(), k, naming.SettingsChange{ProtectThreshold: new(float64(random.IntN(3)) / 2)})
			case 7:
				_ = f.DeleteService(t.Context(), k)
			case 8:
				_ = f.persistent.Update(t.Context(), consistency.Update{RecordKey: consistency.VerdictKey(k, i.Key()), Value: []byte(`{"healthy":false}`), Delete: random.IntN(4) > 0})
			default:
				time.Sleep(time.Duration(random.IntN(9000)) * ms)
			}
			synctest.Wait()
			requireIndexAgrees(t, f, keys, seen)
		}
		require.Len(t, seen, len(api.ServiceStates()), "the sequence reaches every state")
	})
}

func requireIndexAgrees(t *testing.T, f *fixture, keys []naming.ServiceKey, seen map[string]bool) {
	t.Helper()
	var listed []naming.ServiceKey
	byState, addresses, instances := make(map[string][]api.ServiceRow), make(map[string]bool), 0
	for _, k := range keys {
		s, ok := f.Service(k)
		if !ok {
			continue
		}
		listed, instances = append(listed, k), instances+len(s.Instances)
		row := f.ServiceRow(k)
		for _, state := range row.States {
			byState[state], seen[state] = append(byState[state], row), true
		}
		for _, i := range s.Instances {
			if !i.Ephemeral {
				addresses[i.IP] = true
			}
		}
	}
	require.Equal(t, listed, f.Search(naming.Search{Visible: naming.AllVisible()}))
	for _, limit := range []int{0, 1, 3, len(keys)} {
		scanned := f.LargestServices(limit, naming.VisibleIf(func(naming.ServiceKey) bool { return true }))
		require.Equal(t, scanned, f.LargestServices(limit, naming.AllVisible()))
	}
	c := f.Counts()
	require.Equal(t, []int{len(listed), instances, len(addresses)}, []int{c.Services, c.Instances, c.PersistentPublishers})
	for _, state := range api.ServiceStates() {
		for _, visible := range []func(naming.ServiceKey) bool{nil, func(naming.ServiceKey) bool { return true }} {
			rows, counts := f.allRows(t, ServiceQuery{State: state, Visible: naming.AllVisible().Narrow(visible), Size: 2})
			require.Equal(t, byState[state], rows, state)
			require.Equal(t, len(listed), counts.All)
		}
	}
	requireFailingFirst(t, f, len(listed))
}

// requireFailingFirst compares the order api.SortFailing with the rows, and its short way with a pass over all services.
func requireFailingFirst(t *testing.T, f *fixture, services int) {
	t.Helper()
	rows, _ := f.allRows(t, ServiceQuery{Visible: naming.AllVisible(), Sort: api.SortFailing, Size: 2})
	each := naming.VisibleIf(func(naming.ServiceKey) bool { return true })
	scanned, _ := f.allRows(t, ServiceQuery{Sort: api.SortFailing, Size: 20, Visible: each})
	require.Equal(t, scanned, rows)
	require.Len(t, rows, services)
	var classes []int
	for _, row := range rows {
		classes = append(classes, slices.Index([]bool{row.Instances > 0 && *row.InTraffic == 0, row.Healthy < row.Instances, true}, true))
	}
	require.IsNonDecreasing(t, classes)
}

func TestIndex_ManyServices_PagesAreWholeInEveryOrder(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		var names []string
		for n := range 200 {
			names = append(names, fmt.Sprintf("s%03d", n))
			time.Sleep(ms)
			for m := range 1 + n%3 {
				f.register(t, service(names[n]), host(fmt.Sprint("10.0.0.", m), func(i *naming.Registration) {
					i.Healthy = m == 0
				}))
			}
		}
		subscribers := map[naming.ServiceKey]int{service("s100"): 1}
		for sort, first := range map[string]string{
			api.SortName: "s000", api.SortInstances: "s002", api.SortUnhealthy: "s002", api.SortChanged: "s199", api.SortSubscribers: "s100",
			api.SortFailing: "s002",
		} {
			rows, _ := f.allRows(t, ServiceQuery{
				Visible: naming.AllVisible(), Namespace: "public", Sort: sort, Subscribers: subscribers, Size: 64,
			})
			var got []string
			for _, row := range rows {
				got = append(got, row.Service)
			}
			require.Equal(t, first, got[0], sort)
			require.Equal(t, names, slices.Sorted(slices.Values(got)), sort)
		}
		page, count, err := f.ServicePage("public", "g", "", 3, 70, naming.AllVisible())
		require.NoError(t, err)
		require.Equal(t, names[140:], page)
		require.Equal(t, 200, count)
	})
}

func TestRegistry_FindsHostsAndLargestUsers(t *testing.T) {
	f, elsewhere := newFixture(t), naming.ServiceKey{Namespace: "shop", Group: "g", Name: "c"}
	f.register(t, service("a"), host("2001:db8::1"))
	f.register(t, service("b"), host("2001:DB8:0::1", persistent))
	f.register(t, service("b"), host("10.0.0.2", persistent))
	f.register(t, elsewhere, host("2001:db8::1"))
	inShop := func(k naming.ServiceKey) bool { return k.Namespace == "shop" }

	require.Len(t, f.InstancesOfHost("", "[2001:db8::1]", 0, naming.AllVisible()), 3)
	require.Len(t, f.InstancesOfHost("public", "2001:db8::1", 80, naming.AllVisible()), 2)
	require.Empty(t, f.InstancesOfHost("", "2001:db8::1", 81, naming.AllVisible()))
	require.Len(t, f.InstancesOfHost("", "2001:db8::1", 0, naming.VisibleIf(inShop)), 1)

	require.Equal(t, []api.ServiceUsage{
		{ServiceName: api.ServiceNameOf(service("b")), Instances: 2},
	}, f.LargestServices(1, naming.AllVisible()))
	require.Equal(t, []api.ServiceUsage{
		{ServiceName: api.ServiceNameOf(elsewhere), Instances: 1},
	}, f.LargestServices(3, naming.VisibleIf(inShop)))
	require.Equal(t, "public", f.LargestNamespaces(1, naming.AllVisible())[0].ID)
	require.Equal(t, []api.Namespace{
		{ID: "shop", Services: 1, Instances: 1},
	}, f.LargestNamespaces(3, naming.VisibleIf(inShop)))
}
