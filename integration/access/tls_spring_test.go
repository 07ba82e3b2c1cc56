//go:build linux && !race

package access

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
	"rollcall/integration/internal/external"
)

// balancer is a TCP load balancer before both ports of some nodes.
type balancer struct {
	address            string // with a DNS name
	overHTTP, overGRPC tlsCounter
}

const balancerName = "rollcall.test"

func startBalancer(t *testing.T, nodes ...*Node) *balancer {
	t.Helper()
	port, err := FreePort()
	require.NoError(t, err)
	var http, grpc []string
	for _, n := range nodes {
		http, grpc = append(http, n.Addr()), append(grpc, n.GRPCAddr())
	}
	b, front := &balancer{address: fmt.Sprint(balancerName, ":", port)}, NodeAt("127.0.0.1", port)
	b.overHTTP.forward(t, front.Addr(), http...)
	b.overGRPC.forward(t, front.GRPCAddr(), grpc...)
	return b
}

func (b *balancer) requireOnlyTLS(t *testing.T) {
	t.Helper()
	t.Logf("connections: HTTP %v; gRPC %v", &b.overHTTP, &b.overGRPC)
	for _, counter := range []*tlsCounter{&b.overHTTP, &b.overGRPC} {
		require.Positive(t, counter.encrypted.Load())
		require.Zero(t, counter.plain.Load())
	}
}

// springTLS returns the environment of a JVM that trusts the cluster of n and resolves balancerName.
func springTLS(t *testing.T, n *Node) string {
	t.Helper()
	dir := t.TempDir()
	authority, hosts := filepath.Join(dir, "ca.pem"), filepath.Join(dir, "hosts")
	machine, err := os.Hostname()
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(authority, []byte(n.RequireTool(t, "ca")), 0o600))
	require.NoError(t, os.WriteFile(hosts, fmt.Appendln(nil, "127.0.0.1 localhost", machine, balancerName), 0o600))
	return javaTLS(t, authority)[0] + " -Djdk.net.hosts.file=" + hosts
}

// TestRuntimes_SpringOverTLS runs the Spring recipe of docs/start/connect.md, and the two lists of addresses that it warns of.
func TestRuntimes_SpringOverTLS(t *testing.T) {
	ParallelWithRuntimes(t)
	program := external.InstallConfigProgram(t, "spring", "2023.0.3.4")

	t.Run("calls between services", func(t *testing.T) {
		var b *balancer
		external.RunSteps(t, filepath.Dir(program.Path), "three", func(nodes []*Node) []string {
			b = startBalancer(t, nodes...)
			return slices.Concat(program.Env, []string{springTLS(t, nodes[0]), "SERVERS=https://" + b.address})
		})
		b.requireOnlyTLS(t)
	})

	c := StartCluster(t, 3)
	token := c.Nodes[0].AddApplication(t, "shop", "writer")
	PublishConfig(t, c.Nodes[0], "app.yaml", "greeting: hello")
	for _, n := range c.Nodes {
		n.AwaitStatus(t, 200, Params{"username": "shop", "password": token})
	}
	env := []string{springTLS(t, c.Nodes[0]), "SPRING_CLOUD_NACOS_USERNAME=shop", "SPRING_CLOUD_NACOS_PASSWORD=" + token}
	start := func(t *testing.T, servers string) *external.ConfigProcess {
		return program.Start(t, c, t.TempDir(), append(env, "SERVERS="+servers)...)
	}

	t.Run("one name", func(t *testing.T) {
		b := startBalancer(t, c.Nodes...)
		app := start(t, "https://"+b.address)
		app.Do(t, "get", "hello")
		c.AwaitConfigListeners(t, 1).Kill(t)
		PublishConfig(t, c.AwaitLeader(t), "app.yaml", "greeting: welcome")
		app.Notified(t, "welcome")
		app.Kill()
		start(t, "https://"+b.address).Do(t, "get", "welcome")
		b.requireOnlyTLS(t)
	})

	t.Run("https on each address", func(t *testing.T) {
		address := "https://" + startBalancer(t, c.Nodes...).address
		ctx, cancel := context.WithTimeout(t.Context(), external.RuntimeTime)
		defer cancel()
		cmd := external.Command(ctx, program.Path,
			slices.Concat(program.Env, env, []string{"HOME=" + t.TempDir(), "SERVERS=" + address + "," + address}))
		out, err := cmd.CombinedOutput()
		require.Error(t, err)
		require.Contains(t, string(out), "illegal dataId")
	})

	t.Run("https on the first address, which is down", func(t *testing.T) {
		down, err := FreePort()
		require.NoError(t, err)
		second := startBalancer(t, c.Nodes...)
		start(t, fmt.Sprint("https://", balancerName, ":", down, ",", second.address))
		Eventually(t, 2*time.Minute, func() error {
			if second.overHTTP.plain.Load() == 0 {
				return fmt.Errorf("no login in plain text: %v", &second.overHTTP)
			}
			return nil
		})
	})
}
