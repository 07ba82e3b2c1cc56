package server

import (
	"fmt"
	"io"
	"os"
	"sync"

	"rollcall/internal/problem"
)

// openAudit opens the audit log; nil: there is none.
func (n *Node) openAudit() (io.Writer, error) {
	switch n.cfg.AuditLog {
	case "":
		return nil, nil
	case "-":
		return os.Stdout, nil
	}
	file, err := openToAppend(n.cfg.AuditLog)
	if err != nil {
		return nil, fmt.Errorf("audit-log: %w", err)
	}
	f := &auditFile{path: n.cfg.AuditLog, log: n.log, file: file}
	n.add("audit log", nil, f.close)
	n.files = append(n.files, reloadable{"audit log", f.reload})
	return f, nil
}

func openToAppend(path string) (*os.File, error) {
	return os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
}

// auditFile appends to the file that is at a path at that moment, so a rotation needs no signal.
type auditFile struct {
	path string
	log  *problem.Reporter

	mu   sync.Mutex // held across writes: no entry may go to a file that is being closed
	file *os.File
}

func (f *auditFile) Write(p []byte) (int, error) {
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
func (f *auditFile) movedLocked() bool {
	open, err := f.file.Stat()
	if err != nil || !open.Mode().IsRegular() {
		return false
	}
	present, err := os.Stat(f.path)
	return err != nil || !os.SameFile(open, present)
}

// reload also opens a file that has not moved, because its permissions may have changed.
func (f *auditFile) reload() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	open, err := f.file.Stat()
	if err != nil || !open.Mode().IsRegular() { // the opening of a pipe would wait for its reader
		return err
	}
	return f.reopenLocked()
}

// reopenLocked opens the path. After an error the previous file stays in use.
func (f *auditFile) reopenLocked() error {
	file, err := openToAppend(f.path)
	problem.AuditUnopened.Set(f.log, problem.Named(f.path), err)
	if err != nil {
		return err
	}
	_ = f.file.Close() // nothing is buffered
	f.file = file
	return nil
}

func (f *auditFile) close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.file.Close()
}
