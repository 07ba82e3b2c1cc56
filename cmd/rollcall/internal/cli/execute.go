package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/internal/text/printable"
)

// errOutput means that standard output refused a write.
var errOutput = errors.New("the output is lost, but what the command has changed stays")

// Root finishes the tree of commands. It adds the commands help and completion to a section of the help.
func Root(root *cobra.Command, section string) {
	root.SetCompletionCommandGroupID(section)
	root.InitDefaultCompletionCmd()
	completion, _, _ := root.Find([]string{"completion"}) // it has just been added
	group(completion, "")
	for _, shell := range completion.Commands() {
		shell.Args = func(c *cobra.Command, args []string) error { return WithUsage(c, new(Spec).checkCount(args)) }
	}
	root.SetHelpCommandGroupID(section)
	root.InitDefaultHelpCmd()
	help, _, _ := root.Find([]string{"help"})
	help.Args = checkHelpTopic
	group(root, "")
	root.InitDefaultVersionFlag()
	root.PersistentFlags().BoolP("help", "h", false, "show the help of a command")
	root.PersistentFlags().Lookup("help").Hidden = true // a reader of the help has found it
	readFlagsAsSettings(root)
}

// Execute runs a command line. It stops the command and fails if the output cannot be written.
func Execute(ctx context.Context, root *cobra.Command) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	root.SetOut(stoppingWriter{root.OutOrStdout(), stop})
	var noTopic error // a help function cannot return it
	help := root.HelpFunc()
	root.SetHelpFunc(func(c *cobra.Command, args []string) {
		noTopic = checkHelpTopic(c, append(strings.Fields(c.CommandPath())[1:], c.Flags().Args()...))
		if noTopic == nil {
			help(c, args)
		}
	})
	executed, err := root.ExecuteContextC(ctx)
	if lost := context.Cause(ctx); errors.Is(lost, errOutput) {
		return inFormatOf(executed, lost)
	}
	return inFormatOf(executed, cmp.Or(err, noTopic))
}

// ErrorPrefix begins the error of a command line. The demo reads it from the logs of its children.
const ErrorPrefix = "rollcall: "

// Report prints the error of a command line, and returns the exit code. With -o json, the error is one line of JSON.
func (e *Env) Report(err error) int {
	failure, asJSON := errors.AsType[jsonError](err)
	switch {
	case err == nil, errors.Is(err, context.Canceled):
	case asJSON:
		_ = writeJSON(e.Err, failureOf(failure.error), "")
	default:
		_, _ = fmt.Fprintf(printable.Writer(e.Err), "%s%v\n", ErrorPrefix, err)
	}
	return ExitCode(err)
}

// stoppingWriter calls stop when a write fails.
type stoppingWriter struct {
	to   io.Writer
	stop context.CancelCauseFunc
}

func (w stoppingWriter) Write(p []byte) (int, error) {
	n, err := w.to.Write(p)
	if err != nil {
		w.stop(fmt.Errorf("%w: %w", err, errOutput))
	}
	return n, err
}
