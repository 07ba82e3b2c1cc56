package backup

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"rollcall/internal/problem"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/consistency/peernet"
	"rollcall/naming"
	"rollcall/raftstore"
	"rollcall/server/internal/access"
	"rollcall/server/internal/cluster/peers"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/service/credentials"
)

// Inspect reads a whole backup, verifies it and describes its content. The error is a
// *naming.InvalidError for a file that this program cannot restore.
func Inspect(r io.Reader) (api.Backup, error) {
	file, err := read(r)
	if err != nil {
		return api.Backup{}, err
	}
	return describe(file), nil
}

// Verify is [Inspect] that also fails unless the secrets in the content of a secret file
// open the whole backup.
func Verify(r io.Reader, secretFile []byte) (api.Backup, error) {
	file, err := read(r)
	if err != nil {
		return api.Backup{}, err
	}
	described := describe(file)
	keys, err := openBackup(file, peernet.New("", problem.NewReporter(nil)), secretFile)
	if err != nil {
		return described, err
	}
	described.Configurations -= keys.removedConfigs
	if lost := nameSealed(keys.Sealed); lost != "" {
		text := whySealed(keys, lost) + "; the given file has " + access.NameSecrets(keys.given)
		return described, &naming.InvalidError{Fault: naming.FaultValue, Field: "secret-file", Text: text}
	}
	return described, nil
}

// read tells a backup that does not arrive from one that is damaged.
func read(r io.Reader) (*raftstore.BackupFile, error) {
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

func describe(file *raftstore.BackupFile) api.Backup {
	b := peers.DescribeBackup(file.Backup)
	b.Secrets = access.SealedBy(file.Content())
	for _, r := range file.Content() {
		switch {
		case access.Count(&b, r), r.Collection == consistency.CollectionRecovery:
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

	removedConfigs int // of which only the history is left
}

// openBackup tries the secrets of a cluster and those in the content of a secret file, which may be nil.
func openBackup(file *raftstore.BackupFile, cluster access.Sealer, secretFile []byte) (out openedBackup, err error) {
	former := peernet.New("", problem.NewReporter(nil))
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
	out.removedConfigs = appconfig.CountRemoved(out.Records, out.DataKey(), key)
	out.Sealed.Checks = credentials.DropUnreadable(out.Records, out.DataKey())
	slices.Sort(out.Sealed.Configurations)
	slices.Sort(out.Sealed.Checks)
	return out, nil
}

// nameSealed describes the data that stays sealed. It returns "" if there is none.
func nameSealed(s api.Sealed) string {
	var parts []string
	if n := len(s.Configurations); n > 0 {
		parts = append(parts, fmt.Sprintf("%d configurations", n))
	}
	if n := len(s.Checks); n > 0 {
		parts = append(parts, fmt.Sprintf("the credentials of %d health checks", n))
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
