package raftstore

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"rollcall/consistency"
)

// confirmation says that a server accepted this node as the leader of a term, in its answer to a
// request that was sent during a round or later.
type confirmation struct{ term, round uint64 }

func (c confirmation) after(o confirmation) bool {
	if c.term != o.term {
		return c.term > o.term
	}
	return c.round > o.round
}

// confirmations holds the newest confirmation of each server.
type confirmations struct {
	round   atomic.Uint64
	addedCh chan struct{} // of capacity 1

	mu     sync.Mutex
	newest map[raft.ServerID]confirmation
}

func newConfirmations() *confirmations {
	return &confirmations{addedCh: make(chan struct{}, 1), newest: make(map[raft.ServerID]confirmation)}
}

func (c *confirmations) add(id raft.ServerID, next confirmation) {
	c.mu.Lock()
	if next.after(c.newest[id]) {
		c.newest[id] = next
	}
	c.mu.Unlock()
	wake(c.addedCh)
}

// majority returns whether more than half of the voters are self or have confirmed a round.
func (c *confirmations) majority(voters []raft.ServerID, self raft.ServerID, want confirmation) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	confirmed := 0
	for _, id := range voters {
		if id == self || c.newest[id] == want {
			confirmed++
		}
	}
	return confirmed > len(voters)/2
}

// confirmLeadership returns nil after a majority of the voters has accepted this node as the leader
// of a term, in answers to requests that were sent after the call. One goroutine calls it.
//
// The library's VerifyLeader (v1.8.0) only triggers the heartbeats: it also counts servers without
// a vote, and answers to earlier requests.
func (s *Store) confirmLeadership(term uint64) error {
	c := s.transport.confirmations
	want := confirmation{term, c.round.Add(1)}
	_, changedCh := s.currentLeader()
	if err := s.raft.VerifyLeader().Error(); errors.Is(err, raft.ErrRaftShutdown) {
		return consistency.ErrClosed
	} else if err != nil {
		return fmt.Errorf("%w: %w", errNotAccepted, err)
	}
	timeoutCh := time.After(times(s.cfg.stretch(), s.cfg.leaseTimeout()))
	for !c.majority(s.voters(), s.id, want) {
		select {
		case <-c.addedCh:
			continue
		case <-changedCh:
		case <-timeoutCh:
		}
		return fmt.Errorf("%w: no majority of the voters confirms this leader", errNotAccepted)
	}
	return nil
}
