package server

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/problem/problemtest"
	"rollcall/internal/testing/simulation"
	"rollcall/server/internal/config/appconfig"
)

func TestBackups_AreKeptInTheDataDirectoryByDefault(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		n := runTogether(t, recovery{nodes: 1}.configs(t))[0]
		publishOrdersYAML(t, n, "pool: 5", appconfig.Rule{})
		wait(t, func() bool {
			files, _ := filepath.Glob(n.cfg.DataDir + "/backups/rollcall-*.snapshot") // the pattern is valid
			return len(files) == 1
		})
	})
}

func TestBackupDir_IsAProblemUntilItExists_AndThenGetsTheData(t *testing.T) {
	t.Parallel()
	cfg := nodeConfig(t)
	cfg.BackupDir = filepath.Join(t.TempDir(), "backups")
	n := runNode(t, cfg)
	publishOrdersYAML(t, n, "pool: 5", appconfig.Rule{})
	require.Contains(t, problemtest.Await(t, statusOf(t, n), "backup-old").Remedy, cfg.BackupDir)
	require.NoDirExists(t, cfg.BackupDir)

	require.NoError(t, os.Mkdir(cfg.BackupDir, 0o700))
	problemtest.AwaitEnd(t, statusOf(t, n), "backup-old")
	var files []string
	wait(t, func() bool {
		files, _ = filepath.Glob(cfg.BackupDir + "/rollcall-*.snapshot") // the pattern is valid
		return len(files) > 0
	})
	content, err := os.ReadFile(files[0])
	require.NoError(t, err)
	secret, err := os.ReadFile(filepath.Join(cfg.DataDir, "secret"))
	require.NoError(t, err)
	saved, err := VerifyBackup(bytes.NewReader(content), secret)
	require.NoError(t, err)
	require.Equal(t, 1, saved.Configurations)
	require.Contains(t, files[0], saved.Cluster[:8])
}
