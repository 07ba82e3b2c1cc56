package integration

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/internal/testing/simulation"
)

// nodesPerCPU is how many nodes, with the clients of their tests, meet the timeouts of Raft on one CPU.
const nodesPerCPU = 9

//nolint:gochecknoglobals // both belong to the process
var (
	admitted  sync.Map   // the names of tests
	admission sync.Mutex // lets only one thread wait for the lock of the queue
)

// admit is [reserve] for a test that starts its own nodes. With -short, it skips the test unless they are simulated.
func admit(tb testing.TB, nodes int) {
	tb.Helper()
	if testing.Short() && !simulation.Active() {
		tb.Skip("starts real processes")
	}
	reserve(tb, nodes)
}

// reserve waits until the machine has room for the nodes of a test, and keeps that room until the test ends. Each node
// takes the lock of one file, so the limit applies to all test processes together.
//
// Only the first call of a test and its subtests waits. Tests that wait while they hold locks could deadlock.
func reserve(tb testing.TB, nodes int) {
	tb.Helper()
	if simulation.Active() || isAdmitted(tb.Name()) {
		return
	}
	dir := filepath.Join(os.TempDir(), fmt.Sprint("rollcall-nodes-", os.Getuid()))
	require.NoError(tb, os.MkdirAll(dir, 0o700))
	lock := func(name string, how int) (unlock func()) {
		file, err := os.Create(filepath.Join(dir, name))
		require.NoError(tb, err)
		unlock = func() { _ = file.Close() }
		if syscall.Flock(int(file.Fd()), how) != nil {
			unlock()
			return nil
		}
		return unlock
	}
	admitted.Store(tb.Name(), true)
	tb.Cleanup(func() { admitted.Delete(tb.Name()) })
	admission.Lock()
	defer admission.Unlock()
	leaveQueue := lock("queue", syscall.LOCK_EX)
	require.NotNil(tb, leaveQueue, "lock a file in %s", dir)
	defer leaveQueue()

	if raceDetector() {
		nodes *= 3 // such a node needs several times the CPU
	}
	slots := nodesPerCPU * runtime.NumCPU()
	for missing := min(nodes, slots); ; <-time.After(100 * time.Millisecond) {
		for slot := 0; slot < slots && missing > 0; slot++ {
			if unlock := lock(fmt.Sprint(slot), syscall.LOCK_EX|syscall.LOCK_NB); unlock != nil {
				tb.Cleanup(unlock)
				missing--
			}
		}
		if missing == 0 {
			return
		}
	}
}

func isAdmitted(test string) bool {
	for ; test != "."; test = path.Dir(test) {
		if _, found := admitted.Load(test); found {
			return true
		}
	}
	return false
}
