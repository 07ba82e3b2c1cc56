package consistency_test

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/quick"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

// action is one random change of a table.
type action struct {
	publish   *consistency.Publication
	update    *consistency.Update
	replace   bool // by its own content
	readFirst bool // read every service before
}

// Generate implements quick.Generator. Names are few, so that changes meet.
func (action) Generate(random *rand.Rand, _ int) reflect.Value {
	a := action{readFirst: random.Intn(2) == 0}
	svc := naming.ServiceKey{
		Namespace: []string{"a", "b"}[random.Intn(2)], Group: "g", Name: []string{"x", "y"}[random.Intn(2)],
	}
	publisher := []string{"p", "q", "r"}[random.Intn(3)]
	i := randomInstance(random)
	switch random.Intn(8) {
	case 0, 1, 2, 3:
		a.publish = &consistency.Publication{Service: svc, Publisher: publisher}
		for range random.Intn(4) {
			a.publish.Instances = append(a.publish.Instances, randomInstance(random))
		}
	case 4, 5, 6:
		a.update = &consistency.Update{Delete: random.Intn(3) == 0}
		a.update.RecordKey = []consistency.RecordKey{
			{Collection: consistency.CollectionSettings, Service: svc},
			{Collection: consistency.CollectionClusters, Service: svc, Name: "c"},
			consistency.OverrideKey(svc, i.Key()),
		}[random.Intn(3)]
		a.update.Value = []byte([]string{`{"protectThreshold":1,"checkPort":1,"weight":1}`, `{"protectThreshold":0,"checkPort":0,"weight":2}`}[random.Intn(2)])
	case 7:
		a.replace = true
	}
	return reflect.ValueOf(a)
}

func randomInstance(random *rand.Rand) *naming.Registration {
	i := naming.NewRegistration("10.0.0."+strconv.Itoa(random.Intn(3)), 80)
	i.Weight = float64(random.Intn(3))
	return &i
}

// model is the table without any index: what DataStore must agree with.
type model struct {
	rows []modelRow
	rest map[consistency.RecordKey]string
}

type modelRow struct {
	svc       naming.ServiceKey
	publisher string
	instance  *naming.Registration
	version   uint64
}

func (m *model) apply(a action, version uint64) {
	switch {
	case a.publish != nil:
		m.drop(func(r modelRow) bool { return r.svc == a.publish.Service && r.publisher == a.publish.Publisher })
		for _, i := range a.publish.Instances {
			m.put(a.publish.Service, a.publish.Publisher, i, version)
		}
	case a.update != nil && a.update.Delete:
		delete(m.rest, a.update.RecordKey)
	case a.update != nil:
		m.rest[a.update.RecordKey] = string(a.update.Value)
	}
}

func (m *model) drop(which func(modelRow) bool) { m.rows = slices.DeleteFunc(m.rows, which) }

func (m *model) put(svc naming.ServiceKey, publisher string, i *naming.Registration, version uint64) {
	m.drop(func(r modelRow) bool {
		return r.svc == svc && r.publisher == publisher && r.instance.Key() == i.Key()
	})
	m.rows = append(m.rows, modelRow{svc, publisher, i, version})
}

func (m *model) service(k naming.ServiceKey) (naming.Service, consistency.Stat) {
	s := naming.Service{Key: k}
	var st consistency.Stat
	newest := make(map[naming.InstanceKey]modelRow)
	for _, r := range m.rows {
		if r.svc != k {
			continue
		}
		st.Exists = true
		st.Instances++
		if have, ok := newest[r.instance.Key()]; !ok || have.version < r.version {
			newest[r.instance.Key()] = r
		}
	}
	for _, key := range slices.SortedFunc(maps.Keys(newest), naming.InstanceKey.Compare) {
		s.Instances = append(s.Instances, newest[key].instance)
	}
	for key, value := range m.rest {
		if key.Service != k {
			continue
		}
		st.Exists = true
		second := strings.Contains(value, "2")
		switch key.Collection {
		case consistency.CollectionSettings:
			s.Settings = &naming.Settings{ProtectThreshold: 1}
			if second {
				s.Settings.ProtectThreshold = 0
			}
			st.Settings = s.Settings
		case consistency.CollectionOverrides:
			if s.Overrides == nil {
				s.Overrides = make(map[naming.InstanceKey]*naming.Override)
			}
			weight := 1.0
			if second {
				weight = 2
			}
			i, _ := naming.ParseInstanceKey(key.Name)
			s.Overrides[i] = &naming.Override{Weight: &weight}
			st.Overrides++
		case consistency.CollectionClusters:
			s.Clusters = map[string]*naming.Cluster{key.Name: {CheckPort: 1}}
			if second {
				s.Clusters[key.Name].CheckPort = 0
			}
		}
	}
	return s, st
}

