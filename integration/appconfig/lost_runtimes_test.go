//go:build linux && !race

package appconfig

import (
	"bytes"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
	"rollcall/integration/internal/external"
)

// hasCopy reports whether a file below a directory has exactly some content.
func hasCopy(t *testing.T, dir, content string) (found bool) {
	t.Helper()
	require.NoError(t, filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		text, _ := os.ReadFile(path) // a directory has no content
		found = found || bytes.Equal(text, []byte(content))
		return err
	}))
	return found
}

// An SDK without a cache starts on an empty node. After the loss of the disk, one with a cache keeps it, and
// an application that starts from that copy gets it.
func TestRuntimes_AppConfigLostDisk(t *testing.T) {
	ParallelWithRuntimes(t)
	const content = "pool-of-ten"
	for _, name := range []string{"java-1.4.7", "java-2.5.1", "java-3.2.1", "go-v2-2.3.2", "python-2.0.11", "python-3.2.0", "node-2.6.3"} {
		t.Run(name, func(t *testing.T) {
			last := strings.LastIndex(name, "-")
			program := external.InstallConfigProgram(t, name[:last], name[last+1:])
			n := StartNode(t)
			home := t.TempDir()
			c := &Cluster{Nodes: []*Node{n}}
			status := func() int {
				return n.Do(t, http.MethodGet, "/nacos/v1/cs/configs", Params{"dataId": "other", "group": "DEFAULT_GROUP"}).Status
			}
			running := program.Start(t, c, home)
			running.Do(t, "get", "")
			c.AwaitConfigListeners(t, 1)
			require.Equal(t, http.StatusNotFound, status(), "a listener without a cached configuration is no evidence")

			PublishConfig(t, n, "app.yaml", content)
			for external.NextLine(t, running.Changes) != content { // Node first calls a new listener with what it has
			}
			running.Do(t, "get", content)
			require.True(t, hasCopy(t, home, content))
			n.Kill(t)
			require.NoError(t, os.RemoveAll(n.DataDir()))
			require.NoError(t, n.Start())
			Eventually(t, 2*time.Minute, func() error {
				if got := status(); got != http.StatusServiceUnavailable {
					return fmt.Errorf("the status is %d", got)
				}
				return nil
			})
			out, _, _ := n.Tool(t, "status", "-o", "name")
			require.Contains(t, out, "configurations-lost")
			require.Empty(t, running.Changes)
			running.Kill()

			restarted := program.Start(t, c, home)
			_, err := fmt.Fprintln(restarted.Commands, "get")
			require.NoError(t, err)
			require.Contains(t, external.NextLine(t, restarted.Results), content) // Python 3.2.0 returns it in a pair
			require.True(t, hasCopy(t, home, content))

			PublishConfig(t, n, "app.yaml", "new")
			restarted.Do(t, "get", "new")
			require.Equal(t, http.StatusNotFound, status())
		})
	}
}
