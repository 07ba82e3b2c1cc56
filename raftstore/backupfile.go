package raftstore

import (
	"io"

	"rollcall/consistency"
)

// BackupFile is a verified backup in memory, whose records can be changed before a restore.
type BackupFile struct {
	Backup // describes the file as it was read
	image  *image
}

// ReadBackup reads and verifies a whole backup. The error is a *naming.InvalidError if this program cannot
// use the file.
func ReadBackup(r io.Reader) (*BackupFile, error) {
	i, size, err := readBackup(r)
	if err != nil {
		return nil, err
	}
	return &BackupFile{i.describe(size), i}, nil
}

// Content returns all records. Instances are not among them.
func (f *BackupFile) Content() []consistency.Record { return f.image.records }

// Audit returns the audit in the file, like [Store.Audit].
func (f *BackupFile) Audit() []*AuditLine { return f.image.lines }

// SetContent replaces all records.
func (f *BackupFile) SetContent(records []consistency.Record) { f.image.records = records }

// Note adds the line that the restore of the file gets in the audit.
func (f *BackupFile) Note(a consistency.Author, node string, n consistency.Note) {
	f.image.lines = append(f.image.lines, noteLine(a, node, &n))
}

// Encode writes the backup in the format of this version.
func (f *BackupFile) Encode(w io.Writer) error { return f.image.write(w) }
