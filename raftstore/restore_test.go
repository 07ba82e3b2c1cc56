package raftstore

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"rollcall/consistency"
	"rollcall/internal/testing/simulation"
)

// largeBackup returns a backup that a restore writes in four parts, and its values.
func largeBackup(t testing.TB) (file []byte, want []string) {
	t.Helper()
	f := filledFSM(t, 5)
	for n := range 4 {
		require.NoError(t, f.table.Update(blob(n, maxPartBytes), versionAt(uint64(1000-n), 0).Time))
	}
	return persisted(t, f), values(f.table)
}

// partsOf returns the encoded operations that restore a backup.
func partsOf(t testing.TB, file []byte) [][]byte {
	t.Helper()
	i, _, err := readBackup(bytes.NewReader(file))
	require.NoError(t, err)
	var parts [][]byte
	for part := range i.parts() {
		parts = append(parts, must(proto.Marshal(&Operation{Format: restoreFormat, Change: &Operation_Restore{part}})))
	}
	require.Greater(t, len(parts), 2)
	return parts
}

// applyNext applies an operation as the next log entry.
func applyNext(t testing.TB, f *fsm, operation []byte) error {
	t.Helper()
	results, ok := f.Apply(&raft.Log{Index: f.index.load() + 1, Data: encodeCommand([][]byte{operation}, time.UnixMilli(1))}).([]result)
	require.True(t, ok, f.failure())
	return results[0].err
}

func TestRestore_OnlyTheLastPartChangesData(t *testing.T) {
	t.Parallel()
	file, want := largeBackup(t)
	parts := partsOf(t, file)
	f := filledFSM(t, 2)
	before := content(f.table)
	for _, part := range parts[:len(parts)-1] {
		require.NoError(t, applyNext(t, f, part))
		require.ElementsMatch(t, before, content(f.table))
		_, err := f.Snapshot()
		require.ErrorIs(t, err, errRestoring, "a node that starts from it would lack the parts")
	}
	require.NoError(t, applyNext(t, f, parts[len(parts)-1]))
	require.Equal(t, want, values(f.table))
	require.ElementsMatch(t, content(f.table), content(restored(t, f).table))
}

func TestRestore_InterruptedPartsChangeNothing(t *testing.T) {
	t.Parallel()
	file, want := largeBackup(t)
	parts := partsOf(t, file)
	for name, interrupt := range map[string]func(*fsm){
		"write": func(f *fsm) { require.NoError(t, applyNext(t, f, putSwitch("b", "1"))) },
		"gap":   func(f *fsm) { require.ErrorIs(t, applyNext(t, f, parts[2]), errInterrupted) },
		"snapshot": func(f *fsm) {
			require.NoError(t, f.Restore(io.NopCloser(bytes.NewReader(persisted(t, filledFSM(t, 9))))))
		},
	} {
		f := filledFSM(t, 2)
		require.NoError(t, applyNext(t, f, parts[0]))
		interrupt(f)
		before := content(f.table)
		for _, part := range parts[1:] {
			require.ErrorIs(t, applyNext(t, f, part), errInterrupted, name)
		}
		require.ElementsMatch(t, before, content(f.table), name)
		for _, part := range slices.Concat(parts[:2], parts) { // it can begin again at any point
			require.NoError(t, applyNext(t, f, part), name)
		}
		require.Equal(t, want, values(f.table), name)
	}
}

func TestRestore_VersionsAreNewAndKeepTheirOrder(t *testing.T) {
	t.Parallel()
	file, _ := largeBackup(t)
	f := filledFSM(t, 2)
	first := versionAt(f.index.load()+1, 0).Time
	for _, part := range partsOf(t, file) {
		require.NoError(t, applyNext(t, f, part))
	}
	_, records := f.table.Datums()
	slices.SortFunc(records, func(a, b consistency.Record) int { return cmp.Compare(a.Version, b.Version) })
	require.GreaterOrEqual(t, records[0].Version, first)
	require.Less(t, records[len(records)-1].Version, versionAt(f.index.load()+1, 0).Time)
	var newest []string
	for _, r := range records[len(records)-4:] {
		newest = append(newest, r.Name)
	}
	require.Equal(t, []string{"3", "2", "1", "0"}, newest)
}

