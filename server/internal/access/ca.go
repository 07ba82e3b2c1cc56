package access

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"time"

	"rollcall/naming"
)

const authorityYears = 20

// issuer is the certificate of a CA with the seed of its key, which a rotation or a restore can replace.
type issuer struct {
	*tls.Certificate
	seed []byte
}

func newAuthoritySeed() ([]byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	return key.Bytes()
}

// authorityCertificate returns the certificate of a CA, which is identical on all nodes.
func authorityCertificate(k signingKey) (*tls.Certificate, error) {
	key, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), k.secret)
	if err != nil {
		return nil, err
	}
	id, made := sha256.Sum256(k.secret), k.made.UTC()
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: fmt.Sprintf("Rollcall cluster %x", id[:4])},
		NotBefore: made.Add(-24 * time.Hour), NotAfter: made.AddDate(authorityYears, 0, 0),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}
	// Without a random source, the signature is deterministic (RFC 6979).
	b, err := x509.CreateCertificate(nil, template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}
	leaf, err := x509.ParseCertificate(b)
	return &tls.Certificate{Certificate: [][]byte{b}, PrivateKey: key, Leaf: leaf}, err
}

// clusterAuthority returns the CA that issues certificates.
func (t *TLS) clusterAuthority(ctx context.Context) (*tls.Certificate, error) {
	keys, err := t.guard.authorities(ctx)
	if err != nil {
		return nil, err
	}
	if known := t.issuer.Load(); known != nil && bytes.Equal(known.seed, keys[0].secret) {
		return known.Certificate, nil
	}
	authority, err := authorityCertificate(keys[0])
	if err == nil {
		t.issuer.Store(&issuer{authority, keys[0].secret})
	}
	return authority, err
}

// Authority returns the certificates in PEM that clients have to trust: the CA that issues certificates, and during
// a rotation the other one.
func (t *TLS) Authority(ctx context.Context) ([]byte, error) {
	if t.cfg.Cert != "" {
		const text = "this node has a certificate of its own (--tls-cert): " +
			"give clients the CA that has issued that certificate"
		return nil, &naming.InvalidError{Fault: naming.FaultResourceUnknown, Text: text}
	}
	keys, err := t.guard.authorities(ctx)
	if err != nil {
		return nil, err
	}
	var bundle []byte
	for _, k := range keys {
		c, err := authorityCertificate(k)
		if err != nil {
			return nil, err
		}
		bundle = append(bundle, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Certificate[0]})...)
	}
	return bundle, nil
}
