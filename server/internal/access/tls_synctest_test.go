package access

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/problem/problemtest"
)

// outside is the server's side of a connection of another machine.
type outside struct{ net.Conn }

func (outside) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(10, 0, 0, 7), Port: 5} }

// served returns the name in the certificate that a client gets.
func served(t *testing.T, s *TLS) string {
	t.Helper()
	a, b := net.Pipe()
	go func() {
		conn, err := s.Wrap(outside{a}, "h2")
		if err == nil {
			err = conn.(*tls.Conn).HandshakeContext(t.Context())
		}
		if err != nil {
			_ = a.Close()
		}
	}()
	c := tls.Client(b, &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"h2"}}) //nolint:gosec // the test looks at the name
	require.NoError(t, c.HandshakeContext(t.Context()))
	defer func() { _ = a.Close() }()
	require.Equal(t, "h2", c.ConnectionState().NegotiatedProtocol)
	return c.ConnectionState().PeerCertificates[0].Subject.CommonName
}

// writePair writes a certificate with a name.
func writePair(t *testing.T, dir, name string, lifetime time.Duration) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name},
		NotBefore: time.Now(), NotAfter: time.Now().Add(lifetime),
	}
	cert, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	require.NoError(t, err)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "cert"), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert}), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "key"), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}), 0o600))
}

// A new certificate is used soon after its files are written, and the old one as long as they do not fit.
func TestTLS_FilesAreReadAgain(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		writePair(t, dir, "one", time.Hour)
		cfg := TLSConfig{Mode: TLSRequire, Cert: filepath.Join(dir, "cert"), Key: filepath.Join(dir, "key")}
		s, err := NewTLS(cfg, guarded(t), nil)
		require.NoError(t, err)
		require.Equal(t, "one", served(t, s))
		writePair(t, dir, "two", time.Hour)
		time.Sleep(2 * filesInterval)
		require.Equal(t, "two", served(t, s))
		require.NoError(t, os.WriteFile(cfg.Cert, []byte("half"), 0o600))
		time.Sleep(2 * filesInterval)
		require.Equal(t, "two", served(t, s))
		_, err = NewTLS(cfg, guarded(t), nil)
		require.ErrorContains(t, err, "tls-cert")
		_, err = s.Authority(t.Context())
		require.ErrorContains(t, err, "certificate of its own")
	})
}

func TestTLS_CertificateIsDueLateInItsLifetime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const day = 24 * time.Hour
		dir := t.TempDir()
		log, status := problemtest.Part()
		s := &TLS{cfg: TLSConfig{Cert: filepath.Join(dir, "cert"), Key: filepath.Join(dir, "key")}, log: log}
		for lifetime, due := range map[time.Duration]time.Duration{day: 4 * time.Hour, 90 * day: 14 * day} {
			writePair(t, dir, "one", lifetime)
			time.Sleep(lifetime - due)
			require.NoError(t, s.Reload())
			problemtest.AwaitEnd(t, status, api.ProblemCertificate)
			time.Sleep(time.Second)
			require.NoError(t, s.Reload())
			require.Contains(t, problemtest.Await(t, status, api.ProblemCertificate).Text, "of n1 expires at 2000-")
		}
		require.NoError(t, os.Remove(s.cfg.Key))
		require.Error(t, s.Reload())
		require.Contains(t, problemtest.Await(t, status, "reload-failed").Remedy, "tls-key")
		writePair(t, dir, "two", day)
		require.NoError(t, s.Reload())
		require.Empty(t, status().Problems)
	})
}

// All nodes issue certificates of one authority, also after their start.
func TestTLS_OneAuthority(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		first := guarded(t)
		pool := x509.NewCertPool()
		for n, g := range []*Guard{first, guardOf(t, first.router, first.sealer), guardOf(t, first.router, first.sealer)} {
			s, err := NewTLS(TLSConfig{Mode: TLSOptional, Hosts: []string{"n1", "10.0.0.1"}}, g, nil)
			require.NoError(t, err)
			if n == 0 {
				text, err := s.Authority(t.Context())
				require.NoError(t, err)
				require.True(t, pool.AppendCertsFromPEM(text))
			}
			for _, name := range []string{"rollcall-0.rollcall-peers", "localhost", ""} {
				c, err := s.certificate(&tls.ClientHelloInfo{ServerName: name})
				require.NoError(t, err)
				if name == "" {
					name = "10.0.0.1"
				}
				_, err = c.Leaf.Verify(x509.VerifyOptions{Roots: pool, DNSName: name})
				require.NoError(t, err)
			}
		}
	})
}

func TestTLS_PlainTextFromOtherMachines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for mode, refused := range map[string]bool{TLSOff: false, TLSOptional: false, TLSRequire: true} {
			s, err := NewTLS(TLSConfig{Mode: mode}, guarded(t), nil)
			require.NoError(t, err)
			a, b := net.Pipe()
			go func() { _, _ = b.Write([]byte("GET")) }()
			conn, err := s.Wrap(outside{a}, "http/1.1")
			require.Equal(t, refused, err != nil, mode)
			got := make([]byte, 3)
			for n := 0; n < 3; {
				k, err := conn.Read(got[n:])
				require.NoError(t, err)
				n += k
			}
			require.Equal(t, "GET", string(got))
			require.NoError(t, b.Close())
		}
	})
}
