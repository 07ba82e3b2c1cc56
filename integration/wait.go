package integration

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Eventually polls until check returns nil. The timeout is a deadline; a checker uses [MustBecome] instead.
func Eventually(tb testing.TB, timeout time.Duration, check func() error) {
	tb.Helper()
	deadline := time.NewTimer(timeout)
	defer deadline.Stop()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		err := check()
		if err == nil {
			return
		}
		select {
		case <-deadline.C:
			require.NoError(tb, err, "after %s", timeout)
		case <-tick.C:
		}
	}
}

// Always polls for the time given and requires that check returns nil each time. Use it instead of require.Never, whose
// last check may still be running when the test ends and its nodes stop.
func Always(t *testing.T, d time.Duration, check func() error) {
	t.Helper()
	require.NoError(t, Throughout(t, d, check))
}

// Throughout polls for the time given, or until check returns an error.
func Throughout(t *testing.T, d time.Duration, check func() error) error {
	t.Helper()
	deadline := time.NewTimer(d)
	defer deadline.Stop()
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for {
		if err := check(); err != nil {
			return err
		}
		select {
		case <-deadline.C:
			return nil
		case <-tick.C:
		}
	}
}

// Within requires that one of three attempts takes less than limit, as the machine may be
// busy. It returns the duration of the last one.
func Within(t *testing.T, limit time.Duration, attempt func() time.Duration) time.Duration {
	t.Helper()
	took := attempt()
	for again := 0; again < 2 && took >= limit; again++ {
		t.Logf("took %v, the limit is %v", took, limit)
		took = attempt()
	}
	require.Less(t, took, limit)
	return took
}

// Secs is a number of seconds as a duration.
func Secs(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }

// Pause waits, for rules about silence and age.
func Pause(t *testing.T, d time.Duration) {
	t.Helper()
	select {
	case <-time.After(d):
	case <-t.Context().Done():
	}
}

// MustBecome polls until wrong returns nothing. Unlike [Eventually] it reports a violation: a test that fails
// here is not run again.
func MustBecome(t *testing.T, promise string, wrong func() string) {
	t.Helper()
	const limit = time.Minute
	for end := time.Now().Add(limit); ; Pause(t, 50*time.Millisecond) {
		evidence := wrong()
		if evidence == "" {
			return
		}
		if time.Now().After(end) {
			t.Fatalf("not true after %v: %s: %s", limit, promise, evidence)
		}
	}
}
