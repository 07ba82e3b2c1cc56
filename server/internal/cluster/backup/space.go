package backup

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"rollcall/internal/problem"
	"rollcall/raftstore"
)

// errNoSpace means that a backup would take space that the persistent data needs.
var errNoSpace = errors.New("the disk has no space for another backup")

// reserve returns the free bytes that scheduled backups leave on the disk of Raft, for data of some size: those of a
// restore and of the backup before it, and a margin for the writes between two rounds.
func reserve(size int64) int64 { return raftstore.RestoreBytes(size) + size + raftstore.MinFreeBytes }

// raftReserve returns the free bytes without which Raft is about to refuse writes or to fail its next snapshot.
func raftReserve(size int64) int64 { return 2*raftstore.MinFreeBytes + size }

// all returns the files of all series, the newest first.
func (d directory) all(now time.Time) (files []entry, _ error) {
	for _, of := range []series{daily, beforeRestore, beforeKeys} {
		some, err := d.list(now, of)
		if err != nil {
			return nil, err
		}
		files = append(files, some...)
	}
	slices.SortStableFunc(files, func(a, b entry) int { return cmp.Or(b.day.Compare(a.day), b.ModTime().Compare(a.ModTime())) })
	return files, nil
}

// free removes the oldest backups, but not the newest few, until the disk of Raft has some free bytes. If that cannot
// be reached, it removes none and returns errNoSpace. It does nothing if the directory is on another disk.
func (s *Schedule) free(d directory, needed int64, spare int) error {
	free, shared := s.source.FreeBytes(d.path)
	if !shared || free >= needed {
		return nil
	}
	files, err := d.all(time.Now())
	if err != nil {
		return err
	}
	first := len(files)
	for gained := int64(0); free+gained < needed; gained += files[first].Size() {
		if first--; first < spare {
			return fmt.Errorf("%w: %d MB are free, and Raft and a restore need %d", errNoSpace, free>>20, needed>>20)
		}
	}
	for _, file := range files[first:] {
		if err := d.remove(file.Name()); err != nil {
			return err
		}
		problem.Passing(s.log, "a backup was removed to free disk space", "file", filepath.Join(d.path, file.Name()))
	}
	return nil
}

// keepSpace removes backups whose space Raft or a restore needs, and warns while the disk cannot take another one.
// The newest backup gives way only to Raft.
func (s *Schedule) keepSpace(d directory, now time.Time) error {
	files, err := d.all(now)
	if err != nil {
		return err
	}
	var size int64
	if len(files) > 0 {
		size = files[0].Size()
	}
	if err = s.free(d, reserve(size), 1); errors.Is(err, errNoSpace) {
		err = s.free(d, raftReserve(size), 0)
	}
	free, shared := s.source.FreeBytes(d.path)
	if needed := reserve(size) + size; shared && free < needed && size > 0 {
		problem.BackupSpace.Raise(s.log, problem.Subject{Name: s.dir, Node: s.node}, "free", free>>20, "needed", needed>>20+1)
	} else {
		problem.BackupSpace.Set(s.log, problem.Subject{Name: s.dir, Node: s.node}, nil)
	}
	if errors.Is(err, errNoSpace) {
		return nil
	}
	return err
}

// boundedWriter writes a backup, whose size is not known in advance. It removes old backups as it needs their space.
type boundedWriter struct {
	out      io.Writer
	schedule *Schedule
	dir      directory
	reserve  func(size int64) int64
	written  int64
}

// Write implements io.Writer.
func (w *boundedWriter) Write(p []byte) (int, error) {
	size := int64(len(p))
	w.written += size
	if err := w.schedule.free(w.dir, w.reserve(w.written)+size, 1); err != nil {
		return 0, &fs.PathError{Op: "write to", Path: w.dir.path, Err: err}
	}
	return w.out.Write(p)
}
