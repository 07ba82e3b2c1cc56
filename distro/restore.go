package distro

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"time"

	"rollcall/consistency"
	"rollcall/distro/internal/replica"
	"rollcall/internal/problem"
)

// restore loads the instances of the last run, and finds out how that run has ended.
func (s *Store) restore() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.data.SetSource(consistency.SourceDisk)
	defer s.data.SetSource(consistency.SourceLive)
	b, err := os.ReadFile(s.cfg.File)
	switch {
	case errors.Is(err, fs.ErrNotExist): // the first start, of which the next one must know
		err = os.WriteFile(s.cfg.File, nil, 0o600)
	case len(b) == 0:
		s.crashed = true
	case b[0] == journalVersion:
		err = s.restoreJournal(b[1:])
	default: // release 0.5.0 or an earlier one was shut down
		err = s.core.Load(s.now(), b)
	}
	if err != nil {
		s.crashed, s.restored = true, false
		problem.Passing(s.log, "instances of the last run are not listed until their clients register again",
			"file", s.cfg.File, "err", err)
	}
}

// restoreJournal loads the logs of a recent journal. They are merged with what the peers have.
func (s *Store) restoreJournal(b []byte) error {
	records, shutDown, err := readJournal(b)
	s.crashed = !shutDown
	if len(records) == 0 {
		return err
	}
	last, err := replica.Decode(records[len(records)-1])
	if err != nil {
		return err
	}
	s.restored = time.UnixMilli(s.TimeMs()).Sub(last.Time()) < replica.MaxJournalAge
	if !s.restored && (s.cfg.Members != nil || !shutDown) { // a standalone node has missed no deregistration
		return nil
	}
	return s.core.Restore(s.now(), records)
}

// peerRunsSince reports whether a living peer was started before a time of the shared clock.
func (s *Store) peerRunsSince(t time.Time) bool {
	return s.cfg.Members != nil && slices.ContainsFunc(s.cfg.Members.Alive(), func(m Member) bool {
		return m.Name != s.cfg.Node && int64(m.Boot) <= t.UnixMilli() //nolint:gosec // a time
	})
}

// CrashedUnseen reports whether the last run of this node crashed, and no peer has been running for longer than within.
func (s *Store) CrashedUnseen(within time.Duration) bool {
	return s.crashed && !s.peerRunsSince(time.UnixMilli(s.TimeMs()).Add(-within))
}

// LostState implements [consistency.Ephemeral].
func (s *Store) LostState(within time.Duration) bool { return !s.restored && s.CrashedUnseen(within) }
