// Package rerun marks the failures that a busy machine can cause: a failed setup and a missed deadline.
//
// scripts/test-twice.sh gives a test with such a failure a second run. In the first run, the failure skips the test
// with a mark that the script looks for. A failed test is never repeated, so a wrong result fails the run even if
// a deadline was missed before or after it. Without the script, and in the second run, every failure fails the test.
package rerun

import (
	"context"
	"errors"
	"os"
	"testing"
)

//nolint:gochecknoglobals // read once for the process
var mark = takeMark()

// takeMark returns the mark of a first run, and hides it from child processes, whose output the script does not see.
func takeMark() string {
	const name = "ROLLCALL_TEST_RERUN_MARK"
	value := os.Getenv(name)
	_ = os.Unsetenv(name)
	return value
}

// Allowed returns tb for one assertion of package require that checks a setup or a deadline.
func Allowed(tb testing.TB) testing.TB { //nolint:thelper // it reports nothing
	if mark == "" {
		return tb
	}
	return firstRun{tb}
}

// IfTimeout is [Allowed] if err is [context.DeadlineExceeded], and otherwise returns tb.
func IfTimeout(tb testing.TB, err error) testing.TB { //nolint:thelper // it reports nothing
	if errors.Is(err, context.DeadlineExceeded) {
		return Allowed(tb)
	}
	return tb
}

type firstRun struct{ testing.TB }

func (f firstRun) Errorf(format string, args ...any) {
	f.Helper()
	f.Logf(mark+": "+format, args...)
}

func (f firstRun) FailNow() { f.SkipNow() }
