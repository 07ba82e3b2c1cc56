package raftstore

import (
	"io"
	"iter"
	"slices"
	"time"

	"rollcall/consistency"
	"rollcall/naming"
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

// PersistentInstances returns each instance with its service.
func (f *BackupFile) PersistentInstances() iter.Seq2[naming.ServiceKey, naming.InstanceKey] {
	return func(yield func(naming.ServiceKey, naming.InstanceKey) bool) {
		for _, d := range f.image.datums {
			if !yield(d.Service, d.Instance.Key()) {
				return
			}
		}
	}
}

// Clone returns a copy that can get other records and further notes.
func (f *BackupFile) Clone() *BackupFile {
	i := *f.image
	i.lines = slices.Clip(i.lines)
	return &BackupFile{f.Backup, &i}
}

// Audit returns the audit in the file, like [Store.Audit].
func (f *BackupFile) Audit() []*AuditLine { return f.image.lines }

// SetContent replaces all records.
func (f *BackupFile) SetContent(records []consistency.Record) { f.image.records = records }

// Note adds the line that the restore of the file gets in the audit.
func (f *BackupFile) Note(a consistency.Author, node string, n consistency.Note) {
	f.image.lines = append(f.image.lines, noteLine(a, node, &n))
}

// restoreLine returns the line of [BackupFile.Note]; nil if there is none.
func (f *BackupFile) restoreLine() *AuditLine {
	for _, line := range f.image.lines {
		if line.GetVersion() == 0 {
			return line
		}
	}
	return nil
}

// Restorer returns the author of [BackupFile.Note]; empty without one.
func (f *BackupFile) Restorer() (user, address string) {
	line := f.restoreLine()
	return line.GetUser(), line.GetAddress()
}

// NoteEffects adds lines by the author of [BackupFile.Note], if there is one. They have the present time, and so
// precede the line of the restore. Every release adds them to its audit as it does the other lines of a backup.
func (f *BackupFile) NoteEffects(notes []consistency.Note) {
	restore := f.restoreLine()
	if restore == nil {
		return
	}
	author := consistency.Author{
		User: restore.GetUser(), UserID: restore.GetUserId(), Address: restore.GetAddress(), Agent: restore.GetAgent(),
	}
	now := uint64(time.Now().UnixMilli())
	for n := range notes {
		line := noteLine(author, restore.GetNode(), &notes[n])
		line.TimeMs = now
		line.Version = uint64(n + 1) // it only orders the lines of one millisecond
		f.image.lines = append(f.image.lines, line)
	}
}

// Encode writes the backup in the format of this version.
func (f *BackupFile) Encode(w io.Writer) error { return f.image.write(w) }
