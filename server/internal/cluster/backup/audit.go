package backup

import (
	"crypto/rand"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/raftstore"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/monitor/audit"
)

// restoreNote describes a restore for the audit.
func restoreNote(of api.Backup, keepsHistory bool) consistency.Note {
	return consistency.Note{
		Key: consistency.RecordKey{Collection: consistency.CollectionBackups}, Action: "restored", ID: rand.Text(),
		After: map[string]any{
			"cluster": of.Cluster, "index": of.Index, "time": of.Time, "services": of.Services, "instances": of.Instances,
			audit.KeepsHistory: keepsHistory,
		},
	}
}

// effectText is the note of a change that the restore of a file makes to a configuration.
func effectText(file *raftstore.BackupFile) string {
	return "restore of the snapshot of " + file.Time.UTC().Format(time.RFC3339)
}

// noteReplaced adds a line for each configuration that a restore changes while it replaces the history. The present
// lines stay, so the last of them would seem to apply. A configuration without lines gets none, because a recovery into
// an empty cluster would displace the audit of the backup.
func (b *Data) noteReplaced(file *raftstore.BackupFile, differences []api.BackupDifference) {
	audited := make(map[string]bool)
	for _, line := range b.persistent.Audit() {
		if line.GetCollection() == appconfig.Collection {
			audited[line.GetName()] = true
		}
	}
	var notes []consistency.Note
	for _, d := range differences {
		if d.Kind != api.AuditConfiguration || !audited[d.Name] {
			continue
		}
		action := "restored"
		if d.Action == api.BackupRemoved {
			action = "deleted"
		}
		key := consistency.RecordKey{Collection: appconfig.Collection, Name: d.Name}
		notes = append(notes, consistency.Note{Key: key, Action: action, After: map[string]string{"note": effectText(file)}})
	}
	file.NoteEffects(notes)
}
