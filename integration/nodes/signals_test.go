package nodes

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

func TestSIGHUP_FromStartToShutdown_EndsNothing(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	audit, pipe := filepath.Join(dir, "audit.log"), filepath.Join(dir, "settings.yaml")
	require.NoError(t, syscall.Mkfifo(pipe, 0o600))
	n, err := NewNode(WithDataDir(filepath.Join(dir, "data")), WithArgs("--config", pipe))
	require.NoError(t, err)
	require.NoError(t, n.Launch())
	t.Cleanup(n.Close)
	awaitReloads := func(count int) {
		require.Eventually(t, func() bool {
			return strings.Count(n.Logs(), "other settings are read only at the start") == count
		}, ReadyTimeout, 10*time.Millisecond)
	}

	var settings *os.File // holds the node at the beginning of its start
	Eventually(t, ReadyTimeout, func() (err error) {
		settings, err = os.OpenFile(pipe, os.O_WRONLY|syscall.O_NONBLOCK, 0)
		return err
	})
	n.Signal(t, syscall.SIGHUP)
	_, err = settings.WriteString("audit-log: " + audit + "\n")
	require.NoError(t, err)
	require.NoError(t, settings.Close())
	require.NoError(t, n.AwaitReady())
	awaitReloads(1)

	require.NoError(t, os.Rename(audit, audit+".1"))
	n.Signal(t, syscall.SIGHUP)
	awaitReloads(2)
	require.FileExists(t, audit)

	n.Signal(t, syscall.SIGTERM)
	require.Eventually(t, func() bool {
		_ = n.Cmd().Process.Signal(syscall.SIGHUP) // fails after the exit
		return !n.Running()
	}, StopTimeout, time.Millisecond)
	require.Zero(t, n.ExitCode(t), n.Logs())
}

func TestClosedPipe_EndsCommandsButNoNode(t *testing.T) {
	t.Parallel()
	path, err := Binary()
	require.NoError(t, err)
	port, err := FreePort()
	require.NoError(t, err)
	reader, closed, err := os.Pipe()
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, closed.Close()) })
	require.NoError(t, reader.Close())
	command := func(args ...string) *exec.Cmd {
		cmd := exec.CommandContext(t.Context(), path, args...)
		cmd.Env = CleanEnv()
		cmd.Stdout = closed
		cmd.Stderr = closed
		cmd.SysProcAttr = ChildAttr()
		return cmd
	}

	n := NodeAt("127.0.0.1", port)
	WithDataDir(t.TempDir())(n)
	node := command("server", "--bind", n.Host, "--port", strconv.Itoa(port), "--data-dir", n.DataDir(), "--audit-log",
		"-")
	require.NoError(t, node.Start())
	require.Eventually(t, n.Ready, ReadyTimeout, 10*time.Millisecond)
	n.RequireTool(t, "switch", "set", "pushCacheMillis", "20000") // writes to the audit log

	var complaint strings.Builder
	list := command("switch", "list", "--server", n.Addr())
	list.Stderr = &complaint
	require.Error(t, list.Run())
	require.Equal(t, syscall.SIGPIPE, list.ProcessState.Sys().(syscall.WaitStatus).Signal())
	require.Empty(t, complaint.String())

	require.NoError(t, node.Process.Signal(syscall.SIGTERM))
	require.NoError(t, node.Wait())
}
