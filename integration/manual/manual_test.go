package manual

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/integration/internal/external"
)

// patience is the time for one step, on a busy machine as well.
const patience = 90 * time.Second

func TestManual(t *testing.T) {
	t.Parallel()
	binary := binaryUnderTest(t)
	root, err := filepath.Abs("../..")
	require.NoError(t, err)
	all := pages(t, root)
	all["pipelines.md"] = "testdata/pipelines.md"
	for name, path := range all {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sh := startPage(t, binary, root, name)
			for _, s := range readSteps(t, path) {
				sh.do(t, s)
			}
		})
	}
}

// binaryUnderTest returns the program that pages call as rollcall. It skips the test with -short.
func binaryUnderTest(t *testing.T) string {
	t.Helper()
	if testing.Short() {
		t.Skip("starts real processes")
	}
	binary := os.Getenv("ROLLCALL_BINARY")
	require.FileExists(t, binary, "ROLLCALL_BINARY, which make test-manual sets")
	return binary
}

// pages returns the paths of the pages in a source tree, by name.
func pages(t *testing.T, root string) map[string]string {
	t.Helper()
	docs, err := filepath.Glob(root + "/docs/*.md")
	require.NoError(t, err)
	parts, err := filepath.Glob(root + "/docs/*/*.md")
	require.NoError(t, err)
	require.NotEmpty(t, docs)
	readmes, err := filepath.Glob(root + "/README*.md")
	require.NoError(t, err)
	out := make(map[string]string)
	for _, path := range slices.Concat(readmes, docs, parts) {
		name := filepath.Base(path)
		switch dir := filepath.Dir(path); {
		case dir == root:
		case strings.HasSuffix(name, ".zh.md"): // package docs requires the commands of the English page
			continue
		case filepath.Base(dir) == "protocol": // notes without shell blocks
			continue
		case name == "README.md":
			name = "index.md"
		case filepath.Base(dir) == "reference" && slices.Contains(parts, root+"/docs/operate/"+name):
			name = "reference-" + name
		}
		require.NotContains(t, out, name, "two pages have this name")
		out[name] = path
	}
	return out
}

func TestPages_ReadsFlatAndGroupedManuals(t *testing.T) {
	t.Parallel()
	root, want := t.TempDir(), make(map[string]string)
	for path, name := range map[string]string{
		"README.md": "README.md", "README.zh.md": "README.zh.md", "docs/README.md": "index.md", "docs/flat.md": "flat.md",
		"docs/start/install.md": "install.md", "docs/start/install.zh.md": "", "docs/protocol/README.md": "",
		"docs/operate/cluster.md": "cluster.md", "docs/reference/cluster.md": "reference-cluster.md",
	} {
		path = filepath.Join(root, path)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
		require.NoError(t, os.WriteFile(path, nil, 0o600))
		if name != "" {
			want[name] = path
		}
	}
	require.Equal(t, want, pages(t, root))
}

func readSteps(t *testing.T, path string) []step {
	t.Helper()
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	steps, err := parse(t.Context(), string(text))
	require.NoError(t, err)
	return steps
}

// startPage starts a shell with the functions that the source tree has for a page.
func startPage(t *testing.T, binary, root, name string) *shell {
	t.Helper()
	if name == "tutorial.md" {
		buildTutorial(t, root)
	}
	sh := startShell(t, binary, root)
	own := filepath.Join(root, "integration", "manual", "testdata", strings.TrimSuffix(name, "md")+"sh")
	sh.do(t, step{command: fmt.Sprintf(`ip link set lo up && hostname n1 &&
		. "$REPOSITORY/integration/manual/testdata/prelude.sh" && if [ -e %q ]; then . %[1]q; fi`, own)})
	if name == "mcp.md" { // installs outside the page, which has no network
		work := t.TempDir()
		external.InstallClientIn(t, work, filepath.Join(root, "integration", "clients", "mcp-wrapper"), "1.1.0")
		sh.do(t, step{command: fmt.Sprintf(". %q/venv/bin/activate", work)})
	}
	return sh
}

