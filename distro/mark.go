package distro

import (
	"context"

	"rollcall/consistency"
	"rollcall/distro/internal/replica"
)

// Origin is one run of a node.
type Origin = replica.Origin

// Mark is a position in the log of one run of a node. A node that has the log up to there
// shows everything that was written there before.
type Mark struct {
	Origin
	Length uint64
}

// Mark returns the present end of this node's log.
func (s *Store) Mark() Mark {
	s.mu.Lock()
	defer s.mu.Unlock()
	return Mark{replica.Origin{Node: s.cfg.Node, Boot: s.cfg.Boot}, s.core.Length()}
}

// Has reports whether another node's log has arrived here up to a mark, or cannot any more because
// that run of the node is over.
func (s *Store) Has(m Mark) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.core.Has(m.Origin, m.Length)
}

// waiter waits for a mark.
type waiter struct {
	mark   Mark
	doneCh chan struct{} // closed when it is reached
}

// Await waits until another node's log has arrived here up to a mark, or cannot any more
// because that run of the node is over. It ends with the error of ctx, or with ErrClosed.
func (s *Store) Await(ctx context.Context, m Mark) error {
	s.mu.Lock()
	if s.core.Has(m.Origin, m.Length) {
		s.mu.Unlock()
		return nil
	}
	w := waiter{m, make(chan struct{})}
	s.waiters = append(s.waiters, w)
	s.mu.Unlock()
	select {
	case <-w.doneCh:
		return nil
	case <-ctx.Done():
	case <-s.ctx.Done():
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for n, x := range s.waiters {
		if x.doneCh == w.doneCh {
			s.waiters = append(s.waiters[:n:n], s.waiters[n+1:]...)
			break
		}
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	return consistency.ErrClosed
}

// releaseLocked releases the waiters whose mark is reached.
func (s *Store) releaseLocked() {
	kept := s.waiters[:0]
	for _, w := range s.waiters {
		if s.core.Has(w.mark.Origin, w.mark.Length) {
			close(w.doneCh)
		} else {
			kept = append(kept, w)
		}
	}
	clear(s.waiters[len(kept):])
	s.waiters = kept
}
