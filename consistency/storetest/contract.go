package storetest

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

const (
	wait = 10 * time.Second
	tick = time.Millisecond
)

// Run checks a store against the contract. open returns an empty store that takes
// writes, and closes it by t.Cleanup; it is called once for each subtest. Run adds
// its listeners before its first write.
func Run(t *testing.T, open func(t *testing.T) consistency.Store) {
	t.Helper()
	run(t, open, map[string]func(f *fixture){
		"becomes ready":                                     becomesReady,
		"an unknown service is absent":                      unknownService,
		"publish replaces what the publisher had":           publishReplaces,
		"publish affects one publisher in a service":        publishIsScoped,
		"publish takes a batch":                             publishBatch,
		"an empty publication withdraws":                    publishEmpty,
		"of equal addresses in a batch the last one counts": publishDoubles,
		"each change is emitted with cause and actor":       changesEmitted,
		"publications are sorted by publisher":              publicationsSorted,
		"the newest version of an address wins":             newestWins,
		"instances are sorted":                              instancesSorted,
		"stat counts":                                       statCounts,
		"services are sorted and per namespace":             servicesSorted,
		"text is unchanged":                                 textUnchanged,
		"a notice follows the change":                       noticeFollowsChange,
		"an equal publication gives no notice":              noNoticeWithoutChange,
		"a service that was read stays as it was":           readsAreCopies,
		"a publication may be reused":                       publicationReused,
		"a write with a canceled context has no effect":     contextEnded,
		"concurrent use":                                    concurrentUse,
	})
}

// RunPersistent is Run for a store that also has records.
func RunPersistent(t *testing.T, open func(t *testing.T) consistency.Persistent) {
	t.Helper()
	plain := func(t *testing.T) consistency.Store { return open(t) }
	Run(t, plain)
	run(t, plain, map[string]func(f *fixture){
		"records are stored and deleted":         recordsStored,
		"a condition protects a record":          recordConditions,
		"fields of a record are set":             recordFields,
		"records are part of a service":          recordsOfService,
		"concurrent changes all count":           concurrentFields,
		"a record that was read is a copy":       recordsAreCopies,
		"a group is applied as one":              groupApplied,
		"a group that fails changes nothing":     groupRefused,
		"a condition in a group changes nothing": groupConditions,
	})
}

func run(t *testing.T, open func(t *testing.T) consistency.Store, tests map[string]func(f *fixture)) {
	t.Helper()
	for _, name := range slices.Sorted(maps.Keys(tests)) {
		t.Run(name, func(t *testing.T) {
			s := open(t)
			f := &fixture{T: t, Store: s, changes: make(map[naming.ServiceKey]int), collections: make(map[string]int)}
			f.records, _ = s.(consistency.Persistent)
			s.Watch(f.watch)
			s.Listen(f.note)
			tests[name](f)
		})
	}
}

// fixture is one subtest: its store, and the notices that it has given.
type fixture struct {
	*testing.T
	consistency.Store
	records consistency.Persistent // the same store; nil if it has none

	mu          sync.Mutex
	changes     map[naming.ServiceKey]int
	collections map[string]int // notices of records that belong to no service
	emitted     []consistency.Change
	onNote      func(naming.ServiceKey)
}

func (f *fixture) watch(c consistency.Change) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.emitted = append(f.emitted, c)
}

func (f *fixture) note(c consistency.ServiceChanged) {
	f.mu.Lock()
	f.changes[c.Service]++
	if c.Service == (naming.ServiceKey{}) {
		f.collections[c.Collection]++
	}
	fn := f.onNote
	f.mu.Unlock()
	if fn != nil {
		fn(c.Service)
	}
}

func (f *fixture) setOnNote(fn func(naming.ServiceKey)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.onNote = fn
}

func (f *fixture) notices(svc naming.ServiceKey) int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.changes[svc]
}

func (f *fixture) publish(svc naming.ServiceKey, publisher string, instances ...*naming.Registration) {
	f.Helper()
	require.NoError(f, f.Publish(f.Context(), consistency.Publication{Service: svc, Publisher: publisher, Instances: instances}))
}

