package distro

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"rollcall/distro/internal/replica"
	"rollcall/internal/problem"
	"rollcall/naming"

	"github.com/stretchr/testify/require"
)

// startWithFile starts a standalone store whose file has some content; nil: there is no file.
func startWithFile(t *testing.T, content []byte) *storeNode {
	t.Helper()
	cfg := Config{Node: "n1", Boot: uint64(time.Now().UnixMilli()), File: filepath.Join(t.TempDir(), "instances")}
	if content != nil {
		require.NoError(t, os.WriteFile(cfg.File, content, 0o600))
	}
	s, err := New(cfg, problem.NewReporter(nil))
	require.NoError(t, err)
	require.NoError(t, s.Start(NoClients{}))
	t.Cleanup(func() { require.NoError(t, s.Close()) })
	return &storeNode{Store: s}
}

// onDisk returns the file that a crash would leave in a moment.
func (r *storeNode) onDisk(t *testing.T) []byte {
	t.Helper()
	time.Sleep(3*journalPause + time.Millisecond)
	b, err := os.ReadFile(r.cfg.File)
	require.NoError(t, err)
	return b
}

func TestJournal_AfterACrash(t *testing.T) {
	simulated(t, func(t *testing.T) {
		r := startWithFile(t, nil)
		r.register(t, "s", "a", host(1))
		first := r.onDisk(t)
		r.register(t, "s", "b", host(2))
		whole := r.onDisk(t)
		damaged := slices.Clone(whole)
		damaged[len(first)-1]++
		for name, c := range map[string]struct {
			file   []byte
			listed int
		}{
			"whole":       {whole, 2},
			"truncated":   {whole[:len(whole)-1], 1},
			"zeros":       {slices.Concat(first, make([]byte, 100)), 1},
			"damaged":     {damaged, 0},
			"only a head": {whole[:5], 0},
			"empty":       {[]byte{}, 0},
			"text":        {[]byte("\ufeffinstances\r\n"), 0},
		} {
			next := startWithFile(t, c.file)
			require.Len(t, next.list("s"), c.listed, name)
			require.Equal(t, c.listed == 0, next.LostState(0), name)
			require.True(t, next.CrashedUnseen(0), name)
			require.Equal(t, c.listed == 0, startWithFile(t, next.onDisk(t)).LostState(0), "%s, after a second crash", name)
			require.NoError(t, next.Close())
		}
		time.Sleep(replica.MaxJournalAge)
		require.Empty(t, startWithFile(t, whole).list("s"), "the file is too old")
		require.Len(t, startWithFile(t, r.onDisk(t)).list("s"), 2, "an idle node keeps its file current")
	})
}

func TestJournal_StaysSmall(t *testing.T) {
	simulated(t, func(t *testing.T) {
		r := startWithFile(t, nil)
		for n := range 40 {
			i := host(1)
			i.Metadata = naming.MetadataOf(map[string]string{strconv.Itoa(n): string(make([]byte, 100<<10))})
			r.register(t, "s", "a", i)
			require.Less(t, len(r.onDisk(t)), 2*journalSlack)
		}
	})
}

func TestJournal_AFailingDiskStopsNoRegistration_AndLeavesNoOldFile(t *testing.T) {
	simulated(t, func(t *testing.T) {
		r := startWithFile(t, nil)
		r.register(t, "s", "a", host(1))
		r = startWithFile(t, r.onDisk(t))
		r.onDisk(t)
		obstacle := r.cfg.File + ".new"
		require.NoError(t, os.MkdirAll(filepath.Join(obstacle, "content"), 0o700))
		time.Sleep(time.Minute + replica.DefaultConfig().Memory) // dropping the log of the last run needs a rewrite
		r.register(t, "s", "b", host(2))
		require.Empty(t, r.onDisk(t))
		require.NoError(t, os.RemoveAll(obstacle))
		time.Sleep(journalRetry)
		require.Equal(t, []string{host(2).Key().Address()}, startWithFile(t, r.onDisk(t)).list("s"))
	})
}

// Each file is that of a node n1 that was shut down with one instance. That of 0.7.0 has a deregistration too.
func TestStore_ReadsTheFileOfEachRelease(t *testing.T) {
	for _, release := range []string{"0.5.0", "0.6.0", "0.7.0"} {
		b, err := os.ReadFile(filepath.Join("testdata", "instances-"+release))
		require.NoError(t, err)
		r := startWithFile(t, b)
		require.Equal(t, []string{"127.0.0.1:8080"}, r.list("s"), release)
		require.False(t, r.CrashedUnseen(0), release)
	}
}
