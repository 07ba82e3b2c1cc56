package raftstore

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"rollcall/consistency"
	"rollcall/internal/problem"
)

// AppliedIndex returns the index of the last log entry that this node has applied.
func (s *Store) AppliedIndex() uint64 { return s.fsm.index.load() }

// WaitApplied waits until this node has applied the log up to the index of a write, or
// until ctx ends.
func (s *Store) WaitApplied(ctx context.Context, index uint64) error {
	if err := s.fsm.index.wait(ctx, index, s.stopCh); err != nil {
		return fmt.Errorf("wait for log entry %d: %w", index, err)
	}
	return nil
}

// WaitShown is [Store.WaitApplied] for a client that reads its own write. It returns at
// once if this node's disk fails, because the node applies nothing then.
func (s *Store) WaitShown(ctx context.Context, index uint64) error {
	for s.diskFault() == nil {
		waiting, cancel := context.WithTimeout(ctx, diskInterval)
		err := s.WaitApplied(waiting, index)
		cancel()
		if err == nil || ctx.Err() != nil || errors.Is(err, consistency.ErrClosed) {
			return err
		}
	}
	return nil
}

// WaitConsistent makes the following reads on this node linearizable: it waits until the
// node has applied every write that any node acknowledged before the call. It asks the
// leader, and fails when ctx ends or after WriteTimeout.
func (s *Store) WaitConsistent(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, s.cfg.WriteTimeout)
	defer cancel()
	deadline := time.Now().Add(s.cfg.LeaderWait)
	for {
		index, err := s.leaderIndex(ctx)
		if err == nil {
			return s.WaitApplied(ctx, index)
		}
		// A node that has just lost leadership returns ErrNoLeader, too.
		leaderOverdue := errors.Is(err, consistency.ErrNoLeader) && time.Now().After(deadline)
		if !errors.Is(err, errNotAccepted) || leaderOverdue {
			return err
		}
		select {
		case <-time.After(retryDelay):
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", err, ctx.Err())
		case <-s.stopCh:
			return consistency.ErrClosed
		}
	}
}

// leaderIndex returns the read index of the leader, which can be this node. After
// errNotAccepted the caller can try again.
func (s *Store) leaderIndex(ctx context.Context) (uint64, error) {
	index, err := s.ReadIndex(ctx)
	var redirect *consistency.RedirectError
	if !errors.As(err, &redirect) || s.peers == nil {
		return index, err
	}
	return s.asked.join(ctx)
}

// askLeader requests the read index from another node that leads.
func (s *Store) askLeader() (uint64, error) {
	l, _ := s.currentLeader()
	if l.self || l.node == "" {
		return 0, fmt.Errorf("%w: the leader is changing", errNotAccepted)
	}
	ctx, done := s.WhileLeads(s.ctx, l.node)
	defer done()
	ctx, cancel := context.WithTimeout(ctx, s.cfg.WriteTimeout)
	defer cancel()
	index, err := s.peers.ReadIndex(ctx, l.node)
	if err != nil {
		return 0, fmt.Errorf("%w: ask %s for the read index: %w", errNotAccepted, l.node, err)
	}
	return index, nil
}

// ReadIndex returns a log index. A node that has applied the log up to there shows every
// write that was acknowledged before the call. If this node does not lead, the error is a
// *consistency.RedirectError or ErrNoLeader.
func (s *Store) ReadIndex(ctx context.Context) (uint64, error) {
	if err := s.awaitLeader(ctx, false); err != nil {
		return 0, err
	}
	return s.verified.join(ctx)
}

