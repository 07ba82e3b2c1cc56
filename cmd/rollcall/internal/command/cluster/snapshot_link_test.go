package cluster_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
)

func TestSnapshotSave_WritesThroughALink(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	file := filepath.Join(t.TempDir(), "backup")
	link := filepath.Join(t.TempDir(), "latest")
	require.NoError(t, os.Symlink(file, link))
	sh.OK("snapshot", "save", link)
	require.FileExists(t, file)

	require.NoError(t, os.WriteFile(file, []byte("old"), 0o600))
	sh.Expect("snapshot save "+link, 1, "--force")
	sh.OK("snapshot", "save", link, "--force")
	sh.OK("snapshot", "inspect", file)
	target, err := os.Readlink(link)
	require.NoError(t, err)
	require.Equal(t, file, target)
}
