//go:build linux

// Package release tests scripts/release-check.sh in a repository whose checks only record that they have run.
package release

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

const makefile = `.DEFAULT:
	@echo $@ >>"$$TRACE"
	@[ $@ != "$$FAILING" ]
	@[ $@ != "$$INTERRUPTED" ] || kill -TERM 0
	@[ -z "$$ROLLCALL_TEST_CHAOS" ]
	@[ $@ != "$$LACKING" ] || echo 'SKIP: rpm is missing'
	@echo '=== SKIP: soak TestSoak (0.00s)'
	@echo 'SKIP: make soak runs this test'
	@[ -n "$$ROLLCALL_TEST_NACOS" ] || echo '--- SKIP: TestOther'
`

type repository string

func newRepository(t *testing.T) repository {
	t.Helper()
	script, err := os.ReadFile("../../../scripts/release-check.sh")
	require.NoError(t, err)
	r := repository(t.TempDir())
	r.write(t, "scripts/release-check.sh", string(script))
	r.write(t, ".ci/run", "#!/bin/sh\necho ci >>\"$TRACE\"\n")
	r.write(t, "Makefile", makefile)
	r.git(t, "init")
	r.git(t, "add", ".")
	r.git(t, "commit", "-m", "first")
	return r
}

func (r repository) write(t *testing.T, name, content string) {
	t.Helper()
	path := filepath.Join(string(r), name)
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
	require.NoError(t, os.WriteFile(path, []byte(content), 0o700))
}

func (r repository) git(t *testing.T, args ...string) {
	t.Helper()
	settings := []string{"-C", string(r), "-c", "user.name=test", "-c", "user.email=test@localhost", "-c", "commit.gpgsign=false"}
	out, err := exec.CommandContext(t.Context(), "git", append(settings, args...)...).CombinedOutput()
	require.NoError(t, err, "%s", out)
}

// check runs the script, and returns its output, the checks that it has run, and its exit code.
func (r repository) check(t *testing.T, env ...string) (out string, ran []string, code int) {
	t.Helper()
	r.write(t, "trace", "")
	trace := filepath.Join(string(r), "trace")
	cmd := exec.CommandContext(t.Context(), "bash", filepath.Join(string(r), "scripts/release-check.sh"))
	cmd.Env = append([]string{"PATH=" + os.Getenv("PATH"), "TRACE=" + trace}, env...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // an interruption signals the whole group
	printed, err := cmd.CombinedOutput()
	require.NotNil(t, cmd.ProcessState, "%v", err)
	traced, err := os.ReadFile(trace)
	require.NoError(t, err)
	return string(printed), strings.Fields(string(traced)), cmd.ProcessState.ExitCode()
}

func TestReleaseCheck_ContinuesAfterAnInterruption_AndShowsSkippedChecks(t *testing.T) {
	r := newRepository(t)
	r.write(t, ".ci/run", "#!/bin/sh\nexit 1\n") // not committed
	out, ran, code := r.check(t, "INTERRUPTED=test-deploy", "LACKING=test-dist", "ROLLCALL_TEST_CHAOS=1s")
	require.Equal(t, 130, code, out)
	require.Equal(t, []string{"ci", "test-dist", "test-deploy"}, ran)
	require.Contains(t, out, "| ci | passed |")
	require.Contains(t, out, "| test-dist | partly skipped |")
	require.Contains(t, out, "- test-dist: SKIP: rpm is missing")
	require.Contains(t, out, "| test-deploy | not run |")

	out, ran, code = r.check(t)
	require.Equal(t, 2, code, out)
	require.Equal(t, "test-deploy", ran[0])
	require.Contains(t, out, "| nacos-link | skipped |")

	out, ran, _ = r.check(t, "ROLLCALL_TEST_NACOS=127.0.0.1:1")
	require.Equal(t, "test-nacos", ran[0])
	require.Contains(t, out, "| nacos-link | passed |")
}

func TestReleaseCheck_RepeatsAFailedCheckOnlyOnAnotherCommit(t *testing.T) {
	r := newRepository(t)
	_, all, _ := r.check(t, "FAILING=fuzz")
	require.Contains(t, all, "soak", "a failure stops no other check")
	out, ran, code := r.check(t)
	require.Equal(t, 1, code)
	require.NotContains(t, ran, "fuzz")
	require.Contains(t, out, "| fuzz | failed |")

	r.git(t, "commit", "--allow-empty", "-m", "second")
	out, ran, code = r.check(t, "ROLLCALL_TEST_NACOS=127.0.0.1:1")
	require.Zero(t, code, out)
	require.Equal(t, all, ran)
}