func (m *model) keys(namespace string) []naming.ServiceKey {
	set := make(map[naming.ServiceKey]bool)
	for _, r := range m.rows {
		set[r.svc] = true
	}
	for k := range m.rest {
		set[k.Service] = true
	}
	maps.DeleteFunc(set, func(k naming.ServiceKey, _ bool) bool { return namespace != "" && k.Namespace != namespace })
	return slices.SortedFunc(maps.Keys(set), naming.ServiceKey.Compare)
}

// show renders what a reader can see of a service.
func show(s naming.Service, st consistency.Stat) string {
	out := fmt.Sprintf("%v settings %v %v, counts %v %v %v:", s.Key, s.Settings, st.Settings, st.Exists, st.Instances, st.Overrides)
	for _, i := range s.Instances {
		out += fmt.Sprintf(" %v=%v %v", i.Key(), i.Weight, i.Healthy)
	}
	for _, k := range slices.SortedFunc(maps.Keys(s.Overrides), naming.InstanceKey.Compare) {
		out += fmt.Sprintf(" override %v=%v", k, *s.Overrides[k].Weight)
	}
	for name, c := range s.Clusters {
		out += fmt.Sprintf(" cluster %v=%v", name, c.CheckPort)
	}
	return out
}

func (m *model) show(k naming.ServiceKey) string { return show(m.service(k)) }

func showStore(d *consistency.DataStore, k naming.ServiceKey) string {
	s, _ := d.Service(k)
	return show(s, d.Stat(k))
}

func allKeys() []naming.ServiceKey {
	var out []naming.ServiceKey
	for _, namespace := range []string{"a", "b"} {
		for _, name := range []string{"x", "y"} {
			out = append(out, naming.ServiceKey{Namespace: namespace, Group: "g", Name: name})
		}
	}
	return out
}

func quickConfig(t *testing.T) *quick.Config {
	t.Helper()
	seed := rand.Int63()
	t.Logf("seed %d", seed)
	return &quick.Config{MaxCount: 300, Rand: rand.New(rand.NewSource(seed))}
}

// After every change, the table agrees with the model, and exactly those listeners with a visible
// difference were notified.
func TestDataStore_AgreesWithTheModel(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	require.NoError(t, quick.Check(func(actions []action) bool {
		d := consistency.NewDataStore()
		m := &model{rest: make(map[consistency.RecordKey]string)}
		var noticed []naming.ServiceKey
		d.Listen(func(c consistency.ServiceChanged) {
			noticed = append(noticed, c.Service)
			require.Equal(t, m.show(c.Service), showStore(d, c.Service), "the notice comes after the change")
		})
		for n, a := range actions {
			before := make(map[naming.ServiceKey]string)
			for _, k := range allKeys() {
				before[k] = m.show(k)
				if a.readFirst {
					showStore(d, k)
				}
			}
			noticed = nil
			version := uint64(n + 1)
			m.apply(a, version)
			target := naming.ServiceKey{}
			switch {
			case a.publish != nil:
				target = a.publish.Service
				d.Publish(*a.publish, consistency.Version{Time: version})
			case a.update != nil:
				target = a.update.Service
				require.NoError(t, d.Update(*a.update, version))
			case a.replace:
				d.Replace(d.Datums())
			}
			rows := 0
			for _, k := range allKeys() {
				want := m.show(k)
				require.Equal(t, want, showStore(d, k))
				if a.readFirst && want != before[k] {
					require.Contains(t, noticed, k)
				}
				if !a.replace && k != target {
					require.NotContains(t, noticed, k)
				}
				for _, p := range []string{"p", "q", "r"} {
					require.ElementsMatch(t, m.published(k, p), d.Published(k, p))
				}
				rows += d.Stat(k).Instances
			}
			for _, namespace := range []string{"", "a", "b", "c"} {
				require.Equal(t, fmt.Sprint(m.keys(namespace)), fmt.Sprint(d.Services(namespace)))
			}
			services, instances := d.Counts()
			require.Equal(t, len(m.keys("")), services)
			require.Equal(t, len(m.rows), instances)
			require.Equal(t, rows, instances)
			datums, records := d.Datums()
			require.Len(t, datums, len(m.rows))
			require.Len(t, records, len(m.rest))
			require.Equal(t, len(records), cap(records), "a snapshot allocates no more than it needs")
		}
		return true
	}, quickConfig(t)))
}

