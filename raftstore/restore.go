package raftstore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/hashicorp/raft"

	"rollcall/consistency"
)

// Restore replaces the data of all nodes by a backup. The cluster keeps its id and Raft's
// configuration, so the backup can come from another cluster. Only the leader restores;
// other nodes return a *consistency.RedirectError. Concurrent writes wait and are applied to
// the restored state. After ErrUnknownOutcome the restore may have taken place, and can be
// repeated.
func (s *Store) Restore(ctx context.Context, r io.Reader) (Backup, BackupChange, error) {
	i, size, err := readBackup(r)
	if err != nil {
		return Backup{}, BackupChange{}, err
	}
	b := i.describe(size)
	change, err := s.compare(i)
	if err != nil {
		return b, change, err
	}
	if err := s.fsm.failure(); err != nil {
		return b, change, fmt.Errorf("%w: %w", consistency.ErrNotReady, err)
	}
	if err := s.awaitLeader(ctx, true); err != nil {
		return b, change, err
	}
	if err := s.checkMembers(i.format); err != nil {
		return b, change, err
	}
	if i.cluster = s.clusterID(); i.cluster == "" {
		return b, change, fmt.Errorf("%w: this node has just begun to lead", consistency.ErrNoLeader)
	}
	i.requests = nil // of another time
	var file bytes.Buffer
	if err := i.write(&file); err != nil {
		return b, change, err
	}
	s.log.Warn("all persistent data is replaced by a backup", "index", b.Index, "services", b.Services, "instances", b.Instances)
	// Raft gives it a new index, larger than all before.
	meta := &raft.SnapshotMeta{Version: raft.SnapshotVersionMax, Index: b.Index, Term: 1, Size: int64(file.Len())}
	if err := s.raft.Restore(meta, &file, s.cfg.WriteTimeout); err != nil {
		if err = outcome(err); errors.Is(err, errNotAccepted) {
			err = fmt.Errorf("%w: %w", consistency.ErrNoLeader, err)
		}
		return b, change, err
	}
	// The image has the index of the backup. After one more command, every node that has
	// applied that command has restored the image: see verifiedIndex.
	ctx, cancel := context.WithTimeout(ctx, s.cfg.WriteTimeout)
	defer cancel()
	if err := s.submit(ctx, &Operation{Change: &Operation_SetCluster{i.cluster}}); err != nil {
		return b, change, fmt.Errorf("%w: %w", consistency.ErrUnknownOutcome, err)
	}
	return b, change, nil
}
