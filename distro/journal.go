package distro

import (
	"errors"
	"fmt"
	"os"
	"time"

	"rollcall/distro/internal/replica"
	"rollcall/internal/problem"
	"rollcall/internal/system/durable"
)

const (
	// journalPause is the shortest time between two appends, and so what a crash of the process can lose.
	journalPause = 50 * time.Millisecond
	// journalSync is the shortest time between two syncs, and so what a loss of power can lose.
	journalSync = time.Second
	// journalIdle is the time between two records that only show that the journal is current.
	journalIdle = 30 * time.Second
	// journalRetry is the time after which a failed write is repeated.
	journalRetry = 10 * time.Second
	// journalSlack is how far a journal may grow beyond twice its first size before it is rewritten.
	journalSlack = 1 << 20
)

var errJournalOutdated = errors.New("the instances change faster than they can be written")

// journal keeps the file of instances current. One goroutine at a time may use it.
type journal struct {
	path   string
	wakeCh chan struct{} // capacity 1; signals a change or a tick
	next   func(*replica.Journal) (record []byte, changed, more bool)

	file                *os.File // nil: it must be rewritten
	positions           replica.Journal
	size, limit         int
	writtenAt, syncedAt time.Time
	unsynced            bool
}

// keepJournal is the goroutine that writes the journal. It leaves the file of the last run alone until this node knows
// better, so that a second crash finds nothing incomplete.
func (s *Store) keepJournal() {
	for {
		select {
		case <-s.ctx.Done():
			return
		case <-s.journal.wakeCh:
		}
		awaitsClients := time.Since(s.begin) < journalRetry && s.LostState(journalRetry)
		if !s.loaded.Load() || awaitsClients {
			continue
		}
		err := s.journal.save()
		problem.InstancesUnsaved.Set(s.log, problem.Self(), err)
		pause := journalPause - time.Since(s.journal.writtenAt)
		if err != nil {
			pause = journalRetry
		}
		if pause <= 0 { // an expired timer can crash the race detector in synctest (golang/go#78156)
			continue
		}
		select {
		case <-s.ctx.Done():
		case <-time.After(pause):
		}
	}
}

func (j *journal) wake() {
	select {
	case j.wakeCh <- struct{}{}:
	default:
	}
}

func (s *Store) nextRecord(j *replica.Journal) (record []byte, changed, more bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.core.NextRecord(s.now(), j)
}

// save brings the file up to date. If that fails it empties the file, which would otherwise bring back instances that
// have deregistered.
func (j *journal) save() error {
	if j.file != nil && j.size < j.limit && j.append() == nil && j.sync() == nil {
		return nil
	}
	err := j.rewrite()
	if err != nil {
		_ = os.Remove(j.path + ".new")
		_ = os.WriteFile(j.path, nil, 0o600) // err already reports the fault of the disk
		return fmt.Errorf("save instances: %w", err)
	}
	return nil
}

// append writes the changes that the file lacks.
func (j *journal) append() error {
	for first := true; ; first = false {
		record, changed, more := j.next(&j.positions)
		if record == nil {
			return errJournalOutdated
		}
		if first && !changed && time.Since(j.writtenAt) < journalIdle {
			return nil
		}
		n, err := j.file.Write(frame(record))
		if err != nil {
			return err
		}
		j.size, j.writtenAt, j.unsynced = j.size+n, time.Now(), true
		if !more {
			return nil
		}
	}
}

func (j *journal) sync() error {
	if !j.unsynced || time.Since(j.syncedAt) < journalSync {
		return nil
	}
	j.unsynced, j.syncedAt = false, time.Now()
	return j.file.Sync()
}

// rewrite replaces the file by one that has each entry once.
func (j *journal) rewrite() (err error) {
	if j.file != nil {
		_ = j.file.Close() // its content is being replaced
	}
	j.positions, j.size = replica.Journal{}, 0
	if j.file, err = os.OpenFile(j.path+".new", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600); err != nil {
		return err
	}
	err = durable.Replace(j.path, j.file, func() error {
		if _, err := j.file.Write([]byte{journalVersion}); err != nil {
			return err
		}
		return errors.Join(j.append(), j.file.Sync())
	})
	j.file, j.limit = nil, 2*j.size+journalSlack
	if err != nil {
		return err
	}
	j.file, err = os.OpenFile(j.path, os.O_WRONLY|os.O_APPEND, 0)
	return err
}

// close saves the last changes, and marks the file as that of a shutdown.
func (j *journal) close() error {
	if err := j.save(); err != nil {
		return err
	}
	_, err := j.file.Write(frame(nil))
	return errors.Join(err, j.file.Sync(), j.file.Close())
}
