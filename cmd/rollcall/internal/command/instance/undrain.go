package instance

import (
	"cmp"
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
	var minHealthy time.Duration
	c := t.Command(cli.Spec{
		Name:  "undrain",
		Args:  drainArgs(t),
		Short: "Put drained instances back into traffic",
		Long: `Put drained instances back into traffic.

Use --wait after you have started a process, at the same or a new address. The command then proves that it works: it is
registered, passes its health check if there is one, is in traffic at all subscribers, and all of that still holds
after --min-healthy. If there still is a drain, the command ends it once the process runs and has passed its check.

The exit status is 1 if the process does not get that far within --wait, and at once if it ends, restarts or becomes
unhealthy during --min-healthy. A restart within about a second looks like a reconnect, after which that time begins
again.`,
		Example: `  rollcall instance undrain orders 10.0.0.7:8080
  rollcall instance undrain 10.0.0.7 --wait`,
		Check: func(c *cobra.Command, args []string) (err error) {
			err = errors.Join(checkDrainTime("wait", *wait), checkDrainTime("min-healthy", minHealthy),
				cli.CheckWaitUnit(c, args))
			if err != nil {
				return cli.Usage(err)
			}
			if c.Flags().Changed("min-healthy") && *wait == 0 {
				return cli.Usagef("min-healthy has no effect without a wait: add --wait")
			}
			target, err = drainTarget(t, c, args)
			return err
		},
		Call: func(c *cobra.Command, cl *admin.Client, args []string) (err error) {
			var r api.UndrainResult
			if *wait == 0 || target.DryRun {
				r, err = cl.UndrainInstances(c.Context(), api.UndrainQuery{DrainTarget: target})
			} else {
				r, err = newWaiter(t, c, cl).undrain(target, minHealthy)
			}
			// A node of 0.7 does not know the parameter. A wait without it would succeed for a process that then fails.
			if e, ok := errors.AsType[*api.Error](err); ok && e.Reason == api.ReasonUnexpected && e.Field == "minHealthy" {
				return errors.New("the node runs an older release, which cannot verify a process: " +
					"upgrade it, or name an upgraded node with --server")
			}
			if err != nil {
				return drainError(c, args, err)
			}
			warnOfLeftOut(c.ErrOrStderr(), r.DrainChange)
			err = t.PrintList(c, r, drainedAddresses(r.DrainChange), func(w io.Writer) { writeUndrain(w, r) })
			return cmp.Or(err, undrainOutcome(r, *wait))
		},
	})
	selector.SelectFlags(c)
	wait = cli.WaitFlagUntil(c, api.MaxDrainWait, "the processes work, and their subscribers have them in traffic")
	c.Flags().DurationVar(&minHealthy, "min-healthy", api.DefaultMinHealthy,
		"with --wait: the time for which the processes must then keep working")
	return c
}

// undrainOutcome returns an error unless a wait has proved that the processes work.
func undrainOutcome(r api.UndrainResult, wait time.Duration) error {
	if len(r.Obstacles) == 0 {
		return nil
	}
	text := cli.ObstacleText(r.Obstacles) + "; " + r.Obstacles[0].Fix
	if r.Failed() {
		return errors.New(text)
	}
	return fmt.Errorf("not verified after %s: %s", cli.ShortDuration(wait), text)
}

func writeUndrain(w io.Writer, r api.UndrainResult) {
	printDrainChange(w, "undrain", r.DrainChange)
	switch {
	case r.Complete:
		cli.Printf(w, "in traffic at all subscribers\n")
		cli.Printf(w, "verified: %s\n", r.Verified)
	case r.Instances == 0 && !r.Redacted && len(r.Obstacles) == 0:
		cli.Printf(w, "none of these instances is drained\n")
	}
}
