package server

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/problem"
)

func textOfFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(text)
}

func TestAuditFile_FollowsItsPath(t *testing.T) {
	t.Parallel()
	var log strings.Builder
	path := filepath.Join(t.TempDir(), "audit.log")
	n := &Node{cfg: Config{AuditLog: path}, log: problem.NewReporter(slog.New(slog.NewTextHandler(&log, nil)))}
	w, err := n.openAudit()
	require.NoError(t, err)
	write := func(text string) {
		_, err := w.Write([]byte(text))
		require.NoError(t, err)
	}
	write("a")
	require.NoError(t, os.Rename(path, path+".1"))
	write("b")
	require.NoError(t, os.Rename(path, path+".2"))
	require.NoError(t, os.Mkdir(path, 0o700))
	write("c")
	write("d")
	require.True(t, problem.AuditUnopened.Present(n.log))
	n.Reload()
	require.Contains(t, log.String(), `reload failed; the previous file stays in use" file="audit log"`)
	require.NoError(t, os.Remove(path))
	n.Reload()
	require.FileExists(t, path)
	write("e")
	require.Equal(t, []string{"a", "bcd", "e"}, []string{textOfFile(t, path+".1"), textOfFile(t, path+".2"), textOfFile(t, path)})

	require.NoError(t, n.parts[0].close())
	require.NoError(t, os.Remove(path))
	n.Reload()
	require.NoFileExists(t, path)
	require.Equal(t, 1, strings.Count(log.String(), "reload failed"), "a closed file is no failure")
}
