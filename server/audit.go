package server

import (
	"fmt"
	"io"
	"os"
)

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
