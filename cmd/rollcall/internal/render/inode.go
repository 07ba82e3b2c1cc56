package render

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"
)

// A rename changes only one name of a file. A second hard link, and a container that mounts the file alone, keep the
// previous inode. So the target gets its inode back after each rename, with the new content. The rename still comes
// first, because a reader by name must never see a part of the content, even if this process is killed.

// errStillOpen means that the previous inode cannot be rewritten, because that would tear another program's read.
var errStillOpen = errors.New("another program keeps its previous version open")

// leaseTimeout is how long a reader may take to close the file.
const leaseTimeout = 500 * time.Millisecond

// keepInode gives the inode of the target a second name, unless one is kept already. Call it before a rename.
func (t *target) keepInode() {
	_ = os.Link(t.path, t.beside(inodeSuffix)) // without the file or without hard links, there is nothing to keep
}

// restoreInode copies the target into the kept inode, and gives that its name again.
func (t *target) restoreInode() error {
	kept := t.beside(inodeSuffix)
	info, err := os.Lstat(kept)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	current, err := os.Lstat(t.path)
	if err != nil || !info.Mode().IsRegular() || os.SameFile(info, current) {
		return os.Remove(kept)
	}
	file, err := openExclusively(kept, info)
	if errors.Is(err, errors.ErrUnsupported) {
		return os.Remove(kept)
	}
	if err == nil {
		err = errors.Join(t.copyInto(file), file.Close())
	}
	if err != nil {
		return fmt.Errorf("%s is not confirmed, because a link or a mount of it may be outdated: %w", t.path, err)
	}
	if err := os.Rename(kept, t.path); err != nil {
		return err
	}
	return t.sync()
}

func (t *target) copyInto(file *os.File) error {
	v, err := t.read()
	if err != nil {
		return err
	}
	if _, err := file.Write(v.content); err != nil {
		return err
	}
	return errors.Join(file.Truncate(int64(len(v.content))), v.permissions.apply(file), file.Sync())
}
