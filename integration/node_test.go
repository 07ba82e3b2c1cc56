package integration

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLaunch_RefusesANodeThatWouldProbeOtherMachines(t *testing.T) {
	t.Parallel()
	for _, args := range [][]string{{"--bind", "0.0.0.0"}, {"--bind=::"}} {
		n, err := NewNode(WithDataDir(t.TempDir()+"/data"), WithArgs(args...))
		require.NoError(t, err)
		t.Cleanup(n.Close)
		require.ErrorContains(t, n.Launch(), "would probe other machines")
	}
}
