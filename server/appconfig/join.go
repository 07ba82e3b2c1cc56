package appconfig

import (
	"context"
	"slices"
	"strings"

	"rollcall/consistency"
	"rollcall/internal/quirks"
	"rollcall/naming"
)

// joining are the names that wait for the next write of one mapping.
type joining struct {
	next    *batch // nil: none wait
	writing bool
}

// batch holds names that are written together.
type batch struct {
	config Config // without its content
	names  []string
	ifMD5  string // that of one client; it counts only for other content than names
	doneCh chan struct{}
	err    error
}

// join adds names to a mapping; see [quirks.IsDubboMapping]. Names that arrive during a write go into
// the next one together.
func (s *Store) join(ctx context.Context, k naming.ServiceKey, c Config, names []string, ifMD5 string) error {
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		return consistency.ErrClosed
	}
	j := s.joins[k]
	if j == nil {
		j = new(joining)
		s.joins[k] = j
	}
	if j.next == nil {
		j.next = &batch{config: c, ifMD5: ifMD5, doneCh: make(chan struct{})}
	}
	b := j.next
	b.names = append(b.names, names...)
	if !j.writing {
		j.writing = true
		s.wg.Go(func() { s.writeJoins(k, j) })
	}
	s.mu.Unlock()
	select {
	case <-b.doneCh:
		return b.err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// writeJoins writes until no names wait.
func (s *Store) writeJoins(k naming.ServiceKey, j *joining) {
	for {
		s.mu.Lock()
		b := j.next
		if j.next = nil; b == nil {
			delete(s.joins, k)
			s.mu.Unlock()
			return
		}
		s.mu.Unlock()
		b.err = s.change(s.ctx, k, func(old *stored) (*stored, error) {
			all, ok := []string(nil), true
			if old.Content != "" {
				all, ok = quirks.DubboApplications(old.Content)
			}
			if !ok && b.ifMD5 != old.MD5() {
				return nil, ErrChanged
			}
			if !ok {
				all = nil
			}
			for _, name := range b.names {
				if !slices.Contains(all, name) {
					all = append(all, name)
				}
			}
			c := b.config
			c.Content = strings.Join(all, ",")
			return old.with(c), CheckSize(c.Content)
		})
		close(b.doneCh)
	}
}
