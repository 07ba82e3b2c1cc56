//go:build linux && !race

package appconfig

import (
	"context"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
	"rollcall/integration/internal/external"
)

// Java's maintainer client logs in and makes its calls about configurations, which use the v3 admin API.
func TestRuntimes_AppConfigMaintainer(t *testing.T) {
	ParallelWithRuntimes(t)
	folder, err := filepath.Abs("clients/maintainer")
	require.NoError(t, err)
	env := external.InstallClient(t, folder, "3.2.1-2026.03.30")
	n := StartNode(t)
	env = append(env, "SERVERS="+n.Addr(), "LOGIN_USER=runtime", "LOGIN_PASSWORD="+n.AddUser(t, "runtime", "writer"))
	ctx, cancel := context.WithTimeout(t.Context(), external.RuntimeTime)
	defer cancel()
	out, err := external.Command(ctx, filepath.Join(folder, "run"), env).CombinedOutput()
	require.NoError(t, err, "%s", external.Tail(string(out)))
}
