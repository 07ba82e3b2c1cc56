package raftstore

import (
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"rollcall/internal/problem"
)

// compact keeps the log small, until Close. It takes a snapshot when the FSM signals that enough
// was written, because the library counts entries and ignores their size. When the log takes
// space that the disk lacks or the log will not need again, it returns that space.
func (s *Store) compact() {
	ticker := time.NewTicker(diskInterval)
	defer ticker.Stop()
	var failed time.Time // of the last reclaim; zero if it succeeded
	var retryCh <-chan time.Time
	for {
		select {
		case <-s.fsm.fullCh:
			err := s.unexpected(s.raft.Snapshot().Error())
			problem.SnapshotFailed.Set(s.log, problem.Self(), err)
			retryCh = nil
			if err != nil {
				retryCh = time.After(s.cfg.snapshotRetry())
			}
		case <-retryCh:
			wake(s.fsm.fullCh)
		case now := <-ticker.C:
			if now.Sub(failed) < s.cfg.staleAfter() {
				continue
			}
			var err error
			if s.wastesSpace() {
				err = s.reclaim()
			}
			problem.LogNotShrunk.Set(s.log, problem.Self(), s.unexpected(err))
			failed = now
			if err == nil {
				failed = time.Time{}
			}
		case <-s.stopCh:
			return
		}
	}
}

// unexpected returns the error of a snapshot if it shows a fault, or else nil.
func (s *Store) unexpected(err error) error {
	if errors.Is(err, raft.ErrNothingNewToSnapshot) || s.closed() || s.fsm.staged.Load() != nil {
		return nil
	}
	return err
}

// wastesSpace returns whether the log should return its space to the file system. The log needs
// two cycles from one snapshot to the next, and each snapshot needs space outside the log.
func (s *Store) wastesSpace() bool {
	free, err := s.logs.freeBytes()
	if err != nil || s.fsm.staged.Load() != nil {
		return false
	}
	taken, _ := s.logs.logBytes()
	snapshot := uint64(s.fsm.growth.kept.Load())
	cycle := max(uint64(s.cfg.SnapshotBytes), snapshot*5/4)
	scarce := free < MinFreeBytes+cycle+snapshot
	neededByDisk := scarce && taken > max(cycle/4, minShrinkBytes)
	oversized := taken > max(8*cycle, minShrinkBytes)
	return neededByDisk || oversized
}

// minShrinkBytes is more than a log takes right after reclaim.
const minShrinkBytes = 4 * maxOperationBytes

// reclaim replaces the whole log by snapshots and shrinks its file.
func (s *Store) reclaim() error {
	before, _ := s.logs.logBytes()
	if err := s.logs.dropPrefix(s.raft.LastIndex() - 1); err != nil { // this needs no space
		return err
	}
	for range keptSnapshots {
		if free, err := s.logs.freeBytes(); err == nil && free < uint64(s.fsm.growth.kept.Load()) {
			return fmt.Errorf("the disk of %s has %d bytes of free space, and a snapshot needs %d", s.cfg.Dir, free, s.fsm.growth.kept.Load())
		}
		<-time.After(time.Millisecond) // the name of a snapshot has its index and the millisecond
		if err := s.raft.Snapshot().Error(); err != nil {
			return err
		}
	}
	if err := s.logs.shrink(); err != nil {
		return err
	}
	after, _ := s.logs.logBytes()
	s.log.Info("space of the log returned to the disk", "bytes", before-min(before, after))
	return nil
}
