package render

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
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
	output := new(tail)
	cmd := shell(ctx, command)
	cmd.Env, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = environment, output, output, outputDelay
	err := cmd.Run()
	switch {
	case err == nil, errors.Is(err, exec.ErrWaitDelay):
		return nil
	case ctx.Err() != nil:
		return fmt.Errorf("the reload command was killed after %v%s", reloadTimeout, output)
	}
	return fmt.Errorf("the reload command failed (%w)%s", err, output)
}

// tail keeps the end of an output.
type tail struct{ kept []byte }

func (t *tail) Write(p []byte) (int, error) {
	t.kept = append(t.kept, p...)
	t.kept = t.kept[max(0, len(t.kept)-maxOutput):]
	return len(p), nil
}

// String returns the output as indented lines at the end of a message.
func (t *tail) String() string {
	text := bytes.TrimSpace(t.kept)
	if len(text) == 0 {
		return ""
	}
	return ":\n  " + string(bytes.ReplaceAll(text, []byte("\n"), []byte("\n  ")))
}
