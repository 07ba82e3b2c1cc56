package appconfig

import (
	"context"
	"time"

	"rollcall/naming"
	"rollcall/server/internal/config/gray"
	"rollcall/server/internal/config/watch"
)

// Notices returns the listeners of this node.
func (s *Store) Notices() *watch.Table { return s.notices }

// source implements [watch.Source].
type source struct{ *Store }

func (s source) Certain(ctx context.Context) error { return s.certain(ctx) }

func (s source) Unknown(ctx context.Context, k naming.ServiceKey) error { return s.noteUnknown(ctx, k) }

func (s source) Live(k naming.ServiceKey) (live gray.Set, stored bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e := s.entries[k]; e != nil {
		return e.head.Live, true
	}
	return nil, false
}

// Basis is the state of a configuration with which [Store.Listeners] has compared.
type Basis struct {
	Last int64 // the highest number of a version
	// UnknownUntil is set if the node had no space for some listeners that have left. They may be pending until then.
	UnknownUntil time.Time `json:"-"`
}

// Listeners is [watch.Table.Listeners] for the present versions of a configuration.
func (s *Store) Listeners(k naming.ServiceKey, visit func(*watch.Listener)) (Basis, error) {
	s.catchUp() // a listener that leaves from now on counts as outdated
	c, err := s.load(k)
	if err != nil {
		return Basis{}, err
	}
	return Basis{c.Last, s.notices.Listeners(k, c.Live, visit)}, nil
}

// Live returns the live versions of a configuration on this node, and the highest number of a version. It decrypts none.
func (s *Store) Live(k naming.ServiceKey) (live gray.Set, last int64, err error) {
	c, err := s.load(k)
	return c.Live, c.Last, err
}
