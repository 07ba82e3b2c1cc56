package appconfig

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"rollcall/internal/config/contents"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/config/attribute"
	"rollcall/internal/config/syntax"
	"rollcall/internal/protocol/quirks"
	"rollcall/naming"
)

// Write holds the author and the conditions of a change.
type Write struct {
	User, From string // the author, and its address
	Note       string
	// Rule makes a publication a gray release. It replaces the release with the same [gray.Rule.Name].
	Rule Rule
	// Alias is the name that a client of Nacos gives to a release for labels in [Store.Edit].
	Alias string
	// IfMD5 makes the change fail with [ErrChanged] if there is a content with another checksum.
	IfMD5 string
	// IfNumber does the same unless the live version has this number, or is absent if it is 0.
	IfNumber *int64
	// IfOthers does the same for the main contents of other configurations, up to the moment of the write.
	IfOthers map[naming.ServiceKey]int64
	// IfRelease makes a stop or a promotion fail with [ErrReleaseChanged] unless the gray release has this number.
	IfRelease *int64
	// Base is what the author has seen; nil: the last write wins.
	Base *Base
	// Discard confirms the [ConflictError] whose newest version has this number.
	Discard int64
	Syntax  SyntaxMode // empty: that of the namespace
	DryRun  bool       // check everything, and write nothing
	// Clears has the attributes that [Store.Set] empties if the publication has no value for them.
	Clears []attribute.Attribute
	// Batch marks the versions of an import, so that it can be undone. [Store.Import] sets its size.
	Batch api.Batch
	// Propose makes the write a dry run that passes its new versions to a collector.
	Propose *Collector
	// Rollout applies to [Store.Edit] and to imports; nil: the write is published at once.
	Rollout Rollout
	// DespiteHarm promotes a gray release that has harmed its recipients; see [Harm].
	DespiteHarm bool
	// Unmark lets the write end the secrecy of a configuration.
	Unmark bool

	stage       *Stage
	continues   bool // a rollout, whose start was authorized
	approved    *Approved
	removes     bool    // the write needs no content
	origin      int64   // see [Item]
	unknownType *string // the type that [Store.Set] has replaced with text, such as yml
	work        *contentWork
}

// dry reports whether the write publishes nothing.
func (w Write) dry() bool { return w.DryRun || w.Propose != nil }

// Result is the outcome of a change.
type Result struct {
	Version *Version      // the new one, or without a change the live one, which may be nil
	Changed bool          // false: nothing had to be written
	Warning *syntax.Error // the error or warning of a content that was published in spite of it
	// NeedsApproval is set by a dry run if the write itself would be refused, because it can only be proposed.
	NeedsApproval bool
	// Compared is the version that a review compares the new one with: the one that it replaces, or the main content if it
	// is a gray release with a new rule; 0: there is none.
	Compared int64
	// Discarded has the versions of a conflict that the write has confirmed; see [ConflictError].
	Discarded []*Version

	staged   bool // the content goes through the rollout of the write
	growth   growth
	releases []string
}

// Releases returns the other gray releases that were live before the change. If the change is a removal, it has
// stopped them. Otherwise they stay live, and their clients do not get the change.
func (r Result) Releases() []string { return r.releases }

// Set is the publication of the Nacos API. See [Config.over] for the attributes.
func (s *Store) Set(ctx context.Context, k naming.ServiceKey, c Config, w Write) (Result, error) {
	if err := CheckKey(k); err != nil {
		return Result{}, err
	}
	if !slices.Contains(contents.Types(), c.Type) {
		w.unknownType = new(c.Type)
	}
	if c.check() != nil {
		stored, _ := s.load(k) // empty with an error
		if err := stored.checkChange(&c); err != nil {
			return Result{}, err
		}
	}
	if quirks.IsDubboMapping(k) && w.IfMD5 != "" && w.Rule == (Rule{}) {
		if names, ok := quirks.DubboApplications(c.Content); ok {
			return s.join(ctx, k, c, names, w)
		}
	}
	return s.Edit(ctx, k, w, func(present *Config) error {
		if c.repeats(present) && s.approvalOf(k).Covers(k) { // applications publish the same at each start
			return nil
		}
		next := c.over(present, w.Clears)
		if w.IfMD5 == "" && quirks.SameDubboDefinition(k, present.Content, c.Content) {
			next.Content = present.Content
		}
		*present = next
		return nil
	})
}

