package rollout

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/problem/message"
	"rollcall/internal/system/pause"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/config/appconfig"
)

const idLength = 8

// Start is the beginning of a rollout by one request. It implements [appconfig.Rollout].
type Start struct {
	runner     *Runner
	minHealthy time.Duration
	planned    *rollout // nil: nobody listens
	begun      bool
}

// NewStart returns the rollout for one write.
func (r *Runner) NewStart(minHealthy time.Duration) *Start {
	return &Start{runner: r, minHealthy: minHealthy}
}

// ID returns that of the rollout; empty if none has begun.
func (s *Start) ID() string {
	if s == nil || !s.begun {
		return ""
	}
	return s.planned.id
}

// ForWrite returns the value for an [appconfig.Write]. s may be nil.
func (s *Start) ForWrite() appconfig.Rollout {
	if s == nil {
		return nil
	}
	return s
}

// Plan implements [appconfig.Rollout].
func (s *Start) Plan(ctx context.Context, keys []naming.ServiceKey, w appconfig.Write) error {
	s.planned = nil
	all, c := s.runner.newWatch(keys, betaName).candidates(ctx)
	// Applications that have just started would otherwise get the change all at once. One wait is all, because a busy
	// cluster always has new connections.
	if c.starting > 0 && len(c.unknown) == 0 && !w.DryRun {
		if !pause.For(ctx, c.starting) {
			return ctx.Err()
		}
		all, c = s.runner.newWatch(keys, betaName).candidates(ctx)
	}
	if err := c.refusal(); err != nil || len(all) == 0 {
		return err
	}
	now := time.Now().UTC()
	x := &rollout{
		id: strings.ToLower(rand.Text()[:idLength]), State: api.RolloutRunning, MinHealthy: s.minHealthy,
		Author: authorOf(ctx, w), Started: now, Step: 1, StepBegan: now, Text: message.New("rollout.writing"),
	}
	for _, k := range keys {
		x.Configs = append(x.Configs, api.ConfigNameOf(k))
	}
	complete := x.choose(all, now)
	lacksCanary := !complete || x.Skipped > 0
	// A step cannot tell such hosts apart, and without a canary of their own they would all get the change at once.
	if n := slices.IndexFunc(all, func(c candidate) bool { return c.shared }); n >= 0 && lacksCanary {
		return refusal("set the address in each Java SDK, or make a gray release by label: "+
			"see docs/use/configurations.md#roll-out-a-change",
			"the listeners of several hosts report the address "+all[n].address+", so one step would reach them all")
	}
	if !complete {
		return refusal("try again when one works, or leave out --rollout",
			"each address with a listener is drained or failing, or has a listener of another gray release")
	}
	s.planned = x
	return nil
}

func refusal(next, why string) *api.Error {
	return &api.Error{
		Code: api.CodeConflict, Reason: string(naming.RuleConflict), Field: "rollout",
		Text: "a rollout cannot begin, because " + why, Hint: next,
	}
}

// refusal returns the error for a census that may lack listeners.
func (c *census) refusal() error {
	for _, f := range c.failures {
		if errors.Is(f.Err, fanout.ErrOutdated) {
			return refusal("upgrade all nodes first, or leave out --rollout", "node "+f.Node+" runs an older release")
		}
	}
	if len(c.unknown) == 0 {
		return nil
	}
	return refusal("try again when all nodes and their clients are back, or leave out --rollout",
		fmt.Sprintf("listeners may be missing (%s)", c.unknown[0].Text))
}

// Begin implements [appconfig.Rollout].
func (s *Start) Begin(ctx context.Context) (appconfig.Stage, error) {
	if s.planned == nil {
		return appconfig.Stage{}, nil
	}
	if err := s.runner.store(ctx, s.planned); err != nil {
		return appconfig.Stage{}, err
	}
	s.begun = true
	return s.runner.stageOf(s.planned), nil
}

// stageOf returns the present step of a rollout.
func (r *Runner) stageOf(x *rollout) appconfig.Stage {
	running := func() (consistency.Update, error) {
		now := r.load(x.id)
		if now == nil || now.State != api.RolloutRunning {
			return consistency.Update{}, &api.Error{
				Code: api.CodeConflict, Text: "the rollout was withdrawn while it began", Hint: "rollcall status shows why",
			}
		}
		return consistency.Update{RecordKey: recordKey(x.id), IfVersion: &now.version}, nil
	}
	return appconfig.Stage{ID: x.id, Rule: x.rule(), Condition: running}
}

// Abort implements [appconfig.Rollout]. If it fails, the leader withdraws the rollout after [startTime].
func (s *Start) Abort(ctx context.Context) {
	if !s.begun {
		return
	}
	s.begun = false
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), askTimeout)
	defer cancel()
	s.runner.note(s.runner.update(ctx, s.planned.id, func(x *rollout) error {
		if x.State != api.RolloutRunning {
			return nil
		}
		return s.runner.decide(ctx, x, api.RolloutWithdrawing, message.New("rollout.interrupted"))
	}))
}
