package server

import (
	"fmt"
	"io"
	"log/slog"
	"os"
	"sync"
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
	n.add(auditLogPart, f.reopen, f.close)
	return f, nil
}

func openToAppend(path string) (*os.File, error) {
	return os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
}

// auditFile appends to the file that is at a path at that moment, so a rotation needs no signal.
type auditFile struct {
	path string
	log  *slog.Logger

	mu      sync.Mutex // held across writes: no entry may go to a file that is being closed
	file    *os.File
	failing bool  // the last write could not reopen the file
	lost    error // of the last write
}

func (f *auditFile) Write(p []byte) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	err := f.reopenLocked()
	if err != nil && !f.failing {
		f.log.Error("the audit log stays in its previous file", "err", err)
	}
	f.failing = err != nil
	n, err := f.file.Write(p)
	if err != nil && f.lost == nil {
		f.log.Error("entries of the audit log are lost until it can be written again", "err", err)
	}
	f.lost = err
	return n, err
}

// check returns the error of the last write.
func (f *auditFile) check() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.lost
}

func (f *auditFile) reopen() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.reopenLocked()
}

// reopenLocked opens the path if the open file is no longer there. After an error that file stays in use.
func (f *auditFile) reopenLocked() error {
	open, err := f.file.Stat()
	if err != nil || !open.Mode().IsRegular() { // the opening of a pipe would wait for its reader
		return err
	}
	if present, err := os.Stat(f.path); err == nil && os.SameFile(open, present) {
		return nil
	}
	file, err := openToAppend(f.path)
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
