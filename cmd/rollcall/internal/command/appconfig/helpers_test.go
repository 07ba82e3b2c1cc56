package appconfig_test

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/internal/admin"
	"rollcall/naming"
	"rollcall/server"
)

// exits runs a subcommand of appconfig and checks its exit code.
func exits(t *testing.T, sh clitest.Shell, code int, args ...string) clitest.Result {
	t.Helper()
	r := sh.For(t).Run(append([]string{"appconfig"}, args...)...)
	require.Equal(t, code, r.Code, "%v\n%s%s", r.Err, r.Out, r.Notes)
	return r
}

// startLine starts "appconfig LINE" with a content as its input.
func startLine(sh clitest.Shell, content, line string) *clitest.Process {
	return sh.Input(content).Start(strings.Fields("appconfig " + line)...)
}

// runLine is startLine that waits for the result.
func runLine(sh clitest.Shell, content, line string) clitest.Result {
	return startLine(sh, content, line).Wait()
}

// outputOf is runLine for a command that must succeed.
func outputOf(sh clitest.Shell, content, line string) string {
	return sh.Input(content).OK(strings.Fields("appconfig " + line)...)
}

// expect is [clitest.Shell.Expect] with an input that differs for each line.
func expect(sh clitest.Shell, line string, code int, want string) string {
	return sh.Input("content of "+line+"\n").Expect(line, code, want)
}

// requireSet publishes a content, and returns what the command has printed.
func requireSet(t *testing.T, sh clitest.Shell, content string, args ...string) string {
	t.Helper()
	r := exits(t, sh.Input(content), 0, append([]string{"set"}, args...)...)
	return r.Notes + r.Out
}

// startMock returns a shell whose commands call a handler.
func startMock(t *testing.T, handler http.Handler) clitest.Shell {
	t.Helper()
	mock := httptest.NewServer(handler)
	t.Cleanup(mock.Close)
	return clitest.New(t).With("ROLLCALL_SERVER", mock.URL)
}

// withoutServer returns a shell whose commands must call no server.
func withoutServer(t *testing.T) clitest.Shell {
	t.Helper()
	return startMock(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { t.Error("called", r.URL) }))
}

// configDir returns a directory with pairs of name and content.
func configDir(t *testing.T, pairs ...string) string {
	t.Helper()
	dir := t.TempDir()
	for pair := range slices.Chunk(pairs, 2) {
		name := filepath.Join(dir, pair[0])
		require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o700))
		require.NoError(t, os.WriteFile(name, []byte(pair[1]), 0o600))
	}
	return dir
}

func configNamed(name string) naming.ServiceKey {
	return naming.ServiceKey{Namespace: naming.DefaultNamespace, Group: naming.DefaultGroup, Name: name}
}

func checksum(content string) string { return admin.NacosConfig{Content: content}.Checksum() }

// startSource starts a node that an import may read without a login, and returns its shell and its address.
func startSource(t *testing.T) (clitest.Shell, string) {
	t.Helper()
	sh, node := clitest.Start(t, func(c *server.Config) { c.Anonymous = "read" })
	return sh, node.HTTPAddr()
}
