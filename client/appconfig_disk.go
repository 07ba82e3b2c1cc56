package client

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"

	"rollcall/internal/text/textfile"
	"rollcall/naming"
)

// configCopies keeps the last content of each configuration on disk. It logs errors.
type configCopies struct {
	dir string // CacheDir; empty: no copies
	log *slog.Logger
}

// configCopy is the JSON of a file.
type configCopy struct {
	Type    string `json:"type"`
	Content string `json:"content"`
}

// path ends in a hash, because keys can be longer than a file name, or differ only in case.
func (c configCopies) path(k naming.ServiceKey) string {
	return filepath.Join(c.dir, "config", k.Namespace, fmt.Sprintf("%.200s.%.6x.json", fileName(k), sha256.Sum256([]byte(k.Grouped()))))
}

// read returns the copy of a configuration, nil if there is none.
func (c configCopies) read(k naming.ServiceKey) *AppConfig {
	if c.dir == "" {
		return nil
	}
	var saved configCopy
	text, err := textfile.Data(c.path(k))
	if err == nil {
		err = json.Unmarshal([]byte(text), &saved)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		c.log.Warn("read the copy of a configuration", "file", c.path(k), "err", err)
	}
	if err != nil || saved.Content == "" {
		return nil
	}
	return &AppConfig{Key: ConfigKey{k.Group, k.Name}, Content: saved.Content, Type: saved.Type, Cached: true}
}

// write replaces the copy of a configuration if it differs. An empty content removes it.
func (c configCopies) write(k naming.ServiceKey, a AppConfig) {
	var err error
	switch old := c.read(k); {
	case c.dir == "" || old == nil && a.Content == "" || old != nil && old.Content == a.Content && old.Type == a.Type:
	case a.Content == "":
		err = os.Remove(c.path(k))
	default:
		b, _ := json.Marshal(configCopy{a.Type, a.Content}) // strings always encode
		err = replaceFile(c.path(k), b, (*os.File).Sync)    // the copy is needed most after a power failure
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // another client may have removed it
		c.log.Warn("write the copy of a configuration", "file", c.path(k), "err", err)
	}
}
