package registry

import (
	"fmt"
	"maps"
	"strconv"
	"strings"
	"testing"
	"unsafe"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

func TestRegister_IsVisibleWhenItReturns(t *testing.T) {
	f := newFixture(t)
	require.NoError(t, f.Register(t.Context(), service("a"), "conn", host("10.0.0.1")))
	require.Equal(t, []string{"10.0.0.1"}, f.hosts(service("a")))
	require.Equal(t, []naming.ServiceKey{service("a")}, f.noticed())
	i, err := f.Instance(service("a"), host("10.0.0.1").Key())
	require.NoError(t, err)
	require.True(t, i.Equal(host("10.0.0.1")))

	require.NoError(t, f.Register(t.Context(), service("a"), "conn", host("10.0.0.1")))
	require.Empty(t, f.noticed(), "the same again is no change")
	require.NoError(t, f.Register(t.Context(), service("a"), "conn", host("10.0.0.2")))
	require.Equal(t, []string{"10.0.0.2"}, f.hosts(service("a")), "it replaces what the publisher had")
	require.Len(t, f.noticed(), 1)
	require.NoError(t, f.RegisterBatch(t.Context(), service("a"), "conn", []*naming.Registration{
		host("10.0.0.3"), host("10.0.0.4"),
	}))
	require.Equal(t, []string{"10.0.0.3", "10.0.0.4"}, f.hosts(service("a")))
	require.NoError(t, f.RegisterBatch(t.Context(), service("a"), "conn", nil))
	require.Empty(t, f.hosts(service("a")))
}

func TestRegister_EqualMetadataIsKeptOnce(t *testing.T) {
	f := newFixture(t)
	with := func(ip, zone string) *naming.Registration {
		return host(ip).With(func(i *naming.Registration) { i.Metadata = naming.MetadataOf(map[string]string{"zone": zone}) })
	}
	given := []*naming.Registration{
		with("10.0.0.1", "a"), with("10.0.0.2", "a"), with("10.0.0.3", "b"), with("10.0.0.4", "a"),
	}
	for n, i := range given {
		require.NoError(t, f.Register(t.Context(), service("a"), "conn-"+strconv.Itoa(n), i))
	}
	kept := make([]*byte, len(given))
	for n, i := range given {
		got, err := f.Instance(service("a"), i.Key())
		require.NoError(t, err)
		require.True(t, i.Equal(got))
		kept[n] = unsafe.StringData(got.Metadata.Get("zone"))
	}
	require.Same(t, kept[0], kept[1])
	require.NotSame(t, kept[1], kept[2])
	require.NotSame(t, kept[2], kept[3], "the last one's, no other")
}

func TestRegister_Refusals(t *testing.T) {
	f := newFixture(t)
	bad := naming.ServiceKey{Namespace: "public", Group: "g", Name: ""}
	fault(t, naming.FaultParam, f.Register(t.Context(), bad, "conn", host("10.0.0.1")))
	fault(t, naming.FaultParam, f.Register(t.Context(), service("a"), "conn", host("10.0.0.999")))
	fault(t, naming.FaultWeight, f.Register(t.Context(), service("a"), "conn", weighted(-1)))

	err := f.RegisterBatch(t.Context(), service("a"), "conn", []*naming.Registration{
		host("10.0.0.1"), host("10.0.0.2", cluster("a_b")),
	})
	require.Contains(t, fault(t, naming.FaultInstance, err), "(instances[1])")
	long := host("10.0.0.1", meta("k", strings.Repeat("v", naming.DefaultMetadataLimit)))
	fault(t, naming.FaultParam, f.Register(t.Context(), service("a"), "conn", long))
	require.Empty(t, f.hosts(service("a")), "nothing was changed")
	require.Zero(t, f.ephemeral.Mark().Length)

	require.NoError(t, f.ephemeral.Close())
	require.ErrorIs(t, f.Register(t.Context(), service("a"), "conn", host("10.0.0.1")), consistency.ErrClosed)
	require.ErrorIs(t, f.RegisterAddress(t.Context(), service("a"), host("10.0.0.1")), consistency.ErrClosed)
	require.ErrorIs(t, f.Ready(), consistency.ErrClosed)
}

func TestRegister_GeneratedIDs(t *testing.T) {
	f := newFixture(t)
	seen := make(map[string]bool)
	for n := range 10 {
		require.NoError(t, f.Register(t.Context(), service("a"), fmt.Sprint("conn", n), host(fmt.Sprintf("10.0.0.%d", n), meta(naming.MetaIDGenerator, "snowflake"))))
	}
	for _, i := range f.ServiceInfo(service("a"), naming.Filter{}).Hosts {
		number, rest, ok := strings.Cut(i.ID, "#")
		require.True(t, ok)
		require.Equal(t, "DEFAULT#g@@a", rest)
		require.Regexp(t, `^[1-9][0-9]+$`, number)
		require.False(t, seen[i.ID])
		seen[i.ID] = true
	}
	require.Len(t, seen, 10)

	own := host("10.0.1.1", meta(naming.MetaIDGenerator, "snowflake"))
	own.ID = "mine"
	require.NoError(t, f.Register(t.Context(), service("b"), "conn", own))
	require.Equal(t, "mine", f.ServiceInfo(service("b"), naming.Filter{}).Hosts[0].ID)
	require.NoError(t, f.Register(t.Context(), service("c"), "conn", host("10.0.1.1", meta(naming.MetaIDGenerator, "simple"))))
	require.Empty(t, f.ServiceInfo(service("c"), naming.Filter{}).Hosts[0].ID)
}

func TestDeregister(t *testing.T) {
	batch := []*naming.Registration{host("10.0.0.1"), host("10.0.0.2"), host("10.0.0.2", cluster("c"))}
	for name, c := range map[string]struct {
		had       []*naming.Registration
		ip        string
		port      int
		left      []string
		unchanged bool
	}{
		"a single one":                        {batch[:1], "10.0.0.1", 80, []string{}, false},
		"a single one of another address":     {batch[:1], "10.9.9.9", 1, []string{}, false},
		"a single one without an address":     {batch[:1], "", 0, []string{}, false},
		"a member of a batch":                 {batch, "10.0.0.1", 80, []string{"10.0.0.2", "10.0.0.2"}, false},
		"a member of a batch in two clusters": {batch, "10.0.0.2", 80, []string{"10.0.0.1"}, false},
		"no member of the batch":              {batch, "10.0.0.3", 80, []string{"10.0.0.1", "10.0.0.2", "10.0.0.2"}, true},
		"another port":                        {batch, "10.0.0.1", 81, []string{"10.0.0.1", "10.0.0.2", "10.0.0.2"}, true},
		"nothing there":                       {nil, "10.0.0.1", 80, []string{}, true},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			require.NoError(t, f.RegisterBatch(t.Context(), service("a"), "conn", c.had))
			f.noticed()
			require.NoError(t, f.Deregister(t.Context(), service("a"), "conn", naming.InstanceKey{IP: c.ip, Port: c.port}))
			require.ElementsMatch(t, c.left, f.hosts(service("a")))
			require.Equal(t, c.unchanged, len(f.noticed()) == 0)
		})
	}
	f := newFixture(t)
	fault(t, naming.FaultParam, f.Deregister(t.Context(), naming.ServiceKey{}, "conn", naming.InstanceKey{}))
}

