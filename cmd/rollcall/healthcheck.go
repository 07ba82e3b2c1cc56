package main

import (
	"github.com/spf13/cobra"
)

func newHealthcheck() *cobra.Command {
	t := new(tool)
	c := &cobra.Command{
		Use:   "healthcheck",
		Short: "Exit with status 0 if the server is ready, for containers",
		Args:  cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if err := t.pinFirst(); err != nil {
				return err
			}
			cl, err := t.anonymous()
			if err != nil {
				return err
			}
			return cl.Ready(c.Context())
		},
	}
	t.flags(c)
	return c
}
