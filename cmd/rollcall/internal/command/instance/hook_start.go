package instance

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/system/pause"
)

// postStart has the options and the state of the hook. The kubelet kills the container if it fails.
type postStart struct {
	*pod
	minHealthy   time.Duration
	registration allowance
	firstPass    allowance
	firstContact allowance
	reachedNode  bool
	shown        string // the latest reason for waiting
}

// contactFactor times --register-within is the time in which a node must answer for the first time. An outage looks
// like a wrong address, but a hook that waits for ever leaves a pod that cannot be deleted.
const contactFactor = 3

// allowance is the time that a process has for one step of its start.
type allowance struct{ limit, used time.Duration }

// spend reports whether the limit is reached after some more time.
func (a *allowance) spend(d time.Duration) (exhausted bool) {
	a.used += d
	return a.used >= a.limit
}

func newPostStart(t *cli.Tool) *cobra.Command {
	var h postStart
	c := hookCommand(t, cli.Spec{
		Name:  "post-start",
		Short: "Keep the pod unready until its process has proved that it works",
		Long: `Wait until the process is registered, passes its health check, and is in traffic at all subscribers, as
"instance undrain --wait" does. Until then the pod is not ready, so Kubernetes ends no old pod.

Kubernetes restarts the container if this fails. So it fails only if the process does not register in time, does not
pass its check in time, or stops working during --min-healthy. It keeps waiting while nodes or callers do not answer,
unless it has reached no node at all in three times --register-within.`,
		Example: "  rollcall hook post-start\n  rollcall hook post-start --port 8080 --register-within 10m",
		Check: func(*cobra.Command, []string) error {
			if min(h.registration.limit, h.firstPass.limit) <= 0 {
				return cli.Usagef("register-within and pass-within must be above 0")
			}
			if err := checkDrainTime("min-healthy", h.minHealthy); err != nil {
				return cli.Usage(err)
			}
			return nil
		},
	}, func(p *pod) error {
		h.pod = p
		h.firstContact.limit = contactFactor * h.registration.limit
		return h.run(p.command.Context())
	})
	f := c.Flags()
	f.DurationVar(&h.registration.limit, "register-within", api.MaxDrainWait, "the time in which it must register")
	f.DurationVar(&h.firstPass.limit, "pass-within", time.Minute, "the time in which it must then pass its health check")
	f.DurationVar(&h.minHealthy, "min-healthy", api.DefaultMinHealthy, "the time for which it must then keep working")
	return c
}

func (h *postStart) run(ctx context.Context) error {
	for {
		began := time.Now()
		r, err := h.attempt(ctx)
		if r.Complete {
			writeUndrain(h.command.OutOrStdout(), r)
			return nil
		}
		if r.Failed() && !hasObstacle(r, api.ObstacleWithdrawn) { // an operator's drain is no evidence
			return undrainOutcome(r, 0)
		}
		if line := fmt.Sprint("waiting: ", err); err != nil && line != h.shown {
			h.shown = line
			h.command.PrintErrln(line)
		}
		if !pause.For(ctx, cli.PollInterval) {
			return ctx.Err()
		}
		if err := h.charge(r, err, time.Since(began)); err != nil {
			return err
		}
	}
}

var errUnregistered = errors.New("no instance is registered at the address of the pod")

func (h *postStart) attempt(ctx context.Context) (r api.UndrainResult, _ error) {
	cl, target, err := h.registered(ctx)
	if err != nil {
		return r, err
	}
	h.reachedNode = true
	if target.Address == "" {
		return r, fmt.Errorf("%w (%s); see the log of the application", errUnregistered, h.target.Address)
	}
	q := api.UndrainQuery{DrainTarget: target, Wait: waitStep.String(), MinHealthy: h.minHealthy.String()}
	return cl.UndrainInstances(ctx, q)
}

// charge counts the time of an attempt against the process, if the delay was its fault.
func (h *postStart) charge(r api.UndrainResult, err error, took time.Duration) error {
	// A refused token would otherwise leave a pod that can neither start nor be deleted.
	if errors.Is(err, errUnregistered) || isMistake(err) {
		if h.registration.spend(took) {
			return fmt.Errorf("after %s: %w", cli.ShortDuration(h.registration.limit), err)
		}
	}
	if !h.reachedNode && h.firstContact.spend(took) {
		limit := cli.ShortDuration(h.firstContact.limit)
		return fmt.Errorf("no node has answered in %s, so check ROLLCALL_SERVER: %w", limit, err)
	}
	if hasObstacle(r, api.ObstacleFailing) && h.firstPass.spend(took) {
		return undrainOutcome(r, h.firstPass.limit)
	}
	return nil
}

func hasObstacle(r api.UndrainResult, code string) bool {
	return api.StopCheck{Obstacles: r.Obstacles}.Has(code)
}
