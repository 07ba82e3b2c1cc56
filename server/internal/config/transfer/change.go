package transfer

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/config/attribute"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/delivery"
)

// ErrDiffers refuses a configuration under [api.PolicyAbort].
var ErrDiffers error = &naming.InvalidError{
	Fault: naming.FaultValue, Field: "policy", Text: "it exists and is different. Choose the policy overwrite or skip",
}

// ErrExists is [ErrDiffers] for a caller who may not read the configuration, and so may not compare it.
var ErrExists error = &naming.InvalidError{
	Fault: naming.FaultValue, Field: "policy", Text: "it exists, and you may not read it. Choose the policy overwrite or skip",
}

var errOvertaken error = &api.Error{
	Code: api.CodeConflict, Text: "nothing was written: a configuration has changed while the plan was made", Hint: "try again",
}

// Change is one import, clone, bulk removal or undo of a caller. A dry run returns the plan. With the id of a plan in
// its options, it applies exactly that plan.
//
// Its methods take the Tx of a consistent read. They return a result also with an error, once the items have been
// checked.
type Change struct {
	Store      *appconfig.Store
	Listeners  *delivery.Directory
	Cluster    string // its ID
	Manual     bool   // an import is no apply; see [api.SourceManual]
	Options    api.ImportOptions
	Author     appconfig.Write
	AllowWrite func(naming.ServiceKey) error
	MayRead    func(naming.ServiceKey) bool
	// Propose stores what a write with the option Propose has collected, and returns the ID of the proposal.
	Propose func(appconfig.Write) (string, error)
}

// Clone copies configurations with their attributes into a namespace.
func (c *Change) Clone(ctx context.Context, tx *consistency.Tx, copies []Copy, to string) (api.Imported, error) {
	items, err := Clones(ctx, c.Store, copies)
	if err != nil {
		return api.Imported{}, err
	}
	source := ""
	if len(copies) > 0 {
		source = copies[0].From.Namespace
	}
	return c.run(ctx, tx, api.Imported{Namespace: to}, items, NewBatch(api.BatchClone, source), nil)
}

// Remove removes configurations of a namespace with their gray releases. One that does not exist is unchanged.
func (c *Change) Remove(
	ctx context.Context, tx *consistency.Tx, namespace string, keys []naming.ServiceKey,
) (api.Imported, error) {
	return c.run(ctx, tx, api.Imported{Namespace: namespace}, removals(keys), NewBatch(api.BatchRemoval, ""), nil)
}

func removals(keys []naming.ServiceKey) []appconfig.Item {
	items := make([]appconfig.Item, len(keys))
	for n, k := range keys {
		items[n] = appconfig.Item{Key: k, Remove: true}
	}
	return items
}

// write returns the write and the policy that the options ask for.
func (c *Change) write() (appconfig.Write, appconfig.Policy) {
	w := c.Author
	w.Note = c.Options.Note
	w.DryRun = c.Options.DryRun
	w.Syntax = appconfig.SyntaxRefuse
	if c.Options.Force {
		w.Syntax = appconfig.SyntaxWarn
	}
	if c.Options.Policy == api.PolicySkip {
		return w, appconfig.Skip
	}
	return w, appconfig.Overwrite
}

