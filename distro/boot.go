package distro

import (
	"fmt"
	"os"
	"time"

	"rollcall/distro/internal/replica"
	"rollcall/internal/system/durable"
)

// A node's file "boot" holds a time of the clock that the nodes share, which the node writes
// each minute, and how far that clock is ahead of the node's own. With it the next run
// continues where the last one stopped, even if the node's clock was set back meanwhile.

// bootInterval is the time between two writes of the file.
const bootInterval = time.Minute

// NextBoot returns the number of this start of a node: the present time in milliseconds, later
// than all times of the last run.
func NextBoot(file string) (uint64, error) {
	last, ahead := readBoot(file)
	now := time.Now().UnixMilli()
	boot := max(now+ahead, last+1)
	if setBack := now+ahead+1 < last; setBack { // the offset is rounded down to a millisecond
		boot = last + 2*bootInterval.Milliseconds()
	}
	return uint64(boot), writeBoot(durable.WriteLine, file, boot, boot-now) //nolint:gosec // not negative
}

// readBoot returns the values of the file. What cannot be read counts as zero.
func readBoot(file string) (ms, aheadMs int64) {
	if b, err := os.ReadFile(file); err == nil {
		_, _ = fmt.Sscan(string(b), &ms, &aheadMs)
	}
	return ms, aheadMs
}

func writeBoot(write func(string, []byte) error, file string, ms, ahead int64) error {
	if err := write(file, fmt.Appendln(nil, ms, ahead)); err != nil {
		return fmt.Errorf("store the time for the next start: %w", err)
	}
	return nil
}

// TimeMs returns the time of the clock that the nodes share, in milliseconds since 1970. It
// does not go back, not even from one node to another or after a restart.
func (s *Store) TimeMs() int64 {
	return s.now().Add(time.Duration(s.ahead.Load())).UnixMilli()
}

// timeUnsaved reports whether the file of NextBoot is due. A new offset is saved at once, because the next run judges
// the age of its journal by it.
func (s *Store) timeUnsaved() bool {
	moved := time.Duration(s.ahead.Load()) - s.savedAhead
	return s.now().Sub(s.savedAt) >= bootInterval || moved.Abs() > replica.Tick
}

// saveTime writes the file of NextBoot.
func (s *Store) saveTime() error {
	s.savedAt, s.savedAhead = s.now(), time.Duration(s.ahead.Load())
	if s.cfg.BootFile == "" {
		return nil
	}
	return writeBoot(durable.WriteUnsynced, s.cfg.BootFile, s.TimeMs(), s.savedAhead.Milliseconds())
}
