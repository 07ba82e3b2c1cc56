package distro

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"rollcall/internal/system/durable"
)

// peerFile stores the addresses of the other nodes. At a start it replaces the configured
// addresses if no node answers there, for example because all nodes have moved. Only the
// rejoin loop uses it.
type peerFile struct {
	path   string   // empty: nothing is stored
	loaded []string // from the previous run
	stored []string
}

// read loads the addresses that the previous run has stored.
func (f *peerFile) read() error {
	if f.path == "" {
		return nil
	}
	b, err := os.ReadFile(f.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		err = json.Unmarshal(b, &f.loaded)
	}
	if err != nil {
		f.loaded = nil
		return fmt.Errorf("read the addresses of other nodes: %w", err)
	}
	f.stored = f.loaded
	return nil
}

// write stores the addresses if there are any and they have changed.
func (f *peerFile) write(addresses []string) error {
	slices.Sort(addresses)
	if f.path == "" || len(addresses) == 0 || slices.Equal(addresses, f.stored) {
		return nil
	}
	b, err := json.Marshal(addresses)
	if err != nil {
		return err
	}
	if err := durable.WriteUnsynced(f.path, append(b, '\n')); err != nil {
		return err
	}
	f.stored = addresses
	return nil
}
