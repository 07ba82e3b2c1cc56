package server

import (
	"io"

	"rollcall/api"
	"rollcall/server/internal/cluster/backup"
)

// InspectBackup reads a whole backup, verifies it and describes its content. The error is a *naming.InvalidError for a
// file that this program cannot restore.
func InspectBackup(r io.Reader) (api.Backup, error) { return backup.Inspect(r) }

// VerifyBackup is [InspectBackup] that also fails unless the secrets in the content of a secret file decrypt the whole backup.
func VerifyBackup(r io.Reader, secretFile []byte) (api.Backup, error) {
	return backup.Verify(r, secretFile)
}
