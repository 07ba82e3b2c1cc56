package raftstore

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"rollcall/internal/problem"
)

const (
	snapshotFolder = "snapshots" // in Dir; the library's name
	snapshotFile   = "state.bin" // in the folder of one snapshot; the library's name
	damagedFolder  = "damaged"   // in Dir, for unreadable snapshots
	unfinished     = ".tmp"      // suffix of a snapshot that is being written
	keptSnapshots  = 2
	firstTerm      = 1 // the library writes it when it creates a cluster
)

// snapshotID is the parsed name of a snapshot's folder: term-index-milliseconds.
type snapshotID struct {
	name    string
	term    uint64
	index   uint64
	takenMs uint64
}

// listSnapshots returns the snapshots in the folder, newest first. Unlike the library it
// includes snapshots with an unreadable description.
func listSnapshots(dir string) ([]snapshotID, error) {
	entries, err := os.ReadDir(filepath.Join(dir, snapshotFolder))
	if err != nil {
		return nil, err
	}
	var out []snapshotID
	for _, e := range entries {
		parts := strings.Split(e.Name(), "-")
		if !e.IsDir() || len(parts) != 3 || strings.HasSuffix(parts[2], unfinished) {
			continue
		}
		term, errTerm := strconv.ParseUint(parts[0], 10, 64)
		index, errIndex := strconv.ParseUint(parts[1], 10, 64)
		if errTerm != nil || errIndex != nil {
			continue
		}
		taken, _ := strconv.ParseUint(parts[2], 10, 64)
		out = append(out, snapshotID{e.Name(), term, index, taken})
	}
	slices.SortFunc(out, func(a, b snapshotID) int {
		return cmp.Or(cmp.Compare(b.term, a.term), cmp.Compare(b.index, a.index), cmp.Compare(b.name, a.name))
	})
	return out, nil
}

// oldestKept returns the index of the oldest kept snapshot, or 0 if there are fewer than
// keptSnapshots: then the whole log is needed as a fallback.
func oldestKept(snapshots raft.SnapshotStore) (uint64, error) {
	list, err := snapshots.List()
	if err != nil || len(list) < keptSnapshots {
		return 0, err
	}
	return list[len(list)-1].Index, nil
}

// restoreState restores the newest readable snapshot into the FSM and applies the entries
// of the log that are known to be committed. It moves damaged snapshots away. If entries
// are missing, it returns an error that names the file; the library would panic, or start
// with the state of an old snapshot.
func (s *Store) restoreState() error {
	if err := removeUnfinished(s.cfg.Dir, "*"); err != nil {
		return err
	}
	list, err := listSnapshots(s.cfg.Dir)
	if err != nil {
		return err
	}
	var faults []error
	var restored, newest uint64
	for n, snapshot := range list {
		newest = max(newest, snapshot.index)
		path := filepath.Join(s.cfg.Dir, snapshotFolder, snapshot.name, snapshotFile)
		err := s.restoreSnapshot(snapshot.name)
		if err == nil {
			restored, list = snapshot.index, list[:n]
			break
		}
		if errors.Is(err, errNewer) {
			return fmt.Errorf("snapshot %s: %w", path, err)
		}
		faults = append(faults, fmt.Errorf("snapshot %s is damaged: %w", path, err))
	}
	seen, err := readWitness(s.cfg.Dir)
	if err != nil {
		return err
	}
	if err := s.replay(restored, newest, seen.index); err != nil {
		return errors.Join(append(faults, err)...)
	}
	for n, snapshot := range list {
		to := filepath.Join(s.cfg.Dir, damagedFolder, snapshot.name)
		problem.PassingError(s.log, "snapshot is damaged, started from an older state and the log",
			"index", restored, "moved", to, "err", faults[n])
		if err := moveAside(filepath.Join(s.cfg.Dir, snapshotFolder, snapshot.name), to); err != nil {
			return err
		}
	}
	return nil
}

// removeUnfinished removes unfinished snapshots with a matching name. The library never
// does.
func removeUnfinished(dir, names string) error {
	paths, err := filepath.Glob(filepath.Join(dir, snapshotFolder, names+unfinished))
	if err != nil {
		return err
	}
	for _, path := range paths {
		if err := os.RemoveAll(path); err != nil {
			return err
		}
	}
	return nil
}

