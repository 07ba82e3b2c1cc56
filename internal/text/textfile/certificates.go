package textfile

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"fmt"
)

// CertPool reads a PEM file with the certificates of one or more CAs. Errors begin with the name of the setting.
func CertPool(setting, path string) (*x509.CertPool, error) {
	text, err := PEM(path)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", setting, err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("%s: %s has no certificate in PEM: name the certificate of a CA", setting, path)
	}
	return pool, nil
}

// KeyPair reads the PEM files of a certificate and its key, which may be the same file. Errors name the settings
// PREFIX-cert and PREFIX-key, and the owner of the certificate.
func KeyPair(prefix, owner, certFile, keyFile string) (*tls.Certificate, error) {
	cert, err := PEM(certFile)
	if err != nil {
		return nil, fmt.Errorf("%s-cert: %w", prefix, err)
	}
	key, err := PEM(keyFile)
	if err != nil {
		return nil, fmt.Errorf("%s-key: %w", prefix, err)
	}
	pair, err := tls.X509KeyPair(cert, key)
	switch {
	case err == nil:
		return &pair, nil
	case bytes.Contains(key, []byte("BEGIN ENCRYPTED PRIVATE KEY")),
		bytes.Contains(key, []byte("Proc-Type: 4,ENCRYPTED")):
		return nil, fmt.Errorf("%s-key %s is encrypted with a passphrase: "+
			"write it without one with `openssl pkey -in %[2]s -out plain.key`", prefix, keyFile)
	}
	return nil, fmt.Errorf("%s-cert %s with %[1]s-key %[3]s: %w; %[1]s-cert must begin with the certificate of %[5]s, "+
		"and %[1]s-key must have its private key", prefix, certFile, keyFile, err, owner)
}
