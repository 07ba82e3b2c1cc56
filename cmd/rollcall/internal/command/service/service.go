package service

import (
	"github.com/spf13/cobra"

	"rollcall/cmd/rollcall/internal/cli"
)

func Command(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	c := &cobra.Command{Use: "service", Short: "List services"}
	t.Flags(c)
	c.AddCommand(newServiceList(t))
	c.AddCommand(serviceCommands(t)...)
	return c
}
