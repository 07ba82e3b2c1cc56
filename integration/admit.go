package integration

import (
	"errors"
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

const (
	// nodesPerCPU is how many nodes, with the clients of their tests, meet the timeouts of Raft on one CPU.
	nodesPerCPU = 8
	// runtimesTestNodes is how many nodes a test of SDKs in their own runtimes counts as, whatever it starts.
	runtimesTestNodes = 4
)

//nolint:gochecknoglobals // both belong to the process
var (
	admitted  sync.Map   // the names of tests
	admission sync.Mutex // lets only one thread wait for the lock of the queue
)

// ParallelWithRuntimes makes a test of SDKs in their own runtimes parallel, and waits until the machine has room.
// Call it before the installation of an SDK, which needs that room too.
func ParallelWithRuntimes(t *testing.T) {
	t.Helper()
	t.Parallel()
	admit(t, runtimesTestNodes)
}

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
	if simulation.Active() || hasTest(&admitted, tb.Name()) {
		return
	}
	AwaitTurn(tb)
	admitted.Store(tb.Name(), true)
	tb.Cleanup(func() { admitted.Delete(tb.Name()) })
	admission.Lock()
	defer admission.Unlock()
	queue, err := lockFile("queue", syscall.LOCK_EX)
	require.NoError(tb, err)
	defer func() { _ = queue.Close() }()

	if machine.isShared() && nodes > 1 {
		defer awaitSpareCPU() // once it has the room, and before it leaves the queue
	}
	if raceDetector() {
		nodes *= 3 // such a node needs several times the CPU
	}
	slots := nodesPerCPU * runtime.NumCPU()
	for missing := min(nodes, slots); ; <-time.After(100 * time.Millisecond) {
		for slot := 0; slot < slots && missing > 0; slot++ {
			if tryLock(tb, fmt.Sprint(slot)) {
				missing--
			}
		}
		if missing == 0 {
			return
		}
	}
}

// reserveCPU waits until fewer simulations run on the machine than it has CPUs, and counts this one until it ends.
func reserveCPU(tb testing.TB) {
	tb.Helper()
	queue, err := lockFile("simulation-queue", syscall.LOCK_EX) // so that only one test of the machine polls
	require.NoError(tb, err)
	defer func() { _ = queue.Close() }()
	for ; ; <-time.After(20 * time.Millisecond) {
		for cpu := range runtime.NumCPU() {
			if tryLock(tb, fmt.Sprint("simulation-", cpu)) {
				return
			}
		}
	}
}

// tryLock takes a lock until the test ends. It returns false if another test has it.
func tryLock(tb testing.TB, name string) bool {
	tb.Helper()
	lock, err := lockFile(name, syscall.LOCK_EX|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return false
	}
	require.NoError(tb, err)
	tb.Cleanup(func() { _ = lock.Close() })
	return true
}

// lockFile takes a lock that is valid for all test processes of this user. Closing the file releases it.
func lockFile(name string, how int) (*os.File, error) {
	dir := filepath.Join(os.TempDir(), fmt.Sprint("rollcall-nodes-", os.Getuid()))
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	file, err := os.Create(filepath.Join(dir, name))
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(file.Fd()), how); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

// hasTest reports whether a set of names has a test or one of its parents.
func hasTest(names *sync.Map, test string) bool {
	for ; test != "."; test = path.Dir(test) {
		if _, found := names.Load(test); found {
			return true
		}
	}
	return false
}
