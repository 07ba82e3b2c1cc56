package appconfig

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"rollcall/internal/config/attribute"
	"rollcall/naming"
)

// DiscardAll is the [Write.Discard] that confirms whatever a write discards.
const DiscardAll = -1

// Base says which versions the author of a write has seen. The write fails with a [*ConflictError] if it would
// discard the change of another version.
type Base struct {
	// Number is the version that the content comes from; nil: the author names none.
	Number *int64
	// ModifiedMs is the time of that version, unless it is 0. Numbers repeat after the restore of a backup.
	ModifiedMs int64
	// Source is set for an apply. It adds each version that an apply of that source has written or found equal, and
	// those of a seed and of 0.7.0, which name none.
	Source string
	// Exported is set if the files of an apply are an export of this namespace. It has not seen what it lacks.
	Exported bool
	// Own adds the author's own changes.
	Own bool
	// Blind is set for an author who may not read the configuration. Each unseen version is a conflict then,
	// because a comparison would test a guess of the content.
	Blind bool

	checksums []string // of further contents that the author has seen
}

func (b *Base) includes(c *snapshot, v *Version) bool {
	named := b.Number != nil && *b.Number == v.Number && (b.ModifiedMs == 0 || b.ModifiedMs == v.ModifiedMs)
	applied := b.Source != "" && c.isApplied(v, b.Source)
	return named || applied || slices.Contains(b.checksums, v.MD5())
}

// adopts reports whether an apply may write a configuration of which it has seen no version. It may create one, and
// without an export it may take over one that no other source has applied.
func (b *Base) adopts(c *snapshot, exists bool) bool {
	if b.Source == "" || b.Number != nil || c.Applied != 0 || c.appliedBy(b.Source) != 0 {
		return false
	}
	return !exists || (!b.Exported && len(c.Sources) == 0)
}

// ofFiles reports whether the content comes from files, which can be older than a removal.
func (b *Base) ofFiles() bool { return b.Source != "" || b.ModifiedMs != 0 }

// ConflictError refuses a write that would discard changes which its author has not seen.
type ConflictError struct {
	Key    naming.ServiceKey
	Unseen []*Version // without their contents, the newest first
}

// Error returns the number of the newest version, and nothing that only a reader may know. See [Authors].
func (e *ConflictError) Error() string {
	return fmt.Sprintf("this would discard version %d of %s", e.Unseen[0].Number, e.Key.Name)
}

// Authors lists some versions with their actions, authors and times.
func Authors(versions []*Version) string {
	const most = 3
	var parts []string
	for _, v := range versions[:min(len(versions), most)] {
		action := string(v.Action)
		if v.Action == Restored {
			action = "rolled back"
		}
		if name := v.Rule.Name(); name != "" {
			action = "gray release " + name + " " + action
		}
		at := time.UnixMilli(v.ModifiedMs).UTC().Format(time.RFC3339)
		parts = append(parts, fmt.Sprintf("version %d (%s by %s at %s)", v.Number, action, cmp.Or(v.author(), "an unknown user"), at))
	}
	if rest := len(versions) - most; rest > 0 {
		parts = append(parts, fmt.Sprint("and ", rest, " more"))
	}
	return strings.Join(parts, ", ")
}

// checkBase returns the unseen versions whose changes a draft discards, or an error unless the write confirms that.
func (d *draft) checkBase(w Write) ([]*Version, error) {
	if w.Base == nil || d.next == nil && !w.Base.Blind {
		return nil, nil
	}
	unseen, err := d.unseen(w)
	if err != nil || len(unseen) == 0 || w.Discard == DiscardAll || w.Discard == unseen[0].Number {
		return unseen, err
	}
	return nil, &ConflictError{d.base.key, unseen}
}

// unseen returns the versions whose changes a draft discards, the newest first.
func (d *draft) unseen(w Write) (unseen []*Version, _ error) {
	c, b := d.base, w.Base
	seen := func(v *Version) bool { return b.includes(c, v) }
	upToDate := d.present == nil && !b.ofFiles() || d.present != nil && seen(d.present)
	endsReleases := d.next != nil && d.next.Action == Removed && len(c.releases()) > 0
	if upToDate && !endsReleases {
		return nil, nil
	}
	history, err := c.history()
	if err != nil {
		return nil, err
	}
	if len(c.Live) == 0 && c.Last > 0 && versionIn(history, c.Last) == nil { // the mark of the removal is dropped
		history = slices.Insert(history, 0, &Version{Number: c.Last, Action: Removed, Config: Config{ModifiedMs: c.ModifiedMs}})
	}
	line := slices.DeleteFunc(slices.Clone(history), func(v *Version) bool { return v.Rule.Name() != w.Rule.Name() })
	if n := slices.IndexFunc(line, seen); n >= 0 {
		line = line[:n]
	} else if b.adopts(c, d.present != nil || endsReleases) {
		return nil, nil
	}
	atRisk := d.partsAtRisk(b.Blind)
	for _, v := range line {
		previous := versionIn(history, v.Replaces)
		changed, unknown := changedParts(previous, v), previous == nil && v.Action != Created
		isChanged := func(part string) bool { return unknown || slices.Contains(changed, part) }
		if b.Own && v.isBy(w) {
			atRisk = slices.DeleteFunc(atRisk, isChanged)
		} else if slices.ContainsFunc(atRisk, isChanged) {
			unseen = append(unseen, v)
		}
		if v.Replaces == 0 {
			break
		}
	}
	for _, v := range history {
		if isOwn := b.Own && v.isBy(w); endsReleases && v.Live && v.Rule != (Rule{}) && !isOwn {
			unseen = append(unseen, v)
		}
	}
	slices.SortFunc(unseen, func(a, b *Version) int { return cmp.Compare(b.Number, a.Number) })
	return unseen, nil
}

// The parts of a version, besides its attributes.
const (
	contentPart = "content"
	clientsPart = "clients"
)

// partsAtRisk returns the parts that a draft overwrites. A rule that only adds clients overwrites nothing.
func (d *draft) partsAtRisk(blind bool) (parts []string) {
	if d.next != nil {
		d.next.measure()
		parts = changedParts(d.present, d.next)
		if d.present != nil && keepsAddresses(d.present.Rule, d.next.Rule) {
			parts = slices.DeleteFunc(parts, func(part string) bool { return part == clientsPart })
		}
	}
	if blind {
		parts = append(parts, contentPart)
	}
	return parts
}

// changedParts returns the parts in which two versions differ. Either may be nil.
func changedParts(from, to *Version) (parts []string) {
	from, to = cmp.Or(from, new(Version)), cmp.Or(to, new(Version))
	if from.MD5() != to.MD5() {
		parts = append(parts, contentPart)
	}
	if from.Rule != to.Rule {
		parts = append(parts, clientsPart)
	}
	if to.Rule != (Rule{}) { // a gray release has the attributes of the main content
		return parts
	}
	for _, a := range attribute.All() {
		if *a.Text(&from.Config) != *a.Text(&to.Config) {
			parts = append(parts, a.Name)
		}
	}
	return parts
}

func keepsAddresses(from, to Rule) bool {
	kept := strings.Split(to.Addresses, ",")
	return !slices.ContainsFunc(strings.Split(from.Addresses, ","), func(a string) bool { return !slices.Contains(kept, a) })
}

// versionIn returns a version of a history; nil if it is not kept.
func versionIn(history []*Version, number int64) *Version {
	if n := slices.IndexFunc(history, func(v *Version) bool { return v.Number == number }); n >= 0 {
		return history[n]
	}
	return nil
}
