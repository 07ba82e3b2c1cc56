//go:build linux && !race

package integration

import (
	"context"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// Java's maintainer client logs in and makes its calls about configurations, which use the v3 admin API.
func TestRuntimes_AppConfigMaintainer(t *testing.T) {
	long(t)
	folder, err := filepath.Abs("clients/maintainer")
	require.NoError(t, err)
	env, n := installClient(t, folder, "3.2.1-2026.03.30"), StartNode(t)
	env = append(env, "SERVERS="+n.Addr(), "LOGIN_USER=runtime", "LOGIN_PASSWORD="+n.AddUser(t, "runtime", "writer"))
	ctx, cancel := context.WithTimeout(t.Context(), runtimeTime)
	defer cancel()
	out, err := group(ctx, filepath.Join(folder, "run"), env).CombinedOutput()
	require.NoError(t, err, "%s", tail(string(out)))
}