// buildTutorial runs the tutorial's Maven command outside the page, which has no network.
func buildTutorial(t *testing.T, root string) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "mvn", "-q", "-f", root+"/examples/spring", "package").CombinedOutput()
	require.NoError(t, err, "%s", out)
}

// shell is the bash of one page.
type shell struct {
	in       io.Writer
	statusCh chan string // the exit status of each command; closed when bash ends
	outputs  string      // folder with the output of each command
	count    int
}

func startShell(t *testing.T, binary, root string) *shell {
	t.Helper()
	sh := &shell{statusCh: make(chan string, 1), outputs: t.TempDir()}
	require.NoError(t, os.Symlink(binary, filepath.Join(sh.outputs, "rollcall")))
	self, err := os.Executable()
	require.NoError(t, err)
	require.NoError(t, os.Symlink(self, filepath.Join(sh.outputs, applicationName)))
	// With the first process of the namespace, all others end.
	cmd := exec.CommandContext(t.Context(), "unshare", "--map-root-user", "--net", "--uts", "--pid", "--mount-proc", "--kill-child", "bash", "-o", "pipefail")
	cmd.Dir, cmd.Stderr = t.TempDir(), t.Output()
	cmd.Env = []string{"PATH=" + sh.outputs + ":" + os.Getenv("PATH") + ":/usr/sbin", "HOME=" + cmd.Dir, "REPOSITORY=" + root, "LANG=C.UTF-8", "TZ=UTC"}
	in, err := cmd.StdinPipe()
	require.NoError(t, err)
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	sh.in = in
	go func() {
		defer close(sh.statusCh)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			sh.statusCh <- lines.Text()
		}
	}()
	t.Cleanup(func() { _ = cmd.Wait() }) // the end of the test has killed it
	return sh
}

// do runs a step, and ends the test unless it does what the page says.
func (sh *shell) do(t *testing.T, s step) {
	t.Helper()
	deadline := time.After(patience)
	status, path := sh.run(t, s, deadline)
	for {
		got, err := os.ReadFile(path)
		require.NoError(t, err)
		report := fmt.Sprintf("line %d: %s\nexit status %s, output:\n%s", s.line, s.command, status, got)
		if status == strconv.Itoa(s.status) && s.accepts(string(got)) {
			t.Log(report)
			return
		}
		report += fmt.Sprintf("\nthe page has status %d and:\n%s", s.status, strings.Join(s.output, "\n"))
		require.NotEmpty(t, s.mode, report)
		select {
		case <-time.After(100 * time.Millisecond):
		case <-deadline:
			require.FailNow(t, report)
		}
		if s.mode == "eventually" {
			status, path = sh.run(t, s, time.After(patience))
		}
	}
}

// run runs a command once, and returns its exit status and the file with its output.
func (sh *shell) run(t *testing.T, s step, deadline <-chan time.Time) (status, path string) {
	t.Helper()
	sh.count++
	path = filepath.Join(sh.outputs, strconv.Itoa(sh.count))
	require.NoError(t, os.WriteFile(path, nil, 0o600))
	end := ";"
	if s.mode == "background" {
		end = "&"
	}
	// eval keeps a syntax error from ending the shell.
	_, err := fmt.Fprintf(sh.in, "eval '%s' >>%q 2>&1 </dev/null %s echo $?\n", strings.ReplaceAll(s.command, "'", `'\''`), path, end)
	require.NoError(t, err)
	select {
	case status = <-sh.statusCh:
	case <-deadline:
	}
	got, _ := os.ReadFile(path)
	require.NotEmpty(t, status, "line %d: %s\nhas not ended, or has ended the shell; output:\n%s", s.line, s.command, got)
	return status, path
}
