package raftstore

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"rollcall/internal/problem"
	"rollcall/internal/system/durable"
)

// Suffixes of the folders that a conversion puts beside Config.Dir.
const (
	convertingSuffix = ".converting"    // is being written
	convertedSuffix  = ".converted"     // is complete and synced
	legacySuffix     = ".first-release" // has the original files
)

// legacyNodesFile is in the folders of clusters of the first release only.
const legacyNodesFile = "nodes.json"

// ErrLegacyCluster means that a folder belongs to a cluster of the first release. Its nodes
// cannot talk to later ones, so the data moves to a new cluster through [Export].
var ErrLegacyCluster = errors.New("it belongs to a cluster of release 0.1.0")

// Convert converts Config.Dir if a standalone node of the first release has written it, and
// keeps the original folder beside it. Call it before [New]. It changes no other folder, and
// leaves the damage of those to New. The error wraps [ErrLegacyCluster] or [ErrInUse] for a
// folder that it must not convert.
//
// The new folder is written beside the old one, and two renames exchange them. After a crash
// at any point, the next call starts again or completes the exchange.
func Convert(cfg Config, log *slog.Logger) error {
	c := conversion{cfg: cfg, log: log.With("component", "raftstore"), dir: filepath.Clean(cfg.Dir), rename: renameSynced}
	if target, err := os.Readlink(c.dir); err == nil { // the new folder stays on the same disk
		if !filepath.IsAbs(target) {
			target = filepath.Join(filepath.Dir(c.dir), target)
		}
		c.dir = filepath.Clean(target)
	}
	return c.run()
}

type conversion struct {
	log    *slog.Logger
	cfg    Config
	dir    string
	rename func(from, to string) error // tests stop here
}

func (c conversion) run() error {
	if needed, err := c.needed(); !needed {
		return err
	}
	unlock, err := lockFolder(filepath.Dir(c.dir))
	if err != nil {
		return err
	}
	defer unlock()
	if needed, err := c.needed(); !needed { // another process may have been faster
		return err
	}
	if exists(c.dir) {
		if err := c.replace(); err != nil {
			return err
		}
	}
	return c.rename(c.dir+convertedSuffix, c.dir)
}

// needed reports whether the folder is of the first release, or its conversion is incomplete.
func (c conversion) needed() (bool, error) {
	if !exists(c.dir) {
		return exists(c.dir + convertedSuffix), nil
	}
	if hasLegacySnapshot(c.dir) {
		return true, nil
	}
	f, err := openFolder(c.dir)
	if errors.Is(err, ErrInUse) {
		return false, err
	}
	if err != nil {
		if exists(filepath.Join(c.dir, legacyNodesFile)) && exists(filepath.Join(c.dir, logFile)) {
			return false, err // the advice of New is for nodes that can get the data from others
		}
		return false, nil // New names the damage
	}
	defer f.close()
	return f.isLegacy(), nil
}

// replace writes the converted folder, and moves the original one away.
func (c conversion) replace() error {
	f, err := openFolder(c.dir)
	if err != nil {
		return err
	}
	defer f.close()
	s, err := f.read(false) // the only voter commits its whole log at the next start
	if err != nil {
		return err
	}
	id, err := f.value(keyServerID)
	if err != nil {
		return err
	}
	if len(s.servers) != 1 || string(s.servers[0].ID) != id {
		return ErrLegacyCluster
	}
	building, built := c.dir+convertingSuffix, c.dir+convertedSuffix
	// A folder from an earlier attempt is outdated if the first release has run since.
	if err = errors.Join(os.RemoveAll(built), os.RemoveAll(building)); err == nil {
		err = c.write(building, id, s)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("convert the data of release 0.1.0: %w; %s is unchanged: "+
			"make sure that %s is writable and has free space, and start again", err, c.dir, filepath.Dir(c.dir)), os.RemoveAll(building))
	}
	if err := c.rename(building, built); err != nil {
		return err
	}
	kept := c.dir + legacySuffix
	for n := 2; exists(kept); n++ {
		kept = fmt.Sprintf("%s%s-%d", c.dir, legacySuffix, n)
	}
	if runtime.GOOS == "windows" { // renames no folder with an open file
		f.close()
	}
	if err := c.rename(c.dir, kept); err != nil {
		return err
	}
	problem.Passing(c.log, "data of release 0.1.0 converted; delete the old files when you no longer need to roll back",
		"kept", kept, "index", s.Index, "instances", len(s.image.datums), "records", len(s.image.records))
	return nil
}

// write writes and syncs the folder of a standalone node: a snapshot, and a log that
// continues it with one command.
func (c conversion) write(dir, id string, s *folderState) error {
	if err := os.Mkdir(dir, 0o750); err != nil {
		return err
	}
	s.image.cluster = cmp.Or(s.image.cluster, newUUID())
	snapshots, err := raft.NewFileSnapshotStoreWithLogger(dir, keptSnapshots, libraryLogger(slog.New(slog.DiscardHandler)))
	if err != nil {
		return err
	}
	servers := raft.Configuration{Servers: []raft.Server{configured(raft.Voter, id, endpoint{c.cfg.Node, c.cfg.Advertise})}}
	_, transport := raft.NewInmemTransport("") // only encodes the servers
	sink, err := snapshots.Create(raft.SnapshotVersionMax, s.Index, s.Term, servers, s.Index, transport)
	if err != nil {
		return err
	}
	if err := s.image.write(sink); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	if err := sink.Close(); err != nil {
		return err
	}
	op, err := encode(&Operation{Change: &Operation_SetCluster{s.image.cluster}})
	if err != nil {
		return err
	}
	logs, err := raftboltdb.New(raftboltdb.Options{Path: filepath.Join(dir, logFile), MsgpackUseNewTimeFormat: true})
	if err != nil {
		return err
	}
	return errors.Join(
		logs.Set([]byte(keyServerID), []byte(id)),
		logs.Set([]byte(keyCluster), []byte(s.image.cluster)),
		logs.SetUint64([]byte(keyCurrentTerm), s.Term),
		logs.StoreLog(&raft.Log{Index: s.Index + 1, Term: s.Term, Type: raft.LogCommand, Data: encodeCommand([][]byte{op}, time.Now())}),
		logs.Close(),
		durable.SyncDir(filepath.Join(dir, snapshotFolder, sink.ID())),
		durable.SyncDir(dir),
	)
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

func renameSynced(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return fmt.Errorf("convert the data of release 0.1.0: %w; nothing is lost: remove the cause, and start again", err)
	}
	return durable.SyncDir(filepath.Dir(to))
}
