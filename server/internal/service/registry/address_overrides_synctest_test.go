package registry

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

func TestReplaceOverride_WaitsForItsInstance(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		ctx, svc, late := t.Context(), service("a"), host("10.0.0.1")
		copied := host("10.0.0.1", func(i *naming.Registration) { i.ID = "1" + naming.CopySuffix })
		require.NoError(t, f.Register(ctx, svc, "other", host("10.0.0.2")))
		require.NoError(t, f.RegisterBatch(ctx, svc, "link", []*naming.Registration{copied}))
		require.NoError(t, f.ReplaceOverride(ctx, svc, late.Key(), naming.Change{Weight: new(5.0)}))
		require.NoError(t, f.Deregister(ctx, svc, "link", copied.Key()))
		require.NoError(t, f.ReplaceOverride(ctx, svc, late.Key(), naming.Change{Enabled: new(false)}))
		pass(time.Hour)
		require.NoError(t, f.Register(ctx, svc, "late", late))
		require.Equal(t, map[string]float64{"10.0.0.2": 1}, f.overridden(svc))

		require.NoError(t, f.ReplaceOverride(ctx, svc, late.Key(), naming.Change{}))
		require.Zero(t, f.overrides(svc))
		fault(t, naming.FaultWeight, f.ReplaceOverride(ctx, svc, late.Key(), naming.Change{Weight: new(10001.0)}))
	})
}
