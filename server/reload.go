package server

import (
	"context"
	"errors"
	"os"
	"time"

	"rollcall/internal/problem"
	"rollcall/server/internal/access/provider"
)

// filesInterval is the time between two reads of the files that the settings name, while all are usable.
const filesInterval = 10 * time.Second

// reloadable is a file that can be read or opened again at any time. reload reports its own conditions.
type reloadable struct {
	name   string
	reload func() error
}

// Reload reopens the audit log, reads the files of TLS and webhooks again, and logs the results. After a failure
// the previous file or certificate stays in use. It may be called at any time, also during Start and Close.
func (n *Node) Reload() {
	reloaded := []string{}
	for _, f := range n.files {
		switch err := f.reload(); {
		case err == nil:
			reloaded = append(reloaded, f.name)
		case !errors.Is(err, os.ErrClosed): // by the shutdown
			problem.PassingError(n.log, "reload failed; the previous file stays in use", "file", f.name, "err", err)
		}
	}
	n.checkProviders()
	n.log.Info("reload done; other settings are read only at the start", "reloaded", reloaded)
}

// watchFiles reads the files periodically, so that an unusable one is reported before it fails the next start. While
// one is unusable it reads them every second: a replacement in several steps then ends before it is reported.
func (n *Node) watchFiles(ctx context.Context) {
	for read := time.Now(); ; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Second):
		}
		if time.Since(read) < filesInterval && !n.hasUnusableFile() {
			continue
		}
		read = time.Now()
		for _, f := range n.files {
			_ = f.reload()
		}
		n.checkProviders()
	}
}

func (n *Node) hasUnusableFile() bool {
	return problem.CertificateUnread.Present(n.log) || problem.AuditUnopened.Present(n.log) ||
		problem.ProvidersUnread.Present(n.log) || problem.ClientCAUnread.Present(n.log) || problem.WebhooksUnread.Present(n.log)
}

// checkProviders reads the files of the identity providers as a start does, but applies nothing.
func (n *Node) checkProviders() {
	if info, err := os.Stat(n.cfg.ProvidersFile); err == nil && info.Mode()&os.ModeNamedPipe != 0 {
		return // it can be read only once
	}
	_, err := provider.ReadFile(n.cfg.ProvidersFile)
	problem.ProvidersUnread.Set(n.log, problem.Named(n.cfg.ProvidersFile), err)
}
