package render

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/gofrs/flock"

	"rollcall/internal/system/durable"
)

// The suffixes of the files beside the target. Their names begin with a dot, so that include conf.d/* skips them.
const (
	lockSuffix     = ".lock"
	stagedSuffix   = ".staged"   // a version that is being written
	previousSuffix = ".previous" // the version to put back if the reload does not succeed
	createdSuffix  = ".created"  // takes the place of that version if there was none
	inodeSuffix    = ".inode"    // the inode that the target gets back; see inode.go
	sourcesSuffix  = ".sources"  // see [sources]; the only one that outlasts the process
)

// newFileMode keeps a new file private, because configurations often have passwords.
const newFileMode = 0o600

// target is the file that a renderer keeps. One process at a time has it open.
type target struct {
	path string // without symbolic links
	lock *flock.Flock
	// permissions are those that the file had last, so a deleted file gets them back; nil: it has not existed.
	permissions *permissions
}

// version is the target at one point in time.
type version struct {
	content     []byte
	permissions *permissions // nil: those of a new file
	exists      bool
}

func (v version) has(content []byte) bool { return v.exists && bytes.Equal(v.content, content) }

func openTarget(path string) (*target, error) {
	resolved, err := resolve(path)
	if err != nil {
		return nil, err
	}
	t := &target{path: resolved}
	t.lock = flock.New(t.beside(lockSuffix))
	locked, err := t.lock.TryLock()
	switch {
	case err != nil:
		return nil, t.unwritable(err)
	case !locked:
		return nil, fmt.Errorf("another rollcall render keeps %s: stop it first", path)
	}
	_ = os.Remove(t.beside(stagedSuffix)) // left by a killed process; the next write reports a lasting error
	return t, nil
}

// resolve returns the file that a path names now.
func resolve(path string) (string, error) {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return "", fmt.Errorf("%s is not a regular file: name the file that the program reads", path)
	}
	if _, noLink := os.Readlink(path); noLink != nil {
		return path, nil //nolint:nilerr // it is a file, or will be one
	}
	resolved, err := filepath.EvalSymlinks(path)
	if err != nil {
		return "", fmt.Errorf("%s is a link to a file that does not exist: name that file instead", path)
	}
	return resolved, nil
}

// awaitTurn waits until no other renderer of the directory has an unchecked file, and returns the end of its own turn.
// A reload command checks all files of its program, so it would refuse this one for the mistake in another.
func (t *target) awaitTurn(ctx context.Context) (end func()) {
	const retry = 20 * time.Millisecond
	lock := flock.New(filepath.Dir(t.path), flock.SetFlag(os.O_RDONLY))
	ctx, cancel := context.WithTimeout(ctx, 2*reloadTimeout)
	defer cancel()
	_, _ = lock.TryLockContext(ctx, retry) // without a turn, a refusal is only repeated
	return func() { _ = lock.Close() }
}

func (t *target) close() {
	_ = os.Remove(t.lock.Path()) // a remaining file does no harm
	_ = t.lock.Close()
}

func (t *target) beside(suffix string) string {
	return filepath.Join(filepath.Dir(t.path), "."+filepath.Base(t.path)+suffix)
}

func (t *target) read() (version, error) {
	info, err := os.Stat(t.path)
	if errors.Is(err, fs.ErrNotExist) {
		return version{}, nil
	}
	if err != nil {
		return version{}, err
	}
	t.permissions = permissionsOf(t.path, info)
	content, err := os.ReadFile(t.path)
	return version{content: content, permissions: t.permissions, exists: true}, err
}

// replace writes new content with the permissions that the file has. If the write is tentative, the previous
// version is kept until commit or restore.
func (t *target) replace(previous version, content []byte, tentative bool) (err error) {
	switch {
	case tentative && !previous.exists:
		err = t.write(t.beside(createdSuffix), version{})
	case tentative:
		err = t.write(t.beside(previousSuffix), previous)
	}
	if err == nil {
		t.keepInode()
		err = t.write(t.path, version{content: content, permissions: t.permissions})
	}
	if err == nil {
		return nil
	}
	_ = errors.Join(t.commit(), t.restoreInode()) // the target is unchanged
	if errors.Is(err, syscall.EBUSY) {
		return permanentError{fmt.Errorf("%s is a mount point, so it cannot be replaced: mount its directory instead", t.path)}
	}
	return t.unwritable(err)
}

// write replaces a file in one step that survives a power failure.
func (t *target) write(path string, v version) error {
	// With O_EXCL, a link that another user has put into the directory is not followed.
	staged, err := os.OpenFile(t.beside(stagedSuffix), os.O_WRONLY|os.O_CREATE|os.O_EXCL, newFileMode)
	if err != nil {
		return err
	}
	_, err = staged.Write(v.content)
	if err == nil && v.permissions != nil {
		err = v.permissions.apply(staged)
	}
	err = errors.Join(err, staged.Sync(), staged.Close())
	if err == nil {
		err = os.Rename(staged.Name(), path)
	}
	if err != nil {
		_ = os.Remove(staged.Name()) // the first error is the cause
		return err
	}
	return t.sync()
}

// commit makes a tentative write final.
func (t *target) commit() error {
	return errors.Join(removeIfExists(t.beside(previousSuffix)), removeIfExists(t.beside(createdSuffix)), t.sync())
}

// restore undoes a tentative write, and reports whether there was one. It needs no free space.
func (t *target) restore() (restored bool, err error) {
	t.keepInode()
	defer func() { _ = t.restoreInode() }() // the next round repeats that
	if _, missing := os.Stat(t.beside(createdSuffix)); missing == nil {
		err = removeIfExists(t.path)
	} else {
		err = os.Rename(t.beside(previousSuffix), t.path)
	}
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return false, nil
	case err != nil:
		return false, fmt.Errorf("put back the previous %s: %w", t.path, err)
	}
	return true, t.commit()
}

func (t *target) sync() error { return durable.SyncDir(filepath.Dir(t.path)) }

func removeIfExists(path string) error {
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// unwritable explains a failed write without the names of the files beside the target.
func (t *target) unwritable(err error) error {
	dir := filepath.Dir(t.path)
	failure, ok := errors.AsType[*fs.PathError](err)
	switch {
	case !ok:
		return fmt.Errorf("write %s: %w", t.path, err)
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("the directory %s does not exist: create it, or correct the path", dir)
	case failure.Op == "chown":
		return fmt.Errorf("%s cannot keep its owner and group (%w): run as root, or give the file to this user", t.path, failure.Err)
	}
	return fmt.Errorf("%s cannot be written (%w): it is replaced by a new file in %s", t.path, failure.Err, dir)
}
