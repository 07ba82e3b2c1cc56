package appconfig

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/naming"
)

const (
	removalMemory = 30 * 24 * time.Hour // how long removals are recorded, for clients that are offline
	cleanInterval = time.Hour
	// resumeInterval is the time after which a node continues the replacement of a key, whose own node may be dead.
	resumeInterval = 30 * time.Second
)

// maintain runs on each node. Of equal writes one succeeds.
func (s *Store) maintain() {
	ticker, resume := time.NewTicker(resumeInterval), time.NewTicker(resumeInterval) // new limits apply soon after a start
	defer ticker.Stop()
	defer resume.Stop()
	for {
		var err error
		select {
		case <-ticker.C:
			ticker.Reset(cleanInterval)
			err = s.expire(s.ctx)
			s.makeRoom(s.ctx)
		case <-resume.C:
			if ring, _ := s.keyring(); ring == nil || !ring.Rotating() {
				continue
			}
		case <-s.wakeCh:
		case <-s.ctx.Done():
			return
		}
		err = cmp.Or(s.rewrite(s.ctx), err)
		problem.ConfigsUnmaintained.Set(s.log, problem.Self(), err)
		if err != nil {
			ticker.Reset(resumeInterval)
		}
	}
}

var errHistory = errors.New("protected versions exceed the limit")

// reportHistory reports whether protected versions make the store exceed its limit.
func (s *Store) reportHistory() {
	s.mu.Lock()
	live, protected := s.live, s.protected
	s.mu.Unlock()
	var err error
	if protected > 0 && live+protected > s.limits.Bytes {
		err = errHistory
	}
	problem.HistoryOverQuota.Set(s.log, problem.Self(), err, "bytes", live+protected, "limit", s.limits.Bytes)
}

// wake makes maintain rewrite the records.
func (s *Store) wake() {
	select {
	case s.wakeCh <- struct{}{}:
	default:
	}
}

// cut says what to drop of one configuration, besides its expired versions.
type cut struct {
	former    []former // for space
	removedMs int64    // the time of a removal whose mark goes once no version is left; 0: none
}

// cuts are chosen from the heads that this node has, and applied to the newest ones.
type cuts map[naming.ServiceKey]cut

// add adds a former version, or with the number 0 the mark of a removal.
func (c cuts) add(k naming.ServiceKey, f former) {
	one := c[k]
	if f.Number == 0 {
		one.removedMs = f.EndedMs
	} else {
		one.former = append(one.former, f)
	}
	c[k] = one
}

// heads returns the heads that have something to drop.
func (s *Store) heads() map[naming.ServiceKey]*head {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := make(map[naming.ServiceKey]*head)
	for k, e := range s.entries {
		if h := e.head; len(h.Former) > 0 || len(h.Live) == 0 {
			out[k] = h
		}
	}
	return out
}

// expire drops former versions by count and age, and the marks of old removals.
func (s *Store) expire(ctx context.Context) error {
	chosen := make(cuts)
	for k, h := range s.heads() {
		recent := h.recent()
		for n, f := range h.Former {
			if s.expired(h, n, f.Kind == kindMain && slices.Contains(recent, n)) {
				chosen[k] = cut{}
			}
		}
		if len(h.Live) == 0 && time.Since(time.UnixMilli(h.ModifiedMs)) >= removalMemory {
			chosen.add(k, former{EndedMs: h.ModifiedMs})
		}
	}
	return s.drop(ctx, chosen)
}

func (s *Store) expired(h *head, n int, recent bool) bool {
	return s.limits.tooMany(h, n, recent) || s.limits.tooOld(h, n, recent)
}

