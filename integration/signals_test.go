package integration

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
)

func TestSIGHUP_FromStartToShutdown_EndsNothing(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	audit, pipe := filepath.Join(dir, "audit.log"), filepath.Join(dir, "settings.yaml")
	require.NoError(t, syscall.Mkfifo(pipe, 0o600))
	n, err := NewNode(WithDataDir(filepath.Join(dir, "data")), WithArgs("--config", pipe))
	require.NoError(t, err)
	exited, err := n.launch()
	require.NoError(t, err)
	t.Cleanup(n.Close)
	awaitReloads := func(count int) {
		require.Eventually(t, func() bool {
			return strings.Count(n.Logs(), "other settings are read only at the start") == count
		}, readyTimeout, 10*time.Millisecond)
	}

	var settings *os.File // holds the node at the beginning of its start
	eventually(t, readyTimeout, func() (err error) {
		settings, err = os.OpenFile(pipe, os.O_WRONLY|syscall.O_NONBLOCK, 0)
		return err
	})
	n.signal(t, syscall.SIGHUP)
	_, err = settings.WriteString("audit-log: " + audit + "\n")
	require.NoError(t, err)
	require.NoError(t, settings.Close())
	require.NoError(t, n.waitReady(exited))
	awaitReloads(1)

	require.NoError(t, os.Rename(audit, audit+".1"))
	n.signal(t, syscall.SIGHUP)
	awaitReloads(2)
	require.FileExists(t, audit)

	p, err := n.process()
	require.NoError(t, err)
	n.signal(t, syscall.SIGTERM)
	require.Eventually(t, func() bool {
		_ = p.cmd.Process.Signal(syscall.SIGHUP) // fails after the exit
		return !n.Running()
	}, stopTimeout, time.Millisecond)
	require.Zero(t, n.ExitCode(t), n.Logs())
}

func TestClosedPipe_EndsCommandsButNoNode(t *testing.T) {
	t.Parallel()
	path, err := binary.get()
	require.NoError(t, err)
	port, err := freePort()
	require.NoError(t, err)
	reader, closed, err := os.Pipe()
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, closed.Close()) })
	require.NoError(t, reader.Close())
	command := func(args ...string) *exec.Cmd {
		cmd := exec.CommandContext(t.Context(), path, args...)
		cmd.Env, cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = cleanEnv(), closed, closed, childAttr()
		return cmd
	}

	n := NodeAt("127.0.0.1", port)
	n.dataDir = t.TempDir()
	node := command("server", "--bind", n.host, "--port", strconv.Itoa(port), "--data-dir", n.dataDir, "--audit-log", "-")
	require.NoError(t, node.Start())
	require.Eventually(t, n.Ready, readyTimeout, 10*time.Millisecond)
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
