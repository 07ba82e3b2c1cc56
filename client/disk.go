package client

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"rollcall/client/internal/work"
	"rollcall/internal/system/durable"
	"rollcall/internal/text/textfile"
	"rollcall/internal/wire"
	"rollcall/naming"
)

// diskCache writes the newest lists to files that other SDKs can read, one for each service
// (semantics.md 12.3). It replaces files atomically, but does not sync them: readLists skips
// a file that a power failure has truncated.
type diskCache struct {
	job    work.Job
	dir    string
	log    *slog.Logger
	writer *work.Queue // with one worker; the callbacks of the application cannot delay it

	mu      sync.Mutex
	pending map[naming.ServiceKey]*Service // the newest list of each service
}

// cacheFolder returns the folder for the files of the namespace.
func cacheFolder(cfg Config) string { return filepath.Join(cfg.CacheDir, "naming", cfg.Namespace) }

// newDiskCache creates the folder.
func newDiskCache(cfg Config, log *slog.Logger) (*diskCache, error) {
	d := &diskCache{dir: cacheFolder(cfg), log: log, writer: work.NewQueue(), pending: make(map[naming.ServiceKey]*Service)}
	d.job.Run = d.flush
	if err := os.MkdirAll(d.dir, 0o755); err != nil {
		return nil, fmt.Errorf("create the directory of the disk cache: %w; set CacheDir to a writable directory", err)
	}
	return d, nil
}

func (d *diskCache) start() { d.writer.Start(1) }

// close writes pending lists and waits for the goroutine.
func (d *diskCache) close() {
	d.writer.Close()
	d.flush()
}

// changed queues a list for writing. It does not block.
func (d *diskCache) changed(s *Service) {
	d.mu.Lock()
	d.pending[s.Key] = s
	d.mu.Unlock()
	d.writer.Add(&d.job)
}

// flush writes the pending lists.
func (d *diskCache) flush() {
	d.mu.Lock()
	lists := maps.Clone(d.pending)
	clear(d.pending)
	d.mu.Unlock()
	for key, s := range lists {
		if err := writeList(d.dir, s, time.Time{}); err != nil {
			d.log.Warn("write the disk cache", "service", key.Grouped(), "err", err)
		}
	}
}

// writeList replaces the file of a list atomically. A zero modification time means now.
func writeList(dir string, s *Service, modified time.Time) error {
	info := &naming.ServiceInfo{
		Key: s.Key, CacheMs: s.CacheMs, LastRefTimeMs: s.LastRefTimeMs, ReachedProtection: s.ReachedProtection,
	}
	for _, i := range s.Instances {
		info.Hosts = append(info.Hosts, i.Pack())
	}
	return replaceFile(filepath.Join(dir, fileName(s.Key)), wire.ServiceInfoGRPC(info), func(f *os.File) error {
		return os.Chtimes(f.Name(), modified, modified)
	})
}

// replaceFile replaces a file atomically, with the mode 0600. It calls finish before it closes the new file.
func replaceFile(path string, content []byte, finish func(*os.File) error) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	f, err := os.CreateTemp(filepath.Dir(path), tempPattern)
	if err != nil {
		return err
	}
	return durable.Replace(path, f, func() error {
		_, err := f.Write(content)
		return errors.Join(err, finish(f))
	})
}

// tempPattern is the name of incomplete files.
const tempPattern = ".writing-*"

// fileName returns the name of a service's file: group@@name with URL encoding, as in the
// Java SDK.
func fileName(key naming.ServiceKey) string {
	return strings.NewReplacer("%2A", "*", "~", "%7E").Replace(url.QueryEscape(key.Grouped()))
}

// keyOf returns the service for a file name, and false for other files, including lists of
// single clusters. It accepts names without URL encoding, which the Nacos Go SDK writes.
func keyOf(namespace, name string) (key naming.ServiceKey, ok bool) {
	text, err := url.QueryUnescape(name)
	if err != nil {
		text = name
	}
	group, service, ok := naming.SplitGrouped(text)
	if !ok || strings.Contains(service, naming.Separator) || strings.HasPrefix(name, ".") {
		return naming.ServiceKey{}, false
	}
	key = naming.ServiceKey{Namespace: namespace, Group: group, Name: service}
	return key, naming.CheckKey(key) == nil
}

// readLists reads all lists of a folder that have an instance. It logs and skips invalid
// files.
func readLists(dir, namespace string, log *slog.Logger) map[naming.ServiceKey]*Service {
	lists := make(map[naming.ServiceKey]*Service)
	files, err := os.ReadDir(dir)
	if err != nil {
		if !errors.Is(err, fs.ErrNotExist) {
			log.Warn("read the lists on disk", "err", err)
		}
		return lists
	}
	for _, f := range files {
		key, ok := keyOf(namespace, f.Name())
		if !ok || !f.Type().IsRegular() {
			continue
		}
		s, err := readList(filepath.Join(dir, f.Name()))
		if err != nil {
			log.Warn("read a list on disk", "service", key.Grouped(), "err", err)
			continue
		}
		if s.Key = key; len(s.Instances) > 0 {
			lists[key] = s
		}
	}
	return lists
}

// readList reads a file with a list or with one instance per line.
func readList(path string) (*Service, error) {
	text, err := textfile.Data(path)
	if err != nil {
		return nil, err
	}
	b := []byte(text)
	s, err := decodeService(b)
	if err == nil && (s.Instances != nil || s.Key.Name != "") {
		return s, nil
	}
	s = new(Service)
	for line := range bytes.Lines(b) {
		if len(bytes.TrimSpace(line)) == 0 {
			continue
		}
		var h hostJSON
		if e := json.Unmarshal(line, &h); e != nil || h.IP == "" {
			return nil, errors.Join(err, e, errors.New("the file has neither a list nor one instance per line"))
		}
		s.Instances = append(s.Instances, h.instance(s.Key))
	}
	s.Instances = normal(s.Instances)
	return s, nil
}
