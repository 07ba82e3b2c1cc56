package raftstore

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
	bbolterrors "go.etcd.io/bbolt/errors"

	"rollcall/consistency"
	"rollcall/raftstore/internal/boltcheck"
	"rollcall/raftstore/internal/legacy"
)

const metaFile = "meta.json" // in the folder of one snapshot; the library's name

// folder is the folder of a stopped node of any release. It changes and creates no file, and
// no node can start on it until it is closed.
type folder struct {
	dir         string
	logs        *raftboltdb.BoltStore
	first, last uint64       // of the log
	snapshots   []snapshotID // newest first
}

// openFolder opens a folder. The error wraps ErrInUse if a node runs on it.
func openFolder(dir string) (*folder, error) {
	f := &folder{dir: dir}
	var err error
	if f.snapshots, err = listSnapshots(dir); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	var file *os.File
	options := &bbolt.Options{ReadOnly: true, Timeout: lockTimeout}
	options.OpenFile = func(name string, flag int, mode os.FileMode) (_ *os.File, err error) {
		file, err = os.OpenFile(name, flag, mode)
		return file, err
	}
	err = catchFaults(func() (err error) {
		if f.logs, err = raftboltdb.New(raftboltdb.Options{Path: f.logPath(), BoltOptions: options}); err != nil {
			return err
		}
		if err := boltcheck.File(f.logPath(), "conf", "logs"); err != nil {
			return err
		}
		if f.first, err = f.logs.FirstIndex(); err == nil {
			f.last, err = f.logs.LastIndex()
		}
		return err
	})
	switch {
	case err == nil:
		return f, nil
	case f.logs != nil:
		f.close()
	case file != nil: // still open after a panic
		_ = file.Close()
	}
	if errors.Is(err, bbolterrors.ErrTimeout) {
		return nil, fmt.Errorf("%w: %s", ErrInUse, dir)
	}
	return nil, f.unreadable(err)
}

// close releases the folder. Nothing was written, so an error has no consequence.
func (f *folder) close() { _ = f.logs.Close() }

func (f *folder) logPath() string { return filepath.Join(f.dir, logFile) }

func (f *folder) snapshotPath(s snapshotID, file string) string {
	return filepath.Join(f.dir, snapshotFolder, s.name, file)
}

// unreadable returns the error for a log that is missing or damaged, with the next step.
func (f *folder) unreadable(err error) error {
	if errors.Is(err, fs.ErrPermission) {
		return err
	}
	next := "use the directory of another node, or restore a backup into an empty data directory"
	if path, index := readableSnapshot(f.dir); path != "" {
		next += fmt.Sprintf("; %s is a backup up to log index %d", filepath.Join(f.dir, path), index)
	}
	return fmt.Errorf("%s is missing or damaged: %w: %s", f.logPath(), err, next)
}

func (f *folder) entry(index uint64) (*raft.Log, error) {
	entry := new(raft.Log)
	err := catchFaults(func() error { return f.logs.GetLog(index, entry) })
	if err == nil && entry.Index != index {
		err = fmt.Errorf("it has the index %d", entry.Index)
	}
	if err != nil {
		return nil, fmt.Errorf("log entry %d of %d to %d: %w", index, f.first, f.last, err)
	}
	return entry, nil
}

// value returns a value of the stable store; it is empty if there is none.
func (f *folder) value(key string) (value string, err error) {
	err = catchFaults(func() error {
		b, err := f.logs.Get([]byte(key))
		value = string(b)
		return err
	})
	if err != nil && !errors.Is(err, raftboltdb.ErrKeyNotFound) {
		return "", f.unreadable(err)
	}
	return value, nil
}

// isLegacy reports whether the first release has written the folder.
func (f *folder) isLegacy() bool {
	if hasLegacySnapshot(f.dir) {
		return true
	}
	for index := f.first; index != 0 && index <= f.last; index++ {
		entry, err := f.entry(index)
		if err != nil {
			return false
		}
		if entry.Type == raft.LogCommand {
			return legacy.IsCommand(entry.Data)
		}
		// That release stored no addresses, and gave the id instead.
		if servers, err := serversOf(entry); err == nil && len(servers) > 0 && string(servers[0].Address) == string(servers[0].ID) {
			return true
		}
	}
	return false
}

func hasLegacySnapshot(dir string) bool {
	list, _ := listSnapshots(dir) // the start of the store reports what cannot be read
	for _, s := range list {
		if file, err := os.Open(filepath.Join(dir, snapshotFolder, s.name, snapshotFile)); err == nil {
			found := legacy.IsSnapshot(bufio.NewReader(file))
			_ = file.Close()
			if found {
				return true
			}
		}
	}
	return false
}

// serversOf returns the servers in an entry; nil unless it is a configuration.
func serversOf(entry *raft.Log) (servers []raft.Server, err error) {
	if entry.Type != raft.LogConfiguration {
		return nil, nil
	}
	err = catchFaults(func() error { // the library panics if it cannot decode
		servers = raft.DecodeConfiguration(entry.Data).Servers
		return nil
	})
	return servers, err
}

// Position describes the part of a log that was read from a folder.
type Position struct {
	// Term and Index are those of the last entry. Among a majority of the nodes, the one with the
	// highest term, and then index, has every acknowledged write.
	Term, Index uint64
	// Unconfirmed is the number of commands in the log that the node did not know to be committed.
	Unconfirmed int
}

