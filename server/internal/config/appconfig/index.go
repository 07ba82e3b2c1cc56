package appconfig

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/internal/system/compactmap"
	"rollcall/naming"
)

// entry is the part of a configuration that stays in memory.
type entry struct {
	key  naming.ServiceKey
	head *head
}

// Changed is a listener of the records. It runs on the goroutine of the state machine, so it only queues the
// name of the record.
func (s *Store) Changed(e consistency.ServiceChanged) {
	switch k, concerned := ChangedKey(e); {
	case k != naming.ServiceKey{}:
		s.enqueue(e.Record)
	case concerned:
		s.Reload()
	}
}

// ChangedKey returns the configuration that a notice of the records concerns; zero if it may concern any.
func ChangedKey(e consistency.ServiceChanged) (k naming.ServiceKey, concerned bool) {
	if e.Collection == Collection && e.Record != "" {
		return keyOf(e.Record), true
	}
	return k, e.Collection == Collection || e.Collection == consistency.CollectionDataKey
}

// pending has the names of the heads that have changed and are not in the index yet, each once.
type pending struct {
	mu    sync.Mutex
	names map[string]struct{}
}

func (s *Store) enqueue(name string) {
	s.pending.mu.Lock()
	defer s.pending.mu.Unlock()
	if s.ctx.Err() != nil {
		return
	}
	if s.pending.names == nil {
		s.pending.names = make(map[string]struct{})
		s.wg.Go(s.catchUp)
	}
	s.pending.names[name] = struct{}{}
}

// catchUp returns when the index has every change of a head that was queued before the call, and the listeners are notified.
func (s *Store) catchUp() {
	s.noteMu.Lock()
	defer s.noteMu.Unlock()
	s.pending.mu.Lock()
	names := s.pending.names
	s.pending.names = nil
	s.pending.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(names)) {
		s.noteLocked(name)
	}
}

// Limits and notices are decided from the index, so each write, wait and decision brings it up to date.

func (s *Store) write(ctx context.Context, tx *consistency.Tx, u consistency.Update) error {
	defer s.catchUp()
	return tx.Update(ctx, u)
}

func (s *Store) waitConsistent(ctx context.Context, in decider) error {
	defer s.catchUp()
	return in.WaitConsistent(ctx)
}

func (s *Store) untilUnchanged(
	ctx context.Context, in decider, scope consistency.Scope, write func(*consistency.Tx) error,
) error {
	return in.UntilUnchanged(ctx, scope, func(tx *consistency.Tx) error {
		s.catchUp()
		return write(tx)
	})
}

// Reload reads all heads again, in the background. Call it when their key may have changed.
func (s *Store) Reload() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return
	}
	if s.reloads++; s.reloads == 1 {
		s.reloadedCh = make(chan struct{})
	}
	s.wg.Go(func() {
		s.noteAll()
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.reloads--; s.reloads == 0 {
			close(s.reloadedCh)
		}
	})
}

// indexed waits until the entries are complete. It fails if this node cannot decrypt the key.
func (s *Store) indexed(ctx context.Context) error {
	s.mu.Lock()
	reloadedCh := s.reloadedCh
	s.mu.Unlock()
	if reloadedCh != nil {
		select {
		case <-reloadedCh:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	s.catchUp()
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, err := range s.sealed {
		if !errors.Is(err, errOtherKey) {
			return err
		}
	}
	return nil
}

func (s *Store) noteAll() {
	records := s.records.Records(naming.ServiceKey{}, Collection)
	gone := make(map[string]struct{})
	s.mu.Lock()
	for k := range s.entries {
		gone[recordKey(k).Name] = struct{}{}
	}
	for name := range s.sealed {
		gone[name] = struct{}{}
	}
	s.mu.Unlock()
	for _, r := range records {
		delete(gone, r.Name)
		s.note(r.Name)
	}
	for _, name := range slices.Sorted(maps.Keys(gone)) {
		s.note(name)
	}
}

func (s *Store) note(name string) {
	s.noteMu.Lock()
	defer s.noteMu.Unlock()
	s.noteLocked(name)
}

// noteLocked reads the present head of a configuration, and notifies the listeners whose content it changes.
// Those of a record that cannot be read keep what they have. The caller holds noteMu.
func (s *Store) noteLocked(name string) {
	var h *head
	var err error
	if r := s.records.Record(consistency.RecordKey{Collection: Collection, Name: name}); r.Version != 0 {
		h, err = s.decodeHead(r)
	}
	s.mu.Lock()
	if err != nil {
		s.sealed[name] = err
	} else {
		delete(s.sealed, name)
		s.setHeadLocked(keyOf(name), h)
	}
	s.mu.Unlock()
	s.notices.Changed(keyOf(name))
	s.names.Check(keyOf(name), s.exists)
	if !errors.Is(err, errOtherKey) { // without the key, no record is readable
		err = nil
	}
	problem.ConfigUnreadable.Set(s.log, problem.Config(keyOf(name)), err, "name", name)
}

// setHeadLocked replaces the head of a configuration, or removes it if that is nil. It updates the sums and lists.
func (s *Store) setHeadLocked(k naming.ServiceKey, h *head) {
	e := cmp.Or(s.entries[k], &entry{key: k})
	if s.entries[e.key] = e; h == nil {
		compactmap.Delete(&s.entries, k)
	}
	s.cache.forget(k, e.head)
	allBefore, liveBefore := e.head.sizes()
	all, live := h.sizes()
	s.protected += h.protectedBytes() - e.head.protectedBytes()
	s.size, s.live, e.head = s.size+all-allBefore, s.live+live-liveBefore, h
	s.listed.set(e, h.exists())
	s.released.set(e, len(h.releases()) > 0)
	s.removed.set(e, h != nil && len(h.Live) == 0)
}

// Counts returns the number of configurations in each namespace that has some. It visits no configuration.
func (s *Store) Counts() map[string]int {
	s.catchUp()
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.listed.counts)
}
