package command

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"net"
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
	"rollcall/client"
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

// executeLine runs a command line as main does, and requires its exit code and a text in its outputs or error.
func executeLine(t *testing.T, line string, code int, want string) string {
	t.Helper()
	var out bytes.Buffer
	root := newRoot()
	root.SetOut(&out)
	root.SetErr(&out)
	root.SetIn(strings.NewReader("content of " + line + "\n"))
	root.SetArgs(strings.Fields(line))
	err := cli.Execute(t.Context(), root)
	text := out.String()
	if err != nil {
		text += err.Error()
	}
	require.Equal(t, code, cli.ExitCode(err), "%s: %s", line, text)
	require.Contains(t, text, want, line)
	require.NotContains(t, text, "<html", line)
	return text
}

// startNodeForLines starts a node that the commands of the test call, and returns a client of it.
func startNodeForLines(t *testing.T) (*client.Admin, string) {
	t.Helper()
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	at := startServer(t)
	t.Setenv("ROLLCALL_SERVER", at)
	cl, err := client.NewAdmin(at, "", "test")
	require.NoError(t, err)
	return cl, at
}

// cliOutcome is the outcome of a command line.
type cliOutcome struct {
	out, errs string
	err       error
}

// typed runs a command line as the program does, with these streams as terminals and this input.
func typed(t *testing.T, streams cli.Terminals, input string, args ...string) cliOutcome {
	t.Helper()
	var out, errs bytes.Buffer
	env := processEnv()
	env.Terminals = streams
	root := New(env)
	root.SetOut(&out)
	root.SetErr(&errs)
	root.SetIn(strings.NewReader(input))
	root.SetArgs(args)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	err := cli.Execute(ctx, root)
	return cliOutcome{out.String(), errs.String(), err}
}

func piped(t *testing.T, args ...string) cliOutcome {
	t.Helper()
	return typed(t, cli.Terminals{}, "", args...)
}

// exitOf runs a command line and returns its exit code and its error message.
func exitOf(t *testing.T, args ...string) (code int, message string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	root := newRoot()
	root.SetOut(io.Discard)
	root.SetErr(io.Discard)
	root.SetIn(strings.NewReader("text\n"))
	root.SetArgs(append([]string{}, args...))
	err := root.ExecuteContext(ctx)
	if err != nil {
		message = err.Error()
	}
	return cli.ExitCode(err), message
}

// silentServer returns the address of a port that accepts connections and never answers.
func silentServer(t *testing.T) string {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = l.Close() })
	return l.Addr().String()
}

// stoppedServer returns the address of a server that has stopped.
func stoppedServer() string {
	s := httptest.NewServer(http.NotFoundHandler())
	s.Close()
	return s.Listener.Addr().String()
}
