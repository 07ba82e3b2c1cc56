package durable

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFollowLink(t *testing.T) {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	t.Chdir(dir)
	require.NoError(t, os.MkdirAll("disk/daily", 0o700))
	require.NoError(t, os.WriteFile("disk/file", nil, 0o600))
	for link, target := range map[string]string{
		"relative": "disk/file", "absolute": filepath.Join(dir, "disk/file"), "chain": "relative", "dangling": "disk/new",
		"unmounted": "gone/file", "daily": "disk/daily", "disk/daily/up": "../file", "cycle": "cycle",
	} {
		require.NoError(t, os.Symlink(target, link))
	}
	for path, want := range map[string]string{
		"disk/file": "disk/file", "missing": "missing", "relative": "disk/file", "chain": "disk/file",
		"absolute": filepath.Join(dir, "disk/file"), "dangling": "disk/new", "unmounted": "gone/file",
		"daily/up": "disk/file",
	} {
		got, err := FollowLink(path)
		require.NoError(t, err, path)
		require.Equal(t, want, got, path)
	}
	_, err = FollowLink("cycle")
	require.Error(t, err)
}
