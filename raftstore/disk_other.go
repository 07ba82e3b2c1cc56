//go:build !unix

package raftstore

import (
	"io/fs"
	"math"
)

// freeBytes is not implemented on this system.
func (*boltDisk) freeBytes() (uint64, error) { return math.MaxInt64, nil }

func allocatedBytes(file fs.FileInfo) uint64 { return uint64(file.Size()) }

// sameDisk is not implemented on this system.
func sameDisk(_, _ string) bool { return false }
