package raftstore

import (
	"io/fs"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"rollcall/internal/problem"
	"rollcall/internal/testing/simulation"
)

// smallDisk is a file system of a given size that holds only the data folder.
type smallDisk struct {
	disk
	dir  string
	size uint64
}

func withDiskOf(size uint64) func(*Store) {
	return func(s *Store) { s.logs.disk = &smallDisk{s.logs.disk, s.cfg.Dir, size} }
}

func (d *smallDisk) freeBytes() (uint64, error) { return d.size - min(d.size, folderBytes(d.dir)), nil }

func folderBytes(dir string) (sum uint64) {
	_ = filepath.WalkDir(dir, func(_ string, entry fs.DirEntry, err error) error {
		if err == nil {
			if file, err := entry.Info(); err == nil { // files come and go
				sum += allocatedBytes(file)
			}
		}
		return nil
	})
	return sum
}

func TestLog_IsBoundedByBytes(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t.TempDir())
	cfg.SnapshotBytes = 1 << 20
	s := ready(t, start(t, cfg))
	for range 100 {
		require.NoError(t, s.Update(t.Context(), blob(0, 200<<10)))
	}
	require.Eventually(t, func() bool { return folderBytes(cfg.Dir) < 10<<20 }, wait, tick, "20 MB were written")
}

func TestSnapshot_ThatFailedIsRepeatedWithoutFurtherWrites(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t.TempDir())
	cfg.SnapshotBytes, cfg.Interval = 256<<10, 10*time.Millisecond
	s := ready(t, start(t, cfg))
	dir := filepath.Join(cfg.Dir, "snapshots")
	require.NoError(t, os.Remove(dir))
	require.NoError(t, os.WriteFile(dir, nil, 0o600))
	require.NoError(t, s.Update(t.Context(), blob(0, 300<<10)))
	require.Eventually(t, func() bool { return problem.SnapshotFailed.Present(s.log) }, wait, tick)
	require.NoError(t, os.Remove(dir))
	require.Eventually(t, func() bool { return !problem.SnapshotFailed.Present(s.log) }, wait, tick)
	require.Positive(t, s.fsm.growth.kept.Load())
}

// The log has grown until the node refused writes.
func TestLog_ThatFilledTheDiskIsFreed(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t.TempDir())
	s := ready(t, start(t, cfg))
	for range 12 {
		require.NoError(t, s.Update(t.Context(), blob(0, 900<<10)))
	}
	writeAll(t, s, 0, 3)
	want, id := content(s.table), s.ID()
	require.NoError(t, s.Close())

	_, cfg.Transport = raft.NewInmemTransport("")
	s = ready(t, start(t, cfg, withDiskOf(MinFreeBytes+6<<20)))
	require.Eventually(t, func() bool { return folderBytes(cfg.Dir) < 6<<20 && s.State().ReadOnly == nil }, wait, tick)
	require.ElementsMatch(t, want, content(s.table))
	writeAll(t, s, 3, 1)
	want, term := content(s.table), s.raft.CurrentTerm()
	_, err := New(testConfig(cfg.Dir), problem.NewReporter(nil))
	require.ErrorIs(t, err, ErrInUse, "the new file is locked, too")
	require.NoError(t, s.Close())

	_, cfg.Transport = raft.NewInmemTransport("")
	s = ready(t, start(t, cfg))
	require.ElementsMatch(t, want, content(s.table))
	require.Equal(t, id, s.ID())
	require.Greater(t, s.raft.CurrentTerm(), term)
}

func TestLog_FreedSpaceCountsAsFree(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	bolt, err := openDisk(dir)
	require.NoError(t, err)
	l := &logStore{disk: &smallDisk{bolt, dir, 0}}
	defer func() { require.NoError(t, l.Close()) }()
	for index := range uint64(4) {
		require.NoError(t, l.StoreLog(&raft.Log{Index: index + 1, Data: make([]byte, 1<<20)}))
	}
	require.NoError(t, l.disk.DeleteRange(1, 3))
	usable, err := l.usableBytes()
	require.NoError(t, err)
	require.Greater(t, usable, uint64(3<<20))
}

// measuredTransport records the largest request with entries.
type measuredTransport struct {
	*raft.InmemTransport
	largest *atomic.Int64
}

func (m measuredTransport) measure(args *raft.AppendEntriesRequest) {
	var size int64
	for _, entry := range args.Entries {
		size += int64(len(entry.Data))
	}
	for old := m.largest.Load(); size > old && !m.largest.CompareAndSwap(old, size); {
		old = m.largest.Load()
	}
}

func (m measuredTransport) AppendEntries(id raft.ServerID, to raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	m.measure(args)
	return m.InmemTransport.AppendEntries(id, to, args, resp)
}

func TestReplication_ARequestIsBoundedByBytes(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		var largest atomic.Int64
		c := startCluster(t, 3, func(cfg *Config) {
			patient(cfg)
			cfg.Transport = measuredTransport{cfg.Transport.(*raft.InmemTransport), &largest}
		})
		late := c.follower()
		c.cut(late.name, true)
		for n := range 12 {
			require.NoError(t, c.forward(t.Context(), c.leader(), must(EncodeUpdate(blob(n%2, 300<<10)))))
		}
		require.NoError(t, c.publish(c.leader(), publication(service(1), host(1))))
		c.cut(late.name, false)
		c.eventually(func() bool { return late.Stat(service(1)).Exists })
		require.Greater(t, largest.Load(), int64(600<<10))
		require.LessOrEqual(t, largest.Load(), int64(maxAppendBytes))
	})
}

func TestPipeline_EndsWhenTheFollowerIsBehind(t *testing.T) {
	t.Parallel()
	p := newPipeline(start(t, testConfig(t.TempDir())), nil)
	defer p.cancel()
	large := &raft.Log{Data: make([]byte, maxAppendBytes)}
	_, err := p.AppendEntries(&raft.AppendEntriesRequest{Entries: []*raft.Log{large, large}}, nil)
	require.ErrorIs(t, err, errBehind)
}
