// Command rollcall is the service registry and its command line. Package internal/command has the commands.
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/command"
)

// version is set by the build.
var version = ""

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	env := cli.ProcessEnv(version)
	err := command.Execute(ctx, env, os.Args[1:])
	stop()
	os.Exit(env.Report(err))
}
