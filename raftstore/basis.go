package raftstore

import (
	"context"
	"sync/atomic"

	"rollcall/consistency"
)

// scopeSlots is the number of services and configurations whose last changes a node tells apart.
const scopeSlots = 1 << 12

var errOutdatedBasis = refusal{consistency.ErrConflict, "nothing was written: the node had not seen the latest changes"}

// lastChanges has the index of the last log entry that has changed each scope. Every node notes them, and the leader checks
// the basis of a write before it appends it. So they are not part of the FSM's state, and need no format. Scopes share
// slots, which costs a needless refusal at most. Safe for concurrent use.
type lastChanges struct {
	shared atomic.Uint64 // of the records that every scope has
	slots  [scopeSlots]atomic.Uint64
}

// note records the change of an operation.
func (l *lastChanges) note(change any, index uint64) {
	scope := consistency.Everything
	switch c := change.(type) {
	case consistency.Publication:
		scope = consistency.ServiceScope(c.Service)
	case consistency.Update:
		if c.Collection == consistency.CollectionAudit || c.Collection == collectionWebhooks {
			return // they are frequent, and no decision reads them
		}
		scope = c.Scope()
	}
	if scope == consistency.Everything {
		l.shared.Store(index)
	} else {
		l.slots[scope%scopeSlots].Store(index)
	}
}

// outdates reports whether a change of its scope is later than a basis.
func (f *fsm) outdates(b consistency.Basis) bool {
	if b.Scope == consistency.Everything {
		return f.index.load() > b.Index
	}
	return max(f.changes.shared.Load(), f.changes.slots[b.Scope%scopeSlots].Load()) > b.Index
}

// remembers reports whether a write with a request id was applied.
func (f *fsm) remembers(request string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	_, applied := f.requests.find(requestID(request))
	return applied
}

// checkBasis refuses a write that was decided from outdated data. A leader that has applied the entries of earlier terms
// has every acknowledged write, unless another node leads. In that case it cannot commit this write.
func (s *Store) checkBasis(ctx context.Context, request string) error {
	basis, ok := consistency.BasisOf(ctx)
	if !ok {
		return nil
	}
	if err := s.awaitEstablished(ctx); err != nil {
		return err
	}
	if s.fsm.outdates(basis) && !s.fsm.remembers(request) { // a repetition is outdated by its own first attempt
		return errOutdatedBasis
	}
	return nil
}
