package access

import (
	"crypto/tls"
	"strings"

	"rollcall/internal/text/textfile"
)

// ReadKeyPair reads the PEM files of a certificate and its key, which may be the same file.
func ReadKeyPair(certFile, keyFile string) (*tls.Certificate, error) {
	return textfile.KeyPair("tls", "this node", certFile, keyFile)
}

// CertificateName returns a DNS name for which the certificate of [TLSConfig.Cert] is valid, or "" if clients can use
// the IP address. It prefers the node's own name to that of a load balancer, and does not block.
func (t *TLS) CertificateName(node, ip string) string {
	leaf := t.leaf.Load()
	if leaf == nil || len(leaf.DNSNames) == 0 || leaf.VerifyHostname(ip) == nil {
		return ""
	}
	host, _, _ := strings.Cut(node, ".")
	for _, name := range leaf.DNSNames {
		name = strings.Replace(name, "*", host, 1)
		if strings.HasPrefix(name+".", host+".") && leaf.VerifyHostname(name) == nil {
			return name
		}
	}
	return leaf.DNSNames[0]
}
