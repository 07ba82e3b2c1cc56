package raftstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"rollcall/naming"
	"rollcall/raftstore/internal/legacy"
)

// The fixtures in package server test the content of real folders. These folders are made up,
// for the states that a program does not reach on demand.

// legacyFolder writes the folder of the server "a" of the first release. Log entry 1 has the
// servers, and each further one sets a switch.
func legacyFolder(t *testing.T, dir string, switches int, servers ...string) Config {
	t.Helper()
	require.NoError(t, os.MkdirAll(dir, 0o700))
	logs, err := raftboltdb.New(raftboltdb.Options{Path: filepath.Join(dir, logFile), MsgpackUseNewTimeFormat: true})
	require.NoError(t, err)
	var c raft.Configuration
	for _, id := range servers {
		c.Servers = append(c.Servers, raft.Server{ID: raft.ServerID(id), Address: raft.ServerAddress(id)})
	}
	entries := []*raft.Log{{Index: 1, Term: 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(c)}}
	for n := range switches {
		body, err := proto.Marshal(&legacy.Command{Operations: []*legacy.Operation{{
			Change: &legacy.Operation_PutSwitch{PutSwitch: &legacy.SwitchOp{Name: fmt.Sprint("switch-", n), Value: "on"}},
		}}})
		require.NoError(t, err)
		data := append(binary.LittleEndian.AppendUint32([]byte{legacy.Format}, checksum(body)), body...)
		entries = append(entries, &raft.Log{Index: uint64(n + 2), Term: 2, Data: data})
	}
	require.NoError(t, errors.Join(logs.Set([]byte(keyServerID), []byte("a")), logs.StoreLogs(entries), logs.Close()))
	return testConfig(dir)
}

func setCommit(t *testing.T, dir string, index uint64) {
	t.Helper()
	w, err := openWitness(dir, checkpoint{index, "a"})
	require.NoError(t, err)
	require.NoError(t, w.close())
}

// requireConverted converts and starts a folder, and returns the names beside it.
func requireConverted(t *testing.T, cfg Config, switches int) (names []string) {
	t.Helper()
	require.NoError(t, Convert(cfg, slog.New(slog.DiscardHandler)))
	s := ready(t, start(t, cfg))
	require.Equal(t, "a", s.ID())
	require.Len(t, s.table.Records(naming.ServiceKey{}, "switches"), switches)
	writeAll(t, s, 0, 1)
	require.NoError(t, s.Close())
	entries, err := os.ReadDir(filepath.Dir(cfg.Dir))
	require.NoError(t, err)
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

// crashedConversion ends a conversion before one of its three renames, without any clean-up.
func crashedConversion(t *testing.T, cfg Config, renames int) {
	t.Helper()
	c := conversion{cfg: cfg, log: slog.New(slog.DiscardHandler), dir: cfg.Dir, rename: func(from, to string) error {
		if renames--; renames < 0 {
			panic("crash")
		}
		return renameSynced(from, to)
	}}
	require.PanicsWithValue(t, "crash", func() { _ = c.run() })
}

func TestConvert_ContinuesAfterACrashAtEachStep(t *testing.T) {
	t.Parallel()
	for renames := range 3 {
		cfg := legacyFolder(t, filepath.Join(t.TempDir(), "raft"), 5, "a")
		setCommit(t, cfg.Dir, 3) // lags behind the acknowledged writes
		original, err := os.ReadFile(filepath.Join(cfg.Dir, logFile))
		require.NoError(t, err)
		crashedConversion(t, cfg, renames)
		if renames == 0 { // as if it had crashed while it wrote
			require.NoError(t, os.Truncate(filepath.Join(cfg.Dir+convertingSuffix, logFile), 100))
		}
		require.Equal(t, []string{"raft", "raft.first-release"}, requireConverted(t, cfg, 5))
		kept, err := os.ReadFile(filepath.Join(cfg.Dir+legacySuffix, logFile))
		require.NoError(t, err)
		require.True(t, bytes.Equal(original, kept))
	}
}

func TestConvert_AfterTheFirstReleaseRanAgain_TakesItsData(t *testing.T) {
	t.Parallel()
	cfg := legacyFolder(t, filepath.Join(t.TempDir(), "raft"), 5, "a")
	crashedConversion(t, cfg, 1)
	legacyFolder(t, cfg.Dir, 6, "a")
	requireConverted(t, cfg, 6)

	require.NoError(t, os.RemoveAll(cfg.Dir))
	cfg = legacyFolder(t, cfg.Dir, 7, "a")
	require.Equal(t, []string{"raft", "raft.first-release", "raft.first-release-2"}, requireConverted(t, cfg, 7))
}

func TestConvert_FolderWithoutWrites(t *testing.T) {
	t.Parallel()
	cfg := legacyFolder(t, filepath.Join(t.TempDir(), "raft"), 0, "a")
	require.Contains(t, requireConverted(t, cfg, 0), "raft.first-release")
}

func TestConvert_LinkedFolder_StaysOnItsDisk(t *testing.T) {
	t.Parallel()
	target := legacyFolder(t, filepath.Join(t.TempDir(), "disk"), 5, "a").Dir
	cfg := testConfig(filepath.Join(t.TempDir(), "raft"))
	require.NoError(t, os.Symlink(target, cfg.Dir))
	require.Equal(t, []string{"raft"}, requireConverted(t, cfg, 5))
	require.DirExists(t, target+legacySuffix)
}

func TestConvert_Refusals(t *testing.T) {
	t.Parallel()
	for _, servers := range [][]string{{"a", "b"}, {"b"}} {
		require.ErrorIs(t, Convert(legacyFolder(t, filepath.Join(t.TempDir(), "raft"), 1, servers...), slog.New(slog.DiscardHandler)), ErrLegacyCluster)
	}

	cfg := legacyFolder(t, filepath.Join(t.TempDir(), "raft"), 5, "a")
	if runtime.GOOS != "windows" {
		unlock, err := lockFolder(filepath.Dir(cfg.Dir))
		require.NoError(t, err)
		require.ErrorIs(t, Convert(cfg, slog.New(slog.DiscardHandler)), ErrInUse, "another process converts")
		unlock()
	}

	setCommit(t, cfg.Dir, 8)
	require.ErrorContains(t, Convert(cfg, slog.New(slog.DiscardHandler)), "changes 7 to 8 are neither in a readable snapshot nor in the log")

	setCommit(t, cfg.Dir, 6)
	path := filepath.Join(cfg.Dir, logFile)
	b, err := os.ReadFile(path)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(path, bytes.ReplaceAll(b, []byte("switch-3"), []byte("switch-9")), 0o600))
	require.ErrorContains(t, Convert(cfg, slog.New(slog.DiscardHandler)), path+" is missing or damaged: log entry 5: the checksum does not match")
	require.NoDirExists(t, cfg.Dir+legacySuffix)
}

