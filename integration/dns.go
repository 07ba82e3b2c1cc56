package integration

import (
	"fmt"
	"regexp"
	"testing"
	"time"
)

// DNSWait is the timeout for a change to appear in DNS.
const DNSWait = 30 * time.Second

// WithDNS serves DNS on a free port, for the namespaces public and prod.
func WithDNS() Option { return WithArgs("--dns", ":0", "--dns-namespaces", "public,prod") }

// DNSAddr returns the address that a node has named at its last start.
func DNSAddr(tb testing.TB, n *Node) (address string) {
	tb.Helper()
	Eventually(tb, DNSWait, func() error {
		for _, match := range regexp.MustCompile(` dns=(\S+) zone=rollcall\. namespaces=public,prod`).FindAllStringSubmatch(n.Logs(), -1) {
			address = match[1]
		}
		if address == "" {
			return fmt.Errorf("the log of %s names no DNS address", n.Addr())
		}
		return nil
	})
	return address
}
