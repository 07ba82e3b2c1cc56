package presence

import "sync/atomic"

// DrainState tells the parts of a node whether it moves its clients to other nodes. The zero value accepts clients.
// Safe for concurrent use.
type DrainState struct {
	drained  atomic.Bool
	stopping atomic.Bool
}

// Set starts or ends a drain. It reports whether that is a change.
func (s *DrainState) Set(on bool) bool { return s.drained.Swap(on) != on }

// Stop announces that the node shuts down. It cannot be undone.
func (s *DrainState) Stop() { s.stopping.Store(true) }

// Draining reports whether the node is drained or shuts down.
func (s *DrainState) Draining() bool { return s.drained.Load() || s.Stopping() }

// Stopping reports whether the node shuts down.
func (s *DrainState) Stopping() bool { return s.stopping.Load() }
