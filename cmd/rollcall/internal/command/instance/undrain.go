package instance

import (
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/selector"
	"rollcall/internal/admin"
)

func newUndrain(t *cli.Tool) *cobra.Command {
	var target api.DrainTarget
	var wait *time.Duration
	c := t.Command(cli.Spec{
		Name:  "undrain",
		Args:  drainArgs(t),
		Short: "Put drained instances back into traffic",
		Long: `Put drained instances back into traffic.

Use --wait after you have started a process, at the same or a new address. The command then waits until the instance
is registered, and returns when all subscribers have it in traffic. If there still is a drain, the command ends it
once the process has shown that it runs.`,
		Example: `  rollcall instance undrain orders 10.0.0.7:8080
  rollcall instance undrain 10.0.0.7 --wait`,
		Check: func(c *cobra.Command, args []string) (err error) {
			if err := errors.Join(checkDrainTime("wait", *wait), cli.CheckWaitUnit(c, args)); err != nil {
				return cli.Usage(err)
			}
			target, err = drainTarget(t, c, args)
			return err
		},
		Call: func(c *cobra.Command, cl *admin.Client, args []string) (err error) {
			var r api.UndrainResult
			if *wait == 0 || target.DryRun {
				r, err = cl.UndrainInstances(c.Context(), api.UndrainQuery{DrainTarget: target})
			} else {
				r, err = newWaiter(t, c, cl).undrain(target)
			}
			if err != nil {
				return drainError(c, args, err)
			}
			warnOfLeftOut(c.ErrOrStderr(), r.DrainChange)
			err = t.PrintList(c, r, drainedAddresses(r.DrainChange), func(w io.Writer) { writeUndrain(w, r) })
			if err == nil && len(r.Obstacles) > 0 {
				err = fmt.Errorf("not in traffic after %s: %s; %s", cli.ShortDuration(*wait), cli.ObstacleText(r.Obstacles), r.Obstacles[0].Fix)
			}
			return err
		},
	})
	selector.SelectFlags(c)
	wait = cli.WaitFlagUntil(c, api.MaxDrainWait, "the instances are registered, and their subscribers have them in traffic")
	return c
}

func writeUndrain(w io.Writer, r api.UndrainResult) {
	printDrainChange(w, "undrain", r.DrainChange)
	switch {
	case r.Complete:
		cli.Printf(w, "in traffic at all subscribers\n")
	case r.Instances == 0 && !r.Redacted && len(r.Obstacles) == 0:
		cli.Printf(w, "none of these instances is drained\n")
	}
}
