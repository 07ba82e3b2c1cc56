package integration

import (
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// LastRelease is the commit of release 0.7.0. Upgrade tests start from it, and its manual must still be valid.
const LastRelease = "ac904b98"

// PreviousBuild returns the path of the server of [LastRelease].
func PreviousBuild(tb testing.TB) (path string) {
	tb.Helper()
	_, path = BuildRevision(tb, LastRelease)
	return path
}

// BuildRevision returns the source tree of a revision, and the server built from it. The server is built once, and
// kept in bin/releases. It skips the test in a copy of the source without the history.
func BuildRevision(tb testing.TB, revision string) (source, path string) {
	tb.Helper()
	skipBuildIfShort(tb)
	defer machine.takeIfSerial(tb)()
	module, err := ModuleDir()
	require.NoError(tb, err)
	git := func(args ...string) (string, error) {
		cmd := exec.CommandContext(context.Background(), "git", args...)
		cmd.Dir = module
		out, err := cmd.CombinedOutput()
		return strings.TrimSpace(string(out)), err
	}
	commit, err := git("rev-parse", "--verify", revision+"^{commit}")
	if err != nil {
		if shallow, _ := git("rev-parse", "--is-shallow-repository"); shallow != "false" {
			tb.Skipf("SKIP: NO PREVIOUS BUILD: %s needs a clone with the whole history (git fetch --unshallow): %s", revision, commit)
		}
		tb.Fatalf("git rev-parse %s: %v: %s", revision, err, commit)
	}
	source, archive := tb.TempDir(), filepath.Join(tb.TempDir(), "source.tar")
	out, err := git("archive", "--output", archive, commit)
	require.NoError(tb, err, out)
	require.NoError(tb, RunCommand("tar", "-xf", archive, "-C", source))

	path = filepath.Join(module, "bin", "releases", commit, "rollcall")
	require.NoError(tb, os.MkdirAll(filepath.Dir(path), 0o750))
	lock, err := os.Open(filepath.Dir(path)) // other tests and test binaries may need the same build
	require.NoError(tb, err)
	defer func() { _ = lock.Close() }()
	require.NoError(tb, syscall.Flock(int(lock.Fd()), syscall.LOCK_EX))
	if _, err := os.Stat(path); err != nil {
		compile(tb, source, path+".partial", "-ldflags=-s -w")
		require.NoError(tb, os.Rename(path+".partial", path))
	}
	return source, path
}

// SkewEnv is how many seconds the clock of a SkewedBuild is ahead.
const SkewEnv = "SKEWED_CLOCK_SECONDS"

// skewed is added to package time. It must not use packages that use that.
const skewed = `package time

import "syscall"

var skew = readSkew()

func readSkew() (seconds int64) {
	text, _ := syscall.Getenv("` + SkewEnv + `")
	sign := int64(1)
	for n, c := range []byte(text) {
		switch {
		case n == 0 && c == '-':
			sign = -1
		case '0' <= c && c <= '9':
			seconds = 10*seconds + int64(c-'0')
		}
	}
	return sign * seconds
}
`

// SkewedBuild builds the server with a wall clock that the environment sets off. There
// is no other way: Go reads the clock without the C library, so that preloading another
// one does nothing, and a time namespace does not shift the wall clock.
func SkewedBuild(tb testing.TB) (path string) {
	tb.Helper()
	const reads = "sec, nsec, mono := runtimeNow()\n"
	root, err := exec.CommandContext(context.Background(), "go", "env", "GOROOT").Output()
	require.NoError(tb, err)
	folder := filepath.Join(strings.TrimSpace(string(root)), "src", "time")
	original := filepath.Join(folder, "time.go")
	text, err := os.ReadFile(original)
	require.NoError(tb, err)
	require.Equal(tb, 1, strings.Count(string(text), "func Now() Time {\n\t"+reads), "%s reads the clock in another way: adapt SkewedBuild", original)
	return Overlaid(tb, map[string]string{
		original: strings.Replace(string(text), reads, reads+"\tsec += skew\n", 1), filepath.Join(folder, "skew.go"): skewed,
	})
}

// nextUpdate wraps the function of package raftstore that encodes the change of a record.
const nextUpdate = `
func updateOperation(u consistency.Update) *Operation {
	op := presentUpdateOperation(u)
	if len(u.Name) >= 5 && u.Name[:5] == "trial" {
		op.Format = newestFormat
	}
	return op
}
`

// NextBuild builds the server as a later version whose log format is one higher: it needs
// the new format to store a record whose name begins with "trial".
func NextBuild(tb testing.TB) (path string) {
	tb.Helper()
	module, err := ModuleDir()
	require.NoError(tb, err)
	original := filepath.Join(module, "raftstore", "command.go")
	b, err := os.ReadFile(original)
	require.NoError(tb, err)
	text := string(b)
	for before, after := range map[string]string{
		"\nconst newestFormat = ": "\nconst newestFormat = 1 + ",
		"\nfunc updateOperation(": "\nfunc presentUpdateOperation(",
	} {
		require.Equal(tb, 1, strings.Count(text, before), "%s does not contain %q once", original, before)
		text = strings.Replace(text, before, after, 1)
	}
	return Overlaid(tb, map[string]string{original: text + nextUpdate})
}

// Overlaid builds the server with other content of some source files.
func Overlaid(tb testing.TB, files map[string]string) (path string) {
	tb.Helper()
	skipBuildIfShort(tb)
	defer machine.takeIfSerial(tb)()
	dir := tb.TempDir()
	replace := make(map[string]string)
	for name, content := range files {
		replace[name] = filepath.Join(dir, filepath.Base(name))
		require.NoError(tb, os.WriteFile(replace[name], []byte(content), 0o600))
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	require.NoError(tb, err)
	list := filepath.Join(dir, "overlay.json")
	require.NoError(tb, os.WriteFile(list, overlay, 0o600))
	module, err := ModuleDir()
	require.NoError(tb, err)
	path = filepath.Join(dir, "rollcall")
	compile(tb, module, path, "-ldflags=-s -w", "-overlay", list)
	return path
}

// compile builds a server. With -trimpath the build cache serves every package that another directory has compiled.
func compile(tb testing.TB, source, path string, flags ...string) {
	tb.Helper()
	cmd := exec.CommandContext(context.Background(), "go", append(append([]string{"build", "-trimpath", "-o", path}, flags...), "./cmd/rollcall")...)
	cmd.Dir = source
	cmd.Env = append(CleanEnv(), "CGO_ENABLED=0")
	out, err := cmd.CombinedOutput()
	require.NoError(tb, err, "%s", out)
}

func skipBuildIfShort(tb testing.TB) {
	tb.Helper()
	if testing.Short() {
		tb.Skip("builds another server")
	}
}
