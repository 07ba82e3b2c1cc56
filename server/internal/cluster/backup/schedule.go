package backup

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"rollcall/internal/problem"
	"rollcall/naming"
)

const (
	kept     = 7
	interval = 5 * time.Second // between two checks of the directory, and the longest wait at the shutdown
	// renewal is the time between two saves of ordinary changes. It leaves ten minutes of the hour for a large snapshot.
	renewal = 50 * time.Minute
)

// ErrEmpty is the error of [Source.Verify] for a snapshot without data of users.
var ErrEmpty = errors.New("the cluster has no data")

var (
	errDataLost = errors.New("the persistent data was lost, and is not restored yet")
	errRunning  = errors.New("the directory or the cluster does not answer")
)

// State identifies the content of a cluster or of a snapshot.
type State struct {
	Index   uint64 // of the last write
	Restore string // changes with each restore
	Keys    string // changes with each key that is added, encrypted again or removed
}

// keptIn returns the series that must keep a snapshot of this state when one of a later state replaces it. The result
// is daily if it need not be kept.
func (s State) keptIn(later State) series {
	switch {
	case s.Restore != later.Restore, s.Index > later.Index: // the latter follows the restore of a disk
		return beforeRestore
	case s.Keys != later.Keys:
		return beforeKeys
	}
	return daily
}

// Source is the persistent data of a cluster.
type Source interface {
	// IDs returns the IDs of the cluster and of this node. That of the cluster is empty until it has formed.
	IDs() (cluster, node string)
	// DataLost reports whether the cluster is missing its data.
	DataLost() bool
	// FreeBytes returns the free space on the disk of the persistent data, and whether a directory is on that disk.
	FreeBytes(dir string) (free int64, shared bool)
	// State returns the state that this node has applied.
	State() State
	// Save writes a snapshot with all acknowledged writes.
	Save(ctx context.Context, w io.Writer) error
	// Inspect returns a *naming.InvalidError if a snapshot is damaged.
	Inspect(r io.Reader) (State, error)
	// Verify is Inspect that also fails unless the secret of the cluster decrypts the snapshot, and with [ErrEmpty].
	Verify(r io.Reader) (State, error)
}

// Directory is where a node keeps its backups.
type Directory struct {
	Path   string
	Create bool // false: it may be on a volume that is not mounted
}

// Schedule writes the snapshots of one node.
type Schedule struct {
	dir     string
	creates bool
	node    string
	source  Source
	log     *problem.Reporter

	preparing sync.Mutex // held while a backup before a restore is written, whose temporary file has a fixed name

	// Only the goroutine uses these.
	intact  fs.FileInfo // the file that was last found intact
	content State       // of that file
	savedAt time.Time   // when this process last saved
	empty   *State      // the last state that had no data

	last atomic.Int64 // when the newest file was written, in Unix seconds
}

// New returns the schedule of a node for a directory, and registers its metric.
func New(node string, dir Directory, source Source, metrics prometheus.Registerer, log *problem.Reporter) *Schedule {
	s := &Schedule{dir: dir.Path, creates: dir.Create, node: node, source: source, log: log.With("component", "backup", "dir", dir.Path)}
	metrics.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "rollcall_backup_last_success_timestamp_seconds",
		Help: "Unix time of the newest backup of this cluster on this node; 0 if there is none.",
	}, func() float64 { return float64(s.last.Load()) }))
	return s
}

// Run saves backups until ctx ends. It then gives up on a backup that waits for its file system.
func (s *Schedule) Run(ctx context.Context) {
	doneCh := make(chan struct{})
	go func() {
		defer close(doneCh)
		s.repeat(ctx)
	}()
	<-ctx.Done()
	select {
	case <-doneCh:
	case <-time.After(interval):
		problem.Passing(s.log, "a backup was not finished at the shutdown")
	}
}

func (s *Schedule) repeat(ctx context.Context) {
	about := problem.Named(s.dir)
	var overdue error
	for {
		// A round that hangs cannot report itself, so the condition is set in advance. It has a delay, and a round
		// that succeeds in time clears it before it shows.
		if overdue == nil {
			problem.BackupOverdue.Set(s.log, about, errRunning)
		}
		began := time.Now()
		err := s.round(ctx, began)
		if ctx.Err() != nil {
			return
		}
		var failed error
		overdue = err
		if isFileError(err) {
			failed, overdue = err, nil
		}
		problem.BackupFailed.Set(s.log, problem.Subject{Name: s.dir, Node: s.node}, failed) // nodes differ in their causes
		problem.BackupOverdue.Set(s.log, about, overdue)
		select {
		case <-time.After(interval + 4*min(time.Since(began), time.Minute)): // retries of a large snapshot cost more
		case <-ctx.Done():
			return
		}
	}
}

