package raftstore

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
	bbolterrors "go.etcd.io/bbolt/errors"

	"rollcall/internal/system/durable"
	"rollcall/raftstore/internal/boltcheck"
)

const (
	logFile     = "raft.db"
	lockTimeout = time.Second
	initialMmap = 64 << 20 // growing the map blocks readers for a moment
	copyBytes   = 4 << 20  // in one transaction of shrink
)

// ErrInUse means that another process has the data folder open.
var ErrInUse = errors.New("data directory is in use by another process")

// disk is the storage of a data folder. Tests replace it by one that fails.
type disk interface {
	raft.LogStore
	raft.StableStore
	io.Closer
	// freeBytes returns the free space of the file system.
	freeBytes() (uint64, error)
	// logBytes returns the space that the log takes from the file system, and how much of that is
	// free for further entries.
	logBytes() (taken, reusable uint64)
	// shrink returns the reusable space to the file system. Everything else waits meanwhile.
	shrink() error
	// checkFile returns an error if the log was found damaged, or is no longer in the directory. All
	// other methods fail with the same error from then on.
	checkFile() error
}

// boltDisk is a disk with log and stable store in a bbolt file. It adds a checksum to each entry,
// and turns bbolt's panics and memory faults into errors.
type boltDisk struct {
	dir      string
	pinsOpen bool                  // the system can neither rename nor replace an open file
	fault    atomic.Pointer[error] // the first damage
	panicked atomic.Bool
	size     atomic.Int64 // of the file at the last call of damage; bbolt never shortens it

	mu    sync.RWMutex // held for reading during each call of store, so that shrink can replace it
	store *raftboltdb.BoltStore
	file  fs.FileInfo // of store
}

func openDisk(dir string) (disk, error) {
	d := &boltDisk{dir: dir, pinsOpen: runtime.GOOS == "windows"}
	if err := d.verify(); err != nil {
		return nil, err
	}
	err := d.guarded(func() (err error) {
		d.store, d.file, err = openBolt(d.path())
		return err
	})
	if err != nil {
		return nil, err
	}
	_ = os.Remove(d.path() + unfinished) // of a shrink that was interrupted; the next one tries again
	return d, nil
}

func (d *boltDisk) path() string { return filepath.Join(d.dir, logFile) }

func openBolt(path string) (*raftboltdb.BoltStore, fs.FileInfo, error) {
	options := &bbolt.Options{
		Timeout:         lockTimeout,
		NoFreelistSync:  true,
		FreelistType:    bbolt.FreelistMapType,
		InitialMmapSize: initialMmap,
	}
	store, err := raftboltdb.New(raftboltdb.Options{Path: path, BoltOptions: options, MsgpackUseNewTimeFormat: true})
	if err != nil {
		return nil, nil, openError(path, err)
	}
	file, err := os.Stat(path)
	if err != nil {
		return nil, nil, errors.Join(err, store.Close())
	}
	return store, file, nil
}

func openError(path string, err error) error {
	if errors.Is(err, bbolterrors.ErrTimeout) {
		return fmt.Errorf("%w: %s", ErrInUse, filepath.Dir(path))
	}
	return fmt.Errorf("open %s: %w", path, err)
}

// verify checks the structure of the file, if there is one, and changes nothing.
func (d *boltDisk) verify() error {
	file, err := os.Stat(d.path())
	empty := err == nil && file.Size() == 0
	if errors.Is(err, fs.ErrNotExist) || empty {
		return nil
	}
	return d.guarded(func() error {
		// A reader's lock keeps other processes from writing. If the file does not even open, the check says why.
		locked, err := bbolt.Open(d.path(), 0, &bbolt.Options{ReadOnly: true, Timeout: lockTimeout})
		if err == nil {
			defer func() { _ = locked.Close() }()
		} else if errors.Is(err, bbolterrors.ErrTimeout) {
			return openError(d.path(), err)
		}
		err = boltcheck.File(d.path(), "conf", "logs")
		if fault, ok := errors.AsType[boltcheck.Fault](err); ok {
			return d.fail(fault)
		}
		return err
	})
}

