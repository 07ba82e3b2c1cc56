package backup

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"rollcall/internal/problem/problemtest"
	"rollcall/internal/testing/runtest"
	"rollcall/naming"
	"rollcall/raftstore"
)

const day = 24 * time.Hour

// faults are what is wrong with a source, and its state.
type faults struct {
	lost, hangs  bool
	save, verify error
	data         State
	padding      int   // bytes that a snapshot has before the state
	disk         int64 // bytes that the directory and Raft share; 0: they are on different disks
}

// fixture is a schedule and its source. The clock starts at midnight of 2000-01-01.
type fixture struct {
	t        *testing.T
	dir      string
	schedule *Schedule
	status   problemtest.Status

	mu     sync.Mutex
	faults faults
	saves  int
}

func (f *fixture) set(v faults) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.faults = v
}

func (f *fixture) state() (v faults, saves int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.faults, f.saves
}

func (*fixture) IDs() (cluster, node string) { return "c1", "n1" }

func (f *fixture) DataLost() bool {
	v, _ := f.state()
	return v.lost
}

func (f *fixture) FreeBytes(dir string) (free int64, shared bool) {
	v, _ := f.state()
	free = v.disk
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		if file, err := e.Info(); err == nil {
			free -= file.Size()
		}
	}
	return free, v.disk > 0
}

func (f *fixture) Save(ctx context.Context, w io.Writer) error {
	v, _ := f.state()
	for ; v.hangs && ctx.Err() == nil; v, _ = f.state() {
		time.Sleep(time.Second)
	}
	f.mu.Lock()
	f.saves++
	f.mu.Unlock()
	if _, err := io.WriteString(w, strings.Repeat(" ", v.padding)); err != nil {
		return err
	}
	return errors.Join(json.NewEncoder(w).Encode(v.data), v.save)
}

func (f *fixture) State() State {
	v, _ := f.state()
	return v.data
}

func (*fixture) Inspect(r io.Reader) (s State, _ error) {
	if json.NewDecoder(r).Decode(&s) != nil {
		return s, &naming.InvalidError{Text: "damaged"}
	}
	return s, nil
}

func (f *fixture) Verify(r io.Reader) (State, error) {
	v, _ := f.state()
	s, err := f.Inspect(r)
	return s, errors.Join(err, v.verify)
}

func (f *fixture) saved(name string) (s State) {
	content, err := os.ReadFile(filepath.Join(f.dir, name))
	require.NoError(f.t, err)
	require.NoError(f.t, json.Unmarshal(content, &s))
	return s
}

// change sets the state of the source, and lets some time pass.
func (f *fixture) change(v faults, wait time.Duration) {
	f.set(v)
	time.Sleep(wait)
	synctest.Wait()
}

func (f *fixture) start() {
	log, status := problemtest.Part()
	s := New("n1", Directory{Path: f.dir}, f, prometheus.NewRegistry(), log)
	f.schedule, f.status = s, status
	runtest.Start(f.t, s.Run)
	synctest.Wait()
}

func (f *fixture) put(content string, names ...string) {
	for _, name := range names {
		require.NoError(f.t, os.WriteFile(filepath.Join(f.dir, name), []byte(content), 0o600))
	}
}

func (f *fixture) names() (names []string) {
	entries, err := os.ReadDir(f.dir)
	require.NoError(f.t, err)
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

// days returns the names of the files from some days after the start of the clock up to others.
func days(first, last int) (names []string) {
	for n := first; n <= last; n++ {
		names = append(names, "rollcall-c1-"+time.Date(2000, 1, 1+n, 0, 0, 0, 0, time.UTC).Format(time.DateOnly)+".snapshot")
	}
	return names
}

func run(t *testing.T, test func(t *testing.T, f *fixture)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { test(t, &fixture{t: t, dir: t.TempDir()}) })
}

