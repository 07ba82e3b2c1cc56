package main

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"
)

func newService() *cobra.Command {
	t := new(tool)
	c := &cobra.Command{Use: "service", Short: "List services"}
	t.flags(c)
	var page, size int
	list := &cobra.Command{
		Use:   "list",
		Short: "List the services of a group",
		Args:  cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if page < 1 || size < 1 {
				return usagef("page is %d and size is %d: they must be 1 or more", page, size)
			}
			cl, err := t.client()
			if err != nil {
				return err
			}
			names, count, err := cl.Services(c.Context(), t.namespace, t.group, page, size)
			if err != nil {
				return err
			}
			t.noteEmpty(c, count, "service in the group "+t.group)
			if names == nil {
				names = []string{}
			}
			return t.print(c.OutOrStdout(), map[string]any{"count": count, "services": names}, func(w io.Writer) {
				_, _ = fmt.Fprintln(w, "SERVICE")
				for _, n := range names {
					printf(w, "%s\n", n)
				}
				if len(names) < count {
					printf(w, "(%d of %d; --page and --size show more)\n", len(names), count)
				}
			})
		},
	}
	list.Flags().IntVar(&page, "page", 1, "page, from 1")
	list.Flags().IntVar(&size, "size", 1000, "services on a page")
	t.consistentFlag(list)
	c.AddCommand(list)
	return c
}