func TestDeregister_OnlyWhatThePublisherHas(t *testing.T) {
	f := newFixture(t)
	f.register(t, service("a"), host("10.0.0.1"))
	require.NoError(t, f.Register(t.Context(), service("a"), "conn", host("10.0.0.1")))
	require.NoError(t, f.DeregisterAddress(t.Context(), service("a"), true, naming.InstanceKey{IP: "10.0.0.1", Port: 80}))
	require.Equal(t, []string{"10.0.0.1"}, f.hosts(service("a")), "the connection has it still")
	require.NoError(t, f.DeregisterAddress(t.Context(), service("a"), true, naming.InstanceKey{IP: "10.0.0.1", Port: 80}))
	require.NoError(t, f.DeregisterAddress(t.Context(), service("a"), false, naming.InstanceKey{IP: "10.0.0.1", Port: 80}), "of the other kind")
	require.Equal(t, []string{"10.0.0.1"}, f.hosts(service("a")))
	require.NoError(t, f.ephemeral.Close())
	require.ErrorIs(t, f.Deregister(t.Context(), service("a"), "conn", naming.InstanceKey{}), consistency.ErrClosed)
}

func TestDeregister_InAnotherCluster(t *testing.T) {
	f := newFixture(t)
	f.register(t, service("a"), host("10.0.0.1", func(i *naming.Registration) { i.Cluster = "c1" }))
	for _, cluster := range []string{"c2", "DEFAULT"} {
		require.NoError(t, f.DeregisterAddress(t.Context(), service("a"), true, naming.InstanceKey{Cluster: cluster, IP: "10.0.0.1", Port: 80}))
		require.Equal(t, []string{"10.0.0.1"}, f.hosts(service("a")), cluster)
	}
	require.NoError(t, f.DeregisterAddress(t.Context(), service("a"), true, naming.InstanceKey{Cluster: "c1", IP: "10.0.0.1", Port: 80}))
	require.Empty(t, f.hosts(service("a")))
}

