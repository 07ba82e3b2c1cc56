package server

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"rollcall/consistency/peernet"
)

// secretInterval is the time between two looks at the secret file. Notices of the system miss
// changes of mounted files.
const secretInterval = 5 * time.Second

// secrets gives the secrets of the cluster to the network, again after each change of their file. A
// standalone node makes its own one, which it also needs to read what it stored before it became a
// member of a cluster.
type secrets struct {
	file, own  string // paths; file may be empty
	standalone bool
	keys       []byte // of --gossip-key, in place of the file of a cluster; nil: none
	network    *peernet.Network
	log        *slog.Logger
	content    []byte
	stopCh     chan struct{}
	wg         sync.WaitGroup
}

func newSecrets(cfg Config, network *peernet.Network, log *slog.Logger) *secrets {
	keys, _ := cfg.gossipSecrets() // Validate has read them
	return &secrets{
		keys: keys,
		file: cfg.SecretFile, own: filepath.Join(cfg.DataDir, "secret"), standalone: !cfg.clustered(), network: network, log: log, stopCh: make(chan struct{}),
	}
}

// read uses what the file has, if that is new. After an error the secrets stay as they were.
func (s *secrets) read() (changed bool, err error) {
	own, err := os.ReadFile(s.own)
	if errors.Is(err, fs.ErrNotExist) {
		if err = nil; s.standalone && s.file == "" {
			own = []byte(peernet.NewSecret() + "\n")
			err = writePrivate(s.own, own)
		}
	}
	content := own
	switch {
	case err != nil:
		return false, fmt.Errorf("data-dir: %w", err)
	case s.file != "":
		if content, err = os.ReadFile(s.file); err != nil {
			return false, fmt.Errorf("secret-file: %w", err)
		}
	case !s.standalone && s.keys != nil:
		content = s.keys
	case !s.standalone:
		content = []byte("insecure")
	}
	if bytes.Equal(content, s.content) {
		return false, nil
	}
	s.content = content
	present, err := peernet.ParseSecrets(content)
	if err != nil {
		return false, fmt.Errorf("secret-file %s: %w", s.file, err)
	}
	former, _ := peernet.ParseSecrets(own) // there may be none
	return true, s.network.Use(present, former...)
}

func (s *secrets) start() error {
	s.wg.Go(func() {
		ticker := time.NewTicker(secretInterval)
		defer ticker.Stop()
		for last := ""; ; {
			select {
			case <-s.stopCh:
				return
			case <-ticker.C:
			}
			changed, err := s.read()
			if changed {
				s.log.Info("new secrets of the cluster read", "file", s.file)
			}
			if text := fmt.Sprint(err); text != last {
				last = text
				if err != nil {
					s.log.Error("the secrets stay as they were", "err", err)
				}
			}
		}
	})
	return nil
}

func (s *secrets) close() error {
	close(s.stopCh)
	s.wg.Wait()
	return nil
}

// writePrivate replaces a file that only the user of this process can read.
func writePrivate(path string, content []byte) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	file, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".*")
	if err != nil {
		return err
	}
	_, err = file.Write(content)
	if err == nil {
		err = file.Sync() // after a power failure an empty secret would keep the node from starting
	}
	if err = errors.Join(err, file.Close()); err == nil {
		err = os.Rename(file.Name(), path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(file.Name()))
	}
	return nil
}

// operatorTokenFile is in the data folder of a running node.
const operatorTokenFile = "operator-token"

// newOperatorToken writes a new token with all permissions, for the command line on the same machine.
func newOperatorToken(dataDir, address string) (string, error) {
	token := operatorTokenStart(address) + rand.Text() + rand.Text()
	if err := writePrivate(filepath.Join(dataDir, operatorTokenFile), []byte(token)); err != nil {
		return "", fmt.Errorf("data-dir: %w", err)
	}
	return token, nil
}

// OperatorToken returns the token with all permissions for the node on this machine with a data folder and
// an HTTP address; empty: it is another node's folder, or cannot be read.
func OperatorToken(dataDir, address string) string {
	token, err := os.ReadFile(filepath.Join(dataDir, operatorTokenFile))
	if err != nil || !strings.HasPrefix(string(token), operatorTokenStart(address)) {
		return ""
	}
	return string(token)
}

func operatorTokenStart(address string) string {
	_, port, _ := net.SplitHostPort(address)
	return "operator-" + port + "-"
}

// openAudit opens the audit log; nil: there is none.
func (n *Node) openAudit() (io.Writer, error) {
	switch n.cfg.AuditLog {
	case "":
		return nil, nil
	case "-":
		return os.Stdout, nil
	}
	file, err := os.OpenFile(n.cfg.AuditLog, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, fmt.Errorf("audit-log: %w", err)
	}
	n.add("audit log", nil, file.Close)
	return file, nil
}
