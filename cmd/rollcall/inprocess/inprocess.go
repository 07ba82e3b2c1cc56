// Package inprocess links the command line into the integration tests of Rollcall. It has no API.
package inprocess

import (
	"context"
	"strings"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/command"
	"rollcall/cmd/rollcall/internal/input"
	"rollcall/cmd/rollcall/internal/profile"
	"rollcall/internal/testing/program"
)

func init() { program.Run = run } //nolint:gochecknoinits // an exported function would be promised to other modules

func run(ctx context.Context, c program.Call) int {
	env := &cli.Env{
		In: strings.NewReader(""), Out: c.Out, Err: c.Err,
		Variables: input.Variables{}, Profiles: profile.StoreIn(c.Home), Version: "simulated",
	}
	for _, pair := range c.Env {
		name, value, _ := strings.Cut(pair, "=")
		env.Variables[name] = value
	}
	return env.Report(command.Execute(ctx, env, c.Args))
}