// guarded runs work on the mapped file unless it is known to be damaged.
func (d *boltDisk) guarded(work func() error) (err error) {
	if err := pointed(d.fault.Load()); err != nil {
		return err
	}
	if err = catchFaults(work); errors.Is(err, errPanic) {
		d.panicked.Store(true)
		return d.fail(err)
	}
	return err
}

// errPanic is in the errors that catchFaults makes.
var errPanic = errors.New("its pages cannot be read")

// catchFaults turns the panics and memory faults of bbolt on a damaged file into errors.
func catchFaults(work func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("%w (%v)", errPanic, cause)
		}
	}()
	return work()
}

// fail records a damage, and returns the first one.
func (d *boltDisk) fail(cause error) error {
	err := damaged(d.dir, cause)
	d.fault.CompareAndSwap(nil, &err)
	return *d.fault.Load()
}

// use runs work that needs the store.
func (d *boltDisk) use(work func() error) error {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.guarded(work)
}

// read is use with a result.
func read[T any](d *boltDisk, work func() (T, error)) (value T, err error) {
	err = d.use(func() (err error) {
		value, err = work()
		return err
	})
	return value, err
}

func (d *boltDisk) checkFile() error {
	return d.use(func() error {
		before := d.size.Load() // first, because another caller may store a newer size meanwhile
		file, err := os.Stat(d.path())
		replaced := err == nil && !os.SameFile(file, d.file)
		if errors.Is(err, fs.ErrNotExist) || replaced {
			return d.fail(errors.New("it was removed or replaced while the node ran"))
		}
		shrunk := err == nil && file.Size() < before
		if shrunk {
			return d.fail(errors.New("it was cut while the node ran"))
		}
		if err == nil {
			d.size.Store(file.Size())
		}
		return nil
	})
}

// FirstIndex implements [raft.LogStore].
func (d *boltDisk) FirstIndex() (uint64, error) {
	return read(d, func() (uint64, error) { return d.store.FirstIndex() })
}

// LastIndex implements [raft.LogStore].
func (d *boltDisk) LastIndex() (uint64, error) {
	return read(d, func() (uint64, error) { return d.store.LastIndex() })
}

// GetLog implements [raft.LogStore].
func (d *boltDisk) GetLog(index uint64, entry *raft.Log) error {
	return d.use(func() error { return d.getLocked(index, entry) })
}

func (d *boltDisk) getLocked(index uint64, entry *raft.Log) error {
	*entry = raft.Log{}
	err := d.store.GetLog(index, entry)
	if errors.Is(err, raft.ErrLogNotFound) || errors.Is(err, bbolterrors.ErrDatabaseNotOpen) {
		return err
	}
	if err == nil {
		err = checkEntry(index, entry)
	}
	if err != nil {
		return d.fail(fmt.Errorf("entry %d: %w", index, err))
	}
	entry.Extensions = nil
	return nil
}

// StoreLog implements [raft.LogStore].
func (d *boltDisk) StoreLog(entry *raft.Log) error { return d.StoreLogs([]*raft.Log{entry}) }

// StoreLogs implements [raft.LogStore].
func (d *boltDisk) StoreLogs(entries []*raft.Log) error {
	return d.use(func() error { return d.store.StoreLogs(withSums(entries)) })
}

// withSums returns copies of entries with their checksums.
func withSums(entries []*raft.Log) []*raft.Log {
	out := make([]*raft.Log, len(entries))
	for n, entry := range entries {
		out[n] = new(*entry)
		out[n].Extensions = entrySum(entry)
	}
	return out
}

// DeleteRange implements [raft.LogStore].
func (d *boltDisk) DeleteRange(from, to uint64) error {
	return d.use(func() error { return d.store.DeleteRange(from, to) })
}

// Set implements [raft.StableStore].
func (d *boltDisk) Set(key, value []byte) error {
	return d.use(func() error { return d.store.Set(key, value) })
}

