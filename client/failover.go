package client

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"rollcall/client/internal/work"
	"rollcall/internal/text/textfile"
)

// failoverSwitch is the name of the file that switches failover on with a line 1 and off
// with a line 0. Other SDKs use the same name.
const failoverSwitch = "00-00---000-VIPSRV_FAILOVER_SWITCH-000---00-00"

// Times of the failover files that the client writes.
const (
	firstBackup = 10 * time.Second // after the start; the pauses then double, up to an hour
	backupAge   = 24 * time.Hour   // of a file that is replaced
)

// failover shows lists from files in place of the lists of servers while an operator has
// switched it on (semantics.md 12.4). It does not affect services without a file. While it is
// off, it writes such files.
type failover struct {
	cfg      Config
	dir      string
	log      *slog.Logger
	cache    *cache
	schedule *work.Schedule // has one worker, so modified needs no lock
	on       atomic.Bool
	modified time.Time // modification time of the switch file
}

func newFailover(cfg Config, log *slog.Logger, cache *cache) *failover {
	return &failover{cfg: cfg, dir: filepath.Join(cacheFolder(cfg), "failover"), log: log, cache: cache, schedule: work.NewSchedule()}
}

func (f *failover) start() {
	f.check()
	interval, pause := f.cfg.HealthInterval, firstBackup
	f.schedule.Add(interval, func(context.Context) time.Duration {
		f.check()
		return interval
	})
	f.schedule.Add(pause, func(context.Context) time.Duration {
		for _, e := range f.cache.all() {
			if err := f.backup(e); err != nil {
				f.log.Warn("failover file not written", "service", e.key.Grouped(), "err", err)
			}
		}
		pause = min(2*pause, time.Hour)
		return pause
	})
	f.schedule.Start(1)
}

func (f *failover) close() { f.schedule.Close() }

// backup writes a server's list to its failover file, if that is missing or a day older.
// Files of the client have their lastRefTime as modification time; any other is an operator's.
func (f *failover) backup(e *entry) error {
	list, source, at := e.current()
	if source != sourceServer || !slices.ContainsFunc(list, selectable) {
		return nil
	}
	path := filepath.Join(f.dir, fileName(e.key))
	if info, err := os.Stat(path); err == nil && info.Size() > 0 {
		if at.Sub(info.ModTime()) < backupAge {
			return nil
		}
		if old, err := readList(path); err != nil || old.LastRefTimeMs != info.ModTime().UnixMilli() {
			return errors.Join(errors.New("it was edited or copied; remove it to get a current one"), err)
		}
	}
	if f.check(); f.on.Load() {
		return nil
	}
	at = at.Truncate(time.Second) // some file systems keep no fractions
	return writeList(f.dir, &Service{Key: e.key, Instances: list, LastRefTimeMs: at.UnixMilli()}, at)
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
	if was := f.on.Swap(on); !on && !was {
		return
	}
	if !on {
		f.log.Info("failover switched off")
		f.cache.setFailover(nil)
		return
	}
	lists := readLists(f.dir, f.cfg.Namespace, f.log)
	f.log.Info("failover switched on", "services", len(lists))
	f.cache.setFailover(lists)
}