// weights returns "cluster/ip:port=weight" for each instance of the service.
func (f *fixture) weights(svc naming.ServiceKey) []string {
	f.Helper()
	s, ok := f.Service(svc)
	require.Equal(f, len(s.Instances) > 0 || s.Settings != nil || len(s.Overrides) > 0, ok)
	require.Equal(f, svc, s.Key)
	return weights(s.Instances)
}

func weights(instances []*naming.Registration) []string {
	out := make([]string, 0, len(instances))
	for _, i := range instances {
		out = append(out, fmt.Sprintf("%s/%s=%v", i.Cluster, i.Key().Address(), i.Weight))
	}
	return out
}

func key(name string) naming.ServiceKey {
	return naming.ServiceKey{Namespace: "public", Group: "DEFAULT_GROUP", Name: name}
}

// host returns an instance with an address that ends in n.
func host(n int, weight float64) *naming.Registration {
	i := naming.NewRegistration("10.0.0."+strconv.Itoa(n), 80)
	i.Weight = weight
	return &i
}

func becomesReady(f *fixture) {
	require.Eventually(f, func() bool { return f.Ready() == nil }, wait, tick)
}

func unknownService(f *fixture) {
	s, ok := f.Service(key("none"))
	require.False(f, ok)
	require.Equal(f, key("none"), s.Key)
	require.Empty(f, s.Instances)
	require.Zero(f, f.Stat(key("none")))
	require.Empty(f, f.Services(""))
	require.Empty(f, f.Services("public"))
	require.Nil(f, f.Published(key("none"), "p"))
}

func publishReplaces(f *fixture) {
	svc := key("a")
	f.publish(svc, "p", host(1, 1), host(2, 1))
	require.Equal(f, []string{"DEFAULT/10.0.0.1:80=1", "DEFAULT/10.0.0.2:80=1"}, f.weights(svc))
	f.publish(svc, "p", host(2, 5), host(3, 1))
	require.Equal(f, []string{"DEFAULT/10.0.0.2:80=5", "DEFAULT/10.0.0.3:80=1"}, f.weights(svc))
	require.ElementsMatch(f, []string{"DEFAULT/10.0.0.2:80=5", "DEFAULT/10.0.0.3:80=1"}, weights(f.Published(svc, "p")))
}

func publishIsScoped(f *fixture) {
	f.publish(key("a"), "p", host(1, 1))
	f.publish(key("a"), "q", host(2, 1))
	f.publish(key("b"), "p", host(3, 1))
	f.publish(key("a"), "p", host(4, 1))
	require.Equal(f, []string{"DEFAULT/10.0.0.2:80=1", "DEFAULT/10.0.0.4:80=1"}, f.weights(key("a")))
	require.Equal(f, []string{"DEFAULT/10.0.0.3:80=1"}, f.weights(key("b")))
	require.Equal(f, []string{"DEFAULT/10.0.0.2:80=1"}, weights(f.Published(key("a"), "q")))
	require.Nil(f, f.Published(key("b"), "q"))
}

func publishBatch(f *fixture) {
	const size = 300
	batch := make([]*naming.Registration, size)
	for n := range batch {
		batch[n] = host(n, 1)
	}
	f.publish(key("a"), "p", batch...)
	s, ok := f.Service(key("a"))
	require.True(f, ok)
	require.Len(f, s.Instances, size)
	require.Equal(f, size, f.Stat(key("a")).Instances)
	require.Equal(f, 1, f.notices(key("a")), "a batch is one change")
}

func publishEmpty(f *fixture) {
	svc := key("a")
	f.publish(svc, "p", host(1, 1))
	f.publish(svc, "q", host(2, 1))
	f.publish(svc, "p")
	require.Equal(f, []string{"DEFAULT/10.0.0.2:80=1"}, f.weights(svc))
	require.Nil(f, f.Published(svc, "p"))
	f.publish(svc, "q")
	require.Empty(f, f.weights(svc))
	require.False(f, f.Stat(svc).Exists)
	require.Empty(f, f.Services(""))
	f.publish(svc, "q") // again, of a service that is gone
	require.False(f, f.Stat(svc).Exists)
}

