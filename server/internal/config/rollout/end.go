package rollout

import (
	"context"
	"errors"
	"time"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/internal/text/hint"
	"rollcall/internal/text/printable"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
)

// self is the author of a withdrawal that no person has asked for.
const self = "Rollcall"

// decide stores that a rollout is promoted or withdrawn, and then does it.
func (r *Runner) decide(ctx context.Context, x *rollout, state string, why *api.Message) error {
	x.State = state
	x.Text = why
	if err := r.store(ctx, x); err != nil {
		return err
	}
	return r.complete(ctx, x.id)
}

// complete settles a rollout whose end is decided. Another node may be doing the same.
func (r *Runner) complete(ctx context.Context, id string) error {
	return r.update(ctx, id, func(x *rollout) error {
		if x.isOver() {
			return nil
		}
		return r.settle(ctx, x)
	})
}

// settle ends the gray releases of a rollout as decided, and stores the result.
func (r *Runner) settle(ctx context.Context, x *rollout) error {
	if err := forEach(ctx, x.keys(), func(k naming.ServiceKey) error { return r.endRelease(ctx, x, k) }); err != nil {
		return err
	}
	counts := make(map[appconfig.Progress]int)
	var missed string
	for _, k := range x.keys() {
		progress, _, err := r.from.Configs.ProgressOf(k, x.id)
		if err != nil {
			return err
		}
		counts[progress]++
		if progress != appconfig.Finished {
			missed = k.Name
		}
	}
	switch {
	case counts[appconfig.NotStaged] == len(x.Configs): // it has written nothing
		return r.delete(ctx, x)
	case missed == "":
		x.State = api.RolloutFinished
	case x.State == api.RolloutPromoting:
		x.State = api.RolloutWithdrawn
		x.Text = message.New("rollout.partly", "name", missed, "count", message.NonZero(counts[appconfig.Finished]))
	default:
		x.State = api.RolloutWithdrawn
	}
	x.Ended = time.Now().UTC()
	return r.store(ctx, x)
}

// endRelease promotes or stops the gray release of one configuration. One that cannot be promoted is stopped.
func (r *Runner) endRelease(ctx context.Context, x *rollout, k naming.ServiceKey) error {
	promoter := &x.Author
	note := printable.Clip(message.Text(x.Text), appconfig.MaxNote)
	stopper := &author{User: self, Actor: self, Login: self, Note: note}
	if x.Decider != nil {
		promoter = x.Decider
		stopper = x.Decider
	}
	if x.State == api.RolloutPromoting {
		err := r.from.Configs.Finish(promoter.signed(ctx), k, x.id, x.Author.write())
		// The quota can refuse a promotion for ever, and every rollout must end.
		if _, refused := errors.AsType[*naming.InvalidError](err); err != nil && !refused {
			return err
		}
		stopper = &author{User: self, Actor: self, Login: self, Note: "it could not be promoted"}
	}
	return r.from.Configs.Withdraw(stopper.signed(ctx), k, x.id, x.Rejected, stopper.write())
}

// Ending is a person's request to end the rollout that a configuration is in.
type Ending struct {
	ID      string
	Key     naming.ServiceKey
	Promote bool // otherwise stop
	Author  appconfig.Write
	Allow   func(naming.ServiceKey) error // refuses a configuration that the person may not write
}

// End promotes or stops all configurations of a rollout. It returns the version that has ended the gray release.
func (r *Runner) End(ctx context.Context, e Ending) (*appconfig.Version, error) {
	err := r.update(ctx, e.ID, func(x *rollout) error {
		if x.State != api.RolloutRunning {
			return nil
		}
		return r.decideFor(ctx, x, e)
	})
	if err == nil {
		err = r.complete(ctx, e.ID)
	}
	if err != nil {
		return nil, err
	}
	x := r.load(e.ID)
	progress, v, err := r.from.Configs.ProgressOf(e.Key, e.ID)
	switch {
	case err != nil:
		return nil, err
	case x == nil || v == nil:
		return nil, appconfig.ErrNoRelease
	case e.Promote && x.State == api.RolloutFinished, !e.Promote && progress == appconfig.Ended:
		return v, nil
	}
	return nil, &api.Error{
		Code: api.CodeConflict, Reason: string(naming.RuleConflict),
		Text: "the rollout is " + x.State + ": " + message.Text(x.Text),
		Hint: hint.Config("history --all", e.Key) + " shows the versions, and rollback restores one",
	}
}

func (r *Runner) decideFor(ctx context.Context, x *rollout, e Ending) error {
	x.Decider = new(authorOf(ctx, e.Author))
	if !e.Promote { // anybody who may write one of its configurations may protect that
		x.State = api.RolloutWithdrawing
		x.Text = message.New("rollout.stopped", "name", e.Author.User)
		x.Rejected = true
		return r.store(ctx, x)
	}
	for _, k := range x.keys() {
		if err := e.Allow(k); err != nil {
			return err
		}
		progress, _, err := r.from.Configs.ProgressOf(k, x.id)
		if err != nil {
			return err
		}
		if progress != appconfig.Staging {
			return &api.Error{
				Code: api.CodeConflict, Reason: string(naming.RuleConflict),
				Text: "the rollout cannot be finished, because " + k.Name + " has changed meanwhile",
				Hint: "it is withdrawn in a moment; publish the change again",
			}
		}
	}
	x.State = api.RolloutPromoting
	x.Text = message.New("rollout.early", "name", e.Author.User)
	return r.store(ctx, x)
}
