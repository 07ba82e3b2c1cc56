package integration

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/testing/program"
	"rollcall/internal/testing/simulation"
)

// Simulate runs a parallel test by the rules of [simulation.Run]. Its nodes and commands are the program itself,
// called in the process of the test, so the test binary must import rollcall/cmd/rollcall/inprocess. A paused
// node is only frozen: see [simulation.Network.Freeze]. With ROLLCALL_TEST_PROCESSES=1, the test uses real processes.
func Simulate(t *testing.T, test func(*testing.T)) {
	t.Helper()
	if os.Getenv("ROLLCALL_TEST_PROCESSES") == "1" {
		t.Parallel()
		test(t)
		return
	}
	skipIfChecked(t)
	require.NotNil(t, program.Run, "import rollcall/cmd/rollcall/inprocess")
	simulation.RunAtLowPriority(t, test, func() { reserveCPU(t) })
}