func publishDoubles(f *fixture) {
	f.publish(key("a"), "p", host(1, 1), host(2, 2), host(1, 3))
	require.Equal(f, []string{"DEFAULT/10.0.0.1:80=3", "DEFAULT/10.0.0.2:80=2"}, f.weights(key("a")))
	require.Equal(f, 2, f.Stat(key("a")).Instances)
}

func changesEmitted(f *fixture) {
	svc := key("a")
	f.publish(svc, "p", host(1, 1), host(2, 1))
	f.publish(svc, "p", host(1, 1), host(2, 5))
	f.publish(svc, "p", host(2, 5))
	require.NoError(f, f.Publish(f.Context(), consistency.Publication{Service: svc, Publisher: "p", Cause: consistency.CauseOperator, Actor: "ann@host"}))
	f.mu.Lock()
	defer f.mu.Unlock()
	var got []string
	for _, c := range f.emitted {
		got = append(got, fmt.Sprint(c.Instance.IP, " ", c.Before != nil, " ", c.After != nil, " ", c.Cause, " by ", c.Actor))
	}
	require.Equal(f, []string{
		"10.0.0.1 false true registered by p", "10.0.0.2 false true registered by p", "10.0.0.2 true true registered by p",
		"10.0.0.1 true false replaced by p", "10.0.0.2 true false operator request by ann@host",
	}, got)
}

// update changes a record and returns the store's error.
func (f *fixture) update(u consistency.Update) {
	f.Helper()
	require.NoError(f, f.records.Update(f.Context(), u))
}

func recordsStored(f *fixture) {
	one := consistency.RecordKey{Collection: "things", Name: "b"}
	other := consistency.RecordKey{Collection: "things", Name: "a"}
	require.Zero(f, f.records.Record(one))
	f.update(consistency.Update{RecordKey: one, Delete: true}) // an absent one is no error
	f.update(consistency.Update{RecordKey: one, Value: []byte{0, 0xff}})
	f.update(consistency.Update{RecordKey: other, Value: []byte{}})
	f.update(consistency.Update{RecordKey: consistency.RecordKey{Collection: "others", Name: "a"}, Value: []byte("x")})
	stored := f.records.Records(naming.ServiceKey{}, "things")
	require.Len(f, stored, 2)
	require.Equal(f, []consistency.RecordKey{other, one}, []consistency.RecordKey{stored[0].RecordKey, stored[1].RecordKey})
	require.Equal(f, []byte{0, 0xff}, stored[1].Value)
	require.Equal(f, stored[1], f.records.Record(one))
	require.Greater(f, stored[0].Version, stored[1].Version)
	require.Len(f, f.records.Records(naming.ServiceKey{}, "others"), 1)
	require.Empty(f, f.Services(""), "they belong to no service")
	f.update(consistency.Update{RecordKey: one, Delete: true})
	require.Zero(f, f.records.Record(one))
	require.Equal(f, map[string]int{"things": 3, "others": 1}, f.collections)
}

func recordConditions(f *fixture) {
	k := consistency.RecordKey{Collection: "things", Name: "a"}
	write := func(version uint64, value string) error {
		return f.records.Update(f.Context(), consistency.Update{RecordKey: k, Value: []byte(value), IfVersion: &version})
	}
	require.ErrorIs(f, write(1, "x"), consistency.ErrConflict)
	require.NoError(f, write(0, "x"))
	require.ErrorIs(f, write(0, "y"), consistency.ErrConflict)
	first := f.records.Record(k)
	require.Equal(f, "x", string(first.Value))
	require.NoError(f, write(first.Version, "y"))
	require.ErrorIs(f, write(first.Version, "z"), consistency.ErrConflict)
	require.ErrorIs(f, f.records.Update(f.Context(), consistency.Update{RecordKey: k, Delete: true, IfVersion: &first.Version}), consistency.ErrConflict)
	require.Equal(f, "y", string(f.records.Record(k).Value))
}

