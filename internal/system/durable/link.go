package durable

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// maxLinks is the length of the longest chain of symbolic links that Linux follows.
const maxLinks = 40

// FollowLink returns the file that a symbolic link leads to, which need not exist. It returns any other path unchanged.
// Call it before you replace a user's file, because a rename would replace the link and leave that file outdated.
func FollowLink(path string) (string, error) {
	// The system refuses a cycle, and may refuse another user's link in a shared directory.
	if _, err := os.Stat(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	for range maxLinks {
		target, err := os.Readlink(path)
		if err != nil { // it is not a link
			break
		}
		if !filepath.IsAbs(target) {
			dir, _ := filepath.Split(path)
			target = dir + target // Join would resolve ".." without regard to a link before it
		}
		path = target
		dir, name := filepath.Split(target)
		if resolved, err := filepath.EvalSymlinks(dir); err == nil { // otherwise the write reports the directory
			path = filepath.Join(resolved, name)
		}
	}
	return path, nil //nolint:nilerr // Readlink fails at the end of the chain
}
