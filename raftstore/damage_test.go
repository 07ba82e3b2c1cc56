package raftstore

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"rollcall/internal/problem"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"rollcall/consistency"
)

// victim is a data folder with snapshots and later writes, as kill -9 leaves it.
type victim struct {
	dir  string
	log  []byte // the used part of its raft.db
	id   string
	want []string
}

// newVictim writes a folder. With sums its entries have checksums; release 7ef36c7 wrote none.
func newVictim(t *testing.T, sums bool) victim {
	t.Helper()
	s := ready(t, start(t, testConfig(t.TempDir())))
	writeAll(t, s, 0, 20)
	takeSnapshot(t, s)
	require.NoError(t, s.Update(t.Context(), blob(0, 6000)))
	writeAll(t, s, 20, 10)
	if !sums {
		for index := range s.raft.LastIndex() {
			var entry raft.Log
			require.NoError(t, s.logs.GetLog(index+1, &entry))
			require.NoError(t, s.logs.disk.(*boltDisk).store.StoreLog(&entry))
		}
	}
	v := victim{dir: t.TempDir(), id: s.ID(), want: content(s.table)}
	require.NoError(t, os.CopyFS(v.dir, os.DirFS(s.cfg.Dir)))
	whole, err := os.ReadFile(filepath.Join(v.dir, logFile))
	require.NoError(t, err)
	page := os.Getpagesize()
	pages := max(binary.NativeEndian.Uint64(whole[56:]), binary.NativeEndian.Uint64(whole[page+56:]))
	v.log = whole[:int(pages)*page]
	require.NoError(t, os.Remove(filepath.Join(v.dir, logFile)))
	return v
}

// open starts a copy of the folder with another log, or with none if that is nil. The node must
// have all data and accept a write, or refuse to start with the name of the file and the next step.
func (v victim) open(t *testing.T, log []byte, what string) (refusal error) {
	t.Helper()
	cfg := testConfig(t.TempDir())
	defer func() { require.NoError(t, os.RemoveAll(cfg.Dir)) }()
	require.NoError(t, os.CopyFS(cfg.Dir, os.DirFS(v.dir)))
	path := filepath.Join(cfg.Dir, logFile)
	if log != nil {
		require.NoError(t, os.WriteFile(path, log, 0o600))
	}
	s, err := New(cfg, problem.NewReporter(nil))
	if err == nil {
		defer func() { require.NoError(t, s.Close()) }()
		err = s.Start(nil)
	}
	if err != nil {
		require.ErrorContains(t, err, path+" is damaged", what)
		require.ErrorContains(t, err, "rollcall snapshot restore", what)
		return err
	}
	require.NoError(t, s.WaitConsistent(t.Context()), what)
	require.ElementsMatch(t, v.want, content(s.table), what)
	require.Equal(t, v.id, s.ID(), what)
	require.NoError(t, s.Publish(t.Context(), publication(service(99), host(1))), what)
	return nil
}

func flipped(b []byte, at, bit int) []byte {
	b = bytes.Clone(b)
	b[at] ^= 1 << bit
	return b
}

// ROLLCALL_TEST_DAMAGES sets another number of seeds.
func TestDamage_SeededOnesAreHarmlessOrRefused(t *testing.T) {
	t.Parallel()
	seeds, err := strconv.Atoi(cmp.Or(os.Getenv("ROLLCALL_TEST_DAMAGES"), "200"))
	require.NoError(t, err)
	victims := []victim{newVictim(t, true), newVictim(t, false)}
	page, refused := os.Getpagesize(), 0
	for seed := range seeds {
		random := rand.New(rand.NewPCG(uint64(seed), 0))
		v := victims[seed%2]
		at := random.IntN(len(v.log))
		var log []byte
		switch kind := random.IntN(20); {
		case kind < 9: // headers of pages and their first elements
			at = at/page*page + random.IntN(96)
			log = flipped(v.log, at, random.IntN(8))
		case kind < 16:
			log = flipped(v.log, at, random.IntN(8))
		case kind < 17: // a lost page
			log = bytes.Clone(v.log)
			clear(log[at/page*page:][:page])
		case kind < 18:
			log = v.log[:at]
		case kind < 19:
			log = v.log[:at/page*page]
		}
		if v.open(t, log, fmt.Sprintf("seed %d, byte %d", seed, at)) != nil {
			refused++
		}
	}
	t.Logf("%d damages: %d refused, %d harmless", seeds, refused, seeds-refused)
}

