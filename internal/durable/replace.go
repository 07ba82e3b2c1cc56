package durable

import (
	"errors"
	"os"
	"path/filepath"
)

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
	_, err = file.Write(content)
	if err = errors.Join(err, file.Sync(), file.Close()); err == nil {
		err = os.Rename(file.Name(), path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(file.Name()))
	}
	return nil
}

// WriteUnsynced replaces a file atomically without waiting for the disk, so its reader must tolerate damage after a
// power failure. The file must have one writer, because the temporary name is fixed: crashes then leave at most one.
func WriteUnsynced(path string, content []byte) error {
	if err := os.WriteFile(path+".new", content, 0o600); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}
