package process

import (
	"errors"
	"syscall"
	"time"

	"github.com/prometheus/procfs"

	"rollcall/internal/problem"
	"rollcall/server/internal/access"
)

// spareFiles is the number of free files below which the node's own work begins to fail.
const spareFiles = 8

// filesRecovery is the time in which the other parts repeat what has failed for lack of files.
const filesRecovery = 15 * time.Second

// OpenFilesProbe returns a function that reports a lack of file descriptors. It uses at most 1% of a CPU, because
// before Linux 6.2 counting lists all files.
func OpenFilesProbe(log *problem.Reporter) func() {
	var next, lastExhausted time.Time
	return func() {
		if began := time.Now(); !began.Before(next) {
			exhausted := reportOpenFiles(log)
			next = began.Add(min(100*time.Since(began), 10*time.Second))
			if exhausted {
				lastExhausted = began
			} else if began.Sub(lastExhausted) >= filesRecovery {
				problem.FilesExhausted.Set(log, problem.Self(), nil)
			}
		}
	}
}

// reportOpenFiles reports that the process is near its limit of open files, or has reached it.
func reportOpenFiles(log *problem.Reporter) (exhausted bool) {
	limit := access.MaxFiles()
	open, err := countOpenFiles()
	var near error
	switch {
	case errors.Is(err, syscall.EMFILE), err == nil && open+spareFiles > limit:
		exhausted = true
		problem.FilesExhausted.Raise(log, problem.Self(), "limit", limit)
	case err == nil && open >= limit/5*4:
		near = syscall.EMFILE
	}
	problem.FilesScarce.Set(log, problem.Self(), near, "open", open, "limit", limit)
	return exhausted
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
