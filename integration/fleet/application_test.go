package fleet

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/integration/internal/external"
)

// sourceDir returns the directory with the sources of the SDK's programs.
func (s sdk) sourceDir() string { return filepath.Join("../clients", s.client) }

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
	path, err := filepath.Abs(filepath.Join(s.sourceDir(), "application"))
	require.NoError(t, err)
	work := external.InstallDir(t, s.sourceDir(), s.version)
	own := []string{"VERSION=" + s.version, "WORK=" + work, "HOME=" + home, fmt.Sprint("PORT=", port)}
	cmd := external.Command(t.Context(), path, slices.Concat(os.Environ(), env, own))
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
