//go:build unix

package access

import (
	"math"

	"golang.org/x/sys/unix"
)

// MaxFiles returns how many files and connections this process may open.
func MaxFiles() uint64 {
	var r unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_NOFILE, &r) != nil {
		return math.MaxUint64
	}
	return r.Cur
}
