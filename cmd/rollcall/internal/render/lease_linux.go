package render

import (
	"errors"
	"io/fs"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// openExclusively opens a file for writing once nobody else has it open. Other programs then wait in their open until
// it is closed. info describes the file. The error is [errors.ErrUnsupported] if the file system has no leases.
func openExclusively(path string, info fs.FileInfo) (*os.File, error) {
	const ownerMayWrite = 0o200
	if info.Mode()&ownerMayWrite == 0 {
		_ = os.Chmod(path, info.Mode()|ownerMayWrite) // the open reports a lasting refusal
	}
	file, err := os.OpenFile(path, os.O_WRONLY|unix.O_NOFOLLOW, 0)
	if err != nil {
		return nil, err
	}
	for deadline := time.Now().Add(leaseTimeout); ; time.Sleep(leaseTimeout / 50) {
		_, err = unix.FcntlInt(file.Fd(), unix.F_SETLEASE, unix.F_WRLCK)
		switch {
		case err == nil:
			return file, nil
		case !errors.Is(err, unix.EAGAIN):
			return nil, errors.Join(errors.ErrUnsupported, file.Close())
		case time.Now().After(deadline):
			return nil, errors.Join(errStillOpen, file.Close())
		}
	}
}