func TestSchedule_KeepsTheNewestSevenDays_AndAllOtherFiles(t *testing.T) {
	t.Parallel()
	run(t, func(t *testing.T, f *fixture) {
		others := []string{
			"1999-01-01", "1999-01-01.snapshot", "rollcall-c1-1999-01-01", "rollcall-c1-1999-01-01.snapshot.gz",
			"rollcall-c1-1999-1-1.snapshot", "rollcall-c2-1999-01-01.snapshot", "rollcall-c1-2099-01-01.snapshot",
		}
		f.put("{}", append(days(-9, -1), others...)...)
		f.put("snap", ".rollcall-c1-n1.tmp") // of a crash
		time.Sleep(day - time.Minute)
		f.start()
		require.ElementsMatch(t, append(days(-6, 0), others...), f.names())
		time.Sleep(time.Hour)
		synctest.Wait()
		require.ElementsMatch(t, append(days(-5, 1), others...), f.names())
		_, saves := f.state()
		require.Equal(t, 2, saves)
		require.Empty(t, f.status().Problems)
	})
}

func TestSchedule_AfterARestart_WritesOnlyAFileThatIsDamaged(t *testing.T) {
	t.Parallel()
	run(t, func(t *testing.T, f *fixture) {
		f.put("{}", days(0, 0)...)
		f.start()
		_, saves := f.state()
		require.Zero(t, saves)
		require.Positive(t, f.schedule.last.Load())

		f.put("snap", days(0, 0)...)
		time.Sleep(time.Minute)
		synctest.Wait()
		require.Zero(t, f.saved(days(0, 0)[0]))
	})
}

func TestSchedule_AFaultIsAProblem_AndChangesNoFile(t *testing.T) {
	t.Parallel()
	for want, fault := range map[string]faults{
		"fails: write f: no space left": {save: &fs.PathError{Op: "write", Path: "f", Err: syscall.ENOSPC}},
		"overdue: no leader":            {save: errors.New("no leader")},
		"overdue: needs another secret": {verify: errors.New("needs another secret")},
		"overdue: the persistent data":  {lost: true},
		"the cluster does not answer":   {hangs: true},
	} {
		run(t, func(t *testing.T, f *fixture) {
			f.put("{}", days(-9, -1)...)
			f.set(fault)
			f.start()
			time.Sleep(2 * time.Minute)
			require.Contains(t, problemtest.Await(t, f.status, "backup-old").Text, want)
			require.Subset(t, f.names(), days(-9, -1))
			require.NotContains(t, f.names(), days(0, 0)[0])

			f.set(faults{})
			problemtest.AwaitEnd(t, f.status, "backup-old")
			require.Equal(t, days(-6, 0), f.names())
		})
	}
}

func TestSchedule_SavesAChangeWithinAnHour_AndNothingWithoutOne(t *testing.T) {
	t.Parallel()
	run(t, func(t *testing.T, f *fixture) {
		f.start()
		for index := range uint64(3) {
			f.change(faults{data: State{Index: index}}, time.Minute)
		}
		f.change(faults{data: State{Index: 3}}, 57*time.Minute)
		require.Equal(t, State{Index: 3}, f.saved(days(0, 0)[0]))
		time.Sleep(time.Hour)
		_, saves := f.state()
		require.Equal(t, 2, saves)
		require.Equal(t, days(0, 0), f.names())
	})
}

func TestSchedule_SavesARestoreOrNewKeysAtOnce_AndKeepsTheBackupBefore(t *testing.T) {
	t.Parallel()
	run(t, func(t *testing.T, f *fixture) {
		const expired = "rollcall-c1-1999-12-25-before-keys-1.snapshot"
		f.put("{}", append(days(-7, -1), expired)...)
		f.start()
		require.NotContains(t, f.names(), expired)
		for n := range uint64(12) {
			state := State{Index: n + 1, Restore: "a", Keys: strconv.FormatUint(n, 10)}
			f.change(faults{data: state}, interval)
			require.Equal(t, state, f.saved(days(0, 0)[0]))
		}
		require.Zero(t, f.saved("rollcall-c1-2000-01-01-before-restore-0.snapshot"))
		require.Equal(t, "10", f.saved("rollcall-c1-2000-01-01-before-keys-11.snapshot").Keys)
		require.Len(t, f.names(), kept+1+kept)
	})
}

func TestSchedule_AnEmptyStateIsNoBackup(t *testing.T) {
	t.Parallel()
	run(t, func(t *testing.T, f *fixture) {
		f.put("{}", days(-7, -1)...)
		f.set(faults{verify: ErrEmpty})
		f.start()
		f.change(faults{verify: ErrEmpty}, 2*time.Minute)
		require.Equal(t, days(-7, -1), f.names())
		require.Empty(t, f.status().Problems)

		f.change(faults{data: State{Index: 1}}, interval)
		f.change(faults{data: State{Index: 2, Restore: "empty"}, verify: ErrEmpty}, time.Minute)
		require.Equal(t, days(-6, 0), f.names())
		require.Equal(t, State{Index: 1}, f.saved(days(0, 0)[0]))
	})
}

