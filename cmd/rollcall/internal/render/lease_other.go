//go:build !linux

package render

import (
	"errors"
	"io/fs"
	"os"
)

// openExclusively needs the leases of Linux.
func openExclusively(string, fs.FileInfo) (*os.File, error) { return nil, errors.ErrUnsupported }
