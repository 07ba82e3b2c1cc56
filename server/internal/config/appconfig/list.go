package appconfig

import (
	"context"
	"errors"
	"iter"
	"slices"
	"time"

	"rollcall/internal/config/attribute"
	"rollcall/naming"
)

// Filter selects configurations. Each function may be nil, and costs more than the one before: with none,
// a page reads only what it holds.
type Filter struct {
	Namespace string // empty: all
	// Released selects configurations with gray releases. One without a main content is described by its
	// first release.
	Released bool
	// Removed selects removed configurations instead, for as long as their removal is recorded. Released and Content
	// do not apply to them.
	Removed bool
	Visible naming.Visibility
	Version func(*Version) bool // gets no content
	Content func(string) bool
}

// Listed is a configuration in a list.
type Listed struct {
	naming.ServiceKey
	*Version
	Releases int
	// Restorable is the number of the last main content of a removed configuration; 0 if it is no longer kept.
	Restorable int64
}

// chunk is the number of keys that an iteration copies at a time.
const chunk = 256

// entriesOf returns the entries from which a filter selects. [Store.mu] guards them.
func (s *Store) entriesOf(f Filter) *sortedEntries {
	switch {
	case f.Removed:
		return s.removed
	case f.Released:
		return s.released
	}
	return s.listed
}

// walk yields the keys after a key that a filter selects without Version and Content.
func (s *Store) walk(f Filter, after naming.ServiceKey) iter.Seq[naming.ServiceKey] {
	return func(yield func(naming.ServiceKey) bool) {
		for {
			s.mu.Lock()
			keys := s.entriesOf(f).keys(f.Namespace, after, 0, chunk)
			s.mu.Unlock()
			if len(keys) == 0 {
				return
			}
			for _, after = range keys {
				if f.Visible.Shows(after) && !yield(after) {
					return
				}
			}
		}
	}
}

// describe returns a configuration if Version and Content of a filter select it; otherwise it has no version.
func (s *Store) describe(k naming.ServiceKey, f Filter) (Listed, error) {
	out, err := view(s, k, func(c *snapshot) (Listed, error) {
		if f.Removed {
			return c.removal(f)
		}
		l := c.Live.Find("")
		if l.Number == 0 && f.Released && len(c.Live) > 0 {
			l = c.Live[0]
		}
		v, err := c.version(l.Number, false)
		if v == nil || f.Version != nil && !f.Version(v) {
			return Listed{}, err
		}
		if f.Content != nil {
			if v, err = c.version(l.Number, true); err != nil || !f.Content(v.Content) {
				return Listed{}, err
			}
		}
		return Listed{ServiceKey: k, Version: v, Releases: len(c.releases())}, nil
	})
	if errors.Is(err, errOtherKey) { // see indexed
		err = nil
	}
	return out, err
}

// removal describes a removed configuration by its removal, with the attributes of its last main content. The author
// and the attributes are empty once their versions are dropped.
func (c *snapshot) removal(f Filter) (Listed, error) {
	if c.Last == 0 || len(c.Live) > 0 { // it has changed since it was listed
		return Listed{}, nil
	}
	mark := &Version{Number: c.Last, Action: Removed, Config: Config{ModifiedMs: c.ModifiedMs}}
	out := Listed{ServiceKey: c.key, Version: mark}
	for _, number := range c.numbers() {
		v, err := c.version(number, false)
		if err != nil {
			return Listed{}, err
		}
		if number == c.Last {
			mark.User, mark.From, mark.Note = v.User, v.From, v.Note
		}
		if kindOf(v.Rule, v.HasContent()) == kindMain {
			attribute.Of(&v.Config).Apply(&mark.Config)
			out.Restorable = number
			break
		}
	}
	if f.Version != nil && !f.Version(mark) {
		return Listed{}, nil
	}
	return out, nil
}

