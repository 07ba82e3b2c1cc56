package client

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// failoverRig is a running failover with the entry of one service.
type failoverRig struct {
	*failover
	t     *testing.T
	entry *entry
}

func startFailover(t *testing.T, dir string) failoverRig {
	t.Helper()
	// The periodic check of the switch never runs: only the one before a write can notice it.
	e := newEntry(func(c *Config) { c.CacheDir, c.HealthInterval = dir, 1000*time.Hour })
	f := newFailover(e.cache.cfg, e.cache.log, e.cache)
	f.start()
	t.Cleanup(f.close)
	return failoverRig{f, t, e}
}

// after lets a server send a list, waits, and returns the ports that failover would show.
func (r failoverRig) after(d time.Duration, sent ...int) []int {
	r.entry.answer(list(1, sent...), 1, r.entry.revision)
	time.Sleep(d)
	synctest.Wait()
	if s := readLists(r.dir, "public", r.log)[r.entry.key]; s != nil {
		return ports(s.Instances)
	}
	return nil
}

func (r failoverRig) put(name, text string) {
	require.NoError(r.t, os.MkdirAll(r.dir, 0o755))
	path := filepath.Join(r.dir, name)
	require.NoError(r.t, os.WriteFile(path, []byte(text), 0o644))
	require.NoError(r.t, os.Chtimes(path, time.Now(), time.Now())) // the clock of the bubble
}

func TestFailover_WritesAfterTenSecondsThenDaily(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startFailover(t, t.TempDir())
		require.Nil(t, r.after(10*time.Second-1, 1))
		require.Equal(t, []int{1}, r.after(1, 1))
		require.Equal(t, []int{1}, r.after(23*time.Hour, 2))
		require.Equal(t, []int{1}, r.after(time.Hour, 2))
		require.Equal(t, []int{2}, r.after(25*time.Hour, 2))
		require.Equal(t, []int{2}, r.after(25*time.Hour), "an empty list")

		r.put(failoverSwitch, "1")
		require.Equal(t, []int{2}, r.after(25*time.Hour, 3), "failover is on")
		r.put(failoverSwitch, "0")
		time.Sleep(1000 * time.Hour)
		require.Equal(t, []int{3}, r.after(time.Hour, 3))
		left, err := filepath.Glob(filepath.Join(r.dir, tempPattern))
		require.NoError(t, err)
		require.Empty(t, left)
	})
}

func TestFailover_RestartReplacesOnlyOldFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		for _, run := range []struct{ sent, want int }{{1, 1}, {2, 1}, {3, 3}} {
			r := startFailover(t, dir)
			require.Equal(t, []int{run.want}, r.after(10*time.Second, run.sent))
			r.close()
			time.Sleep(13 * time.Hour)
		}
	})
}

func TestFailover_LateListGetsItsFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startFailover(t, t.TempDir())
		r.entry.mu.Lock()
		r.entry.live = list(1, 9) // from the disk cache
		r.entry.mu.Unlock()
		time.Sleep(15 * time.Second)
		require.NoDirExists(t, r.dir)
		require.Equal(t, []int{1}, r.after(15*time.Second, 1))
	})
}

func TestFailover_KeepsFilesOfAnOperator(t *testing.T) {
	const name, manual = "g%40%40s", `{"lastRefTime":946684800000,"hosts":[{"ip":"10.0.0.1","port":9}]}`
	for _, file := range []struct {
		name, text string
		want       []int
	}{
		{name, manual, []int{9}},
		{"g@@s", manual, []int{9}},
		{name, `{"hosts":[]}`, nil},
		{name, manual[:40], nil},
		{name, "", []int{2}}, // after a power failure
	} {
		synctest.Test(t, func(t *testing.T) {
			r := startFailover(t, t.TempDir())
			require.Equal(t, []int{1}, r.after(time.Minute, 1))
			r.put(file.name, file.text)
			time.Sleep(48 * time.Hour)
			require.Equal(t, file.want, r.after(2*time.Hour, 2), file)
		})
	}
}
