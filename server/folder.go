package server

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"

	"rollcall/internal/problem"
	"rollcall/internal/text/hint"
	"rollcall/raftstore"
)

// convertFolder converts the data folder of a standalone node of the first release, and refuses
// that of a cluster. It must run before anything is written to the folder.
func convertFolder(cfg Config, log *slog.Logger) error {
	err := raftstore.Convert(cfg.raft(nil, nil), log)
	if errors.Is(err, raftstore.ErrLegacyCluster) {
		return fmt.Errorf("the data directory %s is intact and unchanged, but %w, which cannot be upgraded node by node. "+
			"Keep the directory, and stop all nodes. Then run\n\n"+
			"    rollcall snapshot export rollcall.backup --data-dir %s\n\n"+
			"start the nodes with new, empty data directories, and run\n\n"+
			"    rollcall snapshot restore rollcall.backup\n\n"+
			"See docs/operate/upgrade.md", cfg.DataDir, err, hint.Quote(cfg.DataDir))
	}
	if err != nil {
		return fmt.Errorf("raftstore: %w", err)
	}
	return nil
}

// markLostData marks the store and logs a warning if a node has run on the data folder, and its persistent
// data is gone. That is the repair of a damaged log, or a volume that is not mounted. Only the operator can tell
// the loss of the whole folder from a first start.
func markLostData(cfg Config, log *slog.Logger) error {
	dir := filepath.Join(cfg.DataDir, "raft")
	if entries, _ := os.ReadDir(dir); len(entries) > 0 || !exists(cfg.bootFile()) && !cfg.AwaitRestore {
		return nil
	}
	next := "clients get 503: restore a backup with `rollcall snapshot restore`, or stop the node and put the directory back"
	if cfg.clustered() {
		next = "the leader sends the data. If a majority of the nodes has lost it, see docs/operate/failures.md#recover-from-a-lost-majority"
	}
	problem.Passing(log, "the persistent data of the last run is missing", "folder", dir, "next", next)
	if err := raftstore.MarkLost(dir); err != nil {
		return fmt.Errorf("data-dir: %w", err)
	}
	return nil
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// ExportedLog describes the log that [ExportBackup] has read.
type ExportedLog struct {
	// Term and Index are those of the last entry in the backup. Among a majority of the nodes, the
	// one with the highest term, and then index, has every acknowledged write.
	Term  uint64 `json:"term"`
	Index uint64 `json:"index"`
	// Unconfirmed is the number of entries with writes that the node did not know to be committed.
	Unconfirmed int `json:"unconfirmed"`
}

// ExportBackup writes a backup of the data folder of a stopped node of any release. It changes
// nothing in the folder, and refuses one that is in use. The backup includes the writes that the
// node did not know to be committed, unless committedOnly is set.
func ExportBackup(dataDir string, committedOnly bool, w io.Writer) (ExportedLog, error) {
	dir := filepath.Join(dataDir, "raft")
	if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
		return ExportedLog{}, fmt.Errorf("data-dir is %q: it has no directory raft; name the data directory of a node", dataDir)
	}
	p, err := raftstore.Export(dir, committedOnly, w)
	if errors.Is(err, raftstore.ErrInUse) {
		err = fmt.Errorf(`%w: stop the node, or use "rollcall snapshot save", with --stale if there is no leader`, err)
	}
	return ExportedLog(p), err
}