func TestKind_TheInstancesDecide(t *testing.T) {
	f := newFixture(t)
	require.NoError(t, f.Register(t.Context(), service("a"), "conn", host("10.0.0.1")))

	// An empty service that nobody created has no kind (cases.md C079).
	require.NoError(t, f.Deregister(t.Context(), service("a"), "conn", naming.InstanceKey{}))
	_, listed := f.Service(service("a"))
	require.True(t, listed, "it is not cleaned yet")
	f.register(t, service("a"), host("10.0.0.2", persistent))

	err := f.Register(t.Context(), service("a"), "conn", host("10.0.0.1"))
	require.Contains(t, fault(t, naming.FaultKind, err), "is persistent and takes no ephemeral instances")
	err = f.RegisterBatch(t.Context(), service("a"), "conn", []*naming.Registration{host("10.0.0.1")})
	require.Contains(t, fault(t, naming.FaultKind, err), "is persistent and takes no ephemeral instances")
	fault(t, naming.FaultKind, f.RegisterBatch(t.Context(), service("a"), "conn", nil))
	require.NoError(t, f.DeregisterAddress(t.Context(), service("a"), false, naming.InstanceKey{IP: "10.0.0.2", Port: 80}))
	require.NoError(t, f.Register(t.Context(), service("a"), "conn", host("10.0.0.1")))
}

func TestKind_OfACreatedServiceHolds(t *testing.T) {
	f := newFixture(t)
	require.NoError(t, f.CreateService(t.Context(), service("a"), naming.Settings{Kind: naming.KindPersistent}))
	fault(t, naming.FaultKind, f.Register(t.Context(), service("a"), "conn", host("10.0.0.1")))
	require.NoError(t, f.UpdateService(t.Context(), service("a"), naming.SettingsChange{ProtectThreshold: new(0.5)}))
	fault(t, naming.FaultKind, f.Register(t.Context(), service("a"), "conn", host("10.0.0.1")))
	f.register(t, service("a"), host("10.0.0.1", persistent))
	require.NoError(t, f.DeregisterAddress(t.Context(), service("a"), false, naming.InstanceKey{IP: "10.0.0.1", Port: 80}))
	fault(t, naming.FaultKind, f.Register(t.Context(), service("a"), "conn", host("10.0.0.1")))
	require.NoError(t, f.DeleteService(t.Context(), service("a")))
	require.NoError(t, f.Register(t.Context(), service("a"), "conn", host("10.0.0.1")))

	// One that has ephemeral instances already takes their kind.
	require.NoError(t, f.UpdateService(t.Context(), service("a"), naming.SettingsChange{}))
	s, _ := f.Service(service("a"))
	require.Equal(t, naming.KindEphemeral, s.Settings.Kind)
}

