package cluster_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
)

func TestSnapshot_Export(t *testing.T) {
	t.Parallel()
	sh, n := clitest.Start(t)
	registerPersistent(t, sh)

	path := filepath.Join(t.TempDir(), "exported")
	export := []string{"snapshot", "export", path, "--data-dir", n.DataDir}
	require.ErrorContains(t, sh.Run(export...).Err, "in use by another process")
	left, err := os.ReadDir(filepath.Dir(path))
	require.NoError(t, err)
	require.Empty(t, left)

	require.NoError(t, n.Close())
	out := sh.OK(export...)
	require.Contains(t, out, "1 services, 1 instances")
	require.Regexp(t, `log +term \d+, index \d+`, out)
	require.ErrorContains(t, sh.Run(export...).Err, "replace it with --force")
	out = sh.OK(append(export, "--force", "--committed-only", "-o", "json")...)
	require.Contains(t, out, `"unconfirmed": 0`)
	require.Contains(t, sh.With("ROLLCALL_DATA_DIR", n.DataDir).OK("snapshot", "export", path, "--force"), "1 services, 1 instances")
}
