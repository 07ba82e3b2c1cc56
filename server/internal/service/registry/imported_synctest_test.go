package registry

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

func copyWithWeight(weight float64) []*naming.Registration {
	i := host("10.0.0.1")
	i.ID = "1" + naming.CopySuffix
	i.Weight = weight
	return []*naming.Registration{i}
}

func TestImportedOverride_EndsWhereACopyContradictsIt(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		ctx, svc, own := t.Context(), service("a"), host("10.0.0.1")
		imported := naming.Change{Weight: new(0.0), Enabled: new(false), Metadata: map[string]string{"lane": "blue"}}
		imported.By = naming.ByMigrate
		require.NoError(t, f.ReplaceOverride(ctx, svc, own.Key(), imported))
		require.NoError(t, f.RegisterBatch(ctx, svc, "link", copyWithWeight(0)))
		pass(time.Second)
		require.NoError(t, f.Register(ctx, svc, "moved", own))
		pass(time.Second)
		require.Equal(t, map[string]float64{"10.0.0.1": 0}, f.overridden(svc), "it is enabled, and keeps its weight")

		require.NoError(t, f.RegisterBatch(ctx, svc, "link", copyWithWeight(3)))
		pass(time.Second)
		require.Zero(t, f.overrides(svc))
	})
}

func TestImportedOverride_LeavesCopiesAndOperatorsAlone(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		ctx, svc, k := t.Context(), service("a"), host("10.0.0.1").Key()
		imported := naming.Change{Enabled: new(false), By: naming.ByMigrate}
		require.NoError(t, f.RegisterBatch(ctx, svc, "link", copyWithWeight(3)))
		require.NoError(t, f.ReplaceOverride(ctx, svc, k, imported))
		pass(time.Second)
		require.Equal(t, map[string]float64{"10.0.0.1": 3}, f.overridden(svc))
		require.Equal(t, 1, f.overrides(svc), "an older copy does not end it")

		require.NoError(t, f.ChangeInstance(ctx, svc, k, naming.Change{Weight: new(7.0)}))
		fault(t, naming.FaultKind, f.ReplaceOverride(ctx, svc, k, imported))
		require.NoError(t, f.RegisterBatch(ctx, svc, "link", copyWithWeight(4)))
		pass(time.Second)
		require.Equal(t, map[string]float64{"10.0.0.1": 7}, f.overridden(svc))
	})
}

func TestImportedOverride_WaitsForTheMove(t *testing.T) {
	moving := host("10.0.0.1")
	copied := copyWithWeight(1)[0]
	copied.Enabled = false
	for name, leaves := range map[string]*naming.Registration{
		"the service is empty": host("10.0.0.2"), "the copy has gone": copied,
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, f *fixture) {
				ctx := t.Context()
				svc := service("a")
				require.NoError(t, f.RegisterBatch(ctx, svc, "first", []*naming.Registration{leaves}))
				imported := naming.Change{Enabled: new(false), By: naming.ByMigrate}
				require.NoError(t, f.ReplaceOverride(ctx, svc, moving.Key(), imported))
				require.NoError(t, f.Deregister(ctx, svc, "first", leaves.Key()))
				pass(24 * time.Hour)
				require.NoError(t, f.Register(ctx, svc, "moved", moving))
				pass(time.Hour)
				require.Empty(t, f.overridden(svc), "it is disabled")

				require.NoError(t, f.Deregister(ctx, svc, "moved", moving.Key()))
				pass(time.Hour)
				require.Zero(t, f.overrides(svc), "it has come and gone")
			})
		})
	}
}
