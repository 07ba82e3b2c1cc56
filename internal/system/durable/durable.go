// Package durable makes changes of files survive a power failure.
package durable

import (
	"errors"
	"os"
	"runtime"
)

// SyncDir syncs the names in a directory to disk. It does nothing on Windows, which cannot do that.
func SyncDir(path string) error {
	if runtime.GOOS == "windows" {
		return nil
	}
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}
