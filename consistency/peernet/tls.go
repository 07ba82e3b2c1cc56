package peernet

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"io"
	"math/big"
	"net"
	"time"
)

// NodeName is a name that only the certificates of nodes have.
const NodeName = "node.rollcall.internal"

// verifyTime returns the time that all nodes use to verify certificates. So certificates never expire,
// and clocks may differ. An expiry would not improve security: a process with the secret can issue
// new certificates at any time.
func verifyTime() time.Time { return time.Unix(1<<30, 0) }

func certificate(name string) *x509.Certificate {
	return &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name},
		NotBefore: verifyTime().Add(-time.Hour), NotAfter: verifyTime().Add(time.Hour),
	}
}

func sign(template, authority *x509.Certificate, key any, signer ed25519.PrivateKey) (*x509.Certificate, error) {
	b, err := x509.CreateCertificate(rand.Reader, template, authority, key, signer)
	if err != nil {
		return nil, err
	}
	return x509.ParseCertificate(b)
}

// issue returns a certificate for a server. Its key never leaves the memory of this process.
func (k *keys) issue(server string) (*tls.Certificate, error) {
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return nil, err
	}
	template := certificate(server)
	template.DNSNames = []string{NodeName}
	template.KeyUsage = x509.KeyUsageDigitalSignature
	template.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	leaf, err := sign(template, k.authority, public, k.signer)
	if err != nil {
		return nil, err
	}
	return &tls.Certificate{Certificate: [][]byte{leaf.Raw}, PrivateKey: private, Leaf: leaf}, nil
}

// tlsHandshake is the first byte of a TLS connection.
const tlsHandshake = 0x16

// peekedConn is a connection of which a part was read already.
type peekedConn struct {
	net.Conn
	in io.Reader
}

func (b peekedConn) Read(p []byte) (int, error) { return b.in.Read(p) }

// encrypt makes the TLS handshake. Both sides prove that they have a secret of the cluster.
func (c *conn) encrypt(s *tls.Conn) error {
	if err := s.HandshakeContext(context.Background()); err != nil { // closing the connection ends it
		return fmt.Errorf("%w: %w", ErrSecret, err)
	}
	chain := s.ConnectionState().VerifiedChains[0]
	c.keys = c.network.credentials.Load().by(chain[len(chain)-1])
	c.secure.Store(s)
	return nil
}
