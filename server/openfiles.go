package server

import (
	"errors"
	"os"
	"syscall"

	"github.com/prometheus/procfs"

	"rollcall/internal/problem"
	"rollcall/server/access"
)

// spareFiles is the number of free files below which the node's own work begins to fail.
const spareFiles = 8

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
	self, err := procfs.NewProc(os.Getpid())
	if err != nil {
		return 0, err
	}
	open, err := self.FileDescriptorsLen()
	return uint64(max(open, 0)), err
}