// isFileError reports whether an error comes from a file, and not from the cluster.
func isFileError(err error) bool {
	_, ofPath := errors.AsType[*fs.PathError](err)
	_, ofRename := errors.AsType[*os.LinkError](err)
	return ofPath || ofRename
}

// create makes the directory, if that is the node's task.
func (s *Schedule) create() error {
	if !s.creates {
		return nil
	}
	return os.MkdirAll(s.dir, 0o700)
}

// round renews the file of the day if that is due, and then removes the old ones.
func (s *Schedule) round(ctx context.Context, now time.Time) error {
	cluster, node := s.source.IDs()
	d := directory{s.dir, cluster}
	if err := s.create(); err != nil {
		return err
	}
	if err := s.keepSpace(d, now); err != nil {
		return err
	}
	files, err := s.scan(d, now)
	switch {
	case err != nil:
		return err
	case cluster == "": // other problems say why the cluster does not form
		return nil
	case s.source.DataLost():
		return errDataLost
	}
	saved, exists, err := s.inspectToday(d, files, now)
	if err != nil {
		return err
	}
	current := s.source.State()
	if s.empty != nil && *s.empty == current {
		return nil
	}
	outdated := saved != current && now.Sub(s.savedAt) >= renewal
	urgent := saved.keptIn(current) != daily // after a restore or a change of keys
	if exists && !outdated && !urgent {
		return d.prune(now)
	}
	name := d.name(now, daily, 0)
	// This runs just before the new file replaces that of the day. It decides by the state that was written, because
	// a restore or a change of keys may have happened since current was read.
	verifyAndKeepPrevious := func(r io.Reader) error {
		written, err := s.source.Verify(r)
		if err != nil {
			return err
		}
		of := saved.keptIn(written)
		restored := of == beforeRestore && saved.Index <= written.Index
		if !exists || of == daily || (restored && d.followsUndo(now, saved.Index)) {
			return nil
		}
		keptAs := d.name(now, of, saved.Index)
		if written.Index < saved.Index {
			problem.Passing(s.log, "the data is older than its backup, which is kept", "file", keptAs)
		}
		return d.keep(name, keptAs)
	}
	save := func(w io.Writer) error {
		return s.save(ctx, &boundedWriter{out: w, schedule: s, dir: d, reserve: reserve})
	}
	err = d.write(name, node, save, verifyAndKeepPrevious)
	if errors.Is(err, ErrEmpty) {
		s.empty = &current
		return nil
	}
	if err != nil {
		return err
	}
	s.savedAt, s.intact = now, nil
	s.log.Info("backup saved", "file", filepath.Join(s.dir, name))
	if _, err = s.scan(d, now); err != nil {
		return err
	}
	return d.prune(now)
}

// scan returns the daily files, and updates the metric.
func (s *Schedule) scan(d directory, now time.Time) ([]entry, error) {
	files, err := d.list(now, daily)
	if len(files) > 0 {
		s.last.Store(files[0].ModTime().Unix())
	} else {
		s.last.Store(0)
	}
	return files, err
}

// inspectToday returns the state in the first of some files, if it is that of the day and intact.
// It caches the state until the size or the time of the file changes.
func (s *Schedule) inspectToday(d directory, files []entry, now time.Time) (saved State, exists bool, err error) {
	if len(files) == 0 || files[0].Name() != d.name(now, daily, 0) {
		return saved, false, nil
	}
	file := files[0]
	if s.intact != nil && s.intact.ModTime().Equal(file.ModTime()) && s.intact.Size() == file.Size() {
		return s.content, true, nil
	}
	err = d.read(file.Name(), func(r io.Reader) (err error) {
		saved, err = s.source.Inspect(r)
		return err
	})
	if _, damaged := errors.AsType[*naming.InvalidError](err); damaged {
		problem.Passing(s.log, "the backup of the day is damaged, and is written again", "err", err)
		return saved, false, nil
	}
	if err != nil {
		return saved, false, err
	}
	s.intact, s.content = file, saved
	return saved, true, nil
}

// save checks for data loss again after the snapshot, because a node may learn of it only from the leader's
// newest entries.
func (s *Schedule) save(ctx context.Context, w io.Writer) error {
	if err := s.source.Save(ctx, w); err != nil {
		return err
	}
	if s.source.DataLost() {
		return errDataLost
	}
	return nil
}
