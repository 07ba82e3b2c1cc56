//go:build linux && !race

package sdk

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/client"
	. "rollcall/integration"
	"rollcall/integration/internal/external"
	"rollcall/naming"
)

// Java's SDKs log in, and use services and configurations, at a node that serves only users.
func TestRuntimes_ContextPath(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"1.4.7", "2.5.1"} {
		t.Run(version, func(t *testing.T) {
			ParallelWithRuntimes(t)
			program := external.InstallConfigProgram(t, "java", version)
			for name, path := range map[string]string{"root": "/", "nested": "/a/b"} {
				t.Run(name, func(t *testing.T) {
					n := StartNode(t, WithArgs("--context-path", path, "--anonymous", "none"))
					password := n.AddUser(t, "runtime", "writer")
					n.AwaitStatus(t, 200, Params{"username": "runtime", "password": password})
					n.AwaitStatus(t, 403, Params{})
					env := []string{"CONTEXT_PATH=" + path, "LOGIN_USER=runtime", "LOGIN_PASSWORD=" + password}

					c := &Cluster{Nodes: []*Node{n}}
					p := program.Start(t, c, t.TempDir(), env...)
					for _, content := range []string{"one", "two"} {
						c.AwaitConfigListeners(t, 1)
						p.Do(t, "publish "+content, "true")
						p.Notified(t, content)
						p.Do(t, "get", content)
					}
					p.Kill()

					env = slices.Concat(program.Env, env, []string{"SERVERS=" + n.Addr(), "SERVICE=" + name, "MODE=one"})
					external.Converse(t, filepath.Dir(program.Path), env, "restart", func() {
						KillWithoutJournal(t, n)
						require.NoError(t, n.Start())
					})
				})
			}
		})
	}
}

// Drain ends without DrainWait only if it finds Rollcall's own routes beside the context path.
func TestClient_ContextPath(t *testing.T) {
	t.Parallel()
	for path, written := range map[string]string{"/": "/.", "/a/b": "/a/b"} {
		n := StartNode(t, WithArgs("--context-path", path))
		for name, mode := range map[string]client.Mode{"grpc": client.ModeGRPC, "http": client.ModeHTTP} {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			t.Cleanup(cancel)
			cfg := client.DefaultConfig()
			cfg.Servers, cfg.Mode, cfg.DrainWait = []string{n.Addr() + written}, mode, time.Hour
			cfg.Username, cfg.Password = name, n.AddUser(t, name, "writer")
			c, err := client.New(ctx, cfg)
			require.NoError(t, err)
			t.Cleanup(func() { require.NoError(t, c.Close()) })
			require.NoError(t, c.Register(ctx, naming.ServiceKey{Name: name}, naming.NewInstance("127.0.0.9", 80)))
			require.NoError(t, c.Drain(ctx))
		}
	}
}

func TestServer_WithVariablesOfNacos(t *testing.T) {
	t.Parallel()
	n := StartNode(t, WithEnv("NACOS_SERVERS=127.0.0.1:8848 127.0.0.2:8848", "NACOS_AUTH_TOKEN=hunter2"))
	require.Eventually(t, func() bool { return strings.Contains(n.Logs(), "THIS NODE IS STANDALONE") }, time.Minute, 10*time.Millisecond)
	require.Contains(t, n.Logs(), "NACOS_AUTH_TOKEN has no effect")
	require.NotContains(t, n.Logs(), "hunter2")
}
