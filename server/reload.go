package server

import (
	"errors"
	"os"
)

// Parts whose start only reads or opens their files, and can run again at any time.
const (
	auditLogPart    = "audit log"
	certificatePart = "certificate"
)

// Reload reopens the audit log, reads the files of the certificate again, and logs the results. After a failure
// the previous file or certificate stays in use. It may be called at any time, also during Start and Close.
func (n *Node) Reload() {
	reloaded := []string{}
	for _, p := range n.parts {
		if p.name != auditLogPart && p.name != certificatePart {
			continue
		}
		switch err := p.start(); {
		case err == nil:
			reloaded = append(reloaded, p.name)
		case !errors.Is(err, os.ErrClosed): // by the shutdown
			n.log.Error("reload failed; the previous file stays in use", "file", p.name, "err", err)
		}
	}
	n.log.Info("reload done; other settings are read only at the start", "reloaded", reloaded)
}
