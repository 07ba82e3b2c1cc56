package access

import (
	"bytes"
	"crypto/tls"
	"fmt"

	"rollcall/internal/textfile"
)

// ReadKeyPair reads the PEM files of a certificate and its key, which may be the same file.
func ReadKeyPair(certFile, keyFile string) (*tls.Certificate, error) {
	cert, err := textfile.PEM(certFile)
	if err != nil {
		return nil, fmt.Errorf("tls-cert: %w", err)
	}
	key, err := textfile.PEM(keyFile)
	if err != nil {
		return nil, fmt.Errorf("tls-key: %w", err)
	}
	pair, err := tls.X509KeyPair(cert, key)
	switch {
	case err == nil:
		return &pair, nil
	case bytes.Contains(key, []byte("BEGIN ENCRYPTED PRIVATE KEY")), bytes.Contains(key, []byte("Proc-Type: 4,ENCRYPTED")):
		return nil, fmt.Errorf("tls-key %s is encrypted with a passphrase: write it without one with `openssl pkey -in %[1]s -out plain.key`", keyFile)
	}
	return nil, fmt.Errorf("tls-cert %s with tls-key %s: %w; tls-cert must begin with the certificate of this node, and tls-key must have its private key", certFile, keyFile, err)
}
