package audit

import (
	"os"
	"sync"

	"rollcall/internal/problem"
)

func openToAppend(path string) (*os.File, error) {
	return os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
}

// File appends to the file that is at a path at that moment, so a rotation needs no signal.
type File struct {
	path string
	log  *problem.Reporter

	mu   sync.Mutex // held across writes: no entry may go to a file that is being closed
	file *os.File
}

// Write appends an entry, and reports a failure as a condition.
func (f *File) Write(p []byte) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.movedLocked() {
		_ = f.reopenLocked() // it is a condition
	}
	n, err := f.file.Write(p)
	problem.AuditLost.Set(f.log, problem.Named(f.path), err)
	return n, err
}

// movedLocked reports whether the open file is a regular one that is no longer at the path.
func (f *File) movedLocked() bool {
	open, err := f.file.Stat()
	if err != nil || !open.Mode().IsRegular() {
		return false
	}
	present, err := os.Stat(f.path)
	return err != nil || !os.SameFile(open, present)
}

// Reload opens the path again. It also opens a file that has not moved, because its permissions may have changed.
func (f *File) Reload() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	open, err := f.file.Stat()
	if err != nil || !open.Mode().IsRegular() { // the opening of a pipe would wait for its reader
		return err
	}
	return f.reopenLocked()
}

// reopenLocked opens the path. After an error the previous file stays in use.
func (f *File) reopenLocked() error {
	file, err := openToAppend(f.path)
	problem.AuditUnopened.Set(f.log, problem.Named(f.path), err)
	if err != nil {
		return err
	}
	_ = f.file.Close() // nothing is buffered
	f.file = file
	return nil
}

// Close closes the file.
func (f *File) Close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.file.Close()
}

// OpenFile opens the audit log at a path.
func OpenFile(path string, log *problem.Reporter) (*File, error) {
	file, err := openToAppend(path)
	if err != nil {
		return nil, err
	}
	return &File{path: path, log: log, file: file}, nil
}
