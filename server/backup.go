package server

import (
	"io"
	"path/filepath"

	"rollcall/api"
	"rollcall/server/internal/cluster/backup"
)

// backups returns the directory of the node's backups.
func (c Config) backups() backup.Directory {
	if c.BackupDir == "" {
		return backup.Directory{Path: filepath.Join(c.DataDir, "backups"), Create: true}
	}
	return backup.Directory{Path: c.BackupDir}
}

// InspectBackup reads a whole backup, verifies it and describes its content. The error is a *naming.InvalidError for a
// file that this program cannot restore.
func InspectBackup(r io.Reader) (api.Backup, error) { return backup.Inspect(r) }

// VerifyBackup is [InspectBackup] that also fails unless the secrets in the content of a secret file decrypt the whole backup.
func VerifyBackup(r io.Reader, secretFile []byte) (api.Backup, error) {
	return backup.Verify(r, secretFile)
}
