package server

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency/peernet"
	"rollcall/internal/system/durable"
	"rollcall/internal/testing/simulation"
)

// The node that is joined has no leader, as when every node has the lines of a cluster.conf.
func TestJoin_PortOfClients_IsNamed(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		const network = "127.0.1."
		secret := filepath.Join(t.TempDir(), "secret")
		require.NoError(t, durable.WriteFile(secret, []byte(peernet.NewSecret())))
		start := func(host int, secretFile, join string) *Node {
			cfg := DefaultConfig()
			cfg.Node, cfg.DataDir, cfg.Bind = fmt.Sprint("n", host), t.TempDir(), fmt.Sprint(network, host)
			cfg.BootstrapExpect, cfg.Join, cfg.SecretFile, cfg.ShutdownTimeout = 3, network+join, secretFile, 200*time.Millisecond
			n, err := newNode(cfg)
			require.NoError(t, err)
			t.Cleanup(func() { require.NoError(t, n.Close()) })
			require.NoError(t, n.Start())
			return n
		}
		start(1, secret, "1:7847")
		for _, n := range []*Node{start(2, secret, "1:8848"), start(3, secret, "1:9848"), start(4, "", "1:8848")} {
			wait(t, func() bool {
				_, body := request(t, n, "GET", "/readyz", nil)
				return strings.Contains(body, "this is the port of clients; use the gossip port of that node, by default "+network+"1:7847")
			})
		}
	})
}
