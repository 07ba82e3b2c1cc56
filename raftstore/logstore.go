package raftstore

import (
	"errors"
	"fmt"
	"path/filepath"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"rollcall/internal/problem"
)

// compactionStep limits the entries that one transaction deletes. All writes wait for it.
const compactionStep = 10_000

const keyCurrentTerm = "CurrentTerm" // the library's key

// stableKeys returns all keys of the stable store: ours and the library's.
func stableKeys() []string {
	return []string{keyServerID, keyCluster, keyCurrentTerm, "LastVoteTerm", "LastVoteCand"}
}

// logStore is the library's log and stable store. It keeps the entries that the oldest
// snapshot needs, measures writes, records disk errors, and repeats failed writes to the
// stable store.
type logStore struct {
	disk
	dir       string
	snapshots raft.SnapshotStore
	log       *problem.Reporter
	watch     *stopwatch
	failing   atomic.Pointer[error] // error of the last write; nil or to nil if it succeeded
	space     atomic.Pointer[error] // nil or to nil if there is enough free space
	stopCh    <-chan struct{}       // closed when the store closes; nil before Raft runs
}

// DeleteRange deletes entries. It deletes a prefix only up to the oldest kept snapshot.
// The library would delete more, and could not start from that snapshot if the newer one
// is damaged. A suffix that conflicts with the leader's log is deleted as requested.
func (l *logStore) DeleteRange(from, to uint64) error {
	first, err := l.FirstIndex()
	if err != nil {
		return err
	}
	last, err := l.LastIndex()
	if err != nil {
		return err
	}
	if from > first || to >= last {
		return l.disk.DeleteRange(from, to)
	}
	return l.dropPrefix(to)
}

// dropPrefix deletes the entries up to an index, or up to the oldest kept snapshot if that is older.
func (l *logStore) dropPrefix(to uint64) error {
	first, err := l.FirstIndex()
	if err != nil {
		return err
	}
	kept, err := oldestKept(l.snapshots)
	if err != nil {
		return err
	}
	for to = min(to, kept); first != 0 && first <= to; {
		if err := l.disk.DeleteRange(first, min(to, first+compactionStep-1)); err != nil {
			return err
		}
		if first, err = l.FirstIndex(); err != nil { // the log may have gaps
			return err
		}
	}
	return nil
}

// StoreLog writes one entry.
func (l *logStore) StoreLog(entry *raft.Log) error { return l.StoreLogs([]*raft.Log{entry}) }

// StoreLogs writes entries.
func (l *logStore) StoreLogs(entries []*raft.Log) error {
	return l.record(func() error { return l.disk.StoreLogs(entries) })
}

// Set writes a value of the stable store. While Raft runs, it waits until the disk accepts
// the value.
func (l *logStore) Set(key, value []byte) error {
	return l.retry(key, func() error { return l.disk.Set(key, value) })
}

// SetUint64 writes a value of the stable store like Set.
func (l *logStore) SetUint64(key []byte, value uint64) error {
	return l.retry(key, func() error { return l.disk.SetUint64(key, value) })
}

// retry repeats a write until it succeeds, because the library panics if it cannot write a
// term. Meanwhile the node answers no messages, and Raft treats it as unreachable. After
// Close, retry ignores the failure to write a term: the library casts no vote and
// acknowledges no entry without another write.
func (l *logStore) retry(key []byte, write func() error) error {
	for {
		err := l.record(write)
		if err == nil || l.stopCh == nil {
			return err
		}
		select {
		case <-time.After(diskInterval):
		case <-l.stopCh:
			if string(key) == keyCurrentTerm {
				return nil
			}
			return err
		}
	}
}

// record runs a write and stores its result for writeError.
func (l *logStore) record(write func() error) error {
	defer l.watch.start("writing to disk")()
	return l.note(write())
}

// note stores the state of the log for writeError, and returns it.
func (l *logStore) note(err error) error {
	previous := l.writeError()
	if err != nil && previous == nil {
		failing := fmt.Errorf("write to %s: %w", filepath.Join(l.dir, logFile), err)
		if errors.Is(err, errDamaged) {
			failing = fmt.Errorf("%w. Before you stop the node, save what it has in memory: `rollcall snapshot save FILE --stale`", err)
		}
		l.failing.Store(&failing)
		problem.RaftReadOnly.Set(l.log, problem.Self(), failing)
	} else if err == nil && previous != nil {
		l.failing.Store(nil)
		problem.RaftReadOnly.Set(l.log, problem.Self(), nil)
	}
	return err
}

// writeError returns the error of the last write.
func (l *logStore) writeError() error { return pointed(l.failing.Load()) }

// spaceError returns an error if there is too little free space.
func (l *logStore) spaceError() error { return pointed(l.space.Load()) }

// usableBytes returns the free space for further entries, outside and inside the log's file.
func (l *logStore) usableBytes() (uint64, error) {
	free, err := l.freeBytes()
	_, reusable := l.logBytes()
	return free + reusable, err
}

// libraryLog is the log as the library reads it.
type libraryLog struct {
	*logStore
	s *Store
}

// GetLog reads an entry. The library panics if it cannot read one that it has to apply. So the
// store fails instead, and the library's goroutine ends with Close.
func (l libraryLog) GetLog(index uint64, entry *raft.Log) error {
	err := l.logStore.GetLog(index, entry)
	if node := l.s.running.Load(); errors.Is(err, errDamaged) && node != nil && index > node.AppliedIndex() {
		l.s.fail(err)
		<-l.stopCh
		runtime.Goexit()
	}
	return err
}

func pointed(err *error) error {
	if err == nil {
		return nil
	}
	return *err
}
