package integration

import (
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// Go runs the serial tests of a package first, and then its parallel tests. Two file locks extend that order to all
// packages that run at once.
const (
	// serialLock is shared by the processes that have not reached their parallel tests.
	serialLock = "serial"
	// machineLock is shared by parallel tests, and exclusive for a test that runs alone.
	machineLock = "machine"
)

// joinedEnv marks the children of a test process. They run a test whose turn has come, and must not wait for it again.
const joinedEnv = "ROLLCALL_TEST_JOINED"

// turns is this process's part in that order. The zero value waits for nobody.
type turns struct {
	serial   *os.File // holds serialLock
	parallel atomic.Bool
	alone    atomic.Bool
	awaited  sync.Once
}

//nolint:gochecknoglobals // it belongs to the process
var machine turns

// join makes the parallel tests of other processes wait for the serial tests of this one.
func (m *turns) join() (err error) {
	if testing.Short() || os.Getenv(joinedEnv) != "" {
		return nil
	}
	if m.serial, err = lockFile(serialLock, syscall.LOCK_SH); err != nil {
		return err
	}
	return os.Setenv(joinedEnv, "1")
}

// isShared reports whether the present test runs beside those of other packages.
func (m *turns) isShared() bool { return m.serial != nil && !m.alone.Load() }

// take waits until no other test has the machine, and keeps it until release is called.
func (m *turns) take(tb testing.TB) (release func()) {
	tb.Helper()
	if !m.isShared() {
		return func() {}
	}
	lock, err := lockFile(machineLock, syscall.LOCK_EX)
	require.NoError(tb, err)
	return func() { _ = lock.Close() }
}

// takeIfSerial is take for work that may also be done by a parallel test, which would wait for itself.
func (m *turns) takeIfSerial(tb testing.TB) (release func()) {
	tb.Helper()
	if m.parallel.Load() {
		return func() {}
	}
	return m.take(tb)
}

// Alone gives a serial test the whole machine: it waits for the tests of other packages, and they wait for it.
// Call it first in each test of real processes that is not parallel.
func Alone(t *testing.T) {
	t.Helper()
	t.Cleanup(machine.take(t))
	machine.alone.Store(true)
	t.Cleanup(func() { machine.alone.Store(false) })
}

// AwaitTurn makes a parallel test wait for the serial tests of all packages. Starting a node includes it.
func AwaitTurn(tb testing.TB) {
	tb.Helper()
	if !machine.isShared() {
		return
	}
	machine.awaited.Do(func() {
		machine.parallel.Store(true)
		require.NoError(tb, machine.serial.Close())
		lock, err := lockFile(serialLock, syscall.LOCK_EX)
		require.NoError(tb, err)
		require.NoError(tb, lock.Close())
	})
	lock, err := lockFile(machineLock, syscall.LOCK_SH)
	require.NoError(tb, err)
	tb.Cleanup(func() { _ = lock.Close() })
}
