package cli

import (
	"cmp"
	"crypto/tls"

	"rollcall/internal/text/textfile"
)

// Trusted returns the TLS configuration: the CAs of --ca or else of the system, and the client certificate.
func (t *Tool) Trusted() (cfg *tls.Config, err error) {
	cfg = &tls.Config{MinVersion: tls.VersionTLS12, ServerName: t.certificateName}
	if t.CA != "" {
		if cfg.RootCAs, err = textfile.CertPool("ca", t.CA); err != nil {
			return nil, err
		}
	}
	if t.ClientCert == "" {
		if t.ClientKey != "" {
			return nil, Usagef("client-key is %q: it needs its certificate; add --client-cert", t.ClientKey)
		}
		return cfg, nil
	}
	// Each connection reads the files again, because a link outlives its certificate.
	cfg.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		return textfile.KeyPair("client", "the client", t.ClientCert, cmp.Or(t.ClientKey, t.ClientCert))
	}
	_, err = cfg.GetClientCertificate(nil)
	return cfg, err
}
