package command

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
)

func TestSnapshot_SaveInspectRestore(t *testing.T) {
	from, to := startServer(t), startServer(t)
	for _, ip := range []string{"10.0.0.1", "10.0.0.2"} {
		_, err := run(t, "instance", "register", "a", "--ip", ip, "--port", "80", "--ephemeral=false", "--server", from)
		require.NoError(t, err)
	}
	path := filepath.Join(t.TempDir(), "saved")
	out, err := run(t, "snapshot", "save", path, "--server", from)
	require.NoError(t, err)
	require.Contains(t, out, "checksum verified")
	require.Contains(t, out, "1 services, 2 instances, 0 settings")

	_, err = run(t, "snapshot", "save", path, "--server", from)
	require.ErrorContains(t, err, "exists: choose another name, or replace it with --force")
	_, err = run(t, "snapshot", "save", path, "--server", from, "--force")
	require.NoError(t, err)

	inspected, err := run(t, "snapshot", "inspect", path, "-o", "json")
	require.NoError(t, err)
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

	out, err = run(t, "snapshot", "restore", path, "--dry-run", "--server", to, "-o", "json")
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal([]byte(out), &file))
	require.True(t, file.DryRun)
	require.Equal(t, api.BackupChange{Added: 2}, file.Change)
	listed, err := run(t, "instance", "list", "a", "--server", to)
	require.ErrorContains(t, err, "there is no service a")
	require.NotContains(t, listed, "10.0.0.1")

	out, err = run(t, "snapshot", "restore", path, "--server", to)
	require.NoError(t, err)
	require.Contains(t, out, "2 added, 0 removed, 0 altered, 0 unchanged")
	listed, err = run(t, "instance", "list", "a", "--server", to)
	require.NoError(t, err)
	require.Contains(t, listed, "10.0.0.1:80")
	require.Contains(t, listed, "10.0.0.2:80")
	left, err := os.ReadDir(filepath.Dir(path))
	require.NoError(t, err)
	require.Len(t, left, 1, "no temporary file remains")
}

func TestSnapshot_FilesThatAreNone(t *testing.T) {
	address := startServer(t)
	whole := filepath.Join(t.TempDir(), "whole")
	_, err := run(t, "snapshot", "save", whole, "--server", address)
	require.NoError(t, err)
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
			for _, args := range [][]string{{"inspect", path}, {"restore", path, "--server", address}} {
				_, err := run(t, append([]string{"snapshot"}, args...)...)
				require.ErrorContains(t, err, c.says)
				require.ErrorContains(t, err, path)
			}
		})
	}
	_, err = run(t, "snapshot", "inspect", filepath.Join(t.TempDir(), "missing"))
	require.ErrorIs(t, err, os.ErrNotExist)
	_, err = run(t, "snapshot", "inspect", whole, "-o", "xml")
	require.ErrorContains(t, err, `output is "xml"`)
}

func TestSnapshot_ThroughPipes(t *testing.T) {
	from, to := startServer(t), startServer(t)
	_, err := run(t, "instance", "register", "a", "--ip", "127.0.0.1", "--port", "1", "--ephemeral=false", "--server", from)
	require.NoError(t, err)
	var pipe, said bytes.Buffer
	save := newRoot()
	save.SetOut(&pipe)
	save.SetErr(&said)
	save.SetArgs([]string{"snapshot", "save", "-", "--server", from})
	require.NoError(t, save.ExecuteContext(t.Context()))
	require.Contains(t, said.String(), "1 instances")

	restore := newRoot()
	restore.SetIn(&pipe)
	restore.SetOut(&said)
	restore.SetArgs([]string{"snapshot", "restore", "-", "--server", to})
	require.NoError(t, restore.ExecuteContext(t.Context()))
	out, err := run(t, "instance", "list", "a", "--server", to)
	require.NoError(t, err)
	require.Contains(t, out, "127.0.0.1")

	_, err = run(t, "snapshot", "save", t.TempDir(), "--force", "--server", from)
	require.ErrorContains(t, err, "is no regular file")
}
