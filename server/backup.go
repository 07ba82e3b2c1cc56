package server

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/consistency/peernet"
	"rollcall/naming"
	"rollcall/raftstore"
	"rollcall/server/internal/access"
	"rollcall/server/internal/cluster/peers"
	"rollcall/server/internal/config/appconfig"
)

// backups saves and restores persistent data, and makes sure that the cluster can decrypt what it restores.
type backups struct {
	store      *peers.Backups
	persistent *raftstore.Store
	network    *peernet.Network
	guard      *access.Guard
	node       string
}

// Save is [peers.Backups.Save]. Unless it is stale, the backup needs only the present secret.
func (b *backups) Save(ctx context.Context, w io.Writer, stale bool) error {
	if !stale {
		b.guard.Reseal(ctx)
	}
	return b.store.Save(ctx, w, stale)
}

// Restore is [peers.Backups.Restore] of the backup with its keys sealed for this cluster. If the
// secrets do not open everything, nothing changes and the error is a *naming.InvalidError.
func (b *backups) Restore(ctx context.Context, r io.Reader, o api.RestoreOptions) (api.Restored, error) {
	file, err := readBackup(r)
	if err != nil {
		return api.Restored{}, err
	}
	described := describeBackup(file)
	keys, err := openBackup(file, b.network, o.SecretFile)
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
	file.SetContent(keys.Records)
	if author := consistency.AuthorOf(ctx); author.Auditor != nil {
		file.Note(author, b.node, consistency.Note{
			Key: consistency.RecordKey{Collection: consistency.CollectionBackups}, Action: "restored", ID: rand.Text(),
			After: map[string]any{"cluster": described.Cluster, "index": described.Index, "time": described.Time, "services": described.Services, "instances": described.Instances},
		})
	}
	restored := api.Restored{DryRun: o.DryRun, Snapshot: described, LeftOut: keys.Sealed}
	if keys.Opened > 0 {
		restored.Secret = b.network.Fingerprints()[0]
	}
	if restored.Differences, err = b.preview(ctx, file, keys); err != nil {
		return api.Restored{}, err
	}
	read, write := io.Pipe()
	defer func() { _ = read.Close() }()
	go func() { _ = write.CloseWithError(file.Encode(write)) }() // ends when all is read, or with Close
	done, err := b.store.Restore(ctx, read, o.DryRun)
	restored.Change = done.Change
	return restored, err
}

// InspectBackup reads a whole backup, verifies it and describes its content. The error is a
// *naming.InvalidError for a file that this program cannot restore.
func InspectBackup(r io.Reader) (api.Backup, error) {
	file, err := readBackup(r)
	if err != nil {
		return api.Backup{}, err
	}
	return describeBackup(file), nil
}

// VerifyBackup is [InspectBackup] that also fails unless the secrets in the content of a secret file
// open the whole backup.
func VerifyBackup(r io.Reader, secretFile []byte) (api.Backup, error) {
	file, err := readBackup(r)
	if err != nil {
		return api.Backup{}, err
	}
	described := describeBackup(file)
	keys, err := openBackup(file, peernet.New("", nil), secretFile)
	if err != nil {
		return described, err
	}
	if lost := nameSealed(keys.Sealed); lost != "" {
		text := whySealed(keys, lost) + "; the given file has " + access.NameSecrets(keys.given)
		return described, &naming.InvalidError{Fault: naming.FaultValue, Field: "secret-file", Text: text}
	}
	return described, nil
}

// readBackup tells a backup that does not arrive from one that is damaged.
func readBackup(r io.Reader) (*raftstore.BackupFile, error) {
	in := &notingReader{in: r}
	file, err := raftstore.ReadBackup(in)
	if in.err != nil {
		return nil, fmt.Errorf("receive the backup: %w", in.err)
	}
	return file, err
}

// notingReader keeps the error of a reader, unless that is an end of the content.
type notingReader struct {
	in  io.Reader
	err error
}

func (r *notingReader) Read(p []byte) (int, error) {
	n, err := r.in.Read(p)
	if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
		r.err = err
	}
	return n, err
}

func describeBackup(file *raftstore.BackupFile) api.Backup {
	b := peers.DescribeBackup(file.Backup)
	b.Secrets = access.SealedBy(file.Content())
	for _, r := range file.Content() {
		switch {
		case access.Count(&b, r):
		case r.Collection == appconfig.Collection:
			b.Configurations++
		case r.Collection == appconfig.CollectionVersions:
			b.ConfigVersions++
		case r.Collection == consistency.CollectionVerdicts:
			b.Verdicts++
		default:
			b.Other++
		}
	}
	b.Other -= b.Settings + b.Clusters + b.Overrides + b.Switches + b.Recorded
	return b
}

// openedBackup is the readable part of a backup, and the names of the rest.
type openedBackup struct {
	*access.BackupKeys
	given []string // fingerprints of the secret file; nil: there was none
}

// openBackup tries the secrets of a cluster and those in the content of a secret file, which may be nil.
func openBackup(file *raftstore.BackupFile, cluster access.Sealer, secretFile []byte) (out openedBackup, err error) {
	former := peernet.New("", nil)
	if secretFile != nil {
		secrets, err := peernet.ParseSecrets(secretFile)
		if err != nil {
			return out, &naming.InvalidError{Fault: naming.FaultValue, Field: "secret-file", Text: "the secret of the backup: " + err.Error()}
		}
		if err := former.Use(secrets); err != nil {
			return out, err
		}
		out.given = former.Fingerprints()
	}
	if out.BackupKeys, err = access.OpenKeys(file.Content(), cluster, former); err != nil {
		return out, err
	}
	key, _ := out.Derive(appconfig.Collection) // without it, all configurations are sealed
	out.Records, out.Sealed.Configurations = appconfig.Readable(out.Records, out.DataKey(), key)
	slices.Sort(out.Sealed.Configurations)
	return out, nil
}

// nameSealed describes the data that stays sealed. It returns "" if there is none.
func nameSealed(s api.Sealed) string {
	var parts []string
	if n := len(s.Configurations); n > 0 {
		parts = append(parts, fmt.Sprintf("%d configurations", n))
	}
	if s.Authority {
		parts = append(parts, "the CA")
	}
	if s.TokenKeys > 0 {
		parts = append(parts, "the keys that sign tokens")
	}
	return strings.Join(parts, ", ")
}

func whySealed(b openedBackup, lost string) string {
	if len(b.Missing) == 0 {
		return "the backup lacks the key of " + lost
	}
	return "the backup needs " + access.NameSecrets(b.Missing) + " (encrypted: " + lost + ")"
}
