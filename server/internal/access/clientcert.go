package access

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"sync"

	"rollcall/internal/problem"
	"rollcall/internal/text/textfile"
)

var errNoCertificate = errors.New("this server requires a client certificate (tls-client-ca), and has received none: " +
	"connect with TLS and a certificate from its client CA; for rollcall, use https://, --client-cert and --client-key")

// readClientCA reads the file of TLSConfig.ClientCA, if there is one. After an error the previous CAs stay.
func (t *TLS) readClientCA() error {
	if t.cfg.ClientCA == "" {
		return nil
	}
	pool, err := textfile.CertPool("tls-client-ca", t.cfg.ClientCA)
	if err == nil {
		t.clientCAs.Store(pool)
	}
	return err
}

// ReloadClientCA reads the file of [TLSConfig.ClientCA] again. After an error the previous CAs stay.
func (t *TLS) ReloadClientCA() error {
	err := t.readClientCA()
	problem.ClientCAUnread.Set(t.log, problem.Named(t.cfg.ClientCA), err)
	return err
}

// CertificateCheck refuses and reports a request unless its connection has a valid client certificate, or its token is
// the operator's. The handshake does not refuse such connections, because probes have no certificate, and few clients
// show the cause of a failed handshake.
type CertificateCheck func(token string, a Attempt) error

// CertificateCheck returns the check for a connection of [TLS.Wrap]; nil: clients need no certificate.
// It verifies the certificate once, at the first request.
func (t *TLS) CertificateCheck(conn net.Conn) CertificateCheck {
	if t.cfg.ClientCA == "" {
		return nil
	}
	g, verify := t.guard, sync.OnceValue(func() error { return t.verifyClient(conn) })
	return func(token string, a Attempt) error {
		err := verify()
		if err == nil || g.isOperatorToken(token) {
			return nil
		}
		reason := "invalid client certificate"
		if errors.Is(err, errNoCertificate) {
			reason = "no client certificate"
		}
		g.denied.WithLabelValues(reason).Inc()
		g.report.add("", reason, a, false)
		g.refusals.Add(reason, a.From)
		return err
	}
}

// verifyClient verifies the chain of a client. The handshake has proven that the client has the key.
func (t *TLS) verifyClient(conn net.Conn) error {
	var chain []*x509.Certificate
	if encrypted, ok := conn.(*tls.Conn); ok {
		chain = encrypted.ConnectionState().PeerCertificates
	}
	if len(chain) == 0 {
		return errNoCertificate
	}
	options := x509.VerifyOptions{
		Roots: t.clientCAs.Load(), Intermediates: x509.NewCertPool(),
		KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	for _, c := range chain[1:] {
		options.Intermediates.AddCert(c)
	}
	if _, err := chain[0].Verify(options); err != nil {
		return fmt.Errorf("this server refuses the client certificate %q: %w; "+
			"use a current one for client authentication from a CA in its tls-client-ca", chain[0].Subject, err)
	}
	return nil
}