func recordFields(f *fixture) {
	k := consistency.RecordKey{Collection: "things", Name: "a"}
	set := func(value string, path ...string) error {
		return f.records.Update(f.Context(), consistency.Update{RecordKey: k, Set: []consistency.Field{{Path: path, Value: []byte(value)}}})
	}
	for _, c := range []struct{ path, value, want string }{
		{"a", `1`, `{"a":1}`},
		{"m b", `"<x>"`, `{"a":1,"m":{"b":"<x>"}}`},
		{"m c", `[2]`, `{"a":1,"m":{"b":"<x>","c":[2]}}`},
		{"a", ``, `{"m":{"b":"<x>","c":[2]}}`},
		{"m b", ``, `{"m":{"c":[2]}}`},
		{"m none", ``, `{"m":{"c":[2]}}`},
		{"m", `{"d":null}`, `{"m":{"d":null}}`},
	} {
		require.NoError(f, set(c.value, strings.Fields(c.path)...))
		require.JSONEq(f, c.want, string(f.records.Record(k).Value))
	}
	require.NoError(f, set(`1`, "n"))
	require.Error(f, set(`1`, "n", "a"), "a number has no fields")
	require.NoError(f, set(``, "n"))
	require.NoError(f, set(``, "m", "d"))
	require.Zero(f, f.records.Record(k), "it has lost its last field")
	require.NoError(f, set(``, "n"))
	require.Zero(f, f.records.Record(k))
}

func recordsAreCopies(f *fixture) {
	k := consistency.RecordKey{Collection: "things", Name: "a"}
	f.update(consistency.Update{RecordKey: k, Value: []byte("x")})
	before := f.records.Records(naming.ServiceKey{}, "things")
	f.update(consistency.Update{RecordKey: k, Value: []byte("y")})
	require.Equal(f, "x", string(before[0].Value))
}

func recordsOfService(f *fixture) {
	svc, i := key("a"), host(1, 1)
	settings := consistency.RecordKey{Collection: consistency.CollectionSettings, Service: svc}
	cluster := consistency.RecordKey{Collection: consistency.CollectionClusters, Service: svc, Name: "c1"}
	override := consistency.OverrideKey(svc, i.Key())
	f.update(consistency.Update{RecordKey: settings, Value: []byte(`{"kind":2,"protectThreshold":0.5}`)})
	want := &naming.Settings{Kind: naming.KindPersistent, ProtectThreshold: 0.5}
	require.Equal(f, consistency.Stat{Exists: true, Bytes: 33, Settings: want, Key: svc}, f.Stat(svc))
	require.Equal(f, consistency.Usage{Services: 1, Bytes: 33}, f.Usage(svc.Namespace))
	require.Equal(f, []naming.ServiceKey{svc}, f.Services(""))
	f.update(consistency.Update{RecordKey: override, Value: []byte(`{"weight":9,"metadata":{"by":"an operator"}}`)})
	f.update(consistency.Update{RecordKey: cluster, Value: []byte(`{"checkPort":81}`)})
	require.Equal(f, 3, f.notices(svc))
	f.publish(svc, "p", i)
	s, ok := f.Service(svc)
	require.True(f, ok)
	require.Equal(f, want, s.Settings)
	require.Equal(f, map[string]*naming.Cluster{"c1": {CheckPort: 81}}, s.Clusters)
	require.Equal(f, 1, f.Stat(svc).Overrides)
	require.InDelta(f, 1, s.Instances[0].Weight, 0, "what is published stays as it is")
	effective := s.Find(i.Key())
	require.InDelta(f, 9, effective.Weight, 0)
	require.True(f, effective.Enabled, "nobody has set it")
	require.Equal(f, map[string]string{"by": "an operator"}, effective.Metadata.Map())

	f.publish(svc, "p")
	require.True(f, f.Stat(svc).Exists, "records outlive the instances")
	require.Len(f, f.records.Records(svc, ""), 3)
	require.Len(f, s.Overrides, 1)
	for _, k := range []consistency.RecordKey{settings, cluster, override} {
		f.update(consistency.Update{RecordKey: k, Delete: true})
	}
	require.Len(f, s.Overrides, 1, "a service that was read stays as it was")
	require.Zero(f, f.Stat(svc))
}

