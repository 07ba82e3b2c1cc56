package rollout

import (
	"context"
	"slices"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
)

const (
	// startTime is the time in which the request that begins a rollout must have written all its gray releases.
	startTime = time.Minute
	// maxNamed is the number of addresses in a text.
	maxNamed = 3
)

// advance makes one round of a rollout, which it may modify.
func (r *Runner) advance(ctx context.Context, x *rollout, w *watch) error {
	if x.State != api.RolloutRunning {
		return r.settle(ctx, x)
	}
	w.lookUp(ctx, addressesOf(x.Recipients)) // before the content can harm them
	if staged, err := r.checkReleases(ctx, x); !staged {
		return err
	}
	stage := r.stageOf(x)
	err := forEach(ctx, x.keys(), func(k naming.ServiceKey) error {
		return r.widen(ctx, k, x, stage)
	})
	if err != nil {
		return err
	}
	c := r.count(ctx, &w.nodes, question{Keys: w.keys, Release: betaName})
	// The listeners of a release that has just been stopped would seem to have left.
	if staged, err := r.checkReleases(ctx, x); !staged {
		return err
	}
	return r.judge(ctx, x, w, &c)
}

func (r *Runner) widen(ctx context.Context, k naming.ServiceKey, x *rollout, stage appconfig.Stage) error {
	live, _, err := r.from.Configs.Live(k)
	if err != nil || live.Find(betaName).Rule == stage.Rule {
		return err
	}
	return r.from.Configs.Widen(x.Author.signed(ctx), k, stage, x.Author.write())
}

// checkReleases reports whether all configurations of a rollout have its gray release. It withdraws the rollout if
// somebody has changed one of them.
func (r *Runner) checkReleases(ctx context.Context, x *rollout) (staged bool, _ error) {
	staged = true
	for _, k := range x.keys() {
		progress, v, err := r.from.Configs.ProgressOf(k, x.id)
		switch {
		case err != nil:
			return false, err
		case progress == appconfig.Staging:
		case progress == appconfig.NotStaged && time.Since(x.Started) < startTime:
			staged = false
		case progress == appconfig.NotStaged:
			return false, r.decide(ctx, x, api.RolloutWithdrawing, message.New("rollout.interrupted"))
		case v.Action == appconfig.Stopped: // through the Nacos API
			x.Rejected = true
			return false, r.decide(ctx, x, api.RolloutWithdrawing, message.New("rollout.stopped", "name", v.User))
		default:
			return false, r.decide(ctx, x, api.RolloutWithdrawing, message.New("rollout.overtaken", "name", k.Name))
		}
	}
	return staged, nil
}

// judge withdraws a rollout, passes its step, or records what the step waits for.
func (r *Runner) judge(ctx context.Context, x *rollout, w *watch, c *census) error {
	before := *x
	s := w.judge(ctx, c, x.Recipients)
	if s.harm != nil {
		return r.reject(ctx, x, s.harm)
	}
	w.filled = len(s.addresses[excused]) == 0 || (w.filled && !s.changed)
	if !w.filled && len(c.unknown) == 0 {
		all, _ := w.candidates(ctx)
		w.filled = x.choose(all, time.Now().UTC())
	}
	s.changed = s.changed || len(x.Recipients) > len(before.Recipients)

	timed := x.await(s, c, w.filled)
	overdue := time.Since(x.StepBegan) > x.MinHealthy+patience
	switch {
	case timed && !time.Now().Before(x.Until):
		return r.pass(ctx, x, w, s.addresses[well])
	case overdue:
		return r.reject(ctx, x, message.New("rollout.timeout", "step", x.Step, "cause", x.Text))
	case s.changed, !x.Until.Equal(before.Until), message.Text(x.Text) != message.Text(before.Text):
		return r.store(ctx, x)
	}
	return nil
}

// await sets what the step waits for, and reports whether that is only its time. The time begins again when a
// recipient was out of sight, because it may have crashed and restarted meanwhile.
func (x *rollout) await(s sight, c *census, filled bool) (timed bool) {
	if s.changed || !filled || len(s.addresses[absent]) > 0 {
		x.Until = time.Time{}
	}
	switch {
	case len(c.unknown) > 0:
		x.Text = message.New("rollout.nodes", "nodes", c.unknown[0].Node)
	case len(s.addresses[absent]) > 0:
		x.Text = message.New("rollout.absent", "addresses", firstOf(s.addresses[absent]))
	case !filled:
		x.Text = message.New("rollout.short", "addresses", firstOf(s.addresses[excused]))
	case s.changed:
		x.Text = message.New("rollout.writing")
	case len(s.addresses[unconfirmed]) > 0:
		x.Text = message.New("rollout.unconfirmed", "addresses", firstOf(s.addresses[unconfirmed]))
	default:
		x.Text = message.New("rollout.watching")
		if x.Until.IsZero() {
			x.Until = time.Now().UTC().Add(x.MinHealthy)
		}
		return true
	}
	return false
}

func firstOf(addresses []string) string {
	if len(addresses) > maxNamed {
		addresses = append(slices.Clone(addresses[:maxNamed]), "…")
	}
	return strings.Join(addresses, ", ")
}

// pass ends a step whose recipients have stayed unharmed. It begins the second one, unless that would add nobody.
func (r *Runner) pass(ctx context.Context, x *rollout, w *watch, unharmed []string) error {
	checked, harm := w.examine(ctx, unharmed)
	if harm != nil {
		return r.reject(ctx, x, harm)
	}
	all, c := w.candidates(ctx)
	if len(c.unknown) > 0 {
		return nil
	}
	// An application that has begun to listen since the last choice gets a canary too.
	next := x.clone()
	next.choose(all, time.Now().UTC())
	if len(next.Recipients) == len(x.Recipients) && x.Step == 1 {
		next.Step = 2
		next.StepBegan = time.Now().UTC()
		next.choose(all, next.StepBegan)
	}
	if len(next.Recipients) > len(x.Recipients) {
		next.Until = time.Time{}
		next.Text = message.New("rollout.writing")
		return r.store(ctx, next)
	}
	verified := message.New("rollout.verified", "count", len(unharmed), "checked", checked,
		"unchecked", len(unharmed)-checked, "skipped", message.NonZero(next.Skipped))
	return r.decide(ctx, x, api.RolloutPromoting, verified)
}

// reject withdraws a rollout because of its content.
func (r *Runner) reject(ctx context.Context, x *rollout, evidence *api.Message) error {
	x.Rejected = true
	return r.decide(ctx, x, api.RolloutWithdrawing, evidence)
}
