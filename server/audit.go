package server

import (
	"fmt"
	"io"
	"os"

	"rollcall/server/internal/monitor/audit"
)

// openAudit opens the audit log; nil: there is none.
func (n *Node) openAudit() (io.Writer, error) {
	switch n.cfg.AuditLog {
	case "":
		return nil, nil
	case "-":
		return os.Stdout, nil
	}
	f, err := audit.OpenFile(n.cfg.AuditLog, n.log)
	if err != nil {
		return nil, fmt.Errorf("audit-log: %w", err)
	}
	n.add("audit log", nil, f.Close)
	n.files = append(n.files, reloadable{"audit log", f.Reload})
	return f, nil
}