func concurrentFields(f *fixture) {
	const writers, rounds = 4, 10
	k := consistency.RecordKey{Collection: "things", Name: "a"}
	var group sync.WaitGroup
	for w := range writers {
		group.Go(func() {
			for n := range rounds {
				fields, err := consistency.Fields(map[string]int{fmt.Sprintf("%d-%d", w, n): n})
				if err == nil {
					err = f.records.Update(f.Context(), consistency.Update{RecordKey: k, Set: fields})
				}
				if err != nil {
					f.Error(err)
				}
			}
		})
	}
	group.Wait()
	var all map[string]int
	require.NoError(f, json.Unmarshal(f.records.Record(k).Value, &all))
	require.Len(f, all, writers*rounds)
}

func publicationsSorted(f *fixture) {
	svc := key("a")
	require.Empty(f, f.Publications(svc))
	f.publish(svc, "q", host(2, 1), host(3, 1))
	f.publish(svc, "p", host(1, 1))
	f.publish(key("b"), "r", host(1, 1))
	require.Equal(f, []consistency.Publication{
		{Service: svc, Publisher: "p", Instances: []*naming.Registration{host(1, 1)}},
		{Service: svc, Publisher: "q", Instances: []*naming.Registration{host(2, 1), host(3, 1)}},
	}, f.Publications(svc))
}

func newestWins(f *fixture) {
	svc := key("a")
	f.publish(svc, "p", host(1, 1))
	f.publish(svc, "q", host(1, 2))
	require.Equal(f, []string{"DEFAULT/10.0.0.1:80=2"}, f.weights(svc))
	require.Equal(f, 2, f.Stat(svc).Instances)
	f.publish(svc, "p", host(1, 1))
	require.Equal(f, []string{"DEFAULT/10.0.0.1:80=1"}, f.weights(svc), "an equal registration is still the newest")
	f.publish(svc, "q", host(1, 3))
	require.Equal(f, []string{"DEFAULT/10.0.0.1:80=3"}, f.weights(svc))
	f.publish(svc, "q")
	require.Equal(f, []string{"DEFAULT/10.0.0.1:80=1"}, f.weights(svc), "what the other one published shows again")
}

func instancesSorted(f *fixture) {
	svc := key("a")
	var batch []*naming.Registration
	for _, cluster := range []string{"b", "a"} {
		for _, ip := range []string{"10.0.0.2", "10.0.0.10", "10.0.0.1"} {
			for _, port := range []int{443, 80} {
				i := naming.NewRegistration(ip, port)
				i.Cluster = cluster
				batch = append(batch, &i)
			}
		}
	}
	f.publish(svc, "p", batch...)
	require.Equal(f, []string{
		"a/10.0.0.1:80=1", "a/10.0.0.1:443=1", "a/10.0.0.10:80=1", "a/10.0.0.10:443=1", "a/10.0.0.2:80=1", "a/10.0.0.2:443=1",
		"b/10.0.0.1:80=1", "b/10.0.0.1:443=1", "b/10.0.0.10:80=1", "b/10.0.0.10:443=1", "b/10.0.0.2:80=1", "b/10.0.0.2:443=1",
	}, f.weights(svc))
}

func statCounts(f *fixture) {
	svc := key("a")
	for _, c := range []struct {
		do   func()
		want int
	}{
		{func() { f.publish(svc, "p", host(1, 1), host(2, 1)) }, 2},
		{func() { f.publish(svc, "q", host(2, 1), host(3, 1)) }, 4},
		{func() { f.publish(svc, "p", host(1, 1)) }, 3},
		{func() { f.publish(svc, "q") }, 1},
		{func() { f.publish(svc, "p") }, 0},
	} {
		c.do()
		st := f.Stat(svc)
		require.Equal(f, c.want > 0, st.Exists)
		require.Equal(f, c.want, st.Instances)
	}
	with := host(7, 1).With(func(i *naming.Registration) { i.Metadata = naming.MetadataOf(map[string]string{"k": "v"}) })
	f.publish(svc, "p", with)
	require.Equal(f, with.Metadata, f.Stat(svc).Metadata)
}

