package command

import (
	"context"

	"github.com/spf13/cobra"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/command/access"
	"rollcall/cmd/rollcall/internal/command/appconfig"
	"rollcall/cmd/rollcall/internal/command/benchmark"
	"rollcall/cmd/rollcall/internal/command/cluster"
	"rollcall/cmd/rollcall/internal/command/contexts"
	"rollcall/cmd/rollcall/internal/command/demo"
	"rollcall/cmd/rollcall/internal/command/diagnose"
	"rollcall/cmd/rollcall/internal/command/initialize"
	"rollcall/cmd/rollcall/internal/command/instance"
	"rollcall/cmd/rollcall/internal/command/link"
	"rollcall/cmd/rollcall/internal/command/migrate"
	"rollcall/cmd/rollcall/internal/command/namespace"
	"rollcall/cmd/rollcall/internal/command/render"
	"rollcall/cmd/rollcall/internal/command/server"
	"rollcall/cmd/rollcall/internal/command/service"
	"rollcall/cmd/rollcall/internal/command/webhook"
	"rollcall/internal/text/printable"
)

// rootHelp leads from the questions of an operator to their commands.
const rootHelp = `Rollcall is a service registry and a configuration store for unmodified Nacos clients.
This program is the server and its command line tool.

Is everything all right? If not, what do I do?   rollcall status
Which instances are unhealthy, and why?          rollcall explain SERVICE
Why did an instance vanish?                      rollcall explain SERVICE IP:PORT
What has happened lately?                        rollcall events --since 15m
Take an instance out of traffic, and wait        rollcall instance drain SERVICE IP:PORT --wait
Put it back                                      rollcall instance undrain SERVICE IP:PORT
Change its weight or metadata                    rollcall instance set SERVICE IP:PORT --weight 5
Who subscribes to a service?                     rollcall subscribers SERVICE
Who calls a service, and what does it call?      rollcall graph SERVICE
Keep the upstreams of nginx current              rollcall render TEMPLATE FILE --reload COMMAND
Which service has this IP?                       rollcall explain IP
Do all nodes agree?                              rollcall node compare
List namespaces, or create one                   rollcall namespace list, rollcall namespace add ID
Who changed a configuration?                     rollcall appconfig history DATAID
Roll back a configuration                        rollcall appconfig rollback DATAID
What waits for approval?                         rollcall proposal list -A
Who changed anything else?                       rollcall audit
What uses the memory?                            rollcall status -o wide

Commands call the nodes of --server or ROLLCALL_SERVER, of the context, or the node of this machine.
They authenticate with ROLLCALL_TOKEN, a saved token, or the data directory of that node.

A command exits with 0 if it did all that was asked, with 1 if it failed, matched nothing or did
only a part, and with 2 after a mistake in the command line.`

// Execute runs a command line. [cli.Env.Report] turns its error into a message and an exit code.
func Execute(ctx context.Context, env *cli.Env, args []string) error {
	root := New(env)
	root.SetArgs(append([]string{}, args...)) // with nil, cobra reads the arguments of the process
	return cli.Execute(ctx, root)
}

// New returns the tree of commands. A new top-level command gets its line here.
func New(env *cli.Env) *cobra.Command {
	root := &cobra.Command{Use: "rollcall", Long: rootHelp, Version: env.Version, SilenceUsage: true, SilenceErrors: true}
	root.SetVersionTemplate("{{.Version}}\n")
	root.SetIn(env.In)
	root.SetOut(env.Out)
	root.SetErr(printable.Writer(env.Err))
	section := func(title string, commands ...*cobra.Command) {
		root.AddGroup(&cobra.Group{ID: title, Title: title})
		for _, c := range commands {
			c.GroupID = title
			root.AddCommand(c)
		}
	}
	section("Find out what is wrong:",
		cluster.Status(env), diagnose.Console(env), diagnose.Explain(env), diagnose.Events(env), diagnose.Audit(env),
		service.Checks(env), instance.Watch(env))
	section("Services and their callers:",
		service.Command(env), instance.Command(env), diagnose.Subscribers(env), diagnose.Clients(env), diagnose.Graph(env),
		render.Command(env), instance.Hook(env))
	section("Configurations and namespaces:",
		appconfig.Command(env), appconfig.Proposal(env), namespace.Command(env))
	section("Run a cluster:",
		demo.Command(env), initialize.Command(env), initialize.PrepareNode(),
		server.Command(env), server.Settings(env), cluster.Secret(env), cluster.Node(env), cluster.Snapshot(env),
		cluster.Switch(env), webhook.Command(env), cluster.Healthcheck(env), benchmark.Command(env), benchmark.Limit(env))
	section("Move from Nacos, or join two sites:",
		migrate.Command(env), link.Command(env))
	section("Access:",
		access.Login(env), access.Logout(env), access.Whoami(env), access.User(env), access.Role(env), access.Token(env),
		access.Auth(env), access.CA(env))
	const thisTool = "This tool:"
	section(thisTool, contexts.Command(env), newVersion(env))
	cli.Root(root, thisTool)
	return root
}

func newVersion(env *cli.Env) *cobra.Command {
	return cli.Plain(cli.Spec{
		Name:  "version",
		Short: "Print the version",
		Run: func(c *cobra.Command, _ []string) error {
			c.Println(env.Version)
			return nil
		},
	})
}
