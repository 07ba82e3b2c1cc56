package server

import (
	"errors"
	"syscall"
	"time"

	"github.com/prometheus/procfs"

	"rollcall/internal/problem"
	"rollcall/server/access"
)

// spareFiles is the number of free files below which the node's own work begins to fail.
const spareFiles = 8

// openFilesProbe returns reportOpenFiles with a limit of 1% of a CPU. Before Linux 6.2, counting lists all files.
func (n *Node) openFilesProbe() func() {
	var next time.Time
	return func() {
		if began := time.Now(); !began.Before(next) {
			n.reportOpenFiles()
			next = began.Add(min(100*time.Since(began), 10*time.Second))
		}
	}
}

// reportOpenFiles reports that the process is near its limit of open files, or has reached it.
func (n *Node) reportOpenFiles() {
	limit := access.MaxFiles()
	open, err := countOpenFiles()
	var near, reached error
	switch {
	case errors.Is(err, syscall.EMFILE), err == nil && open+spareFiles > limit:
		reached = syscall.EMFILE
	case err == nil && open >= limit/5*4:
		near = syscall.EMFILE
	}
	problem.FilesScarce.Set(n.log, problem.Self(), near, "open", open, "limit", limit)
	problem.FilesExhausted.Set(n.log, problem.Self(), reached, "limit", limit)
}

// countOpenFiles fails on a system without /proc.
func countOpenFiles() (uint64, error) {
	self, err := procfs.Self()
	if err != nil {
		return 0, err
	}
	open, err := self.FileDescriptorsLen()
	return uint64(max(open, 0)), err
}