// folderState is the result of the snapshot and the log of a folder.
type folderState struct {
	Position
	image   *image
	servers []raft.Server // of the newest configuration
}

// machine is the state machine of one encoding.
type machine interface {
	restore(snapshot io.Reader) error // changes nothing on an error
	apply(entry *raft.Log) error      // of any type
	result() *image
}

type presentMachine struct{ fsm *fsm }

func (m presentMachine) restore(r io.Reader) error { return m.fsm.Restore(io.NopCloser(r)) }
func (m presentMachine) result() *image            { return new(m.fsm.image()) }
func (m presentMachine) apply(entry *raft.Log) error {
	if err := checkEntry(entry.Index, entry); err != nil || entry.Type != raft.LogCommand {
		return err
	}
	m.fsm.Apply(entry)
	return m.fsm.failure()
}

type legacyMachine struct{ state *legacy.State }

func (m *legacyMachine) result() *image { return legacyImage(m.state) }

func (m *legacyMachine) apply(entry *raft.Log) error {
	switch entry.Type {
	case raft.LogCommand:
		return m.state.Apply(entry.Index, entry.Data)
	case raft.LogConfiguration:
		return nil
	default:
		return checkEntry(entry.Index, entry)
	}
}

func (m *legacyMachine) restore(r io.Reader) error {
	in := bufio.NewReader(r)
	if !legacy.IsSnapshot(in) {
		return errNoSnapshot
	}
	state, err := legacy.ReadSnapshot(in)
	if err == nil {
		m.state = state
	}
	return err
}

// read returns the state after the newest readable snapshot and the log. It includes the
// entries that are not known to be committed, unless committedOnly is set: the stored commit
// index lags behind, and a node that became the leader would commit them all.
func (f *folder) read(committedOnly bool) (*folderState, error) {
	var m machine = presentMachine{newFSM(consistency.NewDataStore(), math.MaxInt64)}
	if f.isLegacy() {
		m = &legacyMachine{legacy.NewState()}
	}
	seen, err := readWitness(f.dir)
	if err != nil {
		return nil, err
	}
	commit := seen.index
	s, needed := new(folderState), commit
	var faults []error
	for _, snapshot := range f.snapshots {
		needed = max(needed, snapshot.index)
		if s.servers, err = f.restore(m, snapshot); err == nil {
			s.Term, s.Index = snapshot.term, snapshot.index
			break
		}
		if errors.Is(err, errNewer) {
			return nil, err
		}
		faults = append(faults, err)
	}
	if reached := max(s.Index, f.last); reached < needed {
		err = fmt.Errorf("changes %d to %d are neither in a readable snapshot nor in the log", reached+1, needed)
	} else {
		err = f.replay(m, s, commit, committedOnly)
	}
	switch {
	case errors.Is(err, errNewer):
		return nil, err
	case err != nil && len(faults) > 0:
		return nil, errors.Join(append(faults, fmt.Errorf("%s cannot replace it: %w: use the directory of another node, "+
			"or restore a backup into an empty data directory", f.logPath(), err))...)
	case err != nil:
		return nil, f.unreadable(err)
	}
	s.image = m.result()
	return s, nil
}

// restore reads a snapshot into a machine, and returns the servers of its time.
func (f *folder) restore(m machine, s snapshotID) ([]raft.Server, error) {
	var meta raft.SnapshotMeta
	path := f.snapshotPath(s, metaFile)
	b, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(b, &meta)
	}
	if err == nil {
		path = f.snapshotPath(s, snapshotFile)
		var file *os.File
		if file, err = os.Open(path); err == nil {
			defer func() { _ = file.Close() }()
			err = m.restore(file)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("snapshot %s cannot be read: %w", path, err)
	}
	return meta.Configuration.Servers, nil
}

// replay applies the log after the position of s, and advances that.
func (f *folder) replay(m machine, s *folderState, commit uint64, committedOnly bool) error {
	start := s.Index + 1
	for index := start; index <= f.last; index++ {
		entry, err := f.entry(index)
		if err != nil {
			return err
		}
		if entry.Term < s.Term {
			if index == start && index > commit && len(f.snapshots) > 0 {
				return nil // of a former leader, and overtaken by the snapshot from a later one
			}
			return fmt.Errorf("log entry %d has term %d after term %d", index, entry.Term, s.Term)
		}
		if index > commit && entry.Type == raft.LogCommand {
			s.Unconfirmed++
		}
		if index > commit && committedOnly {
			continue
		}
		servers, err := serversOf(entry)
		if err == nil {
			err = m.apply(entry)
		}
		if err != nil {
			return fmt.Errorf("log entry %d: %w", index, err)
		}
		s.Term, s.Index = entry.Term, index
		if servers != nil {
			s.servers = servers
		}
	}
	return nil
}

// Export writes a backup of the folder of a stopped node of any release, and changes nothing
// there. It includes the writes that the node did not know to be committed, unless
// committedOnly is set. The error wraps [ErrInUse] if a node runs on the folder.
func Export(dir string, committedOnly bool, w io.Writer) (Position, error) {
	f, err := openFolder(dir)
	if err != nil {
		return Position{}, err
	}
	defer f.close()
	s, err := f.read(committedOnly)
	if err != nil {
		return Position{}, err
	}
	if s.image.index == 0 {
		return Position{}, fmt.Errorf("%s has no committed data: use the directory of another node", dir)
	}
	return s.Position, s.image.write(w)
}
