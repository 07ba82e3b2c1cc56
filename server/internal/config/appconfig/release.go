package appconfig

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/server/internal/config/gray"
)

const (
	maxReleases   = 10 // of one configuration
	maxReleaseTag = 16
	maxLabels     = 512 // bytes
)

// MaxAddresses is the limit of [Rule].Addresses, in bytes.
const MaxAddresses = 32 << 10

// Rule selects the clients of a gray release.
type Rule = gray.Rule

// Client is the reader of a configuration, as rules see it.
type Client = gray.Client

// LabelRule returns the rule for clients that have all of some labels.
func LabelRule(labels map[string]string) (Rule, error) {
	var pairs []string
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		pair := key + "=" + labels[key]
		if key == "" || labels[key] == "" || strings.Contains(key, "=") || strings.ContainsFunc(pair, func(r rune) bool { return r == ',' || unicode.IsSpace(r) }) {
			return Rule{}, invalid("labels", "labels has %q: a label is KEY=VALUE, both not empty and without commas or spaces", naming.Clip(pair))
		}
		pairs = append(pairs, pair)
	}
	return Rule{Labels: strings.Join(pairs, ",")}, nil
}

// CheckRule refuses an invalid rule. It accepts any text as an address, as Nacos does.
func CheckRule(r Rule) error {
	switch {
	case r != Rule{Addresses: r.Addresses} && r != Rule{Tag: r.Tag} && r != Rule{Labels: r.Labels}:
		return invalid("rule", "the rule has more than one of addresses, tag and labels: name one kind, and make a further gray release for another")
	case len(r.Tag) > maxReleaseTag:
		return tooMuch(naming.FaultValue, naming.RuleLength, "tag", fmt.Sprint(len(r.Tag), " bytes"), maxReleaseTag)
	case strings.ContainsFunc(r.Tag, func(r rune) bool { return !nameRune(r) }):
		text := fmt.Sprintf("tag is %q: it must consist of ASCII letters, digits and the signs _ - . :", r.Tag)
		return &naming.InvalidError{Fault: naming.FaultValue, Field: "tag", Rule: naming.RuleCharacters, Value: r.Tag, Text: text}
	case strings.ContainsFunc(r.Addresses+r.Labels, unicode.IsControl):
		return invalid("rule", "the rule is %q: it must not have control characters. Separate its members by commas", naming.Clip(r.Addresses+r.Labels))
	}
	return cmp.Or(checkText("addresses", r.Addresses, MaxAddresses), checkText("labels", r.Labels, maxLabels))
}

// fitRelease reduces a new version of a gray release to the fields that it keeps, and checks their number.
func (c *snapshot) fitRelease(v *Version) error {
	if v.Rule == (Rule{}) {
		return nil
	}
	if c.Live.Find(v.Rule.Name()).Number == 0 && len(c.releases()) >= maxReleases {
		text := fmt.Sprintf("%s has %d gray releases, which is the limit: promote or stop one", c.key.Name, maxReleases)
		return &naming.InvalidError{Fault: naming.FaultValue, Field: "releases", Rule: naming.RuleCount, Detail: fmt.Sprint(maxReleases), Text: text}
	}
	main, err := c.version(c.Live.Find("").Number, false)
	if v.Config = (Config{Content: v.Content, Type: v.Type, App: v.App, DataKey: v.DataKey}); main != nil {
		v.Type = main.Type
	}
	return err
}

// otherReleases returns the value behind [Result.Releases] for a write with a rule. v is nil if nothing changes.
func (c *snapshot) otherReleases(written Rule, v *Version) (names []string) {
	for _, l := range c.releases() {
		promoted := v != nil && v.Action == Promoted && v.Origin == l.Number
		if name := l.Rule.Name(); name != written.Name() && !promoted {
			names = append(names, name)
		}
	}
	return names
}

// Releases returns the gray releases of a configuration by precedence, without their contents.
func (s *Store) Releases(k naming.ServiceKey) ([]*Version, error) {
	return view(s, k, func(c *snapshot) (out []*Version, err error) {
		for _, l := range c.releases() {
			v, err := c.served(l, false)
			if err != nil {
				return nil, err
			}
			out = append(out, v)
		}
		return out, nil
	})
}

// Release returns the gray release with a name, with its content; nil if it is certain that there is none.
func (s *Store) Release(ctx context.Context, k naming.ServiceKey, name string) (*Version, error) {
	return s.find(ctx, k, func(c *snapshot) (*Version, error) {
		l, _ := c.release(name)
		return c.served(l, true)
	})
}

// ErrNoRelease means that a configuration has no gray release with a name. It is an [ErrMissing].
var ErrNoRelease error = noRelease{}

type noRelease struct{}

func (noRelease) Error() string { return "there is no such gray release" }
func (noRelease) Unwrap() error { return ErrMissing }

func (c *snapshot) release(name string) (gray.Live, error) {
	if l := c.Live.Find(name); name != "" && l.Number != 0 {
		return l, nil
	}
	return gray.Live{}, fmt.Errorf("%w: %q of %s", ErrNoRelease, naming.Clip(name), c.key.Name)
}

