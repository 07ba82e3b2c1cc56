//go:build unix

package raftstore

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// lockFolder keeps other processes from converting in a folder. It creates no file. A file
// system that cannot lock folders gives no protection.
func lockFolder(dir string) (unlock func(), err error) {
	folder, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	unlock = func() { _ = folder.Close() }
	if errors.Is(unix.Flock(int(folder.Fd()), unix.LOCK_EX|unix.LOCK_NB), unix.EWOULDBLOCK) {
		unlock()
		return nil, fmt.Errorf("%w: %s", ErrInUse, dir)
	}
	return unlock, nil
}
