package integration

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// KillWithoutJournal kills a node as if its disk had been full. Only its clients can then bring instances back.
func KillWithoutJournal(t *testing.T, n *Node) {
	t.Helper()
	n.Kill(t)
	require.NoError(t, os.Truncate(filepath.Join(n.DataDir(), "instances"), 0))
}

// SmallDisk mounts a file system of so many megabytes, which ends with the test. Where
// it cannot, the test is skipped.
func SmallDisk(t *testing.T, megabytes int) (dir string) {
	t.Helper()
	dir, err := MountDisk(t, megabytes)
	if err != nil {
		t.Skipf("SKIP: no small disk here: %v", err)
	}
	return dir
}

// MountDisk is [SmallDisk] for callers that can do without it.
func MountDisk(t *testing.T, megabytes int) (dir string, err error) {
	t.Helper()
	dir = t.TempDir()
	if err := RunCommand("mount", "-t", "tmpfs", "-o", fmt.Sprintf("size=%dm", megabytes), "tmpfs", dir); err != nil {
		return "", err
	}
	t.Cleanup(func() { require.NoError(t, RunCommand("umount", "-l", dir)) })
	return dir, nil
}

// FillDisk writes a file until a disk takes no more.
func FillDisk(t *testing.T, dir string) (path string) {
	t.Helper()
	path = filepath.Join(dir, "filler")
	file, err := os.Create(path)
	require.NoError(t, err)
	block := make([]byte, 64<<10)
	for err == nil {
		_, err = file.Write(block)
	}
	require.ErrorIs(t, err, syscall.ENOSPC)
	require.NoError(t, file.Close())
	return path
}

// FillDiskAlmost leaves so little space that a node is read-only, but enough that it can follow a leader. On a full
// disk, that depends on the unused pages of its log.
func FillDiskAlmost(t *testing.T, dir string) (path string) {
	t.Helper()
	path = FillDisk(t, dir)
	file, err := os.Stat(path)
	require.NoError(t, err)
	require.NoError(t, os.Truncate(path, file.Size()-16<<20))
	return path
}
