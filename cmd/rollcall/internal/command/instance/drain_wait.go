package instance

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/system/pause"
	"rollcall/internal/text/printable"
)

// waitStep is how long one request of a wait blocks. Between two of them, the progress is shown, and a node that has
// failed is replaced.
const waitStep = 2 * time.Second

// waiter sends the requests of one wait.
type waiter struct {
	tool     *cli.Tool
	command  *cobra.Command
	client   *admin.Client
	deadline *cli.Deadline
	reached  bool     // a node has answered
	shown    string   // the codes of the obstacles that were shown last
	lost     []string // the lost subscribers that were named
}

func newWaiter(t *cli.Tool, c *cobra.Command, cl *admin.Client) *waiter {
	return &waiter{tool: t, command: c, client: cl, deadline: cli.NewDeadline(c)}
}

// send makes a request, and repeats it until the deadline while a node restarts or the cluster elects a leader.
func (w *waiter) send(request func(context.Context, *admin.Client) error) error {
	for ctx := w.command.Context(); ; {
		err := request(ctx, w.client)
		refusal, answered := errors.AsType[*api.Error](err)
		w.reached = w.reached || answered || err == nil || connectionEnded(err)
		passing := answered && refusal.Code == api.CodeUnavailable || !answered && w.reached && !admin.Lasting(err)
		if err == nil || !passing || w.deadline.Left() == 0 || !pause.For(ctx, cli.PollInterval) {
			return err
		}
		w.show([]api.Obstacle{{Code: "retry", Text: err.Error()}})
		w.client = w.tool.Reselect(ctx, w.client)
	}
}

func connectionEnded(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
}

// show says what the command waits for, whenever that changes. A pipeline's log gets it too.
func (w *waiter) show(obstacles []api.Obstacle) {
	obstacles = slices.DeleteFunc(slices.Clone(obstacles), func(o api.Obstacle) bool {
		return o.Lasting || o.Accepted || o.Code == api.ObstacleInFlight
	})
	codes := strings.Join(cli.NamesOf(obstacles, func(o api.Obstacle) string { return o.Code }), " ")
	if codes != w.shown && len(obstacles) > 0 {
		cli.Printf(w.command.ErrOrStderr(), "waiting: %s\n", cli.ObstacleText(obstacles))
	}
	w.shown = codes
}

// showLost names the subscribers that the command waits for although they have left, each once.
func (w *waiter) showLost(pending []api.Subscriber) {
	for _, s := range pending {
		name := subscriberName(s)
		if s.Disconnected && !slices.Contains(w.lost, name) {
			w.lost = append(w.lost, name)
			cli.Printf(w.command.ErrOrStderr(), "waiting: the subscriber %s is lost, and pending for %s\n", name,
				cli.Remaining(s.LostMs))
		}
	}
}

func subscriberName(s api.Subscriber) string {
	return strings.TrimSpace(printable.Text(s.App + " at " + s.IP))
}

// drain drains instances, and waits until the server has nothing left to wait for. The time in which it waits for
// caches, or for q.Settle, is added to the deadline.
func (w *waiter) drain(q api.DrainQuery) (r api.DrainResult, err error) {
	began, settles := time.Now(), q.Settle != "" && q.Settle != "0s"
	first := q
	first.Wait = "0s"
	if settles { // it would block the request
		first.Settle = ""
	}
	err = w.send(func(ctx context.Context, cl *admin.Client) (err error) {
		r, err = cl.DrainInstances(ctx, first)
		return err
	})
	foundNone := r.Instances == 0 && !r.Redacted
	isOver := w.deadline.Left() == 0 && !settles
	if err != nil || q.DryRun || foundNone || isOver {
		return r, err
	}
	for again := settles || r.Waits(); again && err == nil; {
		w.deadline.AllowForLost(r.LostMs)
		if r.CachingMs > 0 && !settles {
			w.show(r.Obstacles)
		}
		stepBegan, caching := time.Now(), r.CachingMs > 0
		err = w.send(func(ctx context.Context, cl *admin.Client) error { return w.step(ctx, cl, q, &r) })
		if caching && r.CachingMs > 0 {
			w.deadline.Extend(time.Since(stepBegan))
		}
		again = r.Waits() && (w.deadline.Left() > 0 || r.CachingMs > 0) && w.command.Context().Err() == nil
		if again {
			w.show(r.Obstacles)
			w.showLost(r.Pending)
		}
	}
	r.TookMs, r.Continue = time.Since(began).Milliseconds(), ""
	return r, err
}

// step continues the wait of a drain. Without its state, as for a caller who may not read the service, it repeats the
// drain with all the time that is left.
func (w *waiter) step(ctx context.Context, cl *admin.Client, q api.DrainQuery, r *api.DrainResult) error {
	timeLeft := w.deadline.Left() + time.Duration(r.CachingMs)*time.Millisecond
	if r.Continue == "" {
		q.Wait = min(timeLeft, api.MaxDrainWait).String()
		next, err := cl.DrainInstances(ctx, q)
		if err == nil {
			*r = next
		}
		return err
	}
	wait := api.Wait{Timeout: min(timeLeft, waitStep).String(), Continue: r.Continue}
	p, err := cl.WaitForHolders(ctx, api.HoldersQuery{Settle: q.Settle}, wait)
	if err == nil {
		r.Holders, r.Continue = p.Holders, p.Continue
	}
	return err
}

// undrain ends drains, and waits until the instances have worked in traffic for minHealthy.
func (w *waiter) undrain(target api.DrainTarget, minHealthy time.Duration) (r api.UndrainResult, err error) {
	for {
		err = w.undrainStep(target, 0, &r)
		if err == nil && r.Complete && minHealthy > 0 {
			w.show([]api.Obstacle{{Code: "watch", Text: "in traffic, and must stay so for " + cli.ShortDuration(minHealthy)}})
			err = w.undrainStep(target, minHealthy, &r)
		}
		if err != nil || r.Complete || r.Failed() || w.deadline.Left() == 0 {
			return r, err
		}
		w.show(r.Obstacles)
	}
}

// undrainStep makes one request of that wait, and adds its result to r.
func (w *waiter) undrainStep(target api.DrainTarget, minHealthy time.Duration, r *api.UndrainResult) error {
	change := r.DrainChange // earlier requests may have ended drains
	err := w.send(func(ctx context.Context, cl *admin.Client) (err error) {
		step := max(min(w.deadline.Left(), waitStep), time.Millisecond)
		q := api.UndrainQuery{DrainTarget: target, Wait: step.String(), MinHealthy: minHealthy.String()}
		*r, err = cl.UndrainInstances(ctx, q)
		return err
	})
	r.DrainChange = change.Join(r.DrainChange)
	return err
}
