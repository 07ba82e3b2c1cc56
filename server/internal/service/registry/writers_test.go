package registry

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

// Each of these changes is interrupted by another one, after it has read and before it
// writes. Both count, or one of them is refused.
func TestWriters_NoneLosesTheOthersChange(t *testing.T) {
	weight, off := 5.0, false
	a, k := service("a"), host("10.0.0.1").Key()
	change := func(t *testing.T, f *fixture, c naming.Change) {
		t.Helper()
		require.NoError(t, f.ChangeInstance(t.Context(), a, k, c))
	}
	for name, test := range map[string]func(t *testing.T, f *fixture){
		"fields of an override": func(t *testing.T, f *fixture) {
			f.persistent.Interrupt(func() { change(t, f, naming.Change{Enabled: &off}) })
			change(t, f, naming.Change{Weight: &weight})
			i, err := f.Instance(a, k)
			require.NoError(t, err)
			require.InDelta(t, 5, i.Weight, 0)
			require.False(t, i.Enabled)
		},
		"metadata of an override": func(t *testing.T, f *fixture) {
			set := func(key string, remove ...string) {
				_, err := f.ChangeMetadata(t.Context(), a, nil, map[string]string{key: "v"}, remove)
				require.NoError(t, err)
			}
			set("old")
			f.persistent.Interrupt(func() { set("one") })
			set("other", "old")
			i, err := f.Instance(a, k)
			require.NoError(t, err)
			require.Equal(t, map[string]string{"one": "v", "other": "v"}, i.Metadata.Map())
		},
		"metadata that is wrong together": func(t *testing.T, f *fixture) {
			f.persistent.Interrupt(func() {
				change(t, f, naming.Change{Weight: &weight, Metadata: map[string]string{naming.MetaBeatTimeout: "6000"}})
			})
			_, err := f.ChangeMetadata(t.Context(), a, nil, map[string]string{naming.MetaBeatInterval: "7000"}, nil)
			fault(t, naming.FaultInstance, err)
		},
		"settings of a service and of its cluster": func(t *testing.T, f *fixture) {
			f.persistent.Interrupt(func() {
				require.NoError(t, f.UpdateService(t.Context(), a, naming.SettingsChange{ProtectThreshold: new(0.5)}))
			})
			require.NoError(t, f.UpdateCluster(t.Context(), a, "c", naming.Cluster{CheckPort: 81}, naming.TLSChoice{}))
			s, _ := f.Service(a)
			require.InDelta(t, 0.5, s.Settings.ProtectThreshold, 0)
			require.Equal(t, naming.KindEphemeral, s.Settings.Kind)
			require.Equal(t, 81, s.Clusters["c"].CheckPort)
		},
		"fields of the settings of a service": func(t *testing.T, f *fixture) {
			f.persistent.Interrupt(func() {
				require.NoError(t, f.UpdateService(t.Context(), a, naming.SettingsChange{ProtectThreshold: new(0.5)}))
			})
			require.NoError(t, f.UpdateService(t.Context(), a, naming.SettingsChange{Metadata: map[string]string{"k": "v"}}))
			s, _ := f.Service(a)
			require.InDelta(t, 0.5, s.Settings.ProtectThreshold, 0)
			require.Equal(t, map[string]string{"k": "v"}, s.Settings.Metadata)
		},
		"fields of the settings of a cluster": func(t *testing.T, f *fixture) {
			f.persistent.Interrupt(func() {
				require.NoError(t, f.UpdateCluster(t.Context(), a, "c", naming.Cluster{CheckPort: 81, Metadata: map[string]string{"k": "v"}}, naming.TLSChoice{}))
			})
			require.NoError(t, f.UpdateCluster(t.Context(), a, "c", naming.Cluster{CheckPort: 82}, naming.TLSChoice{}))
			s, _ := f.Service(a)
			require.Equal(t, &naming.Cluster{CheckPort: 82, Metadata: map[string]string{"k": "v"}}, s.Clusters["c"])
		},
		"creation of a service": func(t *testing.T, f *fixture) {
			create := func(threshold float64) error {
				return f.CreateService(t.Context(), service("new"), naming.Settings{ProtectThreshold: threshold})
			}
			f.persistent.Interrupt(func() { require.NoError(t, create(0.5)) })
			fault(t, naming.FaultServiceExists, create(0.7))
			s, _ := f.Service(service("new"))
			require.InDelta(t, 0.5, s.Settings.ProtectThreshold, 0)
		},
		"creation of a namespace": func(t *testing.T, f *fixture) {
			create := func(name string) error {
				return f.CreateNamespace(t.Context(), f.router.Direct(), naming.Namespace{ID: "dev", Name: name})
			}
			f.persistent.Interrupt(func() { require.NoError(t, create("one")) })
			fault(t, naming.FaultNamespaceExists, create("other"))
			require.Equal(t, "one", f.Namespaces()[1].Name)
		},
		"update and removal of a namespace": func(t *testing.T, f *fixture) {
			require.NoError(t, f.CreateNamespace(t.Context(), f.router.Direct(), naming.Namespace{ID: "dev", Name: "dev"}))
			f.persistent.Interrupt(func() { require.NoError(t, f.DeleteNamespace(t.Context(), f.router.Direct(), "dev")) })
			fault(t, naming.FaultNamespaceUnknown, f.renameNamespace(t, "dev", "other"))
			require.Len(t, f.Namespaces(), 1, "it does not come back")
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.register(t, a, host("10.0.0.1"))
			test(t, f)
		})
	}
}

// A field that no operator has set follows what the client registers.
func TestOverride_LeavesTheOtherFieldsToTheClient(t *testing.T) {
	f := newFixture(t)
	f.register(t, service("a"), host("10.0.0.1"))
	require.NoError(t, f.ChangeInstance(t.Context(), service("a"), host("10.0.0.1").Key(), naming.Change{Metadata: map[string]string{"label": "x"}}))
	f.register(t, service("a"), host("10.0.0.1", func(i *naming.Registration) {
		i.Weight = 3
		i.Enabled = false
	}))
	i, err := f.Instance(service("a"), host("10.0.0.1").Key())
	require.NoError(t, err)
	require.InDelta(t, 3, i.Weight, 0)
	require.False(t, i.Enabled)
	require.Equal(t, map[string]string{"label": "x"}, i.Metadata.Map())
}

// A field that this version does not know survives a change by it.
func TestOverride_KeepsFieldsOfALaterVersion(t *testing.T) {
	f := newFixture(t)
	f.register(t, service("a"), host("10.0.0.1"))
	k, weight := consistency.OverrideKey(service("a"), host("10.0.0.1").Key()), 2.0
	require.NoError(t, f.router.Direct().Update(t.Context(), consistency.Update{
		RecordKey: k, Value: []byte(`{"drained":{"by":"x"}}`),
	}))
	require.NoError(t, f.ChangeInstance(t.Context(), service("a"), host("10.0.0.1").Key(), naming.Change{Weight: &weight}))
	require.JSONEq(t, `{"drained":{"by":"x"},"weight":2}`, string(f.router.Record(k).Value))
}
