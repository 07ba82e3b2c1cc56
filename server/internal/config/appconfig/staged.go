package appconfig

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/text/hint"
	"rollcall/naming"
	"rollcall/server/internal/config/gray"
)

// This file has the versions of rollouts. Package rollout decides when each is written.

// Rollout makes a write stage its contents as gray releases. A change of attributes alone is published at once,
// because it reaches no client.
type Rollout interface {
	// Plan chooses the first recipients of the changed contents, or says why it cannot. It writes nothing.
	Plan(ctx context.Context, keys []naming.ServiceKey, w Write) error
	// Begin stores the plan.
	Begin(ctx context.Context) (Stage, error)
	// Abort follows a write that has failed after Begin.
	Abort(ctx context.Context)
}

// Stage is a step of a rollout. The zero value publishes at once, because nobody listens.
type Stage struct {
	ID   string
	Rule Rule
	// Condition runs before each attempt to write. It returns the condition that the rollout still runs.
	Condition func() (consistency.Update, error)
}

// Staged marks the versions that a rollout writes.
type Staged struct {
	ID    string `json:"id"`
	First bool   `json:"first,omitempty"`
	// These are what the promotion publishes besides the content. Only the versions of the gray release have them.
	Attributes Config       `json:"attributes,omitzero"`
	Batch      api.Batch    `json:"batch,omitzero"`
	Approval   api.Approval `json:"approval,omitzero"`
	// Rejected is the checksum of the content that a stop has withdrawn, unless the content was not the cause.
	Rejected string `json:"rejected,omitempty"`
}

// rolloutAction returns what the version does in its rollout, for the audit; empty: it is in none.
func (v *Version) rolloutAction() string {
	switch {
	case v.Rollout == nil:
		return ""
	case v.Action == Promoted:
		return "finished"
	case v.Action == Stopped:
		return "withdrawn"
	case v.Rollout.First:
		return "started"
	}
	return "widened"
}

// RolloutID returns the rollout that has written the version; empty: none has.
func (v *Version) RolloutID() string {
	if v.Rollout == nil {
		return ""
	}
	return v.Rollout.ID
}

func cannotRollOut(next, format string, args ...any) error {
	return &api.Error{
		Code: api.CodeConflict, Reason: string(naming.RuleConflict), Field: "rollout",
		Text: fmt.Sprintf(format, args...), Hint: next,
	}
}

// checkRollout refuses a change that no rollout can make.
func (d *draft) checkRollout() error {
	k := d.base.key
	switch action := d.next.Action; {
	case action == Removed:
		return cannotRollOut("roll out the changes first, and remove it afterwards",
			"a removal cannot be rolled out, and this removes %s", k.Name)
	case d.next.Rule != (Rule{}), action == Promoted:
		return cannotRollOut("leave out --rollout", "a change of a gray release of %s cannot be rolled out", k.Name)
	case d.base.Live.Find(gray.BetaName).Number != 0:
		return cannotRollOut("wait for its end, or promote or stop it: see "+hint.Config("gray list", k),
			"%s already has a rollout or another gray release by address", k.Name)
	}
	return nil
}

// checkStaged refuses to replace the gray release of a rollout. Nobody would judge or withdraw its successor.
func (d *draft) checkStaged(w Write) error {
	replaces := d.present != nil && d.present.Rule != (Rule{}) && d.next.Action != Stopped
	if !replaces || d.present.Rollout == nil || w.continues {
		return nil
	}
	k := d.base.key
	text := fmt.Sprintf("%s is being rolled out: wait for that, or end it with %s", k.Name, hint.Config("gray stop", k))
	return &naming.InvalidError{Fault: naming.FaultState, Field: "rule", Rule: naming.RuleConflict, Text: text}
}

// stage turns a new main content into the first gray release of a rollout. A dry run only checks that.
func (d *draft) stage(w Write) error {
	if w.Rollout == nil {
		return nil
	}
	isEdit := d.next.Rule == (Rule{}) && d.next.Action != Promoted && d.next.Action != Removed
	if isEdit && d.present != nil && d.present.Content == d.next.Content {
		return nil
	}
	release := &Version{Config: d.next.Config, Action: Created, Rule: gray.Named(gray.BetaName), Broken: d.next.Broken}
	if err := cmp.Or(d.checkRollout(), d.base.fitRelease(release)); err != nil {
		return err
	}
	d.staged = true
	switch {
	case w.dry():
		return nil
	case w.stage == nil: // the plan has found the content unchanged
		return ErrChanged
	case w.stage.ID == "":
		return nil
	}
	attributes := d.next.Config
	attributes.Content = ""
	release.Rule = w.stage.Rule
	release.Base = new(d.base.Live.Find("").Number)
	release.Approval = d.next.Approval
	release.Rollout = &Staged{
		ID: w.stage.ID, First: true, Attributes: attributes, Batch: w.Batch, Approval: d.next.Approval,
	}
	d.present = nil
	d.next = release
	return d.require(w.stage)
}

func (d *draft) require(s *Stage) error {
	running, err := s.Condition()
	d.with = append(d.with, running)
	return err
}

