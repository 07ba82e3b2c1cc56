// Package secret reads the secrets of the cluster from their file, and gives them to the parts that encrypt.
package secret

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"rollcall/consistency"
	"rollcall/consistency/peernet"
	"rollcall/internal/system/durable"
	"rollcall/internal/text/textfile"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
)

// interval is the time between two reads of the secret file. File notifications miss
// changes of mounted files.
const interval = 5 * time.Second

// Files gives the secrets of the cluster to the network, again after each change of their file. A
// standalone node makes its own one, which it also needs to read what it stored before it became a
// member of a cluster.
type Files struct {
	file, own  string // paths; file may be empty
	standalone bool
	network    *peernet.Network
	log        *slog.Logger
	content    []byte // of the files in use; nil: a standalone node has no secret yet

	mu    sync.Mutex
	fault error // of the last read of the files
}

// New returns the secrets of a node, which Read has yet to read. file is the setting secret-file, and may be empty.
func New(file, dataDir string, standalone bool, network *peernet.Network, log *slog.Logger) *Files {
	return &Files{file: file, own: filepath.Join(dataDir, "secret"), standalone: standalone, network: network, log: log}
}

// Read uses what the files have, if that is new. After an error the secrets stay as they were.
func (s *Files) Read() (changed bool, err error) {
	own, err := readSecrets(s.own)
	path, content := s.own, own
	switch missing := errors.Is(err, fs.ErrNotExist); {
	case err != nil && !missing: // reported below
	case s.file != "":
		path = s.file
		content, err = readSecrets(path)
	case !s.standalone:
		content, err = []byte("insecure"), nil
	case missing && s.content == nil:
		return false, nil // see Create
	}
	var present []peernet.Secret
	if err == nil {
		present, err = peernet.ParseSecrets(content)
	}
	if err != nil {
		return false, s.unusable(path, err)
	}
	if content = bytes.Join([][]byte{content, own}, []byte{0}); bytes.Equal(content, s.content) {
		return false, nil
	}
	s.content = content
	former, _ := peernet.ParseSecrets(own) // there may be none
	return true, s.network.Use(present, former...)
}

func readSecrets(path string) ([]byte, error) {
	text, err := textfile.ASCII(path)
	return []byte(text), err
}

// unusable names a faulty secret file and the next step.
func (s *Files) unusable(path string, err error) error {
	if ofPath, ok := errors.AsType[*fs.PathError](err); ok {
		err = ofPath.Err
	}
	name := "secret-file"
	if path == s.own {
		name = "the secret file"
	}
	return fmt.Errorf("%s %s: %w. Put the file back from a copy or another node. For a new cluster, or if the secret is lost for good, "+
		"move the file away and run `rollcall secret new --file %s`", name, path, err, path)
}

// storedRecords is the part of raftstore.Store that tells whether data is sealed.
type storedRecords interface {
	WaitConsistent(ctx context.Context) error
	Records(svc naming.ServiceKey, collection string) []consistency.Record
}

// Create makes the secret of a standalone node that has none, unless a secret has sealed its data.
func (s *Files) Create(store storedRecords) error {
	if s.content != nil {
		return nil
	}
	// The end of the log is applied only after the election. If there is none, the rest has to tell.
	_ = store.WaitConsistent(context.Background())
	keys := append(store.Records(naming.ServiceKey{}, access.CollectionKeys), store.Records(naming.ServiceKey{}, consistency.CollectionDataKey)...)
	if needed := access.SealedBy(keys); len(needed) > 0 {
		return fmt.Errorf("the secret file %s is missing, and the data beside it is encrypted with %s. Put the file back, or name it with --secret-file. "+
			"If the secret is lost for good, run `rollcall secret new --file %[1]s` and start the node: it then says how to drop the encrypted data",
			s.own, access.NameSecrets(needed))
	}
	if err := durable.WriteFile(s.own, []byte(peernet.NewSecret()+"\n")); err != nil {
		return fmt.Errorf("data-dir: %w", err)
	}
	if _, err := s.Read(); err != nil {
		return err
	}
	s.log.Info("secret created: keep a copy, backups need it", "file", s.own, "fingerprint", s.network.Fingerprints()[0])
	return nil
}

// Watch reads the files until ctx ends, and tells the parts that decrypt stored data of new secrets.
func (s *Files) Watch(ctx context.Context, guard *access.Guard, configs *appconfig.Store) {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		changed, err := s.Read()
		s.mu.Lock()
		s.fault = err
		s.mu.Unlock()
		if changed {
			guard.SecretsChanged()
			configs.Reload()
			guard.Reseal(ctx)
			s.log.Info("new secrets of the cluster read", "file", cmp.Or(s.file, s.own), "fingerprints", s.network.Fingerprints())
		}
	}
}

// Status implements peers.Secrets.
type Status struct {
	secrets *Files
	guard   *access.Guard
	configs *appconfig.Store
}

// Status returns what the node reports about its secrets.
func (s *Files) Status(guard *access.Guard, configs *appconfig.Store) Status {
	return Status{s, guard, configs}
}

// Fingerprints identifies the secrets in use.
func (s Status) Fingerprints() []string { return s.secrets.network.Fingerprints() }

// Undecryptable returns an error if the secrets do not decrypt all stored data.
func (s Status) Undecryptable() error {
	return cmp.Or(s.guard.Undecryptable(), s.configs.Undecryptable())
}

// Warnings returns the faults with which the node still serves.
func (s Status) Warnings() (out []string) {
	if err := s.guard.UndecryptableLogins(); err != nil {
		out = append(out, err.Error())
	}
	s.secrets.mu.Lock()
	defer s.secrets.mu.Unlock()
	if err := s.secrets.fault; err != nil {
		out = append(out, strings.ToValidUTF8("the secrets stay as they were, but the node would not start again: "+err.Error(), "?"))
	}
	return out
}