// The leader dies after each part in turn.
func TestRestore_LeaderDies_AllNodesAgree(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		file, want := largeBackup(t)
		parts := partsOf(t, file)
		c := startCluster(t, 3, patient)
		for _, written := range []int{1, len(parts) - 1, len(parts)} {
			require.NoError(t, c.publish(c.leader(), publication(service(99), host(written))))
			c.same()
			expected := values(c.leader().table)
			var lead *node
			c.eventually(func() bool { // again after an election on a busy machine
				lead = c.leader()
				return !slices.ContainsFunc(parts[:written], func(part []byte) bool {
					_, err := lead.batcher.submit(t.Context(), part)
					return err != nil
				})
			})
			if written == len(parts) {
				expected = want
			}
			c.kill(lead.name)
			c.start(lead.name, 0)
			c.awaitReady()
			for _, n := range c.running() {
				c.eventually(func() bool { return n.WaitConsistent(t.Context()) == nil })
				require.Equal(t, expected, values(n.table), "%s after %d parts", n.name, written)
				c.eventually(func() bool { return n.fsm.staged.Load() == nil }, "the next leader discards the parts")
			}
		}
		require.NoError(t, c.publish(c.follower(), publication(service(100), host(1))))
		c.same()
	})
}

func TestRestore_ConcurrentWritesWaitForIt(t *testing.T) {
	t.Parallel()
	file, _ := largeBackup(t)
	s := ready(t, start(t, testConfig(t.TempDir())))
	ctx, cancel := context.WithCancel(t.Context())
	var writers sync.WaitGroup
	for n := range 4 {
		writers.Go(func() {
			for ctx.Err() == nil {
				_ = s.Publish(ctx, publication(service(100+n), host(n)))
			}
		})
	}
	_, _, err := s.Restore(t.Context(), bytes.NewReader(file))
	cancel()
	writers.Wait()
	require.NoError(t, err)
	require.NotZero(t, s.Record(blob(3, 0).RecordKey).Version)
}

func TestRestore_IsRefusedBeforeAnyChange(t *testing.T) {
	t.Parallel()
	file, _ := largeBackup(t)
	t.Run("a member that cannot read it", func(t *testing.T) {
		c := startCluster(t, 3, patient)
		older := c.follower()
		c.mu.Lock()
		older.format = 1
		c.mu.Unlock()
		for _, n := range c.nodes {
			if n == older {
				continue
			}
			s := n.Store
			c.eventually(func() bool { return s.checkMembers(restoreFormat) != nil })
			_, _, err := s.Restore(t.Context(), bytes.NewReader(file))
			require.ErrorContains(t, err, "upgrade the node first")
			_, _, err = s.DryRun(bytes.NewReader(file))
			require.ErrorContains(t, err, "upgrade the node first")
			require.Empty(t, values(s.table))
		}
	})
	t.Run("too little space", func(t *testing.T) {
		s := ready(t, start(t, testConfig(t.TempDir()), withDiskOf(MinFreeBytes+uint64(len(file)))))
		_, _, err := s.Restore(t.Context(), bytes.NewReader(file))
		require.ErrorIs(t, err, consistency.ErrReadOnly)
		require.ErrorContains(t, err, "this restore needs 36")
		_, _, err = s.DryRun(bytes.NewReader(file))
		require.ErrorContains(t, err, "this restore needs 36")
		require.Empty(t, values(s.table))
	})
}

// Release 7ef36c7 restored with the library's Restore, which leaves a gap in the log. The node
// died before it wrote the next command.
func TestStart_AfterAnInterruptedRestoreOfTheLastRelease_AcceptsWrites(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t.TempDir())
	s := ready(t, start(t, cfg))
	writeAll(t, s, 0, 3)
	f := filledFSM(t, 1)
	f.setCluster(s.clusterID())
	file := persisted(t, f)
	meta := &raft.SnapshotMeta{Version: raft.SnapshotVersionMax, Index: 1, Term: 1, Size: int64(len(file))}
	require.NoError(t, s.raft.Restore(meta, bytes.NewReader(file), wait))
	require.NoError(t, s.Close())

	_, cfg.Transport = raft.NewInmemTransport("")
	s = ready(t, start(t, cfg))
	require.NoError(t, s.WaitConsistent(t.Context()))
	require.Equal(t, values(f.table), values(s.table))
	writeAll(t, s, 5, 1)
}
