//go:build unix && !race

package sdk

import (
	"bufio"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
	"rollcall/integration/internal/external"
)

// clockAhead returns an option for a node whose clock is ahead. Only make test-full-size builds a
// server for it; otherwise the node finds in its folder that its clock was ahead in its last
// run.
func clockAhead(t *testing.T, by time.Duration) Option {
	t.Helper()
	if FullSize() {
		program := SkewedBuild(t)
		return func(n *Node) {
			WithProgram(program)(n)
			WithEnv(fmt.Sprintf("%s=%d", SkewEnv, int(by.Seconds())))(n)
		}
	}
	return func(n *Node) {
		// With an empty directory raft, the node would wait for a restore.
		require.NoError(t, os.MkdirAll(filepath.Join(n.DataDir(), "raft", "snapshots"), 0o750))
		require.NoError(t, os.WriteFile(filepath.Join(n.DataDir(), "boot"), fmt.Appendln(nil, 0, by.Milliseconds()), 0o600))
	}
}

// A node dies, and a provider moves to another address. The clock of the node, or those of the
// others, is ahead. Clients of the official SDKs drop a list that is not newer than theirs.
func TestFault_ClientsFollowWhileClocksDiffer(t *testing.T) {
	AloneAtFullSize(t)
	ahead := clockAhead(t, 10*time.Minute)
	for name, wrong := range map[string][]int{"dead node ahead": {0}, "other nodes ahead": {1, 2}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			k := -1
			c := StartCluster(t, 3, func(n *Node) {
				if k++; slices.Contains(wrong, k) {
					ahead(n)
				}
			})
			dying, others := c.Nodes[0], c.Nodes[1:]
			s := NewService(t)
			provider := newSDKV2(t, others[0], "")
			at := func(ip string) sdkInstance { return sdkInstance{service: s.Name, ip: ip, port: 80, weight: 1} }
			require.NoError(t, provider.register(at("10.0.0.1")))
			var clients []*watch
			for range 18 {
				clients = append(clients, requireSubscribed(t, sdkV2{dialSDKV2(t, dying, "", others...)}, s))
			}
			if FullSize() {
				clients = append(clients, pythonWatches(t, 18, c.Nodes, s)...)
			}
			for _, client := range clients {
				client.await(t, Secs(60), Has("10.0.0.1:80"))
			}
			Eventually(t, Secs(60), func() error { // six of each SDK at each node, on average
				dying.Do(t, http.MethodGet, "/nacos/v2/core/loader/smartReloadCluster", Params{"loaderFactor": "0"})
				Pause(t, Secs(1))
				if n := dying.Connections(t); n < len(clients)/3 {
					return fmt.Errorf("the node has %d clients", n)
				}
				return nil
			})
			dying.Kill(t)
			require.NoError(t, provider.deregister(at("10.0.0.1")))
			require.NoError(t, provider.register(at("10.0.0.2")))
			for _, client := range clients {
				client.await(t, Secs(60), Has("10.0.0.2:80"))
			}
		})
	}
}

// pythonWatches starts clients of the newest nacos-sdk-python in one process, which subscribe to
// a service. Where the SDK cannot be installed, the test is skipped.
func pythonWatches(t *testing.T, n int, nodes []*Node, s Service) []*watch {
	t.Helper()
	folder, err := filepath.Abs("clients/python")
	require.NoError(t, err)
	versions, err := os.ReadFile(filepath.Join(folder, "versions"))
	require.NoError(t, err)
	all := strings.Fields(string(versions))
	env := external.InstallClient(t, folder, all[len(all)-1])
	var servers []string
	for _, node := range nodes {
		servers = append(servers, node.Addr())
	}
	cmd := external.Command(t.Context(), filepath.Join(folder, "run"), append(env,
		"PROGRAM=watch.py", "SERVERS="+strings.Join(servers, ","), "SERVICE="+s.Name, fmt.Sprint("CLIENTS=", n), "LOGIN_USER=", "LOGIN_PASSWORD="))
	cmd.Stderr = t.Output()
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	watches := make([]*watch, n)
	for k := range watches {
		watches[k] = &watch{}
	}
	var reader sync.WaitGroup
	reader.Go(func() {
		for lines := bufio.NewScanner(out); lines.Scan(); {
			var k int
			if _, err := fmt.Sscan(lines.Text(), &k); err != nil {
				t.Errorf("a line that is none: %q", lines.Text())
				continue
			}
			watches[k].callback(HostsOf(strings.Fields(lines.Text())[1:]))
		}
	})
	t.Cleanup(func() { // the test's context has ended, and with it the process
		reader.Wait()
		_ = cmd.Wait()
	})
	return watches
}