func TestDamage_IsNamed(t *testing.T) {
	t.Parallel()
	v, page := newVictim(t, true), os.Getpagesize()
	require.NoError(t, v.open(t, v.log, "whole"))
	altered := func(text string) []byte { // in old copies of its page, too
		return bytes.ReplaceAll(v.log, []byte(text), flipped([]byte(text), len(text)-1, 0))
	}
	// bbolt's former transaction, whole: only the commit file shows that a write is missing.
	newer := 0
	if binary.NativeEndian.Uint64(v.log[page+64:]) > binary.NativeEndian.Uint64(v.log[64:]) {
		newer = page
	}
	rolledBack := bytes.Clone(v.log)
	copy(rolledBack[newer+16:newer+page], v.log[page-newer+16:])
	for why, log := range map[string][]byte{
		"it is missing":                        nil,
		"it is empty":                          {},
		"it is cut short":                      v.log[:2*page],
		"its header in page 0 is not valid":    flipped(v.log, 16, 0),
		"its header in page 1 is not valid":    flipped(v.log, page+64, 0),
		"its checksum does not match":          altered("service-29"),
		"but the directory belongs to":         altered(v.id),
		"it has no server id":                  altered(keyServerID),
		"it has the cluster id":                altered(keyCluster),
		"it has term 0":                        altered(keyCurrentTerm),
		"it has the buckets":                   altered("logs"),
		"neither in it nor in a readable snap": rolledBack,
	} {
		require.ErrorContains(t, v.open(t, log, why), why)
	}
	require.NoError(t, os.RemoveAll(filepath.Join(v.dir, snapshotFolder)))
	require.ErrorContains(t, v.open(t, nil, "without snapshots"), "it is missing")
}

func TestDamage_WhileTheNodeRuns_RefusesWritesAndKeepsTheData(t *testing.T) {
	t.Parallel()
	for name, damage := range map[string]func(path string) error{
		"removed": os.Remove,
		"cut":     func(path string) error { return os.Truncate(path, 100) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := ready(t, start(t, testConfig(t.TempDir())))
			writeAll(t, s, 0, 3)
			require.NoError(t, s.logs.checkFile())
			require.NoError(t, damage(filepath.Join(s.cfg.Dir, logFile)))
			if name == "cut" {
				// Publish would not reach Raft if the node has noticed the damage already.
				require.Error(t, s.raft.Barrier(wait).Error(), "the mapped pages are gone")
			}
			require.Eventually(t, func() bool { return s.State().ReadOnly != nil }, wait, tick)
			err := s.Publish(t.Context(), publication(service(9), host(9)))
			require.ErrorIs(t, err, consistency.ErrReadOnly)
			require.ErrorContains(t, err, logFile+" is damaged")
			if name == "cut" { // as a candidate, Raft waits for ever to store its term
				require.Eventually(t, func() bool { return s.raft.State() == raft.Candidate }, wait, tick)
			}
			b, err := s.Save(new(bytes.Buffer))
			require.NoError(t, err)
			require.Equal(t, 3, b.Services)
		})
	}
}

// unreadable is a disk whose stable store cannot be read.
type unreadable struct{ disk }

func (unreadable) Get([]byte) ([]byte, error) { return nil, os.ErrPermission }

func TestServerID_IsNotReplacedAfterAReadError(t *testing.T) {
	t.Parallel()
	s, err := New(testConfig(t.TempDir()), problem.NewReporter(nil))
	require.NoError(t, err)
	defer func() { require.NoError(t, s.Close()) }()
	bolt := s.logs.disk
	s.logs.disk = unreadable{bolt}
	_, err = s.serverID(false)
	require.ErrorIs(t, err, os.ErrPermission)
	stored, err := bolt.Get([]byte(keyServerID))
	require.NoError(t, err)
	require.Equal(t, s.ID(), string(stored))
}
