package command

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/server"

	"rollcall/cmd/rollcall/internal/cli"
)

func processEnv() *cli.Env {
	env := cli.ProcessEnv("test")
	env.PackageConfig, env.Terminals = "", cli.Terminals{}
	return env
}

func newRoot() *cobra.Command { return New(processEnv()) }

// run runs a command line and returns its output.
func run(t *testing.T, args ...string) (string, error) {
	t.Helper()
	var out bytes.Buffer
	root := newRoot()
	root.SetOut(&out)
	root.SetArgs(args)
	err := root.ExecuteContext(t.Context())
	return out.String(), err
}

// startServer starts a standalone node on free ports and returns its address.
func startServer(t *testing.T, edits ...func(*server.Config)) string {
	t.Helper()
	cfg := server.DefaultConfig()
	cfg.DataDir, cfg.Bind, cfg.Port = t.TempDir(), "127.0.0.1", 0
	cfg.Auth = "observe"
	for _, edit := range edits {
		edit(&cfg)
	}
	n, err := server.New(cfg, "test", slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, n.Close()) })
	require.NoError(t, n.Start())
	require.Eventually(t, func() bool { return n.Ready() == nil }, 20*time.Second, 5*time.Millisecond)
	return n.HTTPAddr()
}

// startGuarded starts a node that enforces logins, with the administrator anna. It returns the file with her password.
func startGuarded(t *testing.T) (n *server.Node, dataDir, password string) {
	t.Helper()
	cfg := server.DefaultConfig()
	cfg.DataDir, cfg.Bind, cfg.Port = t.TempDir(), "127.0.0.1", 0
	n, err := server.New(cfg, "test", slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, n.Close()) })
	require.NoError(t, n.Start())
	require.Eventually(t, func() bool { return n.Ready() == nil }, 20*time.Second, 5*time.Millisecond)
	password = filepath.Join(t.TempDir(), "password")
	require.NoError(t, os.WriteFile(password, []byte("\uFEFFcorrect horse battery\r\n"), 0o600))
	_, err = run(t, "user", "add", "anna", "--role", "admin", "--password-file", password, "--data-dir", cfg.DataDir, "--server", "http://"+n.HTTPAddr()+"/")
	require.NoError(t, err)
	return n, cfg.DataDir, password
}

// configFolder returns a folder with pairs of name and content.
func configFolder(t *testing.T, pairs ...string) string {
	t.Helper()
	dir := t.TempDir()
	for pair := range slices.Chunk(pairs, 2) {
		name := filepath.Join(dir, pair[0])
		require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o700))
		require.NoError(t, os.WriteFile(name, []byte(pair[1]), 0o600))
	}
	return dir
}

// mockNode answers with the states that nodes returns, and counts all other calls but GET.
func mockNode(t *testing.T, nodes func() []api.NodeState) (address string, writes *atomic.Int32) {
	t.Helper()
	writes = new(atomic.Int32)
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			writes.Add(1)
		} else if strings.HasSuffix(r.URL.Path, "/nodes") {
			_ = json.NewEncoder(w).Encode(api.Nodes{Nodes: nodes()})
		}
	}))
	t.Cleanup(s.Close)
	return s.Listener.Addr().String(), writes
}

func registerForServiceList(t *testing.T) string {
	t.Helper()
	_, at := startNodeForLines(t)
	for _, line := range []string{"orders --ip 127.0.0.1", "orders --ip 127.0.0.2", "billing --ip 127.0.0.1", "jobs@@mail --ip 127.0.0.2", "cart -n shop --ip 127.0.0.2"} {
		executeLine(t, "instance register --ephemeral=true --port 80 "+line, 0, "")
	}
	return at
}

// runWarned runs a command and returns its standard output and standard error.
func runWarned(t *testing.T, args ...string) (out, warnings string) {
	t.Helper()
	var stdout, stderr bytes.Buffer
	root := newRoot()
	root.SetOut(&stdout)
	root.SetErr(&stderr)
	root.SetArgs(args)
	require.NoError(t, root.ExecuteContext(t.Context()))
	return stdout.String(), stderr.String()
}