// Get implements [raft.StableStore].
func (d *boltDisk) Get(key []byte) ([]byte, error) {
	return read(d, func() ([]byte, error) { return d.store.Get(key) })
}

// SetUint64 implements [raft.StableStore].
func (d *boltDisk) SetUint64(key []byte, value uint64) error {
	return d.use(func() error { return d.store.SetUint64(key, value) })
}

// GetUint64 implements [raft.StableStore].
func (d *boltDisk) GetUint64(key []byte) (uint64, error) {
	return read(d, func() (uint64, error) { return d.store.GetUint64(key) })
}

// Close closes the file. After a panic it stays open, because bbolt may hold its locks for ever.
func (d *boltDisk) Close() error {
	d.mu.RLock()
	defer d.mu.RUnlock()
	if d.panicked.Load() {
		return nil
	}
	return d.store.Close()
}

func (d *boltDisk) logBytes() (taken, reusable uint64) {
	_ = d.use(func() error { // a damaged file has nothing to reuse
		file, err := os.Stat(d.path())
		if err == nil {
			taken, reusable = allocatedBytes(file), uint64(d.store.Stats().FreeAlloc)
		}
		return err
	})
	return taken, reusable
}

// shrink copies the content into a new file, which takes the place of the present one.
func (d *boltDisk) shrink() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.guarded(func() error {
		path := d.path() + unfinished
		if err := os.RemoveAll(path); err != nil {
			return err
		}
		store, file, err := openBolt(path)
		if err != nil {
			return errors.Join(err, os.RemoveAll(path))
		}
		if err = d.copyLocked(store); err == nil && d.pinsOpen {
			return d.replaceClosedLocked(store, path)
		}
		if err == nil {
			err = os.Rename(path, d.path())
		}
		if err != nil {
			return errors.Join(err, store.Close(), os.Remove(path))
		}
		former := d.store
		d.store, d.file = store, file
		d.size.Store(0)
		if err = durable.SyncDir(d.dir); err != nil { // a power failure could bring the former file back
			err = d.fail(fmt.Errorf("its new copy may not be on the disk: %w", err))
		}
		return errors.Join(err, former.Close())
	})
}

// replaceClosedLocked closes the store and its copy at path, renames the copy, and opens the result. If the
// rename fails, the former file remains in use.
func (d *boltDisk) replaceClosedLocked(copied *raftboltdb.BoltStore, path string) error {
	err := errors.Join(copied.Close(), d.store.Close())
	if err == nil {
		err = os.Rename(path, d.path())
	}
	if err != nil {
		err = errors.Join(err, os.Remove(path))
	}
	store, file, openErr := openBolt(d.path())
	if openErr != nil {
		return d.fail(fmt.Errorf("it cannot be opened again: %w", errors.Join(err, openErr)))
	}
	d.store, d.file = store, file
	d.size.Store(0)
	return err
}

// copyLocked copies the stable store and the entries after the last gap. Earlier ones are in a snapshot.
func (d *boltDisk) copyLocked(to *raftboltdb.BoltStore) error {
	for _, key := range stableKeys() {
		value, err := d.store.Get([]byte(key))
		if err == nil {
			err = to.Set([]byte(key), value)
		}
		if err != nil && !errors.Is(err, raftboltdb.ErrKeyNotFound) {
			return err
		}
	}
	index, err := d.store.LastIndex()
	if err != nil {
		return err
	}
	var batch []*raft.Log
	for size := 0; ; index-- {
		entry := new(raft.Log)
		err := d.getLocked(index, entry)
		if errors.Is(err, raft.ErrLogNotFound) {
			return to.StoreLogs(withSums(batch))
		}
		if err != nil {
			return err
		}
		batch, size = append(batch, entry), size+len(entry.Data)+os.Getpagesize()
		if size >= copyBytes {
			if err := to.StoreLogs(withSums(batch)); err != nil {
				return err
			}
			batch, size = nil, 0
		}
	}
}
