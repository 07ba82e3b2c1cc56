package raftstore

import (
	"errors"
	"io"
	"testing"

	"rollcall/internal/problem"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
)

// twoSnapshots is a snapshot store with the index of the older one of two snapshots; 0
// means that there is none.
type twoSnapshots uint64

func (twoSnapshots) Create(raft.SnapshotVersion, uint64, uint64, raft.Configuration, uint64, raft.Transport) (raft.SnapshotSink, error) {
	return nil, errors.ErrUnsupported
}

func (twoSnapshots) Open(string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	return nil, nil, errors.ErrUnsupported
}

func (s twoSnapshots) List() ([]*raft.SnapshotMeta, error) {
	if s == 0 {
		return nil, nil
	}
	return []*raft.SnapshotMeta{{Index: 1000}, {Index: uint64(s)}}, nil
}

func TestLogStore_PrefixClamp(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name        string
		kept        uint64
		from, to    uint64
		first, last uint64 // what is left of 11 to 30
	}{
		{"prefix before the snapshot", 20, 11, 15, 16, 30},
		{"prefix up to the snapshot", 20, 11, 20, 21, 30},
		{"prefix beyond the snapshot", 20, 11, 25, 21, 30},
		{"from before the first", 20, 1, 25, 21, 30},
		{"no snapshot to fall back to", 0, 11, 25, 11, 30},
		{"snapshot before the log", 5, 11, 25, 11, 30},
		{"conflicting suffix", 20, 15, 30, 11, 14},
		{"everything conflicts", 20, 11, 30, 0, 0},
		{"beyond the end", 20, 11, 99, 0, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			disk, err := openDisk(t.TempDir())
			require.NoError(t, err)
			l := &logStore{disk: disk, snapshots: twoSnapshots(c.kept)}
			defer func() { require.NoError(t, l.Close()) }()
			var entries []*raft.Log
			for index := uint64(11); index <= 30; index++ {
				entries = append(entries, &raft.Log{Index: index, Term: 1})
			}
			require.NoError(t, l.StoreLogs(entries))
			require.NoError(t, l.DeleteRange(c.from, c.to))
			first, err := l.FirstIndex()
			require.NoError(t, err)
			last, err := l.LastIndex()
			require.NoError(t, err)
			require.Equal(t, []uint64{c.first, c.last}, []uint64{first, last})
		})
	}
}

// measuredDisk records the largest range that was deleted in one transaction.
type measuredDisk struct {
	disk
	largest uint64
}

func (d *measuredDisk) DeleteRange(from, to uint64) error {
	d.largest = max(d.largest, to-from+1)
	return d.disk.DeleteRange(from, to)
}

func TestLogStore_CompactsInShortTransactions(t *testing.T) {
	t.Parallel()
	const installed = 1 << 40 // a snapshot from the leader leaves a gap in the log
	bolt, err := openDisk(t.TempDir())
	require.NoError(t, err)
	d := &measuredDisk{disk: bolt}
	l := &logStore{disk: d, snapshots: twoSnapshots(installed)}
	defer func() { require.NoError(t, l.Close()) }()
	var entries []*raft.Log
	for n := range uint64(25_000) {
		entries = append(entries, &raft.Log{Index: n + 1})
	}
	require.NoError(t, l.StoreLogs(append(entries, &raft.Log{Index: installed}, &raft.Log{Index: installed + 1})))
	require.NoError(t, l.DeleteRange(1, installed))
	first, err := l.FirstIndex()
	require.NoError(t, err)
	require.Equal(t, uint64(installed+1), first)
	require.LessOrEqual(t, d.largest, uint64(10_000))
}

func TestNew_SecondStoreOnTheFolderIsRefused(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s, err := New(testConfig(dir), problem.NewReporter(nil))
	require.NoError(t, err)
	_, err = New(testConfig(dir), problem.NewReporter(nil))
	require.ErrorIs(t, err, ErrInUse)
	require.ErrorContains(t, err, dir)
	require.NoError(t, s.Close())
	s, err = New(testConfig(dir), problem.NewReporter(nil))
	require.NoError(t, err)
	require.NoError(t, s.Close())
}

func TestNew_PortInUseIsRefused(t *testing.T) {
	t.Parallel()
	cfg := tcpConfig(t.TempDir())
	s := start(t, cfg)
	cfg.Dir = t.TempDir()
	cfg.Bind = s.Addr()
	_, err := New(cfg, problem.NewReporter(nil))
	require.ErrorContains(t, err, "address already in use")
	cfg.Bind = "127.0.0.1:0"
	second, err := New(cfg, problem.NewReporter(nil)) // the refused one let go of the folder
	require.NoError(t, err)
	require.NoError(t, second.Close())
}

func TestNew_Advertise(t *testing.T) {
	t.Parallel()
	cfg := tcpConfig(t.TempDir())
	cfg.Bind = ":0" // every interface: the library alone would refuse that
	cfg.Advertise = "node-1.example:7848"
	s := start(t, cfg)
	require.Equal(t, "node-1.example:7848", s.Addr())
	writeAll(t, s, 0, 1)
}
