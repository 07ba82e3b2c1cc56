package gate

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

const (
	module   = "rollcall"
	listFile = "testdata/interfaces.txt"
	goFolder = "testdata/go"
	heading  = "# What " + integration.LastRelease + " offers. Written by make gate-lists.\n"
)

// only skips a test unless a target of the Makefile runs it: it starts processes.
func only(t *testing.T, target string) {
	t.Helper()
	if os.Getenv("ROLLCALL_TEST_GATE") != target {
		t.Skip("SKIP: make " + target + " runs this test")
	}
}

func TestGate(t *testing.T) {
	only(t, "gate")
	list, err := os.ReadFile(listFile)
	require.NoError(t, err)
	require.True(t, strings.HasPrefix(string(list), heading), "the lists are not those of %s: run make gate-lists", integration.LastRelease)
	want, api := readEntries(t, listFile), readDeclarations(t)
	const source = "../.."
	b := newBuild(t, source, os.Getenv("ROLLCALL_BINARY"), module)

	t.Run("the Go API is kept", func(t *testing.T) { requireKept(t, b.types.incompatible(t, api)) })

	t.Run("commands, settings, routes, fields and metrics are kept", func(t *testing.T) {
		startCluster(t, b.program, source, b.seen).observe(t, b.seen, func() bool {
			return !slices.ContainsFunc(want.sorted(), func(entry string) bool {
				return (strings.HasPrefix(entry, "json ") || strings.HasPrefix(entry, "metric ")) && !b.seen[entry]
			})
		})
		requireKept(t, b.missing(t, want))
	})

	// To the gate, a longer list is the same as a tree that has lost something.
	t.Run("a removal of each kind is named", func(t *testing.T) {
		removed := []string{
			"command node gone",
			"command gone",
			"encodes rollcall/server/wire.NodeState .gone",
			"flag instance list --gone",
			"flag server --gone=1",
			"flag server --port", // it was a switch
			"json GET /rollcall/v1/nodes .nodes[].gone string",
			"json rollcall node list [].name number", // it had another type
			"key gone=1",
			"key push.gone=1",
			"metric rollcall_gone_total counter",
			"route GET /rollcall/v1/gone",
			"route PATCH /rollcall/v1/nodes",
			"variable ROLLCALL_GONE",
			"variable ROLLCALL_GONE=1",
		}
		longer := entries{"command bench-limit": true, "flag server --port=1": true} // kept, but not so in the help
		for _, entry := range removed {
			longer.add(entry)
		}
		require.ElementsMatch(t, removed, b.missing(t, longer))

		changes := b.types.incompatible(t, map[string]string{"rollcall/client": api["rollcall/client"] + "func (*Client) Gone()\n"})
		require.Contains(t, changes, "go rollcall/client: (*Client).Gone: removed")
	})
}

func requireKept(t *testing.T, lost []string) {
	t.Helper()
	if len(lost) > 0 {
		t.Fatalf("users of %s lose what follows. Bring it back, if need be as a deprecated alias:\n%s", integration.LastRelease, strings.Join(lost, "\n"))
	}
}

func readDeclarations(t *testing.T) map[string]string {
	t.Helper()
	files, err := os.ReadDir(goFolder)
	require.NoError(t, err)
	require.NotEmpty(t, files)
	out := make(map[string]string)
	for _, f := range files {
		text, err := os.ReadFile(filepath.Join(goFolder, f.Name()))
		require.NoError(t, err)
		out[strings.ReplaceAll(strings.TrimSuffix(f.Name(), ".txt"), ".", "/")] = string(text)
	}
	return out
}
