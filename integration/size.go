package integration

import (
	"cmp"
	"os"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// FullSize reports whether tests run at the size that the manual promises, as they do in make test-full-size.
func FullSize() bool { return os.Getenv("ROLLCALL_LONG") != "" }

//nolint:gochecknoglobals // it belongs to the process
var longTests sync.Map // the names of those that have called Long

// Long skips a test with -short, which moves it from make check to the release check.
func Long(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("takes long")
	}
	longTests.Store(t.Name(), true)
}

// skipIfChecked skips a simulation that make check runs, if the release check asks for that.
func skipIfChecked(t *testing.T) {
	t.Helper()
	if os.Getenv("ROLLCALL_TEST_SKIP_CHECKED") != "" && !hasTest(&longTests, t.Name()) {
		t.Skip("make check runs this test")
	}
}

// OnlyAtFullSize skips a test that takes too many minutes for the release check.
func OnlyAtFullSize(t *testing.T) {
	t.Helper()
	if !FullSize() {
		t.Skip("make test-full-size runs this test")
	}
}

// AloneAtFullSize makes a test parallel, except at full size, where its load or its bounds need the whole machine.
func AloneAtFullSize(t *testing.T) {
	t.Helper()
	if FullSize() {
		Alone(t)
		return
	}
	t.Parallel()
}

// TestSeed returns ROLLCALL_TEST_SEED or a new seed, and logs it.
func TestSeed(t *testing.T) uint64 {
	t.Helper()
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("ROLLCALL_TEST_SEED"), strconv.FormatInt(time.Now().UnixNano(), 10)), 10, 64)
	require.NoError(t, err)
	t.Logf("seed %d: repeat with ROLLCALL_TEST_SEED=%d", seed, seed)
	return seed
}

// FleetSize is how many clients of each kind the large stories have; ten subscribers
// less. ROLLCALL_TEST_FLEET sets it.
func FleetSize() int {
	if n, err := strconv.Atoi(os.Getenv("ROLLCALL_TEST_FLEET")); err == nil {
		return n
	}
	if FullSize() {
		return 300
	}
	return 90
}