// Keys returns the sorted keys that a filter selects without Version and Content. It decrypts nothing, and fails
// if this node cannot decrypt the key of the configurations, as all lists do.
func (s *Store) Keys(ctx context.Context, f Filter) ([]naming.ServiceKey, error) {
	if err := s.indexed(ctx); err != nil {
		return nil, err
	}
	return slices.Collect(s.walk(f, naming.ServiceKey{})), nil
}

// ModifiedSince returns the configurations that a filter selects by namespace and key, and that were changed or removed
// at a time or later. The one with the newest change is first.
func (s *Store) ModifiedSince(ctx context.Context, f Filter, since time.Time) ([]naming.ServiceKey, error) {
	if err := s.indexed(ctx); err != nil {
		return nil, err
	}
	var found []Position
	s.mu.Lock()
	for k, e := range s.entries {
		if (f.Namespace == "" || f.Namespace == k.Namespace) && e.head.ModifiedMs >= since.UnixMilli() {
			found = append(found, Position{e.head.ModifiedMs, k})
		}
	}
	s.mu.Unlock()
	found = slices.DeleteFunc(found, func(p Position) bool { return !f.Visible.Shows(p.Key) })
	slices.SortFunc(found, Position.compare)
	keys := make([]naming.ServiceKey, len(found))
	for n, p := range found {
		keys[n] = p.Key
	}
	return keys, nil
}

// All yields the selected configurations after a key, sorted, and reads one at a time. They have their
// contents only if the filter reads those. An error is the last item.
func (s *Store) All(ctx context.Context, f Filter, after naming.ServiceKey) iter.Seq2[Listed, error] {
	return func(yield func(Listed, error) bool) {
		if err := s.indexed(ctx); err != nil {
			yield(Listed{}, err)
			return
		}
		for k := range s.walk(f, after) {
			c, err := s.describe(k, f)
			if err = errors.Join(err, ctx.Err()); err != nil {
				yield(Listed{}, err)
				return
			}
			if c.Version != nil && !yield(c, nil) {
				return
			}
		}
	}
}

// Page returns at most limit of the selected configurations from an offset on, without their contents,
// and the number of all selected ones.
func (s *Store) Page(ctx context.Context, f Filter, offset, limit int) (page []Listed, total int, err error) {
	keys, total, err := s.pageKeys(ctx, f, offset, limit)
	for _, k := range keys {
		c, err := s.describe(k, Filter{Released: f.Released, Removed: f.Removed})
		if err != nil {
			return nil, 0, err
		}
		if c.Version != nil {
			page = append(page, c)
		}
	}
	return page, total, err
}

func (s *Store) pageKeys(ctx context.Context, f Filter, offset, limit int) (keys []naming.ServiceKey, total int, err error) {
	add := func(k naming.ServiceKey) {
		if total++; total > offset && len(keys) < limit {
			keys = append(keys, k)
		}
	}
	if f.Version != nil || f.Content != nil {
		for c, err := range s.All(ctx, f, naming.ServiceKey{}) {
			if err != nil {
				return nil, 0, err
			}
			add(c.ServiceKey)
		}
		return keys, total, nil
	}
	if err := s.indexed(ctx); err != nil {
		return nil, 0, err
	}
	if !f.Visible.ShowsAll() {
		for k := range s.walk(f, naming.ServiceKey{}) {
			add(k)
		}
		return keys, total, nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	entries := s.entriesOf(f)
	return entries.keys(f.Namespace, naming.ServiceKey{}, offset, limit), entries.count(f.Namespace), nil
}

// ByID returns the keys of the configurations with some numbers of [ID]. Unknown numbers are absent.
func (s *Store) ByID(ctx context.Context, ids []uint64) (map[uint64]naming.ServiceKey, error) {
	wanted := slices.Sorted(slices.Values(ids))
	keys, err := s.Keys(ctx, Filter{Visible: naming.VisibleIf(func(k naming.ServiceKey) bool {
		_, found := slices.BinarySearch(wanted, ID(k))
		return found
	})})
	out := make(map[uint64]naming.ServiceKey, len(keys))
	for _, k := range keys {
		out[ID(k)] = k
	}
	return out, err
}