// over returns a publication with the stored values of its empty attributes, unless it clears them. The data key
// belongs to the content, and is never kept. Nor is the type: as in Nacos, a publication without one has the type text.
func (c Config) over(stored *Config, clears []attribute.Attribute) Config {
	dataKey := c.DataKey
	for _, a := range attribute.All() {
		if !slices.Contains(clears, a) {
			*a.Text(&c) = cmp.Or(*a.Text(&c), *a.Text(stored))
		}
	}
	c.DataKey = dataKey
	return c
}

// Edit publishes a configuration with the fields that edit leaves or sets. edit gets the live version, which
// is empty if there is none, and runs again if another write comes in between. A gray release keeps only
// the content, its data key and the application; its type counts only without a main content.
func (s *Store) Edit(ctx context.Context, k naming.ServiceKey, w Write, edit func(*Config) error) (Result, error) {
	if w.Rollout != nil {
		return s.editInSteps(ctx, k, w, edit)
	}
	return s.edit(ctx, s.records, k, w, edit)
}

func (s *Store) edit(
	ctx context.Context, in decider, k naming.ServiceKey, w Write, edit func(*Config) error,
) (Result, error) {
	var warning *syntax.Error
	w.work = cmp.Or(w.work, new(contentWork))
	result, err := s.change(ctx, in, k, w, func(c *snapshot, present *Version) (_ *Version, err error) {
		v, before := &Version{Action: Created, Rule: w.Rule}, new(Version)
		warning = nil // of an earlier attempt
		if present != nil {
			present.exempt()
			v.Action, v.Config, v.Broken, before = Changed, present.Config, present.Broken, present
		}
		if w.origin != 0 {
			v.Action, v.Origin = Restored, w.origin
		}
		if err := edit(&v.Config); err != nil {
			return nil, err
		}
		if err := cmp.Or(c.checkChange(&v.Config), c.checkAlias(w), c.fitRelease(v)); err != nil {
			return nil, err
		}
		if before.same(&v.Config) && before.Rule == v.Rule {
			return nil, nil // nothing to write
		}
		if v.Rule != (Rule{}) {
			v.measure()
			if v.Base, err = c.baseOfNew(v, present, w); err != nil {
				return nil, err
			}
		}
		if before.Content != v.Content || before.Type != v.Type {
			warning, err = s.checkSyntax(ctx, k, &v.Config, &before.Config, w)
			v.Broken = warning != nil && !warning.Warning
		}
		return v, err
	})
	result.Warning = warning
	broken := warning != nil && !warning.Warning
	if broken && err == nil && !w.dry() {
		s.warn(k, warning, w)
	}
	return result, err
}

// Remove removes a configuration and stops its gray releases, if there are any. Its history stays.
func (s *Store) Remove(ctx context.Context, k naming.ServiceKey, w Write) error {
	if _, err := s.RemoveExisting(ctx, k, w); !errors.Is(err, ErrMissing) {
		return err
	}
	return nil
}

// RemoveExisting is [Store.Remove] that fails with [ErrMissing] if there is nothing to remove.
func (s *Store) RemoveExisting(ctx context.Context, k naming.ServiceKey, w Write) (Result, error) {
	return s.remove(ctx, s.records, k, w)
}

// RemoveChosen is [Store.Remove] for the configurations that choose returns. It may call choose twice.
func (s *Store) RemoveChosen(ctx context.Context, w Write, choose func() ([]naming.ServiceKey, error)) error {
	return s.untilUnchanged(ctx, s.records, consistency.Everything, func(tx *consistency.Tx) error {
		keys, err := choose()
		if err != nil {
			return err
		}
		for _, k := range keys {
			if _, err := s.remove(ctx, tx, k, w); err != nil && !errors.Is(err, ErrMissing) {
				return err
			}
		}
		return nil
	})
}

func (s *Store) remove(ctx context.Context, in decider, k naming.ServiceKey, w Write) (Result, error) {
	missing := ErrMissing
	w.Rule, w.removes = Rule{}, true
	return s.change(ctx, in, k, w, func(c *snapshot, _ *Version) (*Version, error) {
		if len(c.Live) == 0 && !c.lost {
			return nil, missing
		}
		if !c.tentative {
			missing = nil // a repetition may find the removal of this attempt
		}
		return &Version{Action: Removed}, nil
	})
}
