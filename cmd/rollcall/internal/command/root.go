package command

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/command/access"
	"rollcall/cmd/rollcall/internal/command/appconfig"
	"rollcall/cmd/rollcall/internal/command/benchmark"
	"rollcall/cmd/rollcall/internal/command/cluster"
	"rollcall/cmd/rollcall/internal/command/contexts"
	"rollcall/cmd/rollcall/internal/command/diagnose"
	"rollcall/cmd/rollcall/internal/command/instance"
	"rollcall/cmd/rollcall/internal/command/namespace"
	"rollcall/cmd/rollcall/internal/command/server"
	"rollcall/cmd/rollcall/internal/command/service"
	"rollcall/internal/printable"
)

// rootHelp leads from the questions of an operator to their commands.
const rootHelp = `Rollcall is a service registry for unmodified Nacos clients. This program is the server and its command line tool.

Is everything all right? If not, what do I do?   rollcall status
Which instances are unhealthy, and why?          rollcall explain SERVICE
Why did an instance vanish?                      rollcall explain SERVICE IP:PORT
What has happened lately?                        rollcall events --since 15m
Take an instance out of traffic, and wait        rollcall instance drain SERVICE IP:PORT --wait
Put it back                                      rollcall instance undrain SERVICE IP:PORT
Change its weight or metadata                    rollcall instance set SERVICE IP:PORT --weight 5
Who subscribes to a service?                     rollcall subscribers SERVICE
Who calls a service, and what does it call?      rollcall graph SERVICE
Which service has this IP?                       rollcall explain IP
Do all nodes agree?                              rollcall node compare
List namespaces, or create one                   rollcall namespace list, rollcall namespace create ID
Who changed a configuration?                     rollcall appconfig history DATAID --all
Roll back a configuration                        rollcall appconfig rollback DATAID
Who changed anything else?                       rollcall audit
What uses the memory?                            rollcall status

Commands call the nodes of --server or ROLLCALL_SERVER, of the context, or the node of this machine.
They prove who you are with ROLLCALL_TOKEN, a login, or the data folder of that node.

A command exits with 0 if it did all that was asked, with 1 if it failed, matched nothing or did
only a part, and with 2 after a mistake in the command line.`

// Main runs the command line of this process, and exits.
func Main(build string) {
	cli.Version = build
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	ctx = context.WithValue(ctx, cli.PackageConfigKey{}, cli.PackageConfig)
	err := cli.Execute(context.WithValue(ctx, cli.TerminalKey{}, cli.ProcessTerminals()), newRoot())
	stop()
	if err != nil && !errors.Is(err, context.Canceled) {
		_, _ = fmt.Fprintln(printable.Writer(os.Stderr), "rollcall:", err)
	}
	os.Exit(cli.ExitCode(err))
}

func newRoot() *cobra.Command {
	root := &cobra.Command{
		Use:           "rollcall",
		Short:         "A service registry for Nacos clients",
		Long:          rootHelp,
		Version:       cli.VersionText(),
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	root.SetVersionTemplate("{{.Version}}\n")
	root.SetOut(os.Stdout)
	root.SetErr(printable.Writer(os.Stderr))
	root.AddCommand(server.Command(), cluster.Status(), diagnose.Explain(), server.Config(), cluster.Secret(), service.Command(), namespace.Command(), instance.Command(), instance.Watch(), diagnose.Events(), service.Checks(), appconfig.Command(), cluster.Node(), cluster.Snapshot(), contexts.Command(), access.Login(), access.Logout(), access.Whoami(), diagnose.Console(), diagnose.Audit(), access.User(), access.Role(), access.Token(), access.Auth(), access.CA(), cluster.Healthcheck(), benchmark.Command(), benchmark.Limit(), newVersion())
	root.AddCommand(diagnose.Subscribers(), diagnose.Clients(), diagnose.Graph())
	root.AddCommand(cluster.Switch())
	root.InitDefaultCompletionCmd()
	root.InitDefaultHelpCmd()
	if help, _, err := root.Find([]string{"help"}); err == nil {
		help.Args = cli.CheckHelpTopic
	}
	cli.ArrangeHelp(root)
	cli.CompleteArguments(root)
	cli.CheckUsage(root)
	cli.ReadAsSettings(root)
	cli.ReadWaitArguments(root)
	return root
}

func newVersion() *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version",
		Args:  cobra.NoArgs,
		Run:   func(c *cobra.Command, _ []string) { c.Println(cli.VersionText()) },
	}
}
