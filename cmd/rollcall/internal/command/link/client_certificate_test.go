package link_test

import (
	"crypto/x509"
	"strings"
	"testing"

	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/internal/testing/certtest"
	"rollcall/server"
)

func TestLink_PresentsAClientCertificate(t *testing.T) {
	t.Parallel()
	ca := certtest.NewCA(t)
	own := ca.Issue(t, x509.Certificate{DNSNames: []string{"localhost"}})
	sh, n := clitest.Start(t, func(cfg *server.Config) {
		cfg.TLSCert, cfg.TLSKey, cfg.TLSClientCA = own.Cert, own.Key, ca.Cert
	})
	l := newLine(t, n)
	sh = sh.With("ROLLCALL_SERVER", strings.Replace(l.address, "127.0.0.1", "https://localhost", 1))
	here, there := site{sh.Input(password).With("ROLLCALL_CA", ca.Cert), l, n}, startSite(t)
	there.register(t, "shop", "orders", 80, 1)
	here.Expect(linkTo(there.address, "-n shop --check"), 1, "requires a client certificate")
	p := here.startLink(there.address, "-n shop --client-cert "+own.Cert+" --client-key "+own.Key)
	awaitOutput(t, p, "1 instance copied here")
}
