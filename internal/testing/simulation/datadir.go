package simulation

import (
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

const (
	memoryDir      = "/dev/shm"
	minMemoryBytes = 2 << 30 // a container has only 64 MB there, which nodes would report as a full disk
)

// dataDir returns the temporary directory of a simulation, in memory if there is room. A sync takes no simulated time,
// so the nodes make thousands of them, and on a disk they take most of the real time.
func dataDir(t *testing.T) string {
	t.Helper()
	var space syscall.Statfs_t
	err := syscall.Statfs(memoryDir, &space)
	if err != nil || float64(space.Bavail)*float64(space.Bsize) < minMemoryBytes {
		return t.TempDir()
	}
	dir, err := os.MkdirTemp(memoryDir, "rollcall-") //nolint:usetesting // t.TempDir has no choice of the parent
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, os.RemoveAll(dir)) })
	return dir
}
