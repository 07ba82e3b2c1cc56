package cluster_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"

	"rollcall/api"
	"rollcall/server"
)

// registerPersistent registers an instance of the service a that passes its health checks, and returns its address.
func registerPersistent(t *testing.T, sh clitest.Shell) string {
	t.Helper()
	s := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(s.Close)
	sh.OK("instance", "register", "a", s.Listener.Addr().String(), "--ephemeral=false")
	return s.Listener.Addr().String()
}

func TestSnapshot_SaveInspectRestore(t *testing.T) {
	t.Parallel()
	operator := func() clitest.Shell { // users would be among the changes
		return clitest.New(t).With("ROLLCALL_DATA_DIR", clitest.StartWithoutUsers(t).DataDir)
	}
	from, to := operator(), operator()
	first, second := registerPersistent(t, from), registerPersistent(t, from)
	path := filepath.Join(t.TempDir(), "saved")
	out := from.OK("snapshot", "save", path)
	require.Contains(t, out, "checksum verified")
	require.Contains(t, out, "1 services, 2 instances, 0 settings")

	require.ErrorContains(t, from.Run("snapshot", "save", path).Err, "exists: choose another name, or replace it with --force")
	from.OK("snapshot", "save", path, "--force")

	inspected := clitest.New(t).OK("snapshot", "inspect", path, "-o", "json")
	var file struct {
		File string `json:"file"`
		api.Backup
		DryRun bool             `json:"dryRun"`
		Change api.BackupChange `json:"change"`
	}
	require.NoError(t, json.Unmarshal([]byte(inspected), &file))
	require.Equal(t, path, file.File)
	require.Equal(t, 2, file.Instances)
	require.Equal(t, map[string]int{"public": 1}, file.Namespaces)
	info, err := os.Stat(path)
	require.NoError(t, err)
	require.Equal(t, info.Size(), file.Bytes)

	out = to.OK("snapshot", "restore", path, "--dry-run", "-o", "json")
	require.NoError(t, json.Unmarshal([]byte(out), &file))
	require.True(t, file.DryRun)
	require.Equal(t, api.BackupChange{Added: 2}, file.Change)
	require.NotContains(t, to.Expect("instance list a", 1, "there is no service a"), first)

	out = to.OK("snapshot", "restore", path, "--yes")
	require.Contains(t, out, "2 added, 0 removed, 0 altered, 0 unchanged")
	listed := to.OK("instance", "list", "a")
	require.Contains(t, listed, first)
	require.Contains(t, listed, second)
	left, err := os.ReadDir(filepath.Dir(path))
	require.NoError(t, err)
	require.Len(t, left, 1, "no temporary file remains")
}

func TestSnapshot_FilesThatAreNone(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	whole := filepath.Join(t.TempDir(), "whole")
	sh.OK("snapshot", "save", whole)
	content, err := os.ReadFile(whole)
	require.NoError(t, err)
	for name, c := range map[string]struct {
		content string
		says    string
	}{
		"empty":   {"", "cut short"},
		"cut":     {string(content[:len(content)-1]), "cut short"},
		"other":   {strings.Repeat("text ", 100), "no snapshot of Rollcall"},
		"altered": {string(content[:len(content)-1]) + string(content[len(content)-1]^1), "checksum"},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "file")
			require.NoError(t, os.WriteFile(path, []byte(c.content), 0o600))
			for _, args := range [][]string{{"inspect", path}, {"restore", path}} {
				err := sh.For(t).Run(append([]string{"snapshot"}, args...)...).Err
				require.ErrorContains(t, err, c.says)
				require.ErrorContains(t, err, path)
			}
		})
	}
	require.ErrorIs(t, sh.Run("snapshot", "inspect", filepath.Join(t.TempDir(), "missing")).Err, os.ErrNotExist)
	require.ErrorContains(t, sh.Run("snapshot", "inspect", whole, "-o", "xml").Err, `output is "xml"`)
}

func TestSnapshot_ThroughPipes(t *testing.T) {
	t.Parallel()
	from, source := clitest.Start(t)
	to, _ := clitest.Start(t)
	instance := registerPersistent(t, from)
	saved := from.Run("snapshot", "save", "-")
	require.NoError(t, saved.Err)
	require.Contains(t, saved.Notes, "1 instances")

	to.Input(saved.Out).OK("snapshot", "restore", "-", "--yes")
	require.Contains(t, to.With("ROLLCALL_TOKEN", source.Token).OK("instance", "list", "a"), instance)

	require.ErrorContains(t, from.Run("snapshot", "save", t.TempDir(), "--force").Err, "is no regular file")
}

// A context or a variable can select another cluster than the user has in mind.
func TestSnapshotRestore_ShowsItsTarget(t *testing.T) {
	t.Parallel()
	sh, n := clitest.Start(t)
	file := filepath.Join(t.TempDir(), "backup")
	require.NotContains(t, sh.Expect("snapshot save "+file, 0, "checksum verified"), "\nnamespaces", "it has no services")
	sh.Expect("snapshot restore "+file+" --dry-run", 0, "the cluster of "+n.HTTPAddr())
}

func TestSnapshot_SaveAfterALoss_WarnsAndKeepsTheBackup(t *testing.T) {
	t.Parallel()
	node := clitest.StartWithoutUsers(t, func(c *server.Config) { c.AwaitRestore = true })
	sh, path := clitest.New(t).With("ROLLCALL_DATA_DIR", node.DataDir), filepath.Join(t.TempDir(), "backup")
	sh.Expect("snapshot save "+path, 0, "warning: this node has lost its data")
	require.NoError(t, os.WriteFile(path, []byte("previous"), 0o600))
	sh.Expect("snapshot save --force "+path, 1, "may be a backup of the lost data")
	kept, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, "previous", string(kept))
}
