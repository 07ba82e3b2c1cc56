package cli

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"
)

// OnTerminal reports whether a person reads the output: neither it nor standard error is a pipe or a file.
func (e *Env) OnTerminal() bool { return e.Terminals.Out && e.Terminals.Err }

// stateCell matches a state in a later column of a table, or a verdict at the start of a line. The groups
// are good, doubtful and bad states.
var stateCell = regexp.MustCompile(`(?m)(?:^|  )(?:(ok|healthy|ready|up)|(degraded|draining|drained|disabled|protected|stale|not-ready|warning)|` +
	`(failing|unhealthy|down|unreachable|differs|read-only|undecryptable|no-leader))(?::| |$)`)

// hasColors reports whether the output is a terminal, and NO_COLOR is not set.
func (t *Tool) hasColors() bool {
	return t.Terminals.Out && t.Variables["NO_COLOR"] == "" && t.Variables["TERM"] != "dumb"
}

// colored colors the states in a finished table.
func colored(table string) string {
	var out strings.Builder
	done := 0
	for _, match := range stateCell.FindAllStringSubmatchIndex(table, -1) {
		for n, color := range []int{32, 33, 31} {
			if from, to := match[2*n+2], match[2*n+3]; from >= 0 {
				fmt.Fprintf(&out, "%s\x1b[%dm%s\x1b[0m", table[done:from], color, table[from:to])
				done = to
			}
		}
	}
	return out.String() + table[done:]
}

// Progress writes a line to standard error, on a terminal only.
func (e *Env) Progress(c *cobra.Command, format string, values ...any) {
	if e.OnTerminal() {
		Printf(c.ErrOrStderr(), format+"\n", values...)
	}
}

// ConfirmFirst asks on a terminal whether to go on, and needs --yes elsewhere. consequence is a sentence
// without its full stop, such as "This deletes the namespace test".
func (t *Tool) ConfirmFirst(c *cobra.Command, consequence string) error {
	if !t.Yes && (!t.OnTerminal() || !t.Terminals.In) {
		return Usagef("%s. There is no terminal to ask for confirmation: add --yes", consequence)
	}
	return t.ConfirmOnTerminal(c, consequence)
}

// ConfirmOnTerminal is [Tool.ConfirmFirst] for commands that scripts run without --yes.
func (t *Tool) ConfirmOnTerminal(c *cobra.Command, consequence string) error {
	if t.Yes || !t.OnTerminal() || !t.Terminals.In {
		return nil
	}
	Printf(c.ErrOrStderr(), "%s. Continue? [y/N] ", consequence)
	answer, err := awaitLine(c, plainLine(c.InOrStdin()))
	if err == nil && !strings.EqualFold(answer, "y") && !strings.EqualFold(answer, "yes") {
		return errors.New("not confirmed: nothing was changed")
	}
	return err
}

// ReadLine asks for a line that may be long, and returns it without the spaces around it. It is empty at the end of the input.
func (e *Env) ReadLine(c *cobra.Command, prompt string) (string, error) {
	if e.In != os.Stdin || !e.Terminals.In {
		c.PrintErrln(strings.TrimSpace(prompt))
		return awaitLine(c, plainLine(c.InOrStdin()))
	}
	// In its usual mode, a terminal of macOS takes only 1,024 bytes in a line.
	previous, err := term.MakeRaw(int(os.Stdin.Fd()))
	if err != nil {
		return "", err
	}
	defer func() { _ = term.Restore(int(os.Stdin.Fd()), previous) }() // it fails only if the terminal is gone
	line, err := awaitLine(c, term.NewTerminal(struct {
		io.Reader
		io.Writer
	}{os.Stdin, e.Err}, prompt).ReadLine) // the command's writer would escape the movements of the cursor
	if line == "" {
		_, _ = io.WriteString(e.Err, "\r\n")
	}
	return line, err
}

func plainLine(in io.Reader) func() (string, error) {
	return func() (string, error) { return bufio.NewReader(in).ReadString('\n') }
}

// awaitLine returns the trimmed result of read. Its only error is that of the command's context.
func awaitLine(c *cobra.Command, read func() (string, error)) (string, error) {
	lines := make(chan string, 1)
	go func() { // a read cannot be interrupted; the process ends after Ctrl-C
		line, _ := read()
		lines <- strings.TrimSpace(line)
	}()
	select {
	case <-c.Context().Done():
		c.PrintErrln()
		return "", c.Context().Err()
	case line := <-lines:
		return line, nil
	}
}