func (m *model) published(k naming.ServiceKey, publisher string) []*naming.Registration {
	var out []*naming.Registration
	for _, r := range m.rows {
		if r.svc == k && r.publisher == publisher {
			out = append(out, r.instance)
		}
	}
	return out
}

func TestDataStore_EqualPublicationGivesNoNotice(t *testing.T) {
	d := consistency.NewDataStore()
	notices := 0
	d.Listen(func(consistency.ServiceChanged) { notices++ })
	svc := naming.ServiceKey{Namespace: "a", Group: "g", Name: "x"}
	publish := func(publisher string, weight float64, version uint64) {
		i := naming.NewRegistration("10.0.0.1", 80)
		i.Weight = weight
		d.Publish(consistency.Publication{
			Service: svc, Publisher: publisher, Instances: []*naming.Registration{&i},
		}, consistency.Version{Time: version})
	}
	publish("p", 1, 1)
	publish("p", 1, 2)
	require.Equal(t, 1, notices)
	publish("q", 2, 3)
	d.Service(svc) // somebody has seen that q's row wins
	publish("p", 1, 4)
	require.Equal(t, 3, notices, "an equal publication brings p's row back")
	s, _ := d.Service(svc)
	require.InDelta(t, 1, s.Instances[0].Weight, 0)
	d.Publish(consistency.Publication{Service: naming.ServiceKey{Name: "unknown"}, Publisher: "p"}, consistency.Version{Time: 5})
	require.Equal(t, 3, notices)
}

