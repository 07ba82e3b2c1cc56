package server

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"

	"rollcall/internal/problem"

	"rollcall/consistency/peernet"
	"rollcall/internal/system/socket"
	"rollcall/internal/text/textfile"
	"rollcall/server/internal/access"
	"rollcall/server/internal/access/provider"
	"rollcall/server/internal/monitor/webhook"
)

// Preflight returns what would keep a node from starting on this machine: the errors of Validate, or
// else those of its address and files. It neither takes the node's ports nor opens its stored data, so
// the node may be running.
func (c Config) Preflight() error {
	if err := c.Validate(); err != nil {
		return err
	}
	var errs []error
	if l, err := socket.Listen(net.JoinHostPort(c.Bind, "0")); err != nil {
		errs = append(errs, fmt.Errorf("bind is %q: %w; it must be an address of this machine, or 0.0.0.0", c.Bind, err))
	} else {
		errs = append(errs, l.Close())
	}
	errs = append(errs, c.canListenForDNS())
	if err := canCreateIn(c.DataDir); err != nil {
		errs = append(errs, fmt.Errorf("data-dir is %q: %w; name a directory that this user can write", c.DataDir, err))
	} else {
		secrets := c.secrets(peernet.New(c.Cluster, problem.NewReporter(nil)), slog.New(slog.DiscardHandler))
		_, err := secrets.Read()
		errs = append(errs, err)
	}
	if c.clustered() {
		d := c.withDerived()
		d.Node = cmp.Or(d.Node, "host") // stands for the name of the host
		errs = append(errs, d.members(peernet.New(c.Cluster, problem.NewReporter(nil)), "id", "", 1, nil).Validate())
	}
	if c.TLSClientCA != "" {
		_, err := textfile.CertPool("tls-client-ca", c.TLSClientCA)
		errs = append(errs, err)
	}
	if c.TLSCert != "" {
		_, err := access.ReadKeyPair(c.TLSCert, c.TLSKey)
		errs = append(errs, err)
	}
	if _, err := provider.ReadFile(c.ProvidersFile); err != nil {
		errs = append(errs, err)
	}
	if c.ReplicasFile != "" {
		if _, err := readReplicas(c.ReplicasFile); err != nil {
			errs = append(errs, err)
		}
	}
	if err := webhook.Validate(c.WebhooksFile); err != nil {
		errs = append(errs, err)
	}
	if err := c.canAudit(); err != nil {
		errs = append(errs, fmt.Errorf("audit-log is %q: %w; name a file that this user can write", c.AuditLog, err))
	}
	return errors.Join(errs...)
}

// canCreateIn returns an error unless files can be made in a folder, or the folder itself.
func canCreateIn(dir string) error {
	for {
		if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) || dir == filepath.Dir(dir) {
			break
		}
		dir = filepath.Dir(dir)
	}
	file, err := os.CreateTemp(dir, ".rollcall-validate-*")
	if ofPath, ok := errors.AsType[*fs.PathError](err); ok {
		return fmt.Errorf("%s: %w", dir, ofPath.Err)
	}
	if err != nil {
		return err
	}
	return errors.Join(file.Close(), os.Remove(file.Name()))
}

// canAudit returns an error unless the audit log can be opened.
func (c Config) canAudit() error {
	if c.AuditLog == "" || c.AuditLog == "-" {
		return nil
	}
	info, err := os.Stat(c.AuditLog)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		dir, _ := filepath.Abs(filepath.Dir(c.AuditLog)) // without a working folder, the check below fails
		data, _ := filepath.Abs(c.DataDir)
		const separator = string(filepath.Separator)
		if !exists(dir) && !strings.HasPrefix(data+separator, dir+separator) { // a start makes only the data folder
			return fmt.Errorf("the directory %s does not exist", dir)
		}
		return canCreateIn(dir)
	case err != nil:
		return err
	case !info.Mode().IsRegular() && !info.IsDir(): // the opening of a pipe would wait for its reader
		return nil
	}
	file, err := os.OpenFile(c.AuditLog, os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	return file.Close()
}
