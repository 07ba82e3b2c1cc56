package main

import (
	"github.com/spf13/cobra"
)

func newService() *cobra.Command {
	t := new(tool)
	c := &cobra.Command{Use: "service", Short: "List services"}
	t.flags(c)
	c.AddCommand(newServiceList(t))
	c.AddCommand(serviceCommands(t)...)
	return c
}
