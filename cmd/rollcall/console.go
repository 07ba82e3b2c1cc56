package main

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"rollcall/server"
)

func newConsole() *cobra.Command {
	t := &tool{asOperator: true}
	c := &cobra.Command{
		Use: "console", Short: "Print a link that opens the web console as the operator", Args: cobra.NoArgs,
		Long: `Print a link that opens the web console with all permissions. It works once, within ten
minutes. Run the command on the machine of a node, where it can read the data folder.`,
		Example: "  rollcall console\n  rollcall console --data-dir /var/lib/rollcall",
		RunE: func(c *cobra.Command, _ []string) error {
			cl, err := t.client()
			if err != nil {
				return err
			}
			link, err := cl.ConsoleLink(c.Context())
			if err != nil {
				return fmt.Errorf("get a link with the token in the data folder %s: %w", t.dataDir, err)
			}
			printf(c.OutOrStdout(), "%s\n", link)
			progress(c, "%s", linkAdvice)
			return nil
		},
	}
	t.flags(c)
	return c
}

const linkAdvice = "The link works once, within ten minutes. On another machine, replace its host."

// announceFirstStart prints a link to the console on a terminal, once the node knows that it has no users. The
// returned function ends the wait.
func announceFirstStart(c *cobra.Command, node *server.Node) (stop func()) {
	if !onTerminal(c) {
		return func() {}
	}
	stopCh, doneCh := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(doneCh)
		for tick := time.Tick(100 * time.Millisecond); node.Ready() != nil; {
			select {
			case <-tick:
			case <-stopCh:
				return
			}
		}
		if link := node.FirstStartLink(); link != "" {
			progress(c, "\nOpen the console as the operator:\n\n    %s\n\n%s\n\"rollcall console\" prints a new one.\n", link, linkAdvice)
		}
	}()
	return func() { close(stopCh); <-doneCh }
}
