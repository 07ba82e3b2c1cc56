package command

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/client/clienttest"
)

const gossipKey = "AAECAwQFBgcICQoLDA0ODw=="

func TestDeprecatedSettings_WarnAndAreNotListed(t *testing.T) {
	help, _ := runWarned(t, "server", "--help")
	defaults, _ := runWarned(t, "config", "defaults")
	for _, c := range []struct{ flag, env, key, value, successor string }{
		{"gossip-key", "ROLLCALL_GOSSIP_KEY", "gossip-key:", gossipKey, "--secret-file"},
		{"grace-silent", "ROLLCALL_GRACE_SILENT", "grace-silent:", "3m", "--grace"},
		{"push-quiet", "ROLLCALL_PUSH_QUIET", "push:\n  quiet:", "100ms", "--push-cpu"},
		{"push-max", "ROLLCALL_PUSH_MAX", "push:\n  max:", "1s", "--push-cpu"},
	} {
		t.Run(c.flag, func(t *testing.T) {
			warns := func(args ...string) {
				out, warnings := runWarned(t, append([]string{"config", "validate"}, args...)...)
				require.Equal(t, "ok\n", out)
				require.Regexp(t, "^warning: --"+c.flag+" .* is deprecated, use "+c.successor+": .*\n$", warnings)
				require.NotContains(t, warnings, gossipKey)
			}
			file := filepath.Join(t.TempDir(), "rollcall.yaml")
			require.NoError(t, os.WriteFile(file, []byte(c.key+" "+c.value), 0o600))
			warns("--config", file)
			warns("--"+c.flag, c.value)
			t.Setenv(c.env, c.value)
			warns()
			require.NotContains(t, help, c.flag)
			require.NotContains(t, defaults, c.env)
		})
	}
	_, warnings := runWarned(t, "config", "validate")
	require.Empty(t, warnings)
	_, warnings = runWarned(t, "config", "validate", "--push-max", "1s", "--bootstrap-expect", "0")
	require.Contains(t, warnings, "runs a standalone node")
}

// With the command lines of the first release, the first node creates a cluster that a node joins
// only with the key.
func TestServer_GossipKeyStartsAClosedCluster(t *testing.T) {
	network := fmt.Sprintf("127.%d.%d.", 1+rand.IntN(250), rand.IntN(250))
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	start := func(n string, more ...string) {
		root := newRoot()
		root.SetArgs(append([]string{
			"server", "--node", "n" + n, "--bind", network + n, "--data-dir", t.TempDir(), "--join", network + "1:7847", "--log-level", "error",
		}, more...))
		wg.Go(func() {
			if err := root.ExecuteContext(ctx); err != nil {
				t.Errorf("node %s: %v", n, err)
			}
		})
	}
	start("1", "--gossip-key", gossipKey)
	start("3", "--bootstrap-expect", "0")
	start("2", "--bootstrap-expect", "0", "--gossip-key", gossipKey)
	t.Cleanup(func() { cancel(); wg.Wait() })
	require.Eventually(t, func() bool {
		_, err := run(t, "service", "list", "--consistent", "--server", network+"2:8848")
		return err == nil
	}, time.Minute, 50*time.Millisecond)
	nodes, err := run(t, "node", "list", "--server", network+"1:8848")
	require.NoError(t, err)
	require.Contains(t, nodes, "n2")
	require.NotContains(t, nodes, "n3")
}

// With --ephemeral the command removes only an instance of that kind.
func TestInstance_DeregisterWithEphemeral(t *testing.T) {
	address := clienttest.Start(t).Addr()
	tool := func(command, kind string) (listed, warnings string) {
		_, warnings = runWarned(t, "instance", command, "db", "--ip", "127.0.0.1", "--port", "1", "--server", address, "--ephemeral="+kind)
		listed, _ = runWarned(t, "instance", "list", "db", "--server", address)
		return listed, warnings
	}
	_, warnings := tool("register", "false")
	require.Empty(t, warnings)
	_, err := run(t, "instance", "deregister", "db", "--ip", "127.0.0.1", "--port", "1", "--server", address, "--ephemeral=true")
	require.ErrorContains(t, err, "has ephemeral=false and stays")
	listed, warnings := tool("deregister", "false")
	require.NotContains(t, listed, "127.0.0.1:1")
	require.Contains(t, warnings, "--ephemeral is deprecated")
	_, err = run(t, "instance", "deregister", "db", "--ip", "127.0.0.1", "--port", "1", "--server", address, "--ephemeral=false")
	require.ErrorContains(t, err, "instance not found")
	help, _ := runWarned(t, "instance", "deregister", "--help")
	require.NotContains(t, help, "--ephemeral")
}
