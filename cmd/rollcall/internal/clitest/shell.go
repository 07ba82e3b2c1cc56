// Package clitest runs command lines in tests, through the entry point of the program and against nodes that
// enforce permissions. Each test has its own variables, contexts and logins, so it can call t.Parallel.
package clitest

import (
	"context"
	"encoding/json"
	"maps"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/command"
	"rollcall/cmd/rollcall/internal/input"
	"rollcall/cmd/rollcall/internal/profile"
)

// Deadline bounds each command and each wait. It is generous, because the machine may be busy.
const Deadline = 2 * time.Minute

// Shell runs command lines in one environment. Its methods return changed copies.
type Shell struct {
	// Env is the environment of the commands. Its streams are set for each command, unless a test has set them.
	Env   cli.Env
	t     *testing.T
	input string
}

// New returns a shell without variables, contexts and logins. Its streams are no terminals.
func New(t *testing.T) Shell {
	t.Helper()
	return Shell{t: t, Env: cli.Env{Variables: input.Variables{}, Profiles: profile.StoreIn(t.TempDir()), Version: "test"}}
}

// For returns the shell for a subtest.
func (s Shell) For(t *testing.T) Shell {
	t.Helper()
	s.t = t
	return s
}

// With sets a variable.
func (s Shell) With(name, value string) Shell {
	s.Env.Variables = maps.Clone(s.Env.Variables)
	s.Env.Variables[name] = value
	return s
}

// Input sets the standard input of each command.
func (s Shell) Input(text string) Shell {
	s.input = text
	return s
}

// OnTerminal makes all streams terminals.
func (s Shell) OnTerminal() Shell {
	s.Env.Terminals = cli.Terminals{In: true, Out: true, Err: true}
	return s
}

// Result is the outcome of a command.
type Result struct {
	Out   string
	Notes string // standard error, without the message of Err
	Err   error
	Code  int // the exit code
}

// Run runs a command and returns its result.
func (s Shell) Run(args ...string) Result {
	s.t.Helper()
	return s.Start(args...).Wait()
}

// OK runs a command that must succeed, and returns its standard output.
func (s Shell) OK(args ...string) string {
	s.t.Helper()
	r := s.Run(args...)
	require.NoError(s.t, r.Err, "%q: %s", args, r.Notes)
	return r.Out
}

// AddNamespaces creates namespaces.
func (s Shell) AddNamespaces(ids ...string) {
	s.t.Helper()
	for _, id := range ids {
		s.OK("namespace", "add", id)
	}
}

// Expect runs the words of a line, and requires an exit code and a text. It searches and returns all that a terminal
// would show: standard output, then standard error.
func (s Shell) Expect(line string, code int, want string) string {
	s.t.Helper()
	p := s.Start(strings.Fields(line)...)
	r := p.Wait()
	shown := r.Out + p.Notes()
	require.Equal(s.t, code, r.Code, "%s: %s", line, shown)
	require.Contains(s.t, shown, want, line)
	require.NotContains(s.t, shown, "<html", line)
	return shown
}

// JSON runs the words of a line with -o json, and decodes the output. The command must succeed.
func JSON[T any](s Shell, line string) (v T) {
	s.t.Helper()
	require.NoError(s.t, json.Unmarshal([]byte(s.OK(append(strings.Fields(line), "-o", "json")...)), &v), line)
	return v
}

// Process is a command that runs in the background.
type Process struct {
	out, notes buffer
	cancel     context.CancelFunc
	done       chan struct{}
	result     Result
}

// Start starts a command. It is interrupted at the end of the test.
func (s Shell) Start(args ...string) *Process {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), Deadline)
	p := &Process{cancel: cancel, done: make(chan struct{})}
	env := s.Env
	env.Err = &p.notes
	if env.In == nil {
		env.In = strings.NewReader(s.input)
	}
	if env.Out == nil {
		env.Out = &p.out
	}
	go func() {
		defer close(p.done)
		defer cancel()
		err := command.Execute(ctx, &env, args)
		p.result = Result{Out: p.Out(), Notes: p.Notes(), Err: err}
		p.result.Code = env.Report(err)
	}()
	s.t.Cleanup(func() { p.Stop() })
	return p
}

// Out returns the standard output so far.
func (p *Process) Out() string { return p.out.String() }

// Notes returns the standard error so far.
func (p *Process) Notes() string { return p.notes.String() }

// Wait returns when the command has ended.
func (p *Process) Wait() Result {
	<-p.done
	return p.result
}

// Interrupt is Ctrl-C. It does not wait.
func (p *Process) Interrupt() { p.cancel() }

// Stop interrupts the command, as Ctrl-C does, and waits for its end.
func (p *Process) Stop() Result {
	p.cancel()
	return p.Wait()
}

// buffer is a stream that a test reads while a command writes it.
type buffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (b *buffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *buffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}

// Eventually waits for a condition.
func Eventually(t *testing.T, condition func() bool, message ...any) {
	t.Helper()
	require.Eventually(t, condition, Deadline, 5*time.Millisecond, message...)
}