// editInSteps is [Store.Edit] with a rollout.
func (s *Store) editInSteps(
	ctx context.Context, k naming.ServiceKey, w Write, edit func(*Config) error,
) (Result, error) {
	tx, err := s.records.Current(ctx)
	if err != nil {
		return Result{}, err
	}
	dry := w
	dry.DryRun = true
	planned, err := s.edit(ctx, tx, k, dry, edit)
	if err != nil {
		return planned, err
	}
	if !planned.staged || planned.NeedsApproval {
		return s.edit(ctx, tx, k, w, edit)
	}
	if err := w.Rollout.Plan(ctx, []naming.ServiceKey{k}, w); err != nil || w.DryRun {
		return planned, err
	}
	stage, err := w.Rollout.Begin(ctx)
	if err != nil {
		return Result{}, err
	}
	w.stage = &stage
	result, err := s.edit(ctx, tx, k, w, edit)
	if err != nil || !result.staged { // somebody has just published the same
		w.Rollout.Abort(ctx)
	}
	return result, err
}

// stagedKeys returns the items that the plan of an import would stage.
func stagedKeys(items []Item, plan []Outcome) (keys []naming.ServiceKey) {
	for n, o := range plan {
		if o.staged {
			keys = append(keys, items[n].Key)
		}
	}
	return keys
}

// Progress is the state of one configuration of a rollout.
type Progress uint8

// The states.
const (
	NotStaged Progress = iota // yet
	Staging
	Overtaken // it has the gray release, but its main content has changed
	Finished
	Ended // its gray release was stopped, replaced or removed
)

// ProgressOf returns the state of a configuration in a rollout, and the newest version that the rollout has written.
func (s *Store) ProgressOf(k naming.ServiceKey, id string) (p Progress, v *Version, _ error) {
	_, err := view(s, k, func(c *snapshot) (_ struct{}, err error) {
		p, v, err = c.progress(id)
		return struct{}{}, err
	})
	return p, v, err
}

func (c *snapshot) progress(id string) (Progress, *Version, error) {
	release, err := c.version(c.Live.Find(gray.BetaName).Number, false)
	switch {
	case err != nil:
		return 0, nil, err
	case release == nil || release.RolloutID() != id:
	case *release.Base != c.Live.Find("").Number:
		return Overtaken, release, nil
	default:
		return Staging, release, nil
	}
	history, err := c.history()
	n := slices.IndexFunc(history, func(v *Version) bool { return v.RolloutID() == id })
	switch {
	case n < 0:
		return NotStaged, nil, err
	case history[n].Action == Promoted:
		return Finished, history[n], nil
	}
	return Ended, history[n], nil
}

// Widen gives the gray release of a rollout the rule of a stage. It changes nothing unless the state is [Staging].
func (s *Store) Widen(ctx context.Context, k naming.ServiceKey, stage Stage, w Write) error {
	w.Rule = stage.Rule
	w.stage = &stage
	return s.continueRollout(ctx, k, stage.ID, w, func(p Progress, release, _ *Version) *Version {
		if p != Staging || release.Rule == stage.Rule {
			return nil
		}
		wider := *release
		wider.Action = Changed
		wider.Rule = stage.Rule
		wider.Rollout = new(*release.Rollout)
		wider.Rollout.First = false
		wider.encoded = nil
		return &wider
	})
}

// Finish promotes the gray release of a rollout. It changes nothing unless the state is [Staging].
func (s *Store) Finish(ctx context.Context, k naming.ServiceKey, id string, w Write) error {
	return s.continueRollout(ctx, k, id, w, func(p Progress, release, main *Version) *Version {
		if p != Staging {
			return nil
		}
		return release.promoted(main)
	})
}

// Withdraw stops the gray release of a rollout, if it has one. A rejected content is a conflict for the next apply.
func (s *Store) Withdraw(ctx context.Context, k naming.ServiceKey, id string, rejected bool, w Write) error {
	w.Rule = gray.Named(gray.BetaName)
	return s.continueRollout(ctx, k, id, w, func(_ Progress, release, _ *Version) *Version {
		v := release.stopped()
		if !rejected {
			v.Rollout.Rejected = ""
		}
		return v
	})
}

// continueRollout writes the version that next returns, while a rollout has its gray release.
func (s *Store) continueRollout(
	ctx context.Context, k naming.ServiceKey, id string, w Write,
	next func(p Progress, release, present *Version) *Version,
) error {
	w.continues = true
	_, err := s.change(ctx, s.records, k, w, func(c *snapshot, present *Version) (*Version, error) {
		p, release, err := c.progress(id)
		if err != nil || (p != Staging && p != Overtaken) {
			return nil, err
		}
		release, err = c.version(release.Number, true)
		if err != nil {
			return nil, err
		}
		return next(p, release, present), nil
	})
	return err
}

// promoted returns the main content that a gray release becomes. main is the present one, and may be nil.
func (v *Version) promoted(main *Version) *Version {
	out := v.republished(Promoted, main)
	if v.Rollout == nil {
		return out
	}
	out.Rollout = &Staged{ID: v.Rollout.ID}
	if main == nil || main.Number == *v.Base { // otherwise its attributes are newer
		out.Config = v.Rollout.Attributes
		out.Content = v.Content
		out.Batch = v.Rollout.Batch
		out.Approval = v.Rollout.Approval
	}
	return out
}

// stopped returns the mark that ends a gray release.
func (v *Version) stopped() *Version {
	out := &Version{Action: Stopped, Rule: v.Rule}
	if v.Rollout != nil {
		out.Rollout = &Staged{ID: v.Rollout.ID, Rejected: v.MD5()}
	}
	return out
}
