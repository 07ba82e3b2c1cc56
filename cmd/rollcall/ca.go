package main

import (
	"github.com/spf13/cobra"
)

func newCA() *cobra.Command {
	t := new(tool)
	c := &cobra.Command{
		Use:   "ca",
		Short: "Print the authority of the cluster, which clients with TLS have to trust",
		Args:  cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			cl, err := t.client()
			if err != nil {
				return err
			}
			text, err := cl.Authority(c.Context())
			c.Print(text)
			return err
		},
	}
	t.flags(c)
	return c
}
