// Command rollcall is the service registry and its command line.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"runtime/debug"
	"syscall"

	"github.com/spf13/cobra"

	"rollcall/internal/printable"
)

// version is set by the build.
var version = ""

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	ctx = context.WithValue(ctx, packageConfigKey{}, packageConfig)
	err := execute(context.WithValue(ctx, terminalKey{}, processTerminals()), newRoot())
	stop()
	if err != nil && !errors.Is(err, context.Canceled) {
		_, _ = fmt.Fprintln(printable.Writer(os.Stderr), "rollcall:", err)
	}
	os.Exit(exitCode(err))
}

func newRoot() *cobra.Command {
	root := &cobra.Command{
		Use:           "rollcall",
		Short:         "A service registry for Nacos clients",
		Long:          rootHelp,
		Version:       versionText(),
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	root.SetVersionTemplate("{{.Version}}\n")
	root.SetOut(os.Stdout)
	root.SetErr(printable.Writer(os.Stderr))
	root.AddCommand(newServer(), newStatus(), newExplain(), newConfig(), newSecret(), newService(), newNamespace(), newInstance(), newWatch(), newEvents(), newChecks(), newAppConfig(), newNode(), newSnapshot(), newContext(), newLogin(), newLogout(), newWhoami(), newConsole(), newAudit(), newUser(), newRole(), newToken(), newAuth(), newCA(), newHealthcheck(), newBench(), newBenchLimit(), newVersion())
	root.AddCommand(newSubscribers(), newClients(), newGraph())
	root.AddCommand(newSwitch())
	root.InitDefaultCompletionCmd()
	root.InitDefaultHelpCmd()
	if help, _, err := root.Find([]string{"help"}); err == nil {
		help.Args = checkHelpTopic
	}
	arrangeHelp(root)
	completeArguments(root)
	checkUsage(root)
	readAsSettings(root)
	readWaitArguments(root)
	return root
}

func newVersion() *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version",
		Args:  cobra.NoArgs,
		Run:   func(c *cobra.Command, _ []string) { c.Println(versionText()) },
	}
}

// versionText returns the version of the build, or else the revision of its source.
func versionText() string {
	if version != "" {
		return version
	}
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			if s.Key == "vcs.revision" && len(s.Value) >= 12 {
				return "devel-" + s.Value[:12]
			}
		}
	}
	return "devel"
}
