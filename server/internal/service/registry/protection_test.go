package registry

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

func TestProtection_NeedsAThreshold(t *testing.T) {
	f := newFixture(t)
	f.begin(t)
	ctx := t.Context()
	changes := map[string]func(naming.ServiceKey) error{
		"check": func(k naming.ServiceKey) error {
			return f.UpdateCluster(ctx, k, "DEFAULT", *naming.DefaultClusterSettings(), naming.TLSChoice{})
		},
		"metadata": func(k naming.ServiceKey) error {
			return f.UpdateService(ctx, k, naming.SettingsChange{Metadata: map[string]string{"a": "b"}})
		},
		"threshold": func(k naming.ServiceKey) error {
			return f.UpdateService(ctx, k, naming.SettingsChange{ProtectThreshold: new(0.0)})
		},
		"stored": func(k naming.ServiceKey) error { // by an earlier release, for a check
			value := `{"kind":2,"metadata":null,"protectThreshold":0,"selector":{"type":"none"}}`
			return f.router.Direct().Update(ctx, consistency.Update{RecordKey: settingsKey(k), Value: []byte(value)})
		},
	}
	for name, c := range map[string]struct {
		steps     []string
		protected bool
	}{
		"check":           {[]string{"check"}, false},
		"metadata":        {[]string{"metadata", "check", "metadata"}, false},
		"threshold-last":  {[]string{"check", "threshold"}, true},
		"threshold-first": {[]string{"threshold", "check", "metadata"}, true},
		"stored":          {[]string{"stored", "check", "metadata"}, true},
	} {
		k := service(name)
		require.NoError(t, f.RegisterAddress(ctx, k, host("10.0.0.1", persistent, func(i *naming.Registration) {
			i.Healthy = false
		})))
		for _, step := range c.steps {
			require.NoError(t, changes[step](k))
		}
		s, _ := f.Service(k)
		require.Equal(t, c.protected, naming.Filter{}.View(&s).Hosts[0].Healthy, name)
	}
}
