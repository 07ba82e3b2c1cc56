//go:build unix

package integration

import (
	"context"
	"os/exec"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPortFree_LeavesThePortFreeWhileProcessesStart(t *testing.T) {
	port, err := FreePort()
	require.NoError(t, err)
	// Before its first process, Go clones once without the fork lock, to learn whether the kernel has pidfd.
	require.NoError(t, exec.CommandContext(t.Context(), "true").Run())
	var starts sync.WaitGroup
	defer starts.Wait()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	starts.Go(func() {
		for range 200 {
			_ = exec.CommandContext(ctx, "true").Run()
		}
		stop()
	})
	for ctx.Err() == nil {
		require.True(t, portFree(port))
	}
}

func TestMainPort_NodesShareNoPort(t *testing.T) {
	t.Parallel()
	used := make(map[int]bool)
	for n := range bands * nodesPerBand {
		for _, port := range append(portsOf(mainPort(n)), mainPort(n)+1) {
			require.False(t, used[port], port)
			require.Less(t, port, 32768)
			used[port] = true
		}
	}
}
