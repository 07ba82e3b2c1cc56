//go:build unix

package access

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
	"rollcall/integration/internal/external"
)

// TestRuntimes_WrongPassword requires the messages that docs/reference/permissions.md lists for a wrong password.
func TestRuntimes_WrongPassword(t *testing.T) {
	OnlyAtFullSize(t)
	Alone(t)
	for _, c := range []struct{ client, version, message string }{
		{"java", "1.4.7", "user not found!"},
		{"java", "2.5.1", "user not found!"},
		{"go-v1", "1.0.8", "user not found!"},
		{"go-v2", "2.3.2", "user not found!"},
		{"python", "0.1.17", "[get-access-token] exception HTTP Error 403: Forbidden"},
		{"python", "3.2.0", "login failed, error: HTTP error: 403 - Forbidden"},
		{"node", "2.6.3", "user not found!"},
		{"rust", "0.8.3", "user not found!"},
	} {
		t.Run(c.client+"-"+c.version, func(t *testing.T) {
			folder, err := filepath.Abs(filepath.Join("clients", c.client))
			require.NoError(t, err)
			work := t.TempDir()
			env := external.InstallClientIn(t, work, folder, c.version)
			n := StartNode(t)
			n.AddUser(t, "runtime", "writer")
			ctx, cancel := context.WithTimeout(t.Context(), external.RuntimeTime)
			defer cancel()
			out, err := external.Command(ctx, filepath.Join(folder, "run"),
				append(env, "SERVERS="+n.Addr(), "SERVICE=refused", "MODE=one", "LOGIN_USER=runtime", "LOGIN_PASSWORD=outdated")).CombinedOutput()
			require.Error(t, err)
			logged := string(out) + logFiles(t, work)
			require.Contains(t, logged, c.message)
		})
	}
}

// logFiles returns the content of all log files below a folder.
func logFiles(t *testing.T, dir string) string {
	t.Helper()
	var all strings.Builder
	files := os.DirFS(dir)
	require.NoError(t, fs.WalkDir(files, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() || !strings.Contains(entry.Name(), ".log") {
			return err
		}
		content, err := fs.ReadFile(files, path)
		all.Write(content)
		return err
	}))
	return all.String()
}
