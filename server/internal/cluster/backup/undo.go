package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/raftstore"
)

// undoTimeout is how long a restore waits for the backups of the nodes.
const undoTimeout = 30 * time.Second

// saveForUndo has every node save the present data and make space for the restore of a file of some size. It returns
// one of the backups, that of this node if possible, and fails if the cluster has data that no node could save. A
// restore that changes nothing saves nothing, so that repeats do not displace the backup of the first one.
func (b *Data) saveForUndo(ctx context.Context, size int64, changes bool) (*api.SavedBackup, error) {
	present, err := b.persistent.Save(io.Discard)
	if err != nil {
		return nil, err
	}
	save := changes && hasData(present)
	answers, failures := b.undo.Gather(ctx, undoTimeout, undoRequest{Bytes: size, Save: save})
	if !save {
		return nil, nil
	}
	var saved *api.SavedBackup
	for _, a := range answers {
		if saved == nil || a.Node == b.node {
			saved = &api.SavedBackup{Node: a.Node, File: a.Value}
		}
	}
	var causes []error
	for _, f := range failures {
		causes = append(causes, f.Err)
	}
	if saved == nil {
		return nil, unsavedError{fmt.Errorf("nothing was restored, because no node could save a backup of the present data: %w. "+
			"Repair the backup directory of one node, or free space on its disk, and repeat the restore", errors.Join(causes...))}
	}
	return saved, nil
}

// unsavedError is a fault of the nodes, not of the request.
type unsavedError struct{ error }

func (unsavedError) Unwrap() error { return consistency.ErrNotReady }

// undoRequest asks a node to prepare for a restore. The answer is the path of its backup.
type undoRequest struct {
	Bytes int64 `json:"bytes"` // of the file that is restored
	Save  bool  `json:"save"`  // false: the restore loses nothing
}

// prepareRestore saves the present data beside the daily backups, and removes old ones whose space the restore needs.
// The file need not be decryptable, because a restore is also the way to drop such data.
func (s *Schedule) prepareRestore(ctx context.Context, q undoRequest) (path string, err error) {
	s.preparing.Lock()
	defer s.preparing.Unlock()
	cluster, node := s.source.IDs()
	d, now, needed := directory{s.dir, cluster}, time.Now(), raftstore.RestoreBytes(q.Bytes)
	if err := s.create(); err != nil {
		return "", err
	}
	if q.Save {
		name := d.name(now, beforeRestore, s.source.State().Index)
		save := func(w io.Writer) error {
			return s.source.Save(ctx, &boundedWriter{out: w, schedule: s, dir: d, reserve: raftReserve})
		}
		verify := func(r io.Reader) error {
			_, err := s.source.Inspect(r)
			return err
		}
		if err := d.write(name, node+"-restore", save, verify); err != nil {
			problem.Passing(s.log, "no backup was saved before a restore", "err", err)
			return "", err
		}
		path = filepath.Join(s.dir, name)
		s.log.Info("backup saved before a restore", "file", path)
	}
	_ = s.free(d, needed, 1) // without the space, the restore is refused with its own error
	return path, nil
}

// followsUndo reports whether this node has saved a backup before a restore today, at or before a log index. The
// schedule then adds none: those of repeated restores would displace that of the first one. An earlier state is kept,
// because it may be the last one without the mistake that the restore should repair.
func (d directory) followsUndo(now time.Time, index uint64) bool {
	files, _ := d.list(now, beforeRestore) // after an error, a further file does no harm
	today := now.UTC().Truncate(24 * time.Hour)
	return slices.ContainsFunc(files, func(file entry) bool { return file.day.Equal(today) && file.index <= index })
}
