package raftstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/naming"
)

// maxPartBytes is the size after which a part of a restore ends.
const maxPartBytes = maxOperationBytes / 2

// errInterrupted is the result of a part whose predecessor is not the previous operation in the log.
var errInterrupted = fmt.Errorf("%w: another leader interrupted the restore", errNotAccepted)

// errRestoring is why the FSM takes no snapshot between the parts of a restore: a node that
// started from it would lack the earlier parts.
var errRestoring = errors.New("a restore is in progress")

// faultPoint is called at each step of a restore. Test builds replace it to kill the process there.
var faultPoint = func(string) {} //nolint:gochecknoglobals // set only by an overlay of the build

// Restore replaces the data of all nodes by a backup, or changes none. The cluster keeps its
// id, Raft's configuration and [Store.Removed], so the backup can come from another cluster. It also keeps
// [consistency.ClosedAccessRecord], and the collections in keep, whose records must belong to no service. Only the leader
// restores; other nodes return a *consistency.RedirectError. Concurrent writes wait and are
// applied to the restored state. After ErrUnknownOutcome the restore may have taken place, and
// can be repeated; after other errors nothing has changed.
func (s *Store) Restore(ctx context.Context, r io.Reader, keep ...string) (Backup, BackupChange, error) {
	return s.RestoreRevised(ctx, r, keep, nil)
}

// RestoreRevised is [Store.Restore] of the backup as revise leaves it. The leader calls that function while other
// writes wait, so it can combine the backup with the present data. It may be nil, and must not write.
func (s *Store) RestoreRevised(
	ctx context.Context, r io.Reader, keep []string, revise func(*BackupFile) error,
) (Backup, BackupChange, error) {
	i, size, err := readBackup(r)
	if err != nil {
		return Backup{}, BackupChange{}, err
	}
	b := i.describe(size)
	change := s.compare(i)
	err = s.checkRestore(i, size)
	if err == nil {
		err = s.awaitLeader(ctx, true)
	}
	if err != nil {
		return b, change, err
	}
	problem.Passing(s.log, "all persistent data is replaced by a backup",
		"index", b.Index, "services", b.Services, "instances", b.Instances)
	faultPoint("verified")
	err = s.batcher.alone(ctx, func() error {
		if revise != nil {
			if err := revise(&BackupFile{b, i}); err != nil {
				return err
			}
			if err := s.checkRestore(i, i.measure()); err != nil {
				return err
			}
		}
		i.records = s.withClosedAccess(s.withPresent(withoutClusterRecords(i.records), keep))
		return s.writeParts(ctx, i)
	})
	if errors.Is(err, errNotAccepted) {
		err = fmt.Errorf("%w: %w", consistency.ErrNoLeader, err)
	}
	faultPoint("committed")
	return b, change, err
}

// withPresent replaces some collections, and those that every restore keeps, by the records of the table.
func (s *Store) withPresent(records []consistency.Record, keep []string) []consistency.Record {
	records = slices.DeleteFunc(records, func(r consistency.Record) bool { return slices.Contains(keep, r.Collection) })
	for _, collection := range slices.Concat(keep, []string{collectionRemoved, collectionWebhooks}) {
		records = append(records, s.Records(naming.ServiceKey{}, collection)...)
	}
	return records
}

// withClosedAccess adds the [consistency.ClosedAccessRecord] of the table, if any, to records that lack one.
func (s *Store) withClosedAccess(records []consistency.Record) []consistency.Record {
	closed := s.Record(consistency.ClosedAccessRecord())
	if closed.Version == 0 || slices.ContainsFunc(records, func(r consistency.Record) bool { return r.RecordKey == closed.RecordKey }) {
		return records
	}
	return append(records, closed)
}

// RestoreBytes returns the free disk space that the restore of a backup needs, for the log and the next snapshot.
func RestoreBytes(size int64) int64 { return 2*size + MinFreeBytes }

// checkRestore returns an error if this node knows a reason against the restore of a backup of a size.
func (s *Store) checkRestore(i *image, size int64) error {
	if err := s.fsm.failure(); err != nil {
		return fmt.Errorf("%w: %w", consistency.ErrNotReady, err)
	}
	if err := s.checkMembers(max(restoreFormat, i.format)); err != nil {
		return err
	}
	needed := uint64(RestoreBytes(size))
	if free, err := s.logs.usableBytes(); err == nil && free < needed {
		return refusal{consistency.ErrReadOnly, fmt.Sprintf("nothing was restored: the disk of %s on node %s has %d MB of free space, "+
			"and this restore needs %d: free some and repeat it", s.cfg.Dir, s.cfg.Node, free>>20, needed>>20)}
	}
	return nil
}

