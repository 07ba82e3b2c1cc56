package command

import (
	"bytes"
	"context"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/server"
)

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

func TestServers_FirstIsDown_NextIsUsedWithOneWarning(t *testing.T) {
	live := startServer(t)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) }))
	defer proxy.Close()
	for why, first := range map[string]string{"(refused)": stoppedServer(), "(timeout)": silentServer(t), "502": proxy.URL} {
		s := piped(t, "node", "list", "--server", first+", "+stoppedServer()+","+live)
		require.NoError(t, s.err)
		require.Contains(t, s.out, "ready")
		require.Contains(t, s.errs, why)
		require.Equal(t, 1, strings.Count(s.errs, "\n"), s.errs)
	}
}

func TestServers_NoAnswer_NamesCauseAndNextStep(t *testing.T) {
	a, b := stoppedServer(), stoppedServer()
	require.EqualError(t, piped(t, "node", "list", "--server", a).err,
		"no answer from "+a+" (refused). Is the node up? Name other nodes with --server HOST:PORT,HOST:PORT")
	t.Setenv("ROLLCALL_SERVER", a+","+b)
	require.ErrorContains(t, piped(t, "node", "list").err, b+" (refused). Are the nodes up? The address is from ROLLCALL_SERVER.")
	require.Equal(t, 2, cli.ExitCode(piped(t, "node", "list", "--server", a+",").err))
}

func TestServers_UnansweredWrite_IsNotRepeated(t *testing.T) {
	var writes atomic.Int32
	dying := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			writes.Add(1)
			panic(http.ErrAbortHandler)
		}
	})
	a, b := httptest.NewServer(dying), httptest.NewServer(dying)
	defer a.Close()
	defer b.Close()
	require.Error(t, piped(t, "node", "remove", "n3", "--server", a.URL+","+b.URL).err)
	require.EqualValues(t, 1, writes.Load())
}

func TestServers_CommandForOneNode_NeverFailsOver(t *testing.T) {
	other := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { t.Error("called", r.URL) }))
	defer other.Close()
	t.Setenv("ROLLCALL_SERVER", stoppedServer()+","+other.URL)
	for line, code := range map[string]int{"node drain": 2, "node undrain": 2, "node leave": 2, "node state": 1, "healthcheck": 1, "snapshot save - --stale": 1} {
		require.Equal(t, code, cli.ExitCode(piped(t, strings.Fields(line)...).err), line)
	}
}

func TestServers_DataFolder_LeadsToItsNode(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	cfg := server.DefaultConfig()
	cfg.DataDir, cfg.Bind, cfg.Port = t.TempDir(), "127.0.0.1", 0
	if l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.2:0"); err == nil { // macOS has one loopback address
		cfg.Bind = "127.0.0.2"
		require.NoError(t, l.Close())
	}
	n, err := server.New(cfg, "test", slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, n.Close()) })
	require.NoError(t, n.Start())
	require.Eventually(t, func() bool { return n.Ready() == nil }, 20*time.Second, 5*time.Millisecond)
	require.Equal(t, n.HTTPAddr(), server.OperatorAddress(cfg.DataDir))
	require.NoError(t, piped(t, "context", "add", "far", "--server", stoppedServer()).err)
	require.NoError(t, piped(t, "user", "list", "--data-dir", cfg.DataDir).err)
}
