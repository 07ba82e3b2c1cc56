package rerun

import (
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestScript_RepeatsOnlyDeadlines(t *testing.T) {
	if os.Getenv("GOTESTSUM") == "" {
		t.Skip("SKIP: make test-cluster runs this test")
	}
	for name, want := range map[string]struct {
		passes bool
		output string
	}{
		"TestLateOnce":         {true, "FLAKY TestLateOnce/a_(b|c).md\n"},
		"TestWrongOnce":        {false, "FAIL: internal/rerun/testdata/cases TestWrongOnce"},
		"TestLateAndWrongOnce": {false, "FAIL: internal/rerun/testdata/cases TestLateAndWrongOnce"},
		"TestLateTwice":        {false, "TestLateTwice has not passed its second run"},
		"TestLateThenSkipped":  {false, "TestLateThenSkipped has not passed its second run"},
		"TestFourLate":         {false, "more than three"},
	} {
		t.Run(name, func(t *testing.T) {
			state := t.TempDir()
			cmd := exec.CommandContext(t.Context(), "../../../scripts/test-twice.sh", "cases", "^"+name+"$",
				"./internal/rerun/testdata/cases")
			cmd.Env = append(os.Environ(), "CASES_STATE="+state, "TEST_TIMES="+state)
			out, err := cmd.CombinedOutput()
			require.Equal(t, want.passes, err == nil, "%s", out)
			require.Contains(t, string(out), want.output)
		})
	}
}
