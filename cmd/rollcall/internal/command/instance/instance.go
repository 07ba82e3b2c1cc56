package instance

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
)

// Command returns the command instance.
func Command(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	return t.Top(cli.Spec{
		Name:  "instance",
		Short: "List, change, drain, register and deregister instances",
		Example: `  rollcall instance list orders
  rollcall instance set orders 10.0.0.7:8080 --weight 5`,
		Options:  cli.Output | cli.Scope,
		Commands: []*cobra.Command{newList(t), newGet(t), newSet(t), newRegister(t), newDeregister(t), newDrain(t), newUndrain(t)},
	})
}

// printResults prints a line for each instance of a successful result, and fails if a result has an error.
func printResults(t *cli.Tool, c *cobra.Command, v any, results api.InstanceResults, line func(api.InstanceResult) string) error {
	var done []api.InstanceResult
	var failures []string
	for _, r := range results.Items {
		if r.Error == nil {
			done = append(done, r)
		} else {
			failures = append(failures, r.Address+": "+r.Error.Error())
		}
	}
	err := t.PrintList(c, v, cli.NamesOf(done, func(r api.InstanceResult) string { return r.Address }), func(w io.Writer) {
		for _, r := range done {
			cli.Printf(w, "%s\n", line(r))
		}
	})
	if err != nil || failures == nil {
		return err
	}
	return fmt.Errorf("%d of %d instances have failed:\n%s", len(failures), len(results.Items), strings.Join(failures, "\n"))
}
