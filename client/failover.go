package client

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"rollcall/internal/textfile"
)

// failoverSwitch is the name of the file that switches failover on with a line 1 and off
// with a line 0. Other SDKs use the same name.
const failoverSwitch = "00-00---000-VIPSRV_FAILOVER_SWITCH-000---00-00"

// failover shows lists from files in place of the lists of servers while an operator has
// switched it on (semantics.md 12.4). It does not affect services without a file.
type failover struct {
	cfg      Config
	dir      string
	log      *slog.Logger
	cache    *cache
	wg       sync.WaitGroup
	endCh    chan struct{}
	on       bool
	modified time.Time // modification time of the switch file
}

func newFailover(cfg Config, log *slog.Logger, cache *cache) *failover {
	return &failover{cfg: cfg, dir: filepath.Join(cacheFolder(cfg), "failover"), log: log, cache: cache, endCh: make(chan struct{})}
}

func (f *failover) start() {
	f.check()
	f.wg.Go(f.run)
}

func (f *failover) close() {
	close(f.endCh)
	f.wg.Wait()
}

func (f *failover) run() {
	ticker := time.NewTicker(f.cfg.failoverInterval())
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			f.check()
		case <-f.endCh:
			return
		}
	}
}

// check reads the switch file, and with it the lists, if the file has been modified.
func (f *failover) check() {
	path := filepath.Join(f.dir, failoverSwitch)
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		f.modified = time.Time{}
		f.set(false)
		return
	case err == nil && info.ModTime().Equal(f.modified):
		return
	}
	var text string
	if err == nil {
		text, err = textfile.ASCII(path)
	}
	if err != nil {
		f.log.Warn("read the failover switch", "err", err)
		return
	}
	f.modified = info.ModTime()
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line == "0" || line == "1" {
			f.set(line == "1")
			return
		}
	}
	f.log.Warn("failover switch has neither a line 1 nor a line 0, ignoring it")
}

func (f *failover) set(on bool) {
	if !on && !f.on {
		return
	}
	f.on = on
	if !on {
		f.log.Info("failover switched off")
		f.cache.setFailover(nil)
		return
	}
	lists := readLists(f.dir, f.cfg.Namespace, f.log)
	f.log.Info("failover switched on", "services", len(lists))
	f.cache.setFailover(lists)
}