// ErrReleaseChanged means that a gray release has another version than [Write.IfRelease].
var ErrReleaseChanged = errors.New("the gray release has changed since it was read")

// releaseToEnd returns the gray release that a stop or a promotion ends, if it meets the condition of the write.
func (c *snapshot) releaseToEnd(name string, w Write) (gray.Live, error) {
	l, err := c.release(name)
	if err == nil && w.IfRelease != nil && *w.IfRelease != l.Number {
		return gray.Live{}, ErrReleaseChanged
	}
	return l, err
}

// Stop ends a gray release, so that its clients get the main content. It fails with [ErrNoRelease].
// The conditions of the write refer to the release.
func (s *Store) Stop(ctx context.Context, k naming.ServiceKey, name string, w Write) (Result, error) {
	return s.stop(ctx, s.records, k, name, w)
}

// StopChosen is [Store.Stop] for the release whose name choose returns. It may call choose twice.
func (s *Store) StopChosen(
	ctx context.Context, k naming.ServiceKey, w Write, choose func([]Aliased) (name string, err error),
) error {
	return s.untilUnchanged(ctx, s.records, scopeOf(k), func(tx *consistency.Tx) error {
		all, err := view(s, k, (*snapshot).aliases)
		if err != nil {
			return err
		}
		name, err := choose(all)
		if err != nil {
			return err
		}
		_, err = s.stop(ctx, tx, k, name, w)
		return err
	})
}

func (s *Store) stop(ctx context.Context, in decider, k naming.ServiceKey, name string, w Write) (Result, error) {
	w.Rule = gray.Named(name)
	if CheckRule(w.Rule) != nil {
		w.Rule = Rule{} // no release has such a name
	}
	return s.change(ctx, in, k, w, func(c *snapshot, release *Version) (*Version, error) {
		if _, err := c.releaseToEnd(name, w); err != nil {
			return nil, err
		}
		return release.stopped(), nil
	})
}

// Promote makes the content of a gray release the main content and ends the release, in one step. It fails with
// [ErrNoRelease]. The conditions of the write refer to the main content. Its base is that of the release, so only
// [Base.Blind] is taken from the write.
func (s *Store) Promote(ctx context.Context, k naming.ServiceKey, name string, w Write) (Result, error) {
	w.Rule, w.Base = Rule{}, &Base{Blind: w.Base != nil && w.Base.Blind}
	return s.change(ctx, s.records, k, w, func(c *snapshot, main *Version) (*Version, error) {
		l, err := c.releaseToEnd(name, w)
		if err != nil {
			return nil, err
		}
		v, err := c.version(l.Number, true)
		if err != nil {
			return nil, err
		}
		history, err := c.history()
		*w.Base = promotionBase(v, history, w.Base.Blind)
		return v.promoted(main), err
	})
}

// promotionBase returns the main contents that a gray release has seen. It does not try to find the edits of a later
// one in the release: a line that is moved, or taken and then rolled back, would pass for one of them.
func promotionBase(release *Version, history []*Version, blind bool) Base {
	b := Base{Number: new(baseOf(release, history)), Blind: blind}
	for had := release; had != nil && !blind; had = versionIn(history, had.Replaces) {
		b.checksums = append(b.checksums, had.MD5())
	}
	// A return to the base is no change, unless the release can have what it has undone.
	mayHave := func(v *Version) bool {
		return v.Rule == (Rule{}) && v.Number > *b.Number && (v.Number < release.Number || v.Action == Promoted)
	}
	if base := versionIn(history, *b.Number); base != nil && !slices.ContainsFunc(history, mayHave) {
		b.checksums = append(b.checksums, base.MD5())
	}
	return b
}

// baseOf returns the [Version.Base] of a gray release. If it has none, that is the main content at its start.
func baseOf(release *Version, history []*Version) int64 {
	if release.Base != nil {
		return *release.Base
	}
	for _, v := range history {
		if v.Rule == (Rule{}) && v.Number < release.Number && v.ModifiedMs <= release.CreatedMs {
			return v.Number
		}
	}
	return 0
}

// baseOfNew returns the [Version.Base] for the next version of a gray release. Content that comes from a release
// keeps the base of that release, whichever clients it is for, because it need not have later changes.
func (c *snapshot) baseOfNew(next, present *Version, w Write) (*int64, error) {
	history, err := c.history()
	source := present
	if b := w.Base; b != nil && b.Number != nil {
		if source = versionIn(history, *b.Number); source == nil || source.Rule == (Rule{}) {
			return b.Number, err
		}
	}
	if source == nil {
		source = likelySource(next, history, w)
	}
	if source == nil {
		return new(c.Live.Find("").Number), err
	}
	return new(baseOf(source, history)), err
}

// likelySource returns the release that a new one may come from: one with the same content that has not been promoted
// since, or else the oldest live one of the same author. It is nil if there is none.
func likelySource(next *Version, history []*Version, w Write) *Version {
	if n := slices.IndexFunc(history, func(v *Version) bool { return v.MD5() == next.MD5() }); n >= 0 && history[n].Rule != (Rule{}) {
		return history[n]
	}
	for _, v := range slices.Backward(history) {
		if v.Live && v.Rule != (Rule{}) && v.isBy(w) {
			return v
		}
	}
	return nil
}