func servicesSorted(f *fixture) {
	keys := []naming.ServiceKey{
		{Namespace: "a", Group: "g", Name: "x"},
		{Namespace: "b", Group: "g", Name: "y"},
		{Namespace: "b", Group: "g", Name: "z"},
		{Namespace: "b", Group: "h", Name: "a"},
		{Namespace: "c", Group: "g", Name: "b"},
	}
	for _, n := range []int{3, 0, 4, 2, 1} {
		f.publish(keys[n], "p", host(1, 1))
		f.Services("b") // what is remembered must follow the changes
	}
	require.Equal(f, keys, f.Services(""))
	require.Equal(f, keys[1:4], f.Services("b"))
	require.Empty(f, f.Services("unknown"))
	f.publish(keys[2], "p")
	require.Equal(f, []naming.ServiceKey{keys[1], keys[3]}, f.Services("b"))
}

func textUnchanged(f *fixture) {
	svc := naming.ServiceKey{Namespace: "n_1-a", Group: "g:1.2", Name: "providers:com.example.Api:1.0:" + "é"}
	i := &naming.Registration{
		ID: "an id # with @@ marks", IP: "fe80::1%eth0", Port: 65535, Cluster: "c-1", Weight: 0.1,
		Healthy: false, Enabled: false, Ephemeral: true,
		Metadata: naming.MetadataOf(map[string]string{
			"": "empty key", "empty": "", "line\nbreak\t": "\x00\x7f\u2028", "emoji": "\U0001F600", "quote": `"\`,
		}),
	}
	f.publish(svc, "1700000000000_127.0.0.1_52004", i)
	s, ok := f.Service(svc)
	require.True(f, ok)
	require.Equal(f, []*naming.Registration{i}, s.Instances)

	j := naming.NewRegistration("host.example", 0)
	f.publish(svc, "1700000000000_127.0.0.1_52004", &j)
	s, _ = f.Service(svc)
	require.Equal(f, []*naming.Registration{&j}, s.Instances, "no metadata stays nil")
}

func noticeFollowsChange(f *fixture) {
	svc := key("a")
	var mu sync.Mutex
	var seen []string
	f.setOnNote(func(k naming.ServiceKey) {
		s, _ := f.Service(k)
		mu.Lock()
		defer mu.Unlock()
		seen = append(seen, fmt.Sprint(weights(s.Instances), f.Stat(k).Instances, f.Services("")))
	})
	sees := func(instances []string, services ...naming.ServiceKey) {
		f.Helper()
		want := fmt.Sprint(instances, len(instances), services)
		require.Eventually(f, func() bool {
			mu.Lock()
			defer mu.Unlock()
			return len(seen) > 0 && seen[len(seen)-1] == want
		}, wait, tick, want)
	}
	f.publish(svc, "p", host(1, 1))
	sees([]string{"DEFAULT/10.0.0.1:80=1"}, svc)
	f.publish(svc, "p", host(1, 2))
	sees([]string{"DEFAULT/10.0.0.1:80=2"}, svc)
	f.publish(svc, "p")
	sees([]string{})
	require.Equal(f, 3, f.notices(svc))
}

func noNoticeWithoutChange(f *fixture) {
	svc := key("a")
	batch := func() []*naming.Registration {
		i, j := host(1, 1), host(2, 1)
		i.Metadata = naming.MetadataOf(map[string]string{"a": "1", "b": "2"})
		return []*naming.Registration{i, j}
	}
	f.publish(svc, "p", batch()...)
	require.Eventually(f, func() bool { return f.notices(svc) == 1 }, wait, tick)
	f.publish(svc, "p", batch()...)
	f.publish(key("unknown"), "p")
	f.publish(key("marker"), "p", host(1, 1)) // notices keep the order of changes
	require.Eventually(f, func() bool { return f.notices(key("marker")) == 1 }, wait, tick)
	require.Equal(f, 1, f.notices(svc))
	require.Zero(f, f.notices(key("unknown")))
}

func readsAreCopies(f *fixture) {
	svc := key("a")
	f.publish(svc, "p", host(1, 1), host(2, 1))
	before, _ := f.Service(svc)
	published := f.Published(svc, "p")

	f.publish(svc, "p", host(2, 8), host(3, 1))
	require.Equal(f, []string{"DEFAULT/10.0.0.1:80=1", "DEFAULT/10.0.0.2:80=1"}, weights(before.Instances))
	require.ElementsMatch(f, []string{"DEFAULT/10.0.0.1:80=1", "DEFAULT/10.0.0.2:80=1"}, weights(published))

	after, _ := f.Service(svc)
	clear(after.Instances) // the value is the caller's
	require.Equal(f, []string{"DEFAULT/10.0.0.2:80=8", "DEFAULT/10.0.0.3:80=1"}, f.weights(svc))
}

func publicationReused(f *fixture) {
	batch := []*naming.Registration{host(1, 1), host(2, 1)}
	f.publish(key("a"), "p", batch...)
	batch[0], batch[1] = host(8, 1), host(9, 1)
	require.Equal(f, []string{"DEFAULT/10.0.0.1:80=1", "DEFAULT/10.0.0.2:80=1"}, f.weights(key("a")))
}

func contextEnded(f *fixture) {
	svc := key("a")
	f.publish(svc, "p", host(1, 1))
	ctx, cancel := context.WithCancel(f.Context())
	cancel()
	require.ErrorIs(f, f.Publish(ctx, consistency.Publication{Service: svc, Publisher: "p"}), context.Canceled)
	f.publish(key("later"), "p", host(1, 1))
	require.Equal(f, []string{"DEFAULT/10.0.0.1:80=1"}, f.weights(svc))
}

// concurrentUse runs several publishers, each with a list of services, beside readers of
// all services. At the end, the last write of each publisher must be stored.
func concurrentUse(f *fixture) {
	const publishers, rounds, services = 8, 40, 5
	var writers, readers sync.WaitGroup
	doneCh := make(chan struct{})
	for range 3 {
		readers.Go(func() {
			for {
				for n := range services {
					s, ok := f.Service(key(strconv.Itoa(n)))
					if ok && len(s.Instances) > publishers*2 {
						f.Errorf("%d instances of %d publishers with 2 each", len(s.Instances), publishers)
					}
					f.Stat(s.Key)
					f.Published(s.Key, "p0")
				}
				f.Services("")
				f.Services("public")
				select {
				case <-doneCh:
					return
				default:
				}
			}
		})
	}
	last := make([][services][]*naming.Registration, publishers)
	for p := range publishers {
		writers.Go(func() {
			random := rand.New(rand.NewPCG(uint64(p), 1))
			name := "p" + strconv.Itoa(p)
			for r := range rounds {
				n := random.IntN(services)
				svc := key(strconv.Itoa(n))
				var batch []*naming.Registration
				for i := range random.IntN(3) {
					batch = append(batch, host(p*10+i, float64(r+1)))
				}
				err := f.Publish(f.Context(), consistency.Publication{Service: svc, Publisher: name, Instances: batch})
				if err == nil && len(batch) > 0 && random.IntN(4) == 0 {
					batch = batch[1:]
					err = f.Publish(f.Context(), consistency.Publication{Service: svc, Publisher: name, Instances: batch})
				}
				if err != nil {
					f.Errorf("publisher %d: %v", p, err)
				}
				last[p][n] = batch
			}
		})
	}
	writers.Wait()
	close(doneCh)
	readers.Wait()
	for n := range services {
		svc := key(strconv.Itoa(n))
		count := 0
		for p := range publishers {
			require.ElementsMatch(f, weights(last[p][n]), weights(f.Published(svc, "p"+strconv.Itoa(p))))
			count += len(last[p][n])
		}
		require.Equal(f, count, f.Stat(svc).Instances)
		require.Len(f, f.weights(svc), count)
	}
}
