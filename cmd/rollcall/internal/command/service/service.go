package service

import (
	"github.com/spf13/cobra"

	"rollcall/cmd/rollcall/internal/cli"
)

func Command() *cobra.Command {
	t := new(cli.Tool)
	c := &cobra.Command{Use: "service", Short: "List services"}
	t.Flags(c)
	c.AddCommand(newServiceList(t))
	c.AddCommand(serviceCommands(t)...)
	return c
}
