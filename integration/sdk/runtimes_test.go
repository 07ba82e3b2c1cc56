//go:build unix

package sdk

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
	"rollcall/integration/internal/external"
)

// TestRuntimes runs unmodified clients, each in its own runtime and in the last version that
// its directory lists, or at full size in all: against one node that is killed and restarted, and against three, of
// which the first is killed. clients/README.md describes the dialogue between client and
// test.
func TestRuntimes(t *testing.T) {
	t.Parallel()
	folders, err := filepath.Glob("clients/*/versions")
	require.NoError(t, err)
	require.NotEmpty(t, folders)
	for _, file := range folders {
		folder, err := filepath.Abs(filepath.Dir(file))
		require.NoError(t, err)
		versions, err := os.ReadFile(file)
		require.NoError(t, err)
		t.Run(filepath.Base(folder), func(t *testing.T) {
			ParallelWithRuntimes(t)
			selected := strings.Fields(string(versions))
			if !FullSize() { // the fleet runs the older versions
				selected = selected[len(selected)-1:]
			}
			for _, version := range selected {
				t.Run(version, func(t *testing.T) { runRuntime(t, folder, version) })
			}
		})
	}
}

func runRuntime(t *testing.T, folder, version string) {
	t.Helper()
	env := external.InstallClient(t, folder, version)
	for _, mode := range []string{"one", "three"} {
		t.Run(mode, func(t *testing.T) {
			external.RunSteps(t, folder, mode, func(nodes []*Node) []string {
				return append(env, external.ServersVariable(nodes, (*Node).Addr))
			})
		})
	}
}