// tidySnapshots removes the files of a snapshot that could not be created, for example on
// a full disk. The library keeps them and logs a warning at each later snapshot.
type tidySnapshots struct {
	raft.SnapshotStore
	dir string
}

// Create implements [raft.SnapshotStore].
func (s tidySnapshots) Create(version raft.SnapshotVersion, index, term uint64, servers raft.Configuration, serversIndex uint64, transport raft.Transport) (raft.SnapshotSink, error) {
	sink, err := s.SnapshotStore.Create(version, index, term, servers, serversIndex, transport)
	if err != nil {
		return nil, errors.Join(err, removeUnfinished(s.dir, fmt.Sprintf("%d-%d-*", term, index)))
	}
	return sink, nil
}

func (s *Store) restoreSnapshot(name string) error {
	_, content, err := s.snapshots.Open(name)
	if err != nil {
		return err
	}
	return s.fsm.Restore(content)
}

// replay verifies the log and applies the committed entries after the restored index. It returns
// an error if the log does not continue there, or ends before the commit index or the newest index
// of a snapshot.
func (s *Store) replay(restored, newest, commit uint64) error {
	first, err := s.logs.FirstIndex()
	if err != nil {
		return err
	}
	last, err := s.logs.LastIndex()
	if err != nil {
		return err
	}
	missing := func(from, to uint64) error {
		return damaged(s.cfg.Dir, fmt.Errorf("changes %d to %d are neither in it nor in a readable snapshot", from, to))
	}
	if reached := max(restored, last); reached < max(newest, commit) {
		return missing(reached+1, max(newest, commit))
	}
	if last > restored && first > restored+1 {
		return missing(restored+1, first-1)
	}
	var entry raft.Log
	// Verify the entries that the snapshot covers too, because followers may be sent them. A missing one is no
	// damage: the log begins there, or a snapshot from the leader has left a gap.
	for index := min(restored, last); ; index-- {
		if err := s.logs.GetLog(index, &entry); errors.Is(err, raft.ErrLogNotFound) {
			break
		} else if err != nil {
			return err
		}
	}
	var term uint64
	for index := restored + 1; index <= last; index++ {
		if err := s.logs.GetLog(index, &entry); errors.Is(err, raft.ErrLogNotFound) {
			return missing(index, index)
		} else if err != nil {
			return err
		}
		if entry.Term < term {
			return damaged(s.cfg.Dir, fmt.Errorf("entry %d has term %d after term %d", index, entry.Term, term))
		}
		term = entry.Term
		if entry.Type == raft.LogCommand && index <= commit {
			s.fsm.Apply(&entry)
		}
		if err := s.fsm.failure(); err != nil {
			return err
		}
	}
	return s.checkStable(term)
}

// checkStable returns an error if the stable store contradicts the log, whose last entry has a term.
func (s *Store) checkStable(lastTerm uint64) error {
	term, err := s.logs.GetUint64([]byte(keyCurrentTerm))
	if err != nil && !errors.Is(err, raftboltdb.ErrKeyNotFound) {
		return err
	}
	if term < lastTerm {
		return damaged(s.cfg.Dir, fmt.Errorf("it has term %d, but an entry of term %d", term, lastTerm))
	}
	if stored, logged := s.clusterID(), *s.fsm.cluster.Load(); logged != "" && stored != logged {
		return damaged(s.cfg.Dir, fmt.Errorf("it has the cluster id %q, but data of cluster %q", stored, logged))
	}
	return nil
}

func moveAside(from, to string) error {
	if err := os.MkdirAll(filepath.Dir(to), 0o750); err != nil {
		return err
	}
	if err := os.RemoveAll(to); err != nil {
		return err
	}
	return os.Rename(from, to)
}

// resetTerm undoes a bootstrap that the end of the process interrupted. The library first
// writes the term and then the first log entry. With a term and an empty log it refuses to
// create a cluster and never elects a leader. No other node has seen the first term,
// because elections begin with the second. A node that creates a cluster alone can forget
// later terms, too.
func (s *Store) resetTerm() error {
	if empty, err := s.empty(); err != nil || !empty {
		return err
	}
	term, err := s.logs.GetUint64([]byte(keyCurrentTerm))
	peersMayKnowTerm := term > firstTerm && s.cfg.Expect != 1
	if errors.Is(err, raftboltdb.ErrKeyNotFound) || peersMayKnowTerm {
		return nil
	}
	return errors.Join(err, s.logs.SetUint64([]byte(keyCurrentTerm), 0))
}