func TestInstance_Errors(t *testing.T) {
	f := newFixture(t)
	k := host("10.0.0.1").Key()
	_, err := f.Instance(service("a"), k)
	require.Contains(t, fault(t, naming.FaultResourceUnknown, err), "has no instance 10.0.0.1:80 in cluster DEFAULT")
	f.register(t, service("a"), host("10.0.0.2"))
	_, err = f.Instance(service("a"), k)
	require.Contains(t, fault(t, naming.FaultResourceUnknown, err), "has no instance 10.0.0.1:80 in cluster DEFAULT")
	_, err = f.Instance(naming.ServiceKey{}, k)
	fault(t, naming.FaultParam, err)
}

func TestCounts(t *testing.T) {
	f := newFixture(t)
	f.begin(t)
	f.watch(service("a"), true)
	f.watch(service("b"), true)
	f.register(t, service("a"), host("10.0.0.1"))
	f.register(t, service("a"), host("10.0.0.2"))
	f.register(t, service("b"), host("10.0.0.1"))
	f.register(t, service("p"), host("10.0.0.1", persistent))
	f.register(t, service("q"), host("10.0.0.1", persistent))
	require.NoError(t, f.Register(t.Context(), service("c"), "conn", host("10.0.0.9")))
	require.NoError(t, f.Deregister(t.Context(), service("c"), "conn", naming.InstanceKey{}))
	require.Equal(t, naming.Counts{
		Services: 5, Instances: 5, Subscriptions: 2, Connections: 3, EphemeralPublishers: 2, PersistentPublishers: 1,
	}, f.Counts())

	families, err := f.metrics.Gather()
	require.NoError(t, err)
	got := make(map[string]float64)
	for _, m := range families {
		got[m.GetName()] = m.GetMetric()[0].GetGauge().GetValue()
	}
	require.Subset(t, got, map[string]float64{"rollcall_services": 5, "rollcall_instances": 5, "rollcall_subscriptions": 2})
}

