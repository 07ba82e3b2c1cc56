package integration

import (
	"crypto/x509"
	"net"
	"testing"

	"rollcall/internal/testing/certtest"
)

// certificateFiles has the paths of a server's PEM files.
type certificateFiles struct{ ca, cert, key string }

// newCertificate returns a certificate for 127.0.0.1 from a new CA.
func newCertificate(t *testing.T) certificateFiles {
	t.Helper()
	ca := certtest.NewCA(t)
	leaf := ca.Issue(t, x509.Certificate{IPAddresses: []net.IP{{127, 0, 0, 1}}})
	return certificateFiles{ca.Cert, leaf.Cert, leaf.Key}
}
