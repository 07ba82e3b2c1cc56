package backup

import (
	"context"
	"io"

	"github.com/prometheus/client_golang/prometheus"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/consistency/peernet"
	"rollcall/internal/problem"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/cluster/peers"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/service/credentials"
)

// Data saves and restores persistent data, and makes sure that the cluster can decrypt what it restores.
type Data struct {
	store      *peers.Backups
	persistent *Store
	network    *peernet.Network
	guard      *access.Guard
	vault      *credentials.Vault
	node       string
	dir        string // of the backups
	undo       fanout.Question[undoRequest, string]
}

// NewData returns the Data of a node. Call [Data.Schedule] before the node starts.
// cluster is nil on a standalone node.
func NewData(node string, persistent *Store, cluster *peers.Cluster, vault *credentials.Vault) *Data {
	return &Data{
		store: peers.NewBackups(persistent, cluster), persistent: persistent,
		network: persistent.network, guard: persistent.guard, vault: vault, node: node,
	}
}

// Schedule returns the schedule that saves the data in a directory, also when any node asks for that before a restore.
func (b *Data) Schedule(dir Directory, nodes *fanout.Nodes, metrics prometheus.Registerer, log *problem.Reporter) *Schedule {
	s := New(b.node, dir, source{b}, metrics, log)
	b.dir = dir.Path
	b.undo = fanout.Register(nodes, "backup.before-restore", s.prepareRestore)
	return s
}

// Save is [peers.Backups.Save]. Unless it is stale, the backup needs only the present secret.
func (b *Data) Save(ctx context.Context, w io.Writer, stale bool) error {
	if !stale {
		b.guard.Reseal(ctx)
	}
	return b.vault.Save(ctx, w, func(w io.Writer) error { return b.store.Save(ctx, w, stale) })
}

// Restore is [peers.Backups.Restore] of the backup with its keys sealed for this cluster, after the nodes have saved the
// present data. If the secrets do not open everything, nothing changes and the error is a *naming.InvalidError.
func (b *Data) Restore(ctx context.Context, r io.Reader, o api.RestoreOptions) (api.Restored, error) {
	file, err := read(r)
	if err != nil {
		return api.Restored{}, err
	}
	described := describe(file)
	keys, err := openBackup(file, b.network, o.SecretFile)
	if err != nil {
		return api.Restored{}, err
	}
	described.Configurations -= keys.removedConfigs
	if err := b.persistent.WaitConsistent(ctx); err != nil {
		return api.Restored{}, err
	}
	kept, err := b.chooseAccounts(file.Backup, keys)
	if err != nil {
		return api.Restored{}, err
	}
	if lost := nameSealed(keys.Sealed); lost != "" && !o.WithoutSealed {
		text := "nothing was restored: " + whySealed(keys, lost) + "; this cluster has " + access.NameSecrets(b.network.Fingerprints())
		if keys.given != nil {
			text += ", and the given file has " + access.NameSecrets(keys.given)
		}
		text += ". Name the file with the secret of the backup with --secret-file (`rollcall secret fingerprint FILE` shows what a file has), " +
			"or restore everything else with --without-sealed"
		return api.Restored{}, &naming.InvalidError{Fault: naming.FaultValue, Field: "snapshot", Rule: naming.RuleRequired, Text: text}
	}
	if names := keys.Sealed.Configurations; len(names) > 0 { // the caches of clients may be their last copies
		keys.Records = append(keys.Records, appconfig.Lost(names[0]))
	}
	var skipped []api.SkippedApproval
	if kept != nil {
		skipped = b.skipOrphanedApprovals(keys)
	}
	b.guard.KeepClosed(keys.BackupKeys)
	file.SetContent(keys.Records)
	drained, err := b.persistent.chooseDrains(file, kept == nil)
	if err != nil {
		return api.Restored{}, err
	}
	if author := consistency.AuthorOf(ctx); author.Auditor != nil {
		file.Note(author, b.node, restoreNote(described, kept != nil))
	}
	restored := api.Restored{DryRun: o.DryRun, Snapshot: described, LeftOut: keys.Sealed, KeepsAccess: kept != nil}
	restored.Drained = drained
	restored.SkippedApprovals = skipped
	restored.Foreign = file.Cluster != b.persistent.State().Cluster
	if keys.Opened > 0 {
		restored.Secret = b.network.Fingerprints()[0]
	}
	if err := b.preview(ctx, &restored, file.Clone(), keys); err != nil {
		return api.Restored{}, err
	}
	if o.DryRun {
		restored.Plan = planOf(restored.Differences)
	}
	if o.Plan != "" && o.Plan != planOf(restored.Differences) {
		return api.Restored{}, &api.Error{
			Code: api.CodeConflict, Reason: string(naming.RuleConflict), Field: "plan",
			Text: "nothing was restored: the data has changed since the preview, so the restore would change other items",
			Hint: "review the new preview, and confirm that one",
		}
	}
	if kept == nil {
		b.noteReplaced(file, restored.Differences)
	}
	if !o.DryRun {
		if restored.Previous, err = b.saveForUndo(ctx, file.Bytes, len(restored.Differences) > 0); err != nil {
			return api.Restored{}, err
		}
	}
	encoded, write := io.Pipe()
	defer func() { _ = encoded.Close() }()
	go func() { _ = write.CloseWithError(file.Encode(write)) }() // ends when all is read, or with Close
	_, err = b.store.Restore(ctx, encoded, o.DryRun, kept...)
	return restored, err
}
