package registry

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestComplete_WaitsForClientsAfterACrash(t *testing.T) {
	file := filepath.Join(t.TempDir(), "instances")
	require.NoError(t, os.WriteFile(file, nil, 0o600)) // a crash leaves it empty
	bubble(t, func(t *testing.T, f *fixture) {
		require.NoError(t, f.Ready())
		require.Error(t, f.ListsReady())
		require.False(t, f.enabled(), "a push would carry a short list")
		f.register(t, service("a"), host("10.0.0.1"))
		require.True(t, f.beat(t, service("a"), "10.0.0.1"))
		require.NoError(t, f.ChangeSwitch(t.Context(), "pushEnabled", "true", false))
		pass(4900 * time.Millisecond)
		require.Error(t, f.ListsReady())
		require.False(t, f.enabled())
		pass(300 * time.Millisecond)
		require.NoError(t, f.ListsReady())
		require.True(t, f.enabled())
	}, func(c *config) { c.ephemeral.File = file })
}