func TestExport_UnconfirmedWrites(t *testing.T) {
	t.Parallel()
	dir := legacyFolder(t, t.TempDir(), 5, "a", "b", "c").Dir
	_, err := Export(dir, true, io.Discard)
	require.ErrorContains(t, err, "has no committed data")
	setCommit(t, dir, 4)
	for committedOnly, last := range map[bool]int{false: 6, true: 4} {
		var file bytes.Buffer
		position, err := Export(dir, committedOnly, &file)
		require.NoError(t, err)
		require.Equal(t, Position{Term: 2, Index: uint64(last), Unconfirmed: 2}, position)
		b, err := inspect(&file)
		require.NoError(t, err)
		require.Equal(t, last-1, b.Records["switches"])
	}
}

func TestExport_DamagedSnapshots(t *testing.T) {
	t.Parallel()
	cfg, older, newer, _ := folderWithTwoSnapshots(t)
	var want, got bytes.Buffer
	_, err := Export(cfg.Dir, false, &want)
	require.NoError(t, err)
	flipByte(t, newer)
	_, err = Export(cfg.Dir, false, &got)
	require.NoError(t, err)
	require.True(t, bytes.Equal(want.Bytes(), got.Bytes()), "from the older snapshot and the log")

	flipByte(t, older)
	require.NoError(t, os.Remove(filepath.Join(cfg.Dir, logFile)))
	_, err = Export(cfg.Dir, false, io.Discard)
	require.ErrorContains(t, err, "is missing or damaged")
}

// The first fields of a header have the same numbers in both encodings.
func TestSnapshot_SmallOnesAreNotTakenForTheFirstRelease(t *testing.T) {
	t.Parallel()
	for index := range uint64(5) {
		for services := range 3 {
			for _, header := range []image{{}, {cluster: "c"}, {timeMs: 1}, {cluster: "c", timeMs: 1}} {
				want := filledFSM(t, services).image()
				want.index, want.cluster, want.timeMs = index, header.cluster, header.timeMs
				var file bytes.Buffer
				require.NoError(t, want.write(&file))
				got, err := readSnapshot(&file)
				require.NoError(t, err)
				require.Zero(t, got.legacyFormat)
				require.Equal(t, index, got.index)
			}
		}
	}
}

func TestFormats_NewestHasAFixture(t *testing.T) {
	t.Parallel()
	require.DirExists(t, fmt.Sprint("../server/testdata/formats/", newestFormat), "run scripts/make-fixture.sh; see docs/contribute/data-formats.md")
}