// measure updates the format of an image whose content has changed, and returns about its size in bytes.
func (i *image) measure() (size int64) {
	for _, r := range i.contentAndAudit() {
		i.format = max(i.format, r.GetOperation().GetFormat())
		size += int64(proto.Size(r))
	}
	return size
}

// writeParts commits an image, one part per log entry. Nothing else may be written meanwhile.
func (s *Store) writeParts(ctx context.Context, i *image) error {
	for part := range i.parts() {
		err := errors.Join(ctx.Err(), s.logs.spaceError())
		if s.closed() {
			return consistency.ErrClosed
		}
		if err == nil {
			err = s.writeNow(&Operation{Format: max(restoreFormat, i.format), Change: &Operation_Restore{part}})
			if err == nil {
				faultPoint("part written")
				continue
			}
			if errors.Is(err, consistency.ErrUnknownOutcome) {
				if part.GetLast() {
					return err
				}
				err = fmt.Errorf("%w: %s", errNotAccepted, err.Error()) // no part but the last changes the data
			}
		}
		// Any other operation discards the parts. If this one fails, the next leader writes one.
		_ = s.writeNow(&Operation{Change: &Operation_SetCluster{s.clusterID()}})
		return fmt.Errorf("the restore was not completed, and the data is unchanged: %w", err)
	}
	return nil
}

// writeNow writes an operation as a log entry of its own, on the goroutine of the batcher.
func (s *Store) writeNow(op *Operation) error {
	b, err := proto.Marshal(op)
	if err != nil {
		return fmt.Errorf("encode operation: %w", err)
	}
	w := &write{doneCh: make(chan result, 1)}
	answer([]*write{w}, s.batcher.apply(encodeCommand([][]byte{b}, time.Now()), enqueueTimeout))
	return (<-w.doneCh).err
}

// parts returns the instances and records of an image as the operations of a restore. The
// version of each is replaced by its rank among all versions. A part has no more records than
// its log entry has versions, so the entries of a restore have a version for each rank.
func (i *image) parts() iter.Seq[*RestoreOp] {
	versions := make([]uint64, 0, len(i.datums)+len(i.records))
	for _, d := range i.datums {
		versions = append(versions, d.Version.Time)
	}
	for _, r := range i.records {
		versions = append(versions, r.Version)
	}
	slices.Sort(versions)
	return func(yield func(*RestoreOp) bool) {
		part, size := new(RestoreOp), 0
		for _, r := range i.contentAndAudit() {
			if size >= maxPartBytes || len(part.Records) == 1<<positionBits {
				if !yield(part) {
					return
				}
				part, size = &RestoreOp{Part: part.Part + 1}, 0
			}
			rank, _ := slices.BinarySearch(versions, r.Version)
			r.Version = uint64(rank)
			part.Records, size = append(part.Records, r), size+proto.Size(r)
		}
		part.Last = true
		yield(part)
	}
}

// restorePart is a decoded RestoreOp.
type restorePart struct {
	number  uint32
	last    bool
	content image // its versions are ranks
}

func decodeRestore(m *RestoreOp) (*restorePart, error) {
	part := &restorePart{number: m.GetPart(), last: m.GetLast()}
	for _, r := range m.GetRecords() {
		if err := part.content.add(r); err != nil {
			return nil, fmt.Errorf("part %d of a restore: %w", part.number, err)
		}
	}
	return part, nil
}

// stagedRestore holds the parts of a restore until the last one arrives.
type stagedRestore struct {
	first   uint64 // version of the first part
	parts   uint32
	content image
}

// restore applies one part. The last one replaces the table. Restored data has higher versions
// than all earlier data, in its former order, so a conditional write that was prepared before
// the restore fails after it.
func (f *fsm) restore(part *restorePart, v consistency.Version) error {
	staged := f.staged.Swap(nil)
	if part.number == 0 {
		staged = &stagedRestore{first: v.Time}
	}
	if staged == nil || staged.parts != part.number {
		return errInterrupted
	}
	staged.parts++
	for _, d := range part.content.datums {
		d.Version.Time += staged.first
		staged.content.datums = append(staged.content.datums, d)
	}
	for _, r := range part.content.records {
		r.Version += staged.first
		staged.content.records = append(staged.content.records, r)
	}
	staged.content.lines = append(staged.content.lines, part.content.lines...)
	if !part.last {
		f.staged.Store(staged)
		faultPoint("part applied")
		return nil
	}
	faultPoint("replacing")
	f.replace(&staged.content)
	f.restoreAudit(staged.content.lines, v)
	faultPoint("replaced")
	return nil
}
