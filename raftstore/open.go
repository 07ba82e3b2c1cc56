package raftstore

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
)

const (
	// keyServerID is the key of the server id in the stable store. The id is deleted
	// together with the data: a node with an empty disk and its old id could vote twice
	// in one term.
	keyServerID = "RollcallServerID"
	keyCluster  = "RollcallCluster" // key of the cluster id
)

// open opens the files and the listener.
func (s *Store) open() error {
	if err := s.openFolder(); err != nil {
		return err
	}
	cluster, err := s.storedCluster()
	if err != nil {
		return err
	}
	s.cfg.Network.Identify(string(s.id), cluster, func(cluster string) error { return s.logs.Set([]byte(keyCluster), []byte(cluster)) })
	if s.cfg.Bind == "" && s.cfg.Transport == nil {
		_, s.cfg.Transport = raft.NewInmemTransport(raft.ServerAddress(s.cfg.Advertise))
	}
	if s.cfg.Transport != nil {
		return nil
	}
	s.streams, err = listen(s.cfg.Network, s.cfg.Bind, s.cfg.Advertise)
	return err
}

// openFolder opens the data folder and reads the server id. It creates a log only in a folder that
// shows no trace of a former one.
func (s *Store) openFolder() error {
	dir := s.cfg.Dir
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return err
	}
	files, err := raft.NewFileSnapshotStoreWithLogger(dir, keptSnapshots, libraryLogger(s.log.Logger))
	if err != nil {
		return err
	}
	s.snapshots = tidySnapshots{files, dir}
	seen, err := readWitness(dir)
	if err != nil {
		return err
	}
	list, err := listSnapshots(dir)
	if err != nil {
		return err
	}
	used := seen.index > 0 || len(list) > 0
	switch file, err := os.Stat(filepath.Join(dir, logFile)); {
	case used && errors.Is(err, fs.ErrNotExist):
		return damaged(dir, errors.New("it is missing, but the directory shows that there was one"))
	case used && err == nil && file.Size() == 0:
		return damaged(dir, errors.New("it is empty, but the directory shows that it had data"))
	}
	disk, err := openDisk(dir)
	if err != nil {
		return err
	}
	s.logs = &logStore{disk: disk, dir: dir, snapshots: s.snapshots, log: s.log, watch: &stopwatch{log: s.log}}
	if s.id, err = s.serverID(used); err != nil {
		return err
	}
	if used && seen.server != "" && seen.server != s.id {
		return damaged(dir, fmt.Errorf("it has the server id %q, but the directory belongs to %q", s.id, seen.server))
	}
	s.witness, err = openWitness(dir, checkpoint{seen.index, s.id})
	return err
}

// serverID returns the id in the stable store. It creates one if the folder was never used.
func (s *Store) serverID(used bool) (raft.ServerID, error) {
	id, err := s.logs.Get([]byte(keyServerID))
	if !errors.Is(err, raftboltdb.ErrKeyNotFound) {
		return raft.ServerID(id), err
	}
	empty, err := s.empty()
	if err != nil {
		return "", err
	}
	if used || !empty {
		return "", damaged(s.cfg.Dir, errors.New("it has no server id, but the directory has data"))
	}
	uuid := newUUID()
	return raft.ServerID(uuid), s.logs.Set([]byte(keyServerID), []byte(uuid))
}

// storedCluster returns the id of the cluster that the data belongs to. Without data there is
// none: a node that was stopped before it received any can join another cluster.
func (s *Store) storedCluster() (string, error) {
	if empty, err := s.empty(); err != nil || empty {
		return "", err
	}
	id, err := s.logs.Get([]byte(keyCluster))
	if errors.Is(err, raftboltdb.ErrKeyNotFound) {
		err = nil
	}
	return string(id), err
}

// empty returns whether there is neither a log entry nor a snapshot.
func (s *Store) empty() (bool, error) {
	last, err := s.logs.LastIndex()
	if err != nil || last > 0 {
		return false, err
	}
	list, err := s.snapshots.List()
	return len(list) == 0, err
}
