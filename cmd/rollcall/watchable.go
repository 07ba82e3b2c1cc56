package main

import (
	"bytes"
	"time"

	"github.com/spf13/cobra"
)

// watchInterval is the longest time between two runs of a watched list.
const watchInterval = 2 * time.Second

// watchable adds --watch to a list whose RunE is set: the command runs again after a change of one of the
// topics of the server's stream, and prints its output if that differs.
func (t *tool) watchable(c *cobra.Command, _ ...string) {
	watch, run := c.Flags().BoolP("watch", "w", false, "print the list again after each change, until interrupted"), c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		if !*watch {
			return run(c, args)
		}
		out := c.OutOrStdout()
		var last []byte
		for first := true; ; first = false {
			var list bytes.Buffer
			c.SetOut(&list)
			err := run(c, args)
			c.SetOut(out)
			if err != nil && first && list.Len() == 0 {
				return err
			}
			if !bytes.Equal(last, list.Bytes()) {
				last = list.Bytes()
				if t.output == "yaml" {
					printf(out, "---\n")
				}
				_, _ = out.Write(last) // execute ends the command after a failed write
			}
			select {
			case <-c.Context().Done():
				return c.Context().Err()
			case <-time.After(watchInterval):
			}
		}
	}
}
