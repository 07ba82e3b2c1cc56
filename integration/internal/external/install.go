package external

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gofrs/flock"
	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

const (
	installTime  = 10 * time.Minute
	notInstalled = 77 // exit status: a requirement cannot be downloaded here
	// quickJVM saves the CPU time of the optimizing compiler, which a short run does not gain back.
	quickJVM = "JDK_JAVA_OPTIONS=-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"
)

var errUnavailable = errors.New("it cannot be installed here")

// InstallClient gives a test its own copy of a client, or skips the test if that cannot be installed here. It returns
// the environment to run it with. source is a directory below clients, and options are variables for its installation.
func InstallClient(t *testing.T, source, version string, options ...string) (env []string) {
	t.Helper()
	return InstallClientIn(t, t.TempDir(), source, version, options...)
}

// InstallClientIn is [InstallClient] with a given directory for the copy.
func InstallClientIn(t *testing.T, work, source, version string, options ...string) (env []string) {
	t.Helper()
	err := Install(t, source, version, options...)
	if errors.Is(err, errUnavailable) {
		t.Skipf("SKIP: %v", err)
	}
	require.NoError(t, err)
	installed := InstallDir(t, source, version, options...)
	out, err := exec.CommandContext(t.Context(), "cp", "-a", installed+"/.", work).CombinedOutput()
	require.NoError(t, err, "%s", out)
	return append(os.Environ(), "VERSION="+version, "WORK="+work, quickJVM)
}

// InstallDir returns the directory of the user's cache in which [Install] keeps a version of a client. Nothing else may
// write to it.
func InstallDir(t *testing.T, source, version string, options ...string) string {
	t.Helper()
	cache, err := os.UserCacheDir()
	require.NoError(t, err)
	_, client, _ := strings.CutLast(source, "clients/")
	name := strings.Join(slices.Concat(strings.Split(client, "/"), []string{version}, options), "-")
	return filepath.Join(cache, "rollcall", "sdks", name)
}

// Install installs a version of a client, unless the sources of all clients are unchanged since the last time.
func Install(t *testing.T, source, version string, options ...string) error {
	t.Helper()
	work := InstallDir(t, source, version, options...)
	cache := filepath.Dir(work)
	require.NoError(t, os.MkdirAll(cache, 0o750))
	lock := flock.New(work + ".lock")
	require.NoError(t, lock.Lock())
	defer func() { _ = lock.Close() }()
	stamp := work + ".sources"
	sources := sumOfClients(t)
	// Go programs depend on other directories too, so they are left to Go's build cache.
	goFiles, _ := filepath.Glob(filepath.Join(source, "*.go"))
	if installed, _ := os.ReadFile(stamp); bytes.Equal(installed, sources) && goFiles == nil {
		return nil
	}
	require.NoError(t, errors.Join(os.RemoveAll(stamp), os.RemoveAll(work), os.Mkdir(work, 0o750)))
	env := append(os.Environ(), "VERSION="+version, "WORK="+work, "CARGO_TARGET_DIR="+filepath.Join(cache, "cargo"))
	if err := runInstall(t.Context(), source, append(env, options...)); err != nil {
		return err
	}
	return os.WriteFile(stamp, sources, 0o600)
}

func runInstall(ctx context.Context, source string, env []string) error {
	ctx, cancel := context.WithTimeout(ctx, installTime)
	defer cancel()
	out, err := Command(ctx, filepath.Join(source, "install"), env).CombinedOutput()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == notInstalled {
		err = errUnavailable
	}
	if err != nil {
		return fmt.Errorf("install %s: %w: %s", filepath.Base(source), err, bytes.TrimSpace(out))
	}
	return nil
}

// sumOfClients returns a checksum of the files of all clients, because some use those of another.
func sumOfClients(t *testing.T) []byte {
	t.Helper()
	module, err := integration.ModuleDir()
	require.NoError(t, err)
	sum := sha256.New()
	files := os.DirFS(filepath.Join(module, "integration", "clients"))
	require.NoError(t, fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := fs.ReadFile(files, name)
		sum.Write(content)
		return err
	}))
	return sum.Sum(nil)
}
