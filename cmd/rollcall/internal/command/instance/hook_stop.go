package instance

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/system/pause"
)

// longestPreStop leaves an application 40 s of the 100 s that the patch gives its pod.
const longestPreStop = time.Minute

func newPreStop(t *cli.Tool) *cobra.Command {
	var settle time.Duration
	var wait *time.Duration
	c := hookCommand(t, cli.Spec{
		Name:  "pre-stop",
		Short: "Take the pod out of traffic, and wait until no caller uses it",
		Long: `Drain the process as "instance drain --force" does, so that it gets SIGTERM when no caller uses it any more.
The hook ends after --wait at the latest, including the time for caches. The pod stops also if it fails.`,
		Example: "  rollcall hook pre-stop\n  rollcall hook pre-stop --port 8080 --settle 1s",
		Check: func(*cobra.Command, []string) error {
			if err := checkDrainTime("settle", settle); err != nil {
				return cli.Usage(err)
			}
			if *wait == 0 {
				return cli.Usagef("wait is 0, but the hook must wait: leave it out")
			}
			return nil
		},
	}, func(p *pod) error {
		ctx, cancel := context.WithTimeout(p.command.Context(), *wait)
		defer cancel()
		p.command.SetContext(ctx)
		q := api.DrainQuery{Force: true, Reason: "its pod stops"}
		if p.command.Flags().Changed("settle") {
			q.Settle = settle.String()
		}
		return p.drain(ctx, q)
	})
	wait = cli.DefaultWaitFlag(c, longestPreStop, "no caller uses the pod")
	c.Flags().DurationVar(&settle, "settle", 0, "the time for the caches of callers, instead of what the nodes assume")
	return c
}

// drain tries to drain the pod until ctx ends, because all nodes may be restarting.
func (p *pod) drain(ctx context.Context, q api.DrainQuery) error {
	for {
		r, err := p.drainOnce(ctx, q)
		switch {
		case err == nil && r == nil:
			cli.Printf(p.command.OutOrStdout(), "no instance is registered at %s\n", p.target.Address)
			return nil
		case err == nil, r != nil && r.Waits() && ctx.Err() != nil:
			writeDrain(p.command.OutOrStdout(), *r, true)
			return withPending(drainOutcome(*r, true), r.Pending)
		case isMistake(err) || !pause.For(ctx, cli.PollInterval):
			return fmt.Errorf("the pod was not drained: %w", err)
		}
	}
}

// drainOnce returns nil if the pod has no instance.
func (p *pod) drainOnce(ctx context.Context, q api.DrainQuery) (*api.DrainResult, error) {
	cl, target, err := p.registered(ctx)
	if err != nil || target.Address == "" {
		return nil, err
	}
	q.DrainTarget = target
	r, err := newWaiter(p.tool, p.command, cl).drain(q)
	return &r, err
}

// withPending adds the first pending callers to an error, which may be nil.
func withPending(err error, pending []api.Subscriber) error {
	if err == nil || len(pending) == 0 {
		return err
	}
	return fmt.Errorf("%w (pending: %s)", err, firstOf(cli.NamesOf(pending, subscriberName)))
}