func TestSchedule_AnOlderCopyOfTheData_DoesNotDestroyTheBackup(t *testing.T) {
	t.Parallel()
	run(t, func(t *testing.T, f *fixture) {
		f.put(`{"Index":13}`, days(0, 0)...)
		f.set(faults{data: State{Index: 6}})
		f.start()
		require.Equal(t, State{Index: 13}, f.saved("rollcall-c1-2000-01-01-before-restore-13.snapshot"))
	})
}

func TestSchedule_LeavesTheSpaceOfRaftAndOfARestore(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		const size = 1000 // of each old file
		time.Sleep(5 * day)
		f.put(strings.Repeat(" ", size-2)+"{}", days(0, 5)...)
		f.put("of another cluster", "rollcall-c2-2000-01-01.snapshot")
		left := func(first int) []string { return append(days(first, 5), "rollcall-c2-2000-01-01.snapshot") }
		f.set(faults{disk: reserve(size) + 8*size})
		f.start()
		require.Equal(t, left(0), f.names())
		problemtest.AwaitEnd(t, f.status, "backup-old")

		f.change(faults{disk: reserve(size) + 3*size + size/2}, 2*interval)
		require.Equal(t, left(3), f.names(), "the oldest go first")
		require.Contains(t, problemtest.Await(t, f.status, "backup-old").Text, "removes backups early")

		f.change(faults{disk: 1 << 20, data: State{Index: 1}}, time.Hour)
		require.Equal(t, left(3), f.names(), "their space would not help")
		require.Equal(t, State{}, f.saved(days(5, 5)[0]), "and no new one is written")

		f.change(faults{disk: raftReserve(size) + size/2, padding: size}, 2*interval)
		require.Equal(t, left(6), f.names(), "the last one gives way to Raft")
		problemtest.Await(t, f.status, "backup-old")

		f.change(faults{disk: 1 << 30}, 2*interval)
		require.Equal(t, left(5), f.names())
		problemtest.AwaitEnd(t, f.status, "backup-old")
	})
}

func TestSchedule_BeforeARestore_SavesThePresentData_AndMakesSpace(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		const size, incoming = 1000, 20 << 20
		time.Sleep(3 * day)
		f.put(strings.Repeat(" ", size-2)+"{}", days(0, 3)...)
		disk := raftstore.RestoreBytes(incoming) + 2*size + size/2
		f.set(faults{disk: disk})
		f.start()

		f.set(faults{disk: disk, data: State{Index: 7}, verify: errors.New("cannot decrypt")})
		path, err := f.schedule.prepareRestore(t.Context(), undoRequest{Bytes: incoming, Save: true})
		require.NoError(t, err)
		require.Equal(t, State{Index: 7}, f.saved(filepath.Base(path)))
		want := append(days(2, 3), filepath.Base(path))
		require.ElementsMatch(t, want, f.names())

		f.change(faults{disk: disk, data: State{Index: 9, Restore: "r1"}}, 2*interval)
		require.ElementsMatch(t, append(want, "rollcall-c1-2000-01-04-before-restore-0.snapshot"), f.names())
		require.Equal(t, "r1", f.saved(days(3, 3)[0]).Restore)
	})
}

func TestSchedule_Restores_KeepTheBackupOfTheDayFromBeforeTheFirst(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		good := State{Index: 5}
		f.set(faults{data: good})
		f.start()
		want := append(days(0, 0), "rollcall-c1-2000-01-01-before-restore-5.snapshot")

		state := State{Index: 7} // a mistake that the backup of the day does not have yet
		for _, restore := range []string{"r1", "r2", "r3"} {
			f.set(faults{data: state})
			undo, err := f.schedule.prepareRestore(t.Context(), undoRequest{Save: true})
			require.NoError(t, err)
			want = append(want, filepath.Base(undo))
			f.change(faults{data: State{Index: state.Index + 1, Restore: restore}}, 2*interval)
			state = State{Index: state.Index + 2, Restore: restore}
		}
		require.ElementsMatch(t, want, f.names())
		require.Equal(t, good, f.saved(want[1]))
	})
}
