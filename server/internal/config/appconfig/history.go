package appconfig

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"rollcall/consistency"
	"rollcall/internal/text/hint"
	"rollcall/naming"
)

// History returns all versions of a configuration without their contents, the newest first: live and former
// ones, those of gray releases, and the marks of removals. It is empty if there is none.
func (s *Store) History(k naming.ServiceKey) ([]*Version, error) {
	return view(s, k, (*snapshot).history)
}

// NewestHistory is [Store.History] with every acknowledged write, as long as the leader answers. Without the
// leader it returns what this node has, and fails if that is nothing.
func (s *Store) NewestHistory(ctx context.Context, k naming.ServiceKey) ([]*Version, error) {
	uncertain := s.certain(ctx)
	history, err := s.History(k)
	if len(history) == 0 {
		return nil, cmp.Or(err, uncertain)
	}
	return history, nil
}

func (c *snapshot) history() ([]*Version, error) {
	var out []*Version
	for _, number := range c.numbers() {
		v, err := c.version(number, false)
		if err != nil {
			return nil, err
		}
		out = append(out, v)
	}
	return out, nil
}

// Restorable returns the former versions of the main content in a history. Positions count in this list.
func Restorable(history []*Version) []*Version {
	return slices.DeleteFunc(slices.Clone(history), func(v *Version) bool { return v.Live || !v.HasContent() || v.Rule != Rule{} })
}

// Version returns one version with its content; nil if it is certain that there is no such version.
func (s *Store) Version(ctx context.Context, k naming.ServiceKey, number int64) (*Version, error) {
	v, err := s.find(ctx, k, func(c *snapshot) (*Version, error) { return c.numbered(number) })
	if v != nil {
		v.exempt()
	}
	return v, err
}

func (c *snapshot) numbered(number int64) (*Version, error) {
	if !slices.Contains(c.numbers(), number) {
		return nil, nil
	}
	return c.version(number, true)
}

// ErrHistoryDropped is [ErrMissing] for a removed configuration that has no version left to restore.
var ErrHistoryDropped = fmt.Errorf("%w, and its previous versions are no longer kept", ErrMissing)

// Restore publishes a former version again, with all its fields. Position 1 is the newest of [Restorable].
// It fails with [ErrMissing] if there is neither a configuration nor a history.
func (s *Store) Restore(ctx context.Context, k naming.ServiceKey, position int64, w Write) (Result, error) {
	return s.restore(ctx, k, w, func(c *snapshot) (*Version, error) {
		history, err := c.history()
		switch former := Restorable(history); {
		case err != nil:
			return nil, err
		case len(former) == 0 && c.Last > 0 && len(c.Live) == 0:
			return nil, ErrHistoryDropped
		case len(former) == 0 && !c.exists():
			return nil, ErrMissing
		case len(former) == 0:
			return nil, invalidValue("version", "is %d, but %s has no previous version", position, k.Name)
		case position < 1 || position > int64(len(former)):
			return nil, invalidValue("version", "is %d: it must be a number from 1 to %d, see %s", position, len(former), hint.Config("history", k))
		default:
			return c.version(former[position-1].Number, true)
		}
	})
}

// RestoreNumber is [Store.Restore] for the version with a number. Of a gray release it publishes the
// content as the main content.
func (s *Store) RestoreNumber(ctx context.Context, k naming.ServiceKey, number int64, w Write) (Result, error) {
	return s.restore(ctx, k, w, func(c *snapshot) (*Version, error) {
		switch v, err := c.numbered(number); {
		case err != nil:
			return nil, err
		case c.Last == 0:
			return nil, ErrMissing
		case v == nil:
			return nil, NoVersion(k, number)
		case !v.HasContent():
			return nil, invalid("number", "%s has no content in version %d, which marks a removal: see %s", k.Name, number, hint.Config("history", k))
		default:
			return v, nil
		}
	})
}

// NoVersion returns the error for a number that a configuration does not have.
func NoVersion(k naming.ServiceKey, number int64) error {
	text := fmt.Sprintf("%s has no version %d, or keeps it no longer: see %s", k.Name, number, hint.Config("history", k))
	return &naming.InvalidError{Fault: naming.FaultResourceUnknown, Field: "number", Text: text}
}

func (s *Store) restore(ctx context.Context, k naming.ServiceKey, w Write, choose func(*snapshot) (*Version, error)) (Result, error) {
	var chosen *Version // once: a write that comes in between shifts the positions
	w.Rule = Rule{}
	return s.change(ctx, s.records, k, w, func(c *snapshot, present *Version) (_ *Version, err error) {
		if c.lost {
			return nil, errOtherKey
		}
		former := chosen
		if former == nil {
			if former, err = choose(c); err != nil {
				return nil, err
			}
		}
		if !c.tentative {
			chosen = former
		}
		v := former.republished(Restored, present)
		if present != nil && present.same(&v.Config) {
			return nil, nil
		}
		return v, nil
	})
}

// republished returns a new version of the main content with the fields of v. A gray release takes those
// that it lacks from the present main content, which may be nil.
func (v *Version) republished(action Action, main *Version) *Version {
	out := &Version{Config: v.Config, Action: action, Origin: v.Number, Broken: v.Broken}
	if v.Rule != (Rule{}) && main != nil {
		out.Config = main.Config
		out.Content, out.DataKey = v.Content, v.DataKey
	}
	return out
}

// Published returns the version that a change of a record has added, without its content; nil for other
// records, for maintenance, and if it cannot be read. Call it from a watcher of the records.
func (s *Store) Published(change consistency.Change) (naming.ServiceKey, *Version) {
	k := keyOf(change.Name)
	if change.Collection != Collection || change.New == nil {
		return k, nil
	}
	before, _ := s.snapshotOf(k, consistency.Record{Value: change.Old})
	after, _ := s.snapshotOf(k, consistency.Record{Value: change.New})
	if before.Last == after.Last && before.ModifiedMs == after.ModifiedMs {
		return k, nil
	}
	v, _ := after.version(after.Last, false)
	return k, v
}
