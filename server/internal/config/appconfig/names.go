package appconfig

import (
	"context"
	"slices"

	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/push"
)

// WatchNames watches which configurations match a pattern. A configuration exists while it has a main content.
//
// A known name is treated like the checksum of a listener. Its removal is reported only after the leader has confirmed
// that this node is up to date, and not at all if the cluster has never stored it: it may not be imported yet. A
// restore ends that exception, because it drops configurations without a record. While the data may be lost, the result
// is an error.
func (s *Store) WatchNames(ctx context.Context, q push.WatchRequest) (*push.Watch, error) {
	known := slices.DeleteFunc(slices.Clone(q.Known), func(k naming.ServiceKey) bool {
		return !q.Pattern.Matches(k) || CheckKey(k) != nil
	})
	if len(known) > 0 {
		if err := s.certain(ctx); err != nil {
			return nil, err
		}
		if err := s.noteUnknown(ctx, known[0]); err != nil {
			return nil, err
		}
	}
	if err := s.indexed(ctx); err != nil {
		return nil, err
	}
	if err := s.refuseIfLost(ctx); err != nil {
		return nil, err
	}
	restored := s.records.Record(consistency.RestoredRecord()).Version != 0
	q.Known = slices.DeleteFunc(known, func(k naming.ServiceKey) bool {
		_, stored := source{s}.Live(k)
		return !stored && !restored
	})
	return s.names.Add(q, func() []naming.ServiceKey {
		return slices.Collect(s.walk(Filter{
			Namespace: q.Pattern.Namespace, Visible: naming.VisibleIf(q.Pattern.Matches),
		}, naming.ServiceKey{}))
	})
}

// exists reports whether the index has a main content of a configuration.
func (s *Store) exists(k naming.ServiceKey) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	e := s.entries[k]
	return e != nil && e.head.exists()
}
