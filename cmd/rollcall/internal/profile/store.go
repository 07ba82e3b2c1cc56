package profile

import (
	"os"
	"path/filepath"

	"rollcall/internal/system/durable"
)

// Store is the directory with the files of contexts and logins.
type Store struct {
	dir string
	err error // why there is no directory
}

// StoreIn returns the store in a directory, which need not exist.
func StoreIn(dir string) Store { return Store{dir: dir} }

// UserStore returns the store of this process's user. Without a home directory it is empty, and saves nothing.
func UserStore() Store {
	dir, err := os.UserConfigDir()
	return Store{filepath.Join(dir, "rollcall"), err}
}

// Path returns the path of a file in the store.
func (s Store) Path(name string) (string, error) { return filepath.Join(s.dir, name), s.err }

// save replaces a file at once, because other commands may be reading it.
func (s Store) save(name string, content []byte) error {
	path, err := s.Path(name)
	if err != nil {
		return err
	}
	path, err = durable.FollowLink(path) // such as into a repository of dotfiles
	if err != nil {
		return err
	}
	return durable.WriteFile(path, content)
}
