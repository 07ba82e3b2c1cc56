package appconfig

import (
	"cmp"
	"context"

	"rollcall/naming"
	"rollcall/server/internal/request/paging"
)

// Position is the place of a configuration in [Store.Latest]. The zero value precedes all.
type Position struct {
	ModifiedMs int64
	Key        naming.ServiceKey
}

func (p Position) compare(o Position) int {
	if p.ModifiedMs != o.ModifiedMs {
		return cmp.Compare(o.ModifiedMs, p.ModifiedMs)
	}
	return p.Key.Compare(o.Key)
}

// Latest returns at most limit of the selected configurations after a position, the latest change first, and the
// position at which the next page begins; zero after the last. It visits every configuration of the namespace.
func (s *Store) Latest(ctx context.Context, f Filter, after Position, limit int) (page []Listed, next Position, err error) {
	if err := s.indexed(ctx); err != nil {
		return nil, next, err
	}
	first := paging.NewFirst(limit+1, Position.compare)
	for k := range s.walk(f, naming.ServiceKey{}) {
		at := Position{s.indexedTime(k), k}
		if at.ModifiedMs == 0 || f.Version != nil || f.Content != nil {
			c, err := s.describe(k, f)
			if err = cmp.Or(err, ctx.Err()); err != nil {
				return nil, next, err
			}
			if c.Version == nil {
				continue
			}
			at.ModifiedMs = c.ModifiedMs
		}
		if after == (Position{}) || at.compare(after) > 0 {
			first.Add(at)
		}
	}
	positions := first.Sorted()
	if limit > 0 && len(positions) > limit {
		next = positions[limit-1]
	}
	for _, at := range positions[:min(limit, len(positions))] {
		c, err := s.describe(at.Key, f)
		if err != nil {
			return nil, Position{}, err
		}
		if c.Version != nil {
			page = append(page, c)
		}
	}
	return page, next, nil
}

// indexedTime returns the time that a list shows for a configuration, without decrypting anything. It returns 0 if the
// time in the head may be that of a gray release.
func (s *Store) indexedTime(k naming.ServiceKey) (modifiedMs int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	e := s.entries[k]
	if e == nil {
		return 0
	}
	if h := e.head; h.legacy || len(h.Live) == 0 || h.Live.Find("").Number == h.Last {
		return h.ModifiedMs
	}
	return 0
}