// run plans or writes the items as a batch, and adds their outcomes to the result. If the items were made for a
// certain state, current reports whether a plan has seen that state.
func (c *Change) run(
	ctx context.Context, tx *consistency.Tx, result api.Imported, items []appconfig.Item, batch api.Batch,
	current func([]appconfig.Outcome) bool,
) (api.Imported, error) {
	for n, item := range items {
		if err := c.AllowWrite(item.Key); err != nil {
			return api.Imported{}, err
		}
		if c.Options.Policy == api.PolicyAbort && !item.Remove {
			items[n].Edit = refuseChange(item.Edit, c.MayRead(item.Key))
		}
	}
	w, policy := c.write()
	w.Batch = batch
	if c.Options.Propose {
		w.Propose = new(appconfig.Collector)
	}
	outdated := &api.Error{
		Code: api.CodeConflict, Text: "configurations or files have changed since the plan was made", Hint: "review the present plan, and apply that one",
	}
	var approve func([]appconfig.Outcome) error
	// An apply keeps to the plan that it has just made, so that it needs no dry run to be safe.
	if c.Options.Plan != "" || current != nil || batch.IsApply() && policy == appconfig.Overwrite {
		approve = func(plan []appconfig.Outcome) error {
			if current != nil && !current(plan) {
				return errOvertaken
			}
			if c.Options.Plan != "" && c.planID(items, plan) != c.Options.Plan {
				return outdated
			}
			return nil
		}
	}
	outcomes, err := c.Store.ImportIf(ctx, tx, items, policy, w, approve)
	if errors.Is(err, errOvertaken) {
		return api.Imported{}, err
	}
	if err == nil && batch.IsApply() && !w.DryRun {
		err = c.Store.MarkApplied(ctx, tx, items, outcomes)
	}
	result.DryRun = w.DryRun || c.Options.Propose || errors.Is(err, outdated)
	result.Items = make([]api.ImportedConfig, len(items))
	for n, o := range outcomes {
		readable := c.MayRead(items[n].Key)
		result.ApprovalRequired = result.ApprovalRequired || o.NeedsApproval
		if o.Effect == appconfig.EffectUnchanged && (result.DryRun || err != nil) && !readable {
			// Without a write, the effect would test a guess of the content.
			o.Effect, o.Version = appconfig.EffectChanged, nil
			if err != nil && !errors.Is(err, outdated) {
				o.Effect, o.Result = appconfig.EffectUnwritten, appconfig.Result{}
			}
		}
		if !result.DryRun && o.Changed {
			result.Batch = batch.ID
		}
		item := reported(&result, items[n].Key, o)
		item.Gray = GrayReleases(o.Result, items[n].Remove, readable)
		if item.Number != 0 && readable {
			item.MD5 = o.Version.MD5()
		}
		result.Items[n] = item
	}
	c.addConflicts(ctx, &result, items, outcomes)
	if result.DryRun && (err == nil || errors.Is(err, outdated)) {
		result.Plan = c.planID(items, outcomes)
		if err := c.describe(ctx, &result, items, outcomes); err != nil {
			return api.Imported{}, err
		}
	}
	if err == nil && c.Options.Propose {
		if result.Proposal, err = c.Propose(w); err != nil {
			return api.Imported{}, err
		}
	}
	return result, err
}

// planID returns a hash of what each item replaces and writes. Of a stored configuration that the caller may not read,
// it has only the version number: the caller could compare the hash with those of guessed contents.
func (c *Change) planID(items []appconfig.Item, plan []appconfig.Outcome) string {
	h := sha256.New()
	for n, o := range plan {
		k := items[n].Key
		if o.Version != nil && !c.MayRead(k) {
			sent := &appconfig.Version{Checksum: o.Version.MD5()}
			_ = items[n].Edit(&sent.Config) // the check has run it
			o = appconfig.Outcome{Result: appconfig.Result{Version: sent, Changed: true}, Seen: appconfig.Seen{Number: o.Seen.Number}}
		}
		line := fmt.Appendf(nil, "\n%q %q %q %s", k.Namespace, k.Group, k.Name, o.Effect)
		if o.Changed {
			line = fmt.Appendf(line, " %d %q %d %d", o.Seen.Number, o.Seen.MD5, o.Seen.Releases, o.Seen.Newest)
		}
		if o.Changed && !items[n].Remove {
			line = fmt.Appendf(line, " %s", o.Version.MD5())
			for name, value := range attribute.Of(&o.Version.Config).All() {
				line = fmt.Appendf(line, " %s=%q", name, value)
			}
		}
		h.Write(line)
	}
	return fmt.Sprintf("%x", h.Sum(nil)[:16])
}

// refuseChange returns an edit that fails with [ErrDiffers] if it would change an existing configuration, and with
// [ErrExists] for any that is not readable.
func refuseChange(edit func(*appconfig.Config) error, readable bool) func(*appconfig.Config) error {
	return func(c *appconfig.Config) error {
		before := *c
		if before.Content != "" && !readable {
			return ErrExists
		}
		if err := edit(c); err != nil || before.Content == "" || before.Content == c.Content && changedAttributes(&before, c) == nil {
			return err
		}
		return ErrDiffers
	}
}

// reported returns an outcome as an item of a result.
func reported(result *api.Imported, k naming.ServiceKey, o appconfig.Outcome) api.ImportedConfig {
	out := api.ImportedConfig{Group: k.Group, DataID: k.Name, Action: string(o.Effect)}
	if result.Namespace == api.AllNamespaces {
		out.Namespace = k.Namespace
	}
	if result.DryRun || o.Effect == appconfig.EffectUnwritten {
		out.Seen, out.Releases = o.Seen.Number, o.Seen.Releases
	} else if o.Version != nil {
		out.Number = o.Version.Number
	}
	if o.Effect == appconfig.EffectUnwritten {
		out.Action = api.ImportPending
	}
	if o.Refused() {
		out.Action = api.ImportRefused
	}
	fault := o.Warning
	if broken, ok := errors.AsType[*appconfig.SyntaxError](o.Err); ok {
		fault = broken.Fault
	}
	switch {
	case fault != nil:
		out.Problem, out.Line, out.Column = "not valid "+fault.Error(), fault.Line, fault.Column
	case o.Err != nil:
		out.Problem = o.Err.Error()
	}
	return out
}
