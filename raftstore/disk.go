package raftstore

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"time"

	"rollcall/internal/problem"
)

const (
	slowWork     = time.Second            // longer disk writes and log entries are logged
	diskInterval = 250 * time.Millisecond // between two checks of the disk
)

// MinFreeBytes is the free disk space below which a node is read-only.
const MinFreeBytes = 32 << 20

// FreeBytes returns the free space on the disk of the store, and whether a directory is known to be on that disk.
func (s *Store) FreeBytes(dir string) (free int64, shared bool) {
	bytes, err := s.logs.freeBytes()
	return int64(min(bytes, math.MaxInt64)), err == nil && sameDisk(s.cfg.Dir, dir)
}

// watchDisk reports stalls, a damaged log and a full disk. A leader that cannot write transfers
// leadership.
func (s *Store) watchDisk() {
	ticker := time.NewTicker(diskInterval)
	defer ticker.Stop()
	for {
		problem.RaftStalled.Set(s.log, problem.Self(), s.stalled())
		s.checkSpace()
		damage := s.logs.checkFile()
		if damage != nil {
			_ = s.logs.note(damage)
		}
		if l, _ := s.currentLeader(); l.self && cmp.Or(damage, s.logs.spaceError()) != nil && len(s.successors()) > 0 {
			if err := s.StepDown(); err != nil {
				s.log.Debug("the disk accepts no writes and leadership was not transferred", "err", err)
			}
		}
		s.checkOutdated()
		select {
		case <-ticker.C:
		case <-s.stopCh:
			return
		}
	}
}

// checkOutdated makes the store unready while the cluster has committed writes that its disk does not take. Such a
// write may have revoked an access. The store stays unready without a leader, because clients have cached newer data.
func (s *Store) checkOutdated() {
	// After a restart, no write may fail for half a minute: the leader pauses between entries that were refused before.
	startsFull := s.ready.Load() == readyNot && s.logs.spaceError() != nil
	if s.logs.writeError() == nil && !startsFull && !s.outdated.Load() {
		return
	}
	ctx, cancel := context.WithTimeout(s.ctx, slowWork)
	defer cancel()
	if l, _ := s.currentLeader(); l.self {
		s.outdated.Store(false)
	} else if index, err := s.leaderIndex(ctx); err == nil {
		s.outdated.Store(s.WaitApplied(ctx, index) != nil)
	}
}

// checkSpace makes the node read-only while there is less than MinFreeBytes.
func (s *Store) checkSpace() {
	var full error
	if free, err := s.logs.usableBytes(); err == nil && free < MinFreeBytes {
		full = fmt.Errorf("the disk of %s has %d MB of free space and needs %d: free some, and writes are accepted again", s.cfg.Dir, free>>20, MinFreeBytes>>20)
	}
	s.logs.space.Store(&full)
	problem.RaftReadOnly.Set(s.log, problem.Subject{Source: "space"}, full)
}

// diskFault returns why this node cannot write to its log, or nil.
func (s *Store) diskFault() error { return cmp.Or(s.logs.writeError(), s.logs.spaceError()) }

// stalled returns an error while a log entry or a disk write is blocked. Raft's main loop
// and its heartbeats do not notice that, so a leader would keep its role and accept
// nothing. Therefore the transport sends nothing during a stall, and the other nodes elect
// a new leader.
func (s *Store) stalled() error {
	for _, w := range []*stopwatch{s.fsm.watch, s.logs.watch} {
		if begun, what := w.running(); !begun.IsZero() && time.Since(begun) >= s.cfg.stallTimeout() {
			return fmt.Errorf("stalled since %s: %s", begun.Format(time.RFC3339), what)
		}
	}
	return nil
}
