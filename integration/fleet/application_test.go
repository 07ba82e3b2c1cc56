package fleet

import (
	"bufio"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// command returns a script of the SDK's client, and the directory of its installation.
func (s sdk) command(t *testing.T, script string) (cmd *exec.Cmd, work string) {
	t.Helper()
	cache, err := os.UserCacheDir()
	require.NoError(t, err)
	path, err := filepath.Abs(filepath.Join("../clients", s.client, script))
	require.NoError(t, err)
	work = filepath.Join(cache, "rollcall", "clients", s.name())
	cmd = exec.CommandContext(t.Context(), path)
	cmd.Env = append(os.Environ(), "VERSION="+s.version, "WORK="+work)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	return cmd, work
}

// install installs the SDK unless the files of its client are unchanged. Go programs depend on other directories
// too, so they are left to Go's build cache.
func (s sdk) install(t *testing.T) {
	t.Helper()
	cmd, work := s.command(t, "install")
	files, err := filepath.Glob(filepath.Join("../clients", s.client, "*"))
	require.NoError(t, err)
	hash := sha256.New()
	for _, file := range files {
		content, _ := os.ReadFile(file) // a directory counts as empty
		hash.Write(content)
	}
	stamp, isGo := filepath.Join(work, "installed"), func(file string) bool { return filepath.Ext(file) == ".go" }
	if old, _ := os.ReadFile(stamp); slices.Equal(old, hash.Sum(nil)) && !slices.ContainsFunc(files, isGo) {
		return
	}
	require.NoError(t, os.MkdirAll(work, 0o750))
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "install %s: %s", s.name(), out)
	require.NoError(t, os.WriteFile(stamp, hash.Sum(nil), 0o600))
}

// application is a process with an SDK; see ../clients/README.md.
type application struct {
	sdk
	port   int
	input  io.Writer
	claims []claim
	outage period

	mu    sync.Mutex
	lines []line // the last one has the key "exited" if the process has ended
}

// start runs an application until the test ends. Its output and the SDK's logs are in home.
func (s sdk) start(t *testing.T, home string, port int, env ...string) *application {
	t.Helper()
	require.NoError(t, os.MkdirAll(home, 0o750))
	create := func(name string) *os.File {
		file, err := os.Create(filepath.Join(home, name))
		require.NoError(t, err)
		t.Cleanup(func() { _ = file.Close() })
		return file
	}
	cmd, _ := s.command(t, "application")
	cmd.Env = slices.Concat(cmd.Env, env, []string{"HOME=" + home, fmt.Sprint("PORT=", port)})
	cmd.Dir, cmd.Stderr = home, create("stderr.log")
	input, err := cmd.StdinPipe()
	require.NoError(t, err)
	output, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	a, log := &application{sdk: s, port: port, input: input}, create("output.log")
	var reader sync.WaitGroup
	reader.Go(func() {
		for lines := bufio.NewScanner(output); lines.Scan(); {
			a.add(lines.Text(), log)
		}
		a.add(fmt.Sprint("exited ", cmd.Wait()), log)
	})
	t.Cleanup(reader.Wait)
	return a
}

func (a *application) add(text string, log io.Writer) {
	key, value, _ := strings.Cut(text, " ")
	a.mu.Lock()
	now := time.Now()
	a.lines = append(a.lines, line{now, key, value})
	a.mu.Unlock()
	_, _ = fmt.Fprintln(log, now.Format(clock), text)
}

func (a *application) printed() []line {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.lines
}

// last returns the last line with a key, and the number of such lines.
func (a *application) last(key string) (last line, count int) {
	for _, l := range a.printed() {
		if l.key == key {
			last, count = l, count+1
		}
	}
	return last, count
}
