package durable

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// Replace fills a temporary file with write, closes it, and renames it to path. After any error it removes the file,
// and path is unchanged. write syncs the file if its content must survive a power failure.
func Replace(path string, temporary *os.File, write func() error) error {
	err := write()
	if closeErr := temporary.Close(); err == nil { // Windows cannot rename an open file
		err = closeErr
	}
	if err == nil {
		err = os.Rename(temporary.Name(), path)
	}
	if err == nil {
		return nil
	}
	if removeErr := os.Remove(temporary.Name()); removeErr != nil && !errors.Is(removeErr, fs.ErrNotExist) {
		return errors.Join(err, removeErr)
	}
	return err
}

// WriteFile replaces a file atomically, and creates its directory. Only the owner can read either. The content is on
// disk before it gets the name, so a power failure leaves the old or the new one. Several processes may write at once.
func WriteFile(path string, content []byte) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	file, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+".*")
	if err != nil {
		return err
	}
	return Replace(path, file, func() error {
		_, err := file.Write(content)
		return errors.Join(err, file.Sync())
	})
}

// WriteUnsynced replaces a file atomically without waiting for the disk, so its reader must tolerate damage after a
// power failure. The file must have one writer, because the temporary name is fixed: crashes then leave at most one.
func WriteUnsynced(path string, content []byte) error {
	file, err := os.OpenFile(path+".new", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	return Replace(path, file, func() error {
		_, err := file.Write(content)
		return err
	})
}

// WriteLine is [WriteFile] for a file of one short line that every start must write. On a full disk it overwrites
// the existing file in place, which needs no space unless the file system copies on write.
func WriteLine(path string, content []byte) error {
	replaceErr := WriteFile(path, content)
	if !errors.Is(replaceErr, syscall.ENOSPC) && !errors.Is(replaceErr, syscall.EDQUOT) {
		return replaceErr
	}
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return replaceErr
	}
	if err = file.Chmod(0o600); err == nil {
		_, err = file.Write(content)
	}
	if err == nil {
		err = file.Truncate(int64(len(content)))
	}
	return errors.Join(err, file.Close())
}
