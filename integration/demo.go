package integration

import (
	"context"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// DemoTimeout is the timeout for any step of the demo.
const DemoTimeout = 3 * time.Minute

// Demo is a running `rollcall demo`, as its visitor sees it.
type Demo struct {
	// Home is the visitor's home, working and temporary directory. It is empty before the start.
	Home string
	// Suggestions has the command lines of each numbered suggestion.
	Suggestions [][]string
	ConsoleLink string

	env    []string
	cmd    *exec.Cmd
	output LogBuffer
	exited chan struct{}
}

// StartDemo returns when the demo has printed its suggestions. The visitor has the variables of env, as NAME=VALUE.
func StartDemo(tb testing.TB, env ...string) *Demo {
	tb.Helper()
	reserve(tb, 5) // three nodes, and the shop
	path, err := Binary()
	require.NoError(tb, err)
	d := &Demo{Home: tb.TempDir(), exited: make(chan struct{})}
	d.env = append([]string{"PATH=" + os.Getenv("PATH"), "HOME=" + d.Home, "TMPDIR=" + d.Home}, env...)
	d.cmd = exec.CommandContext(context.Background(), path, "demo")
	d.cmd.Env = d.env
	d.cmd.Dir = d.Home
	d.cmd.Stdout = &d.output
	d.cmd.Stderr = &d.output
	d.cmd.SysProcAttr = ChildAttr()
	require.NoError(tb, d.cmd.Start())
	go func() {
		_ = d.cmd.Wait() // ProcessState has the result
		close(d.exited)
	}()
	tb.Cleanup(func() {
		d.Stop(tb, os.Interrupt)
		if tb.Failed() {
			tb.Log(d.output.Tail())
		}
	})
	ready := d.Await(tb, 0, `(?s)Console: (\S+)(.*)\nCtrl-C`)
	d.ConsoleLink = ready[1]
	for _, suggestion := range regexp.MustCompile(`(?m)^\d\. .*\n((?:   .*\n)+)`).FindAllStringSubmatch(ready[2], -1) {
		d.Suggestions = append(d.Suggestions, strings.Split(strings.TrimSpace(suggestion[1]), "\n   "))
	}
	return d
}

// Output returns all that the demo has printed.
func (d *Demo) Output() string { return d.output.String() }

// Await waits for a pattern in the output from an offset on, and returns its submatches.
func (d *Demo) Await(tb testing.TB, offset int, pattern string) []string {
	tb.Helper()
	wanted := regexp.MustCompile(pattern)
	deadline := time.After(DemoTimeout)
	for {
		if match := wanted.FindStringSubmatch(d.Output()[offset:]); match != nil {
			return match
		}
		select {
		case <-d.exited:
			require.FailNow(tb, "the demo has exited", "before it printed %s", pattern)
		case <-deadline:
			require.FailNow(tb, "timeout", "the demo has not printed %s", pattern)
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// Paste runs a command line in the visitor's shell, and returns both its streams.
func (d *Demo) Paste(tb testing.TB, line string) (output string, err error) {
	tb.Helper()
	shell := exec.CommandContext(tb.Context(), "sh", "-c", line)
	shell.Env, shell.Dir = d.env, d.Home
	out, err := shell.CombinedOutput()
	return string(out), err
}

// RequirePaste is Paste for a command that must succeed.
func (d *Demo) RequirePaste(tb testing.TB, line string) string {
	tb.Helper()
	output, err := d.Paste(tb, line)
	require.NoError(tb, err, "%s\n%s", line, output)
	return output
}

// Stop sends a signal to the demo, unless it has exited, and returns its exit code.
func (d *Demo) Stop(tb testing.TB, signal os.Signal) int {
	tb.Helper()
	_ = d.cmd.Process.Signal(signal)
	select {
	case <-d.exited:
	case <-time.After(DemoTimeout):
		_ = d.cmd.Process.Kill()
		require.FailNow(tb, "the demo has not exited", "after %v", signal)
	}
	return d.cmd.ProcessState.ExitCode()
}