// makeRoom drops unprotected versions, the oldest first, and then the marks of removals, while the store
// exceeds its limit. It frees a hundredth more, so that few publications have to wait for it.
func (s *Store) makeRoom(ctx context.Context) {
	if s.excess() <= 0 {
		return
	}
	err := s.trimming.run(ctx, func() error {
		bytes := s.excess()
		if bytes <= 0 {
			return nil
		}
		heads := s.heads()
		ring, err := s.keyring()
		if err != nil {
			return err
		}
		if ring.Version != 0 { // the conversion is about to protect their versions
			maps.DeleteFunc(heads, func(_ naming.ServiceKey, h *head) bool { return h.legacy })
		}
		return s.drop(ctx, oldest(heads, bytes, s.limits.Bytes/100))
	})
	if err != nil && ctx.Err() == nil { // the next publication tries again
		problem.Passing(s.log, "drop previous versions", "err", err)
	}
}

// excess returns the number of bytes to drop. While protected versions make the store exceed its limit, the
// others have what the live versions leave of it, so that a removal can still be undone.
func (s *Store) excess() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	excess := s.size - max(s.limits.Bytes, s.live)
	if s.live+s.protected > s.limits.Bytes {
		return excess - s.protected
	}
	return excess
}

// oldest chooses what to drop to free some bytes. Only former versions go for the spare ones.
func oldest(heads map[naming.ServiceKey]*head, bytes, spare int64) cuts {
	type candidate struct {
		former // a mark has the number 0
		key    naming.ServiceKey
	}
	var versions, marks []candidate
	for k, h := range heads {
		protected := h.protected()
		for n, f := range h.Former {
			if !slices.Contains(protected, n) {
				versions = append(versions, candidate{f, k})
			}
		}
		if len(h.Live) == 0 && len(protected) == 0 {
			marks = append(marks, candidate{former{Size: int64(len(h.source)), EndedMs: h.ModifiedMs}, k})
		}
	}
	chosen := make(cuts)
	take := func(list []candidate, until int64) {
		slices.SortFunc(list, func(a, b candidate) int {
			return cmp.Or(cmp.Compare(a.EndedMs, b.EndedMs), cmp.Compare(a.Number, b.Number))
		})
		for n := 0; n < len(list) && bytes > until; n++ {
			chosen.add(list[n].key, list[n].former)
			bytes -= list[n].Size
		}
	}
	take(versions, -spare)
	take(marks, 0)
	return chosen
}

func (s *Store) drop(ctx context.Context, chosen cuts) error {
	ctx = ownWork(ctx)
	keys := slices.Collect(maps.Keys(chosen))
	return each(ctx, len(keys), func(n int) error {
		return s.exclusively(ctx, s.records, keys[n], func(tx *consistency.Tx, c *snapshot) error {
			return s.dropFrom(ctx, tx, c, chosen[keys[n]])
		})
	})
}

func (s *Store) dropFrom(ctx context.Context, tx *consistency.Tx, c *snapshot, chosen cut) error {
	h := c.classified()
	unchanged, recent, protected := slices.Equal(h.Former, c.Former), h.recent(), h.protected()
	dropped := h.remove(func(n int) bool {
		isChosen := slices.ContainsFunc(chosen.former, func(f former) bool {
			return f.Number == h.Former[n].Number && f.EndedMs == h.Former[n].EndedMs
		})
		return isChosen && !slices.Contains(protected, n) || s.expired(h, n, slices.Contains(recent, n))
	})
	forget := chosen.removedMs != 0 && chosen.removedMs == h.ModifiedMs && len(h.Live) == 0
	switch {
	case forget && c.legacy:
		return s.update(ctx, tx, c, consistency.Update{Delete: true})
	case forget && len(h.Former) == 0:
		return s.update(ctx, tx, c, consistency.Update{Delete: true, With: deletions(c.key, dropped)})
	case c.legacy, unchanged && len(dropped) == 0:
		return nil
	}
	ring, err := s.makeKey(ctx, tx)
	if err != nil {
		return err
	}
	u := ring.sealHead(c.record.RecordKey, h)
	u.With = append(deletions(c.key, dropped), ring.Unchanged())
	return s.update(ctx, tx, c, u)
}