func TestSwitches(t *testing.T) {
	f := newFixture(t)
	require.Equal(t, naming.DefaultSwitches(), f.Switches())
	for _, c := range []struct {
		entry, value string
		changed      func(naming.Switches) bool // nil: refused
	}{
		{"lightBeatEnabled", "false", func(s naming.Switches) bool { return !s.LightBeatEnabled }},
		{"lightBeatEnabled", "TRUE", func(s naming.Switches) bool { return s.LightBeatEnabled }},
		{"lightBeatEnabled", "no", nil},
		{"lightBeatEnabled", "", nil},
		{"defaultInstanceEphemeral", "false", func(s naming.Switches) bool { return !s.DefaultInstanceEphemeral }},
		{"autoChangeHealthCheckEnabled", "false", func(s naming.Switches) bool { return !s.AutoChangeHealthCheckEnabled }},
		{"clientBeatInterval", "7000", func(s naming.Switches) bool { return s.ClientBeatIntervalMs == 7000 }},
		{"clientBeatInterval", "0", nil},
		{"clientBeatInterval", "-1", nil},
		{"clientBeatInterval", "1.5", nil},
		{"clientBeatInterval", "99999999999999999999", nil},
		{"overriddenServerStatus", "UP", func(naming.Switches) bool { return true }},
		{"overriddenServerStatus", "null", func(naming.Switches) bool { return true }},
		{"overriddenServerStatus", "DOWN", func(s naming.Switches) bool { return s.OverriddenStatus == "DOWN" }},
		{"overriddenServerStatus", "null", func(s naming.Switches) bool { return s.OverriddenStatus == "" && s.StatusChanged }},
		{"overriddenServerStatus", "down", nil},
		{"overriddenServerStatus", "", nil},
		{"check", "false", func(s naming.Switches) bool { return !s.HealthCheckEnabled }},
		{"check", "", nil},
		{"check", "true", func(s naming.Switches) bool { return s.HealthCheckEnabled }},
		{"pushEnabled", "false", func(s naming.Switches) bool { return !s.PushEnabled }},
		{"pushCacheMillis", "20000", func(s naming.Switches) bool { return s.PushCacheMs == 20000 }},
		{"pushCacheMillis", "9999", nil},
		{"pushCacheMillis", "x", nil},
		{"healthCheckTimes", "2", func(s naming.Switches) bool { return s.CheckTimes == 2 }},
		{"healthCheckTimes", "0", nil},
		{"tcpHealthParams", `{"max":4000,"min":800,"factor":0.5}`, func(s naming.Switches) bool {
			return s.TCPCheck == naming.CheckTimes{MaxMs: 4000, MinMs: 800, Factor: 0.5}
		}},
		{"httpHealthParams", `{"max":4000,"min":499,"factor":0.5}`, nil},
		{"httpHealthParams", `{"max":2999,"min":800,"factor":0.5}`, nil},
		{"mysqlHealthParams", `{"max":4000,"min":4001,"factor":0.5}`, nil},
		{"mysqlHealthParams", `{"max":4000,"min":800,"factor":1.5}`, nil},
		{"mysqlHealthParams", "null", nil},
		{"mysqlHealthParams", "{", nil},
		{"limitedUrlMap", "/a:503, /b:404", func(s naming.Switches) bool { return maps.Equal(s.LimitedURLs, map[string]int{"/a": 503, "/b": 404}) }},
		{"limitedUrlMap", "", func(s naming.Switches) bool { return len(s.LimitedURLs) == 2 }},
		{"limitedUrlMap", "/a:99", nil},
		{"limitedUrlMap", "a:503", nil},
		{"limitedUrlMap", "/a", nil},
		{"limitedUrlMap", " ", nil},
		{"pushVersion", "java:1.2.3", func(s naming.Switches) bool { return s.PushJava == "1.2.3" && s.PushGo == "0.1.0" }},
		{"pushVersion", "go:2.0.0", func(s naming.Switches) bool { return s.PushJava == "1.2.3" && s.PushGo == "2.0.0" }},
		{"pushVersion", "rust:1.0.0", nil},
		{"pushVersion", "java", nil},
		{"pushVersion", "java:1.2", nil},
		{"distroThreshold", "0.8", nil}, // these have no effect
		{"distroThreshold", "0", nil},
		{"masters", "10.0.0.1", nil},
		{"defaultCacheMillis", "4000", nil},
		{"serverStatusSynchronizationPeriodMillis", "3000", nil},
		{"distro", "false", nil},
		{"nope", "true", nil},
	} {
		before := f.Switches()
		err := f.ChangeSwitch(t.Context(), c.entry, c.value, false)
		if c.changed == nil {
			fault(t, naming.FaultValue, err)
			require.Equal(t, before, f.Switches(), "%s=%s", c.entry, c.value)
			continue
		}
		require.NoError(t, err)
		require.True(t, c.changed(f.Switches()), "%s=%s", c.entry, c.value)
	}
	a, err := f.Beat(t.Context(), service("a"), "10.0.0.1", 80, nil)
	require.NoError(t, err)
	require.EqualValues(t, 7000, a.Interval.Milliseconds())

	// A record of another node applies here too. A record that this node cannot read is ignored.
	put := func(entry, value string) {
		k := consistency.RecordKey{Collection: CollectionSwitches, Name: entry}
		require.NoError(t, f.router.Direct().Update(t.Context(), consistency.Update{RecordKey: k, Value: []byte(value)}))
	}
	put("clientBeatInterval", "9000")
	put("lightBeatEnabled", "perhaps")
	put("of a later version", "true")
	require.EqualValues(t, 9000, f.Switches().ClientBeatIntervalMs)
	require.True(t, f.Switches().LightBeatEnabled)
	require.False(t, f.enabled(), "the switch reaches the push engine")
	require.Empty(t, f.noticed(), "switches are no service")

	now := f.Switches()
	restarted := f.reopen(t)
	require.Equal(t, now, restarted.Switches(), "after a restart")
	require.False(t, restarted.enabled())
	f.persistent.Fail(consistency.ErrNoLeader)
	require.ErrorIs(t, f.ChangeSwitch(t.Context(), "lightBeatEnabled", "false", false), consistency.ErrNoLeader)
	require.Equal(t, now, f.Switches())
}
