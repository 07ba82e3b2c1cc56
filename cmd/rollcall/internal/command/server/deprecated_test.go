package server_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
)

const gossipKey = "AAECAwQFBgcICQoLDA0ODw=="

func TestDeprecatedSettings_WarnAndAreNotListed(t *testing.T) {
	t.Parallel()
	sh := clitest.New(t)
	help, defaults := sh.OK("server", "--help"), sh.OK("config", "defaults")
	for _, c := range []struct{ flag, env, key, value, successor string }{
		{"gossip-key", "ROLLCALL_GOSSIP_KEY", "gossip-key:", gossipKey, "--secret-file"},
		{"grace-silent", "ROLLCALL_GRACE_SILENT", "grace-silent:", "3m", "--grace"},
		{"push-quiet", "ROLLCALL_PUSH_QUIET", "push:\n  quiet:", "100ms", "--push-cpu"},
		{"push-max", "ROLLCALL_PUSH_MAX", "push:\n  max:", "1s", "--push-cpu"},
	} {
		t.Run(c.flag, func(t *testing.T) {
			sh := sh.For(t)
			warns := func(args ...string) {
				r := sh.Run(append([]string{"config", "validate"}, args...)...)
				require.Equal(t, "ok\n", r.Out)
				require.Regexp(t, "^warning: --"+c.flag+" .* is deprecated, use "+c.successor+": .*\n$", r.Notes)
				require.NotContains(t, r.Notes, gossipKey)
			}
			file := filepath.Join(t.TempDir(), "rollcall.yaml")
			require.NoError(t, os.WriteFile(file, []byte(c.key+" "+c.value), 0o600))
			warns("--config", file)
			warns("--"+c.flag, c.value)
			sh = sh.With(c.env, c.value)
			warns()
			require.NotContains(t, help, c.flag)
			require.NotContains(t, defaults, c.env)
		})
	}
	require.Equal(t, clitest.Result{Out: "ok\n"}, sh.Run("config", "validate"))
	sh.Expect("config validate --push-max 1s --bootstrap-expect 0", 0, "runs a standalone node")
}

// With the command lines of the first release, the first node creates a cluster that a node joins
// only with the key.
func TestServer_GossipKeyStartsAClosedCluster(t *testing.T) {
	t.Parallel()
	network := fmt.Sprintf("127.%d.%d.", 1+rand.IntN(250), rand.IntN(250))
	sh := clitest.New(t)
	start := func(n, more string) *clitest.Process {
		flags := "--node n" + n + " --bind " + network + n + " --join " + network + "1:7847 --log-level error " + more
		return sh.Start(append([]string{"server", "--data-dir", t.TempDir()}, strings.Fields(flags)...)...)
	}
	nodes := []*clitest.Process{
		start("1", "--gossip-key "+gossipKey), start("3", "--bootstrap-expect 0"), start("2", "--bootstrap-expect 0 --gossip-key "+gossipKey),
	}
	clitest.Eventually(t, func() bool { return sh.Run("service", "list", "--consistent", "--server", network+"2:8848").Err == nil })
	require.NotContains(t, sh.Expect("node list --server "+network+"1:8848", 0, "n2"), "n3")
	for _, n := range nodes {
		require.NoError(t, n.Stop().Err)
	}
}
