package certtest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Certificate is a certificate with its key.
type Certificate struct {
	Cert, Key string // paths of PEM files
	PEM       string // content of Cert: the certificate, followed by its issuers
	Pair      tls.Certificate
}

// NewCA returns a self-signed CA.
func NewCA(t testing.TB) Certificate {
	t.Helper()
	return Certificate{}.Issue(t, x509.Certificate{IsCA: true})
}

// Issue signs a certificate, which is valid for a day unless the template has NotAfter.
func (ca Certificate) Issue(t testing.TB, template x509.Certificate) Certificate {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	template.Subject.CommonName, template.BasicConstraintsValid = rand.Text(), true
	template.NotBefore = time.Now().Add(-time.Hour)
	if template.NotAfter.IsZero() {
		template.NotAfter = time.Now().Add(24 * time.Hour)
	}
	if template.IsCA {
		template.KeyUsage = x509.KeyUsageCertSign
	}
	issuer := ca.Pair
	if issuer.Leaf == nil {
		issuer = tls.Certificate{Leaf: &template, PrivateKey: key}
	}
	public, err := x509.CreateCertificate(rand.Reader, &template, issuer.Leaf, key.Public(), issuer.PrivateKey)
	require.NoError(t, err)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	require.NoError(t, err)

	dir := t.TempDir()
	c := Certificate{Cert: filepath.Join(dir, "cert.pem"), Key: filepath.Join(dir, "key.pem")}
	c.PEM = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: public})) + ca.PEM
	require.NoError(t, os.WriteFile(c.Cert, []byte(c.PEM), 0o600))
	require.NoError(t, os.WriteFile(c.Key, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}), 0o600))
	c.Pair, err = tls.LoadX509KeyPair(c.Cert, c.Key)
	require.NoError(t, err)
	return c
}

// Trust returns the configuration of a client that trusts this CA, and has these certificates.
func (ca Certificate) Trust(own ...tls.Certificate) *tls.Config {
	cfg := &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: x509.NewCertPool(), Certificates: own}
	cfg.RootCAs.AddCert(ca.Pair.Leaf)
	return cfg
}
