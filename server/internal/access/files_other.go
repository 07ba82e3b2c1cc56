//go:build !unix

package access

import "math"

// MaxFiles is not implemented on this system.
func MaxFiles() uint64 { return math.MaxUint64 }