// verifiedIndex returns the index of the last committed command after a majority has confirmed
// that this node leads. The last applied command would not do: followers can apply a command
// earlier, so a read could return older data than a previous one.
func (s *Store) verifiedIndex() (uint64, error) {
	term := s.established.Load()
	if term == 0 || s.raft.CurrentTerm() != term {
		return 0, fmt.Errorf("%w: the leader is changing", errNotAccepted)
	}
	index, err := s.lastCommand(s.raft.CommitIndex())
	if err != nil {
		return 0, err
	}
	if err := s.confirmLeadership(term); err != nil {
		return 0, err
	}
	if s.raft.CurrentTerm() != term {
		return 0, fmt.Errorf("%w: the leader is changing", errNotAccepted)
	}
	return index, nil
}

// lastCommand returns the index of the last command up to a committed index. Raft has other
// entries too, which the FSM does not see. An entry that is not in the log is in a snapshot, which
// the FSM has.
func (s *Store) lastCommand(committed uint64) (uint64, error) {
	applied := s.fsm.index.load()
	for index := committed; index > applied; index-- {
		var entry raft.Log
		err := s.logs.GetLog(index, &entry)
		if errors.Is(err, raft.ErrLogNotFound) {
			return s.fsm.index.load(), nil
		}
		if err != nil {
			return 0, fmt.Errorf("read log entry %d: %w", index, err)
		}
		if entry.Type == raft.LogCommand {
			return index, nil
		}
	}
	return applied, nil
}

// awaitReady makes the store ready once this node has applied everything that was
// committed before its start. If there is no leader for staleAfter, it makes the store
// ready as stale and continues to wait.
func (s *Store) awaitReady() {
	for !s.closed() {
		l, changedCh := s.currentLeader()
		staleIn := s.cfg.staleAfter() - s.leaderlessFor()
		switch {
		case s.fsm.failure() != nil:
		case s.caughtUp(l):
			s.table.SetSource(consistency.SourceLive)
			s.ready.Store(readyComplete)
			services, instances := s.table.Counts()
			s.log.Info("raft is ready", "index", s.fsm.index.load(), "services", services, "instances", instances)
			return
		case s.lostWithoutCluster(): // it has no data from before the start
		case l.id == "" && s.hasState() && staleIn <= 0:
			previous := s.ready.Swap(readyStale)
			if previous != readyStale {
				problem.Passing(s.log, "no raft leader, serving only registration and discovery",
					"index", s.fsm.index.load())
			}
		}
		var retryCh <-chan time.Time
		if l.id != "" {
			retryCh = time.After(retryDelay)
		} else if !s.Stale() {
			retryCh = time.After(max(retryDelay, staleIn))
		}
		select {
		case <-changedCh:
		case <-retryCh:
		}
	}
}

// caughtUp returns whether this node has applied everything that was committed before.
// It may block.
func (s *Store) caughtUp(l leader) bool {
	if l.self {
		return s.established.Load() == l.term
	}
	return l.id != "" && s.WaitConsistent(s.ctx) == nil
}

const (
	readyNot int32 = iota
	readyStale
	readyComplete
)

// leaderlessFor returns for how long there has been no leader; 0 if there is one.
func (s *Store) leaderlessFor() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.leader.id != "" {
		return 0
	}
	return time.Since(s.leaderlessSince)
}

// Stale returns whether the store serves the state from before its start because there
// has been no leader since.
func (s *Store) Stale() bool { return s.ready.Load() == readyStale }

// CaughtUp returns whether this node has once applied everything that was committed before its start.
func (s *Store) CaughtUp() bool { return s.ready.Load() == readyComplete }

// Ready returns nil if reads are complete: the node has applied everything that was
// committed before its start, and its disk lets it follow the leader. It also returns nil if the store is [Store.Stale].
func (s *Store) Ready() error {
	if err := s.fsm.failure(); err != nil {
		return fmt.Errorf("raft: %w: %w", consistency.ErrNotReady, err)
	}
	if s.outdated.Load() {
		return fmt.Errorf("raft: %w: this node's disk has not taken the latest writes", consistency.ErrNotReady)
	}
	if s.ready.Load() != readyNot {
		return nil
	}
	return fmt.Errorf("raft: %w", consistency.ErrNotReady)
}
