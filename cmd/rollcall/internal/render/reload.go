package render

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"sync"
	"time"
)

const (
	reloadTimeout = 30 * time.Second
	// outputDelay ends the wait for the output of a command that leaves a daemon behind.
	outputDelay = 100 * time.Millisecond
	maxOutput   = 8 << 10
)

// runCommand runs a reload command in the shell. The end of ctx does not interrupt it.
func runCommand(ctx context.Context, command string, environment []string) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), reloadTimeout)
	defer cancel()
	output, sink, err := collectOutput()
	if err != nil {
		return err
	}
	cmd := shell(ctx, command)
	cmd.Env, cmd.Stdout, cmd.Stderr = environment, sink, sink
	err = cmd.Run()
	_ = sink.Close() // nothing was written through it
	if err == nil {
		return nil
	}
	select {
	case <-output.ended:
	case <-time.After(outputDelay):
	}
	if ctx.Err() != nil {
		return fmt.Errorf("the reload command was killed after %v%s", reloadTimeout, output)
	}
	return fmt.Errorf("the reload command failed (%w)%s", err, output)
}

// tail keeps the end of an output.
type tail struct {
	ended chan struct{}

	mu   sync.Mutex
	kept []byte
}

// collectOutput returns a pipe that is read until its last writer has closed it. Package exec would close it when the
// command ends, and a daemon that the command has started would die of SIGPIPE.
func collectOutput() (_ *tail, sink *os.File, _ error) {
	source, sink, err := os.Pipe()
	if err != nil {
		return nil, nil, err
	}
	t := &tail{ended: make(chan struct{})}
	go func() {
		defer close(t.ended)
		_, _ = io.Copy(t, source) // an error only shortens the output
		_ = source.Close()
	}()
	return t, sink, nil
}

func (t *tail) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.kept = append(t.kept, p...)
	t.kept = t.kept[max(0, len(t.kept)-maxOutput):]
	return len(p), nil
}

// String returns the output as indented lines at the end of a message.
func (t *tail) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	text := bytes.TrimSpace(t.kept)
	if len(text) == 0 {
		return ""
	}
	return ":\n  " + string(bytes.ReplaceAll(text, []byte("\n"), []byte("\n  ")))
}
