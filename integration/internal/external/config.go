package external

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

// ConfigProgram is the installed program config of a folder under clients; see clients/README.md.
type ConfigProgram struct {
	Path string
	Env  []string
}

// InstallConfigProgram installs a version of a client, as [InstallClient] does.
func InstallConfigProgram(t *testing.T, client, version string) ConfigProgram {
	t.Helper()
	folder, err := filepath.Abs(filepath.Join("clients", client))
	require.NoError(t, err)
	return ConfigProgram{filepath.Join(folder, "config"), InstallClient(t, folder, version)}
}

// ConfigProcess is a running configProgram.
type ConfigProcess struct {
	Commands         io.Writer
	Results, Changes chan string
	Kill             func()
}

// Start runs the program until the test ends. The SDK keeps its snapshots in home.
func (p ConfigProgram) Start(t *testing.T, c *integration.Cluster, home string, env ...string) *ConfigProcess {
	t.Helper()
	var servers []string
	for _, n := range c.Nodes {
		servers = append(servers, n.Addr())
	}
	ctx, cancel := context.WithCancel(t.Context())
	t.Cleanup(cancel)
	cmd := Command(ctx, p.Path,
		slices.Concat(p.Env, []string{"HOME=" + home, "SERVERS=" + strings.Join(servers, ",")}, env))
	var log integration.LogBuffer
	cmd.Dir, cmd.Stderr = home, &log
	in, err := cmd.StdinPipe()
	require.NoError(t, err)
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	process := &ConfigProcess{in, make(chan string, 1), make(chan string, 1000), sync.OnceFunc(func() {
		cancel()
		_ = cmd.Wait() // reports the signal
	})}
	go func() {
		defer close(process.Results)
		defer close(process.Changes)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			switch word, value, _ := strings.Cut(lines.Text(), " "); word {
			case "result":
				process.Results <- value
			case "changed":
				process.Changes <- value
			}
		}
	}()
	t.Cleanup(func() {
		if process.Kill(); t.Failed() {
			t.Logf("output of the client:\n%s", log.Tail())
		}
	})
	return process
}

// NextLine returns the next line of a process, and fails after a timeout.
func NextLine(t *testing.T, lines <-chan string) string {
	t.Helper()
	select {
	case line, ok := <-lines:
		require.True(t, ok, "the client has exited")
		return line
	case <-time.After(2 * time.Minute):
		require.FailNow(t, "the client has printed nothing")
		return ""
	}
}

// Result sends a command once, and returns its result.
func (p *ConfigProcess) Result(t *testing.T, command string) string {
	t.Helper()
	_, err := fmt.Fprintln(p.Commands, command)
	require.NoError(t, err)
	return NextLine(t, p.Results)
}

// Do repeats a command until it has the result: an SDK fails while it changes the node.
func (p *ConfigProcess) Do(t *testing.T, command, want string) {
	t.Helper()
	integration.Eventually(t, time.Minute, func() error {
		if got := p.Result(t, command); got != want {
			t.Logf("%s: got %q, want %q", command, got, want)
			integration.Pause(t, time.Second)
			return fmt.Errorf("%s failed", command)
		}
		return nil
	})
}

// Notified requires that the next call of the listener has the content, and returns how long it waited.
func (p *ConfigProcess) Notified(t *testing.T, want string) time.Duration {
	t.Helper()
	began := time.Now()
	require.Equal(t, want, NextLine(t, p.Changes))
	return time.Since(began).Round(time.Millisecond)
}

// RequireEvents requires the next events of the watchers, in any order.
func (p *ConfigProcess) RequireEvents(t *testing.T, want ...string) {
	t.Helper()
	var got []string
	for range want {
		got = append(got, NextLine(t, p.Changes))
	}
	require.ElementsMatch(t, want, got)
}