func TestDataStore_ReplaceReportsVisibleChanges(t *testing.T) {
	d, fresh := consistency.NewDataStore(), consistency.NewDataStore()
	key := func(name string) naming.ServiceKey { return naming.ServiceKey{Namespace: "a", Group: "g", Name: name} }
	version := consistency.Version{}
	put := func(d *consistency.DataStore, name, publisher string, weights ...float64) {
		version.Time++
		p := consistency.Publication{Service: key(name), Publisher: publisher}
		for n, w := range weights {
			i := naming.NewRegistration("10.0.0."+strconv.Itoa(n), 80)
			i.Weight = w
			p.Instances = append(p.Instances, &i)
		}
		d.Publish(p, version)
	}
	settings := func(d *consistency.DataStore, name string, threshold float64) {
		require.NoError(t, d.Update(settingsUpdate(key(name), threshold), 1))
	}
	override := func(d *consistency.DataStore, name string, weight float64) {
		i := naming.NewRegistration("10.0.0.1", 80)
		u := consistency.Update{RecordKey: consistency.OverrideKey(key(name), i.Key()), Value: fmt.Appendf(nil, `{"weight":%v}`, weight)}
		require.NoError(t, d.Update(u, 1))
	}
	thing := func(d *consistency.DataStore, collection, value string) {
		require.NoError(t, d.Update(consistency.Update{RecordKey: consistency.RecordKey{Collection: collection}, Value: []byte(value)}, 1))
	}
	for _, d := range []*consistency.DataStore{d, fresh} {
		for _, name := range []string{"same", "more", "weight", "publisher", "settings", "override", "doubled"} {
			put(d, name, "p", 1, 2)
			settings(d, name, 0.5)
			override(d, name, 7)
		}
	}
	for _, collection := range []string{"same", "old", "other"} {
		thing(d, collection, "x")
	}
	thing(fresh, "same", "x")
	thing(fresh, "other", "y")
	thing(fresh, "new", "")
	put(d, "old", "p", 1)
	put(fresh, "new", "p", 1)
	put(fresh, "more", "p", 1, 2, 3)
	put(fresh, "weight", "p", 1, 3)
	put(fresh, "publisher", "p")
	put(fresh, "publisher", "q", 1, 2)
	settings(fresh, "settings", 0.6)
	override(fresh, "override", 8)
	// Nothing but versions tells which of two publishers wins.
	put(d, "doubled", "q", 3, 4)
	put(fresh, "doubled", "q", 3, 4)
	put(fresh, "doubled", "p", 1, 2)
	_, ok := d.Service(key("doubled"))
	require.True(t, ok)

	counts, collections := make(map[string]int), make(map[string]int)
	d.Listen(func(c consistency.ServiceChanged) {
		if c.Service == (naming.ServiceKey{}) {
			collections[c.Collection]++
			return
		}
		counts[c.Service.Name]++
		require.Equal(t, c.Service.Name != "old", d.Stat(c.Service).Exists)
	})
	d.Replace(fresh.Datums())
	require.Equal(t, map[string]int{
		"old": 1, "new": 1, "more": 1, "weight": 1, "publisher": 1, "settings": 1, "override": 1, "doubled": 1,
	}, counts)
	require.Equal(t, map[string]int{"old": 1, "new": 1, "other": 1}, collections)
	require.Equal(t, fresh.Services(""), d.Services(""))
	require.Equal(t, fresh.Services("a"), d.Services("a"))
	for _, k := range d.Services("") {
		have, _ := d.Service(k)
		want, _ := fresh.Service(k)
		require.Equal(t, want, have)
	}
}

func TestDataStore_ReadsOfSettingsAreShared(t *testing.T) {
	d := consistency.NewDataStore()
	svc := naming.ServiceKey{Namespace: "a", Group: "g", Name: "x"}
	require.NoError(t, d.Update(settingsUpdate(svc, 1), 1))
	got, ok := d.Service(svc)
	require.True(t, ok)
	require.InDelta(t, 1, got.Settings.ProtectThreshold, 0)
	require.Same(t, got.Settings, d.Stat(svc).Settings)
}

func settingsUpdate(svc naming.ServiceKey, threshold float64) consistency.Update {
	return consistency.Update{
		RecordKey: consistency.RecordKey{Collection: consistency.CollectionSettings, Service: svc},
		Value:     fmt.Appendf(nil, `{"protectThreshold":%v}`, threshold),
	}
}

func BenchmarkDataStore(b *testing.B) {
	svc := naming.ServiceKey{Namespace: "a", Group: "g", Name: "x"}
	batch := make([]*naming.Registration, 1000)
	for n := range batch {
		i := naming.NewRegistration(fmt.Sprintf("10.0.%d.%d", n/256, n%256), 80)
		batch[n] = &i
	}
	b.Run("publish one", func(b *testing.B) {
		d := consistency.NewDataStore()
		n := 0
		for b.Loop() {
			n++
			d.Publish(consistency.Publication{Service: svc, Publisher: strconv.Itoa(n % 10_000), Instances: batch[n%1000 : n%1000+1]}, consistency.Version{Time: uint64(n)})
		}
	})
	b.Run("publish batch of 1000", func(b *testing.B) {
		d := consistency.NewDataStore()
		n := uint64(0)
		for b.Loop() {
			n++
			d.Publish(consistency.Publication{Service: svc, Publisher: "p", Instances: batch}, consistency.Version{Time: n})
		}
	})
	b.Run("read service of 1000", func(b *testing.B) {
		d := consistency.NewDataStore()
		for n, i := range batch {
			d.Publish(consistency.Publication{Service: svc, Publisher: i.IP, Instances: batch[n : n+1]}, consistency.Version{Time: 1})
		}
		for b.Loop() {
			d.Service(svc)
		}
	})
}

// sign makes results of Compare comparable.
func sign(n int) int { return cmp.Compare(n, 0) }
