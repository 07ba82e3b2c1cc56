package examples_test

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/client/clienttest"
)

// program is an example that runs.
type program struct {
	t   *testing.T
	cmd *exec.Cmd

	mu  sync.Mutex
	out bytes.Buffer
}

func (p *program) Write(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.out.Write(b)
}

func (p *program) output() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.out.String()
}

func start(t *testing.T, name, server string) *program {
	t.Helper()
	binary := filepath.Join(t.TempDir(), name)
	build := exec.CommandContext(t.Context(), "go", "build", "-ldflags=-s -w", "-o", binary, "./"+name)
	build.Env = append(os.Environ(), "CGO_ENABLED=0") // as everything is that was compiled before
	out, err := build.CombinedOutput()
	require.NoError(t, err, "%s", out)
	p := &program{t: t, cmd: exec.CommandContext(context.WithoutCancel(t.Context()), binary)}
	p.cmd.Env = append(os.Environ(), "ROLLCALL_SERVER="+server)
	p.cmd.Stdout, p.cmd.Stderr = p, p
	require.NoError(t, p.cmd.Start())
	t.Cleanup(func() { _ = p.cmd.Process.Kill() })
	return p
}

func (p *program) says(text string) {
	p.t.Helper()
	require.Eventually(p.t, func() bool { return strings.Contains(p.output(), text) }, time.Minute, 5*time.Millisecond, "%s", &p.out)
}

// stop requires a graceful end.
func (p *program) stop() {
	p.t.Helper()
	require.NoError(p.t, p.cmd.Process.Signal(syscall.SIGTERM))
	require.NoError(p.t, p.cmd.Wait(), "%s", &p.out)
}

func TestExamples_Run(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	node := clienttest.Start(t)
	consumer := start(t, "consumer", node.Addr())
	consumer.says("0 instances: 0 added")
	provider := start(t, "provider", node.Addr())
	provider.says("serving at 127.0.0.1:")
	consumer.says("1 instances: 1 added, 0 removed, 0 changed")
	consumer.says("answer: hello")
	node.Restart(t)
	provider.stop()
	consumer.says("0 instances: 0 added, 1 removed, 0 changed")
	consumer.says("request failed: ")
	consumer.stop()
}
