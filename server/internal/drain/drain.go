// Package drain tells the parts of a node whether it asks its clients to go to other nodes.
package drain

import "sync/atomic"

// State is the drain state of one node. The zero value accepts clients. Safe for concurrent use.
type State struct {
	drained  atomic.Bool
	stopping atomic.Bool
}

// Set starts or ends a drain. It reports whether that is a change.
func (s *State) Set(on bool) bool { return s.drained.Swap(on) != on }

// Stop announces that the node shuts down. It cannot be undone.
func (s *State) Stop() { s.stopping.Store(true) }

// Draining reports whether the node is drained or shuts down.
func (s *State) Draining() bool { return s.drained.Load() || s.Stopping() }

// Stopping reports whether the node shuts down.
func (s *State) Stopping() bool { return s.stopping.Load() }
