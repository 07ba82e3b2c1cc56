package access

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"math/big"
	"net"
	"sync"
	"sync/atomic"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"
	"github.com/prometheus/client_golang/prometheus"

	"rollcall/consistency/peernet"
	"rollcall/internal/problem"
)

// Values of TLSConfig.Mode.
const (
	TLSOptional = "optional" // a client chooses TLS or plain text
	TLSRequire  = "require"  // plain text only from this machine
	TLSOff      = "off"
)

// TLSConfig configures the encryption between clients and this node.
type TLSConfig struct {
	Mode      string
	Cert, Key string   // PEM files; empty: the authority of the cluster issues certificates
	ClientCA  string   // PEM file with the CAs of client certificates; empty: clients need none
	Hosts     []string // further addresses and names of this node
}

// TLS accepts TLS and plain text at the same port: the first byte of a connection tells which it is.
// Safe for concurrent use.
type TLS struct {
	cfg   TLSConfig
	guard *Guard // has the keys of the CA
	log   *problem.Reporter

	mu      sync.Mutex
	pair    *tls.Certificate // from the files
	checked time.Time

	leaf      atomic.Pointer[x509.Certificate] // of pair, for callers that must not wait for a file
	clientCAs atomic.Pointer[x509.CertPool]    // nil: clients need no certificate

	issuer atomic.Pointer[issuer]               // nil: not needed yet
	key    *ecdsa.PrivateKey                    // of all issued certificates
	issued *lru.Cache[string, *tls.Certificate] // by the name that the client asked for
}

const (
	tlsHandshake   = 0x16             // first byte of a TLS connection
	filesInterval  = 10 * time.Second // between two looks at the files of a certificate
	issuedNames    = 1000             // certificates that a node keeps
	issuedLifetime = 90 * 24 * time.Hour
	issuedRenewal  = 30 * 24 * time.Hour

	// A certificate is due in its last 14 days, but only in the last sixth of its lifetime. Tools such as cert-manager
	// renew one when a third is left.
	dueWithin = 14 * 24 * time.Hour
	dueShare  = 6
)

// NewTLS returns the encryption for the ports of clients. The guard keeps the key of the authority.
func NewTLS(cfg TLSConfig, g *Guard, reg prometheus.Registerer) (*TLS, error) {
	t := &TLS{cfg: cfg, guard: g, log: g.log}
	t.issued, _ = lru.New[string, *tls.Certificate](issuedNames) // fails only for a size of 0
	if err := t.readClientCA(); err != nil {
		return nil, err
	}
	if cfg.Cert == "" {
		var err error
		t.key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
		return t, err
	}
	if err := t.readFiles(); err != nil {
		return nil, err
	}
	t.reportPeriodLocked()
	if reg != nil {
		reg.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "rollcall_tls_certificate_expires_seconds",
			Help: "Time until the node's certificate expires. Exported only with --tls-cert.",
		}, func() float64 {
			t.mu.Lock()
			defer t.mu.Unlock()
			return time.Until(t.pair.Leaf.NotAfter).Seconds()
		}))
	}
	return t, nil
}

// readFiles reads the certificate again. After an error the old one stays.
func (t *TLS) readFiles() error {
	pair, err := ReadKeyPair(t.cfg.Cert, t.cfg.Key)
	if err != nil {
		return err
	}
	if err := t.checkPeriod(pair.Leaf); err != nil && t.pair != nil && t.checkPeriod(t.pair.Leaf) == nil {
		return fmt.Errorf("%w: renew it", err)
	}
	t.pair = pair
	t.leaf.Store(pair.Leaf)
	return nil
}

func (t *TLS) checkPeriod(c *x509.Certificate) error {
	if now := time.Now(); now.Before(c.NotBefore) || now.After(c.NotAfter) {
		return fmt.Errorf("tls-cert: %s is valid only from %s to %s", t.cfg.Cert, c.NotBefore.Format(time.RFC3339), c.NotAfter.Format(time.RFC3339))
	}
	return nil
}

// Reload reads the files of TLSConfig.Cert and Key at once. After an error the old certificate stays.
func (t *TLS) Reload() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.reloadLocked()
}

func (t *TLS) reloadLocked() error {
	t.checked = time.Now()
	err := t.readFiles()
	problem.CertificateUnread.Set(t.log, problem.Named(t.cfg.Cert), err)
	t.reportPeriodLocked()
	return err
}

// reportPeriodLocked reports whether the certificate in use is not valid, or due for renewal.
func (t *TLS) reportPeriodLocked() {
	if t.pair == nil || t.cfg.Mode == TLSOff {
		return
	}
	c, about := t.pair.Leaf, problem.Named(t.cfg.Cert)
	err := t.checkPeriod(c)
	problem.CertificateInvalid.Set(t.log, about, err)
	if err == nil && time.Until(c.NotAfter) < min(dueWithin, c.NotAfter.Sub(c.NotBefore)/dueShare) {
		problem.CertificateExpiring.Raise(t.log, about, "expires", c.NotAfter.UTC().Format(time.RFC3339))
	} else {
		problem.CertificateExpiring.Set(t.log, about, nil)
	}
}

// Wrap returns the connection to read from and write to: conn itself for plain text, or one that
// decrypts. It blocks for the first byte and the handshake. protocol is the one inside of TLS.
func (t *TLS) Wrap(conn net.Conn, protocol string) (net.Conn, error) {
	return t.WrapVia(conn, protocol, Direct)
}

// WrapVia is Wrap for a connection that may come from a trusted proxy, which is never this machine.
func (t *TLS) WrapVia(conn net.Conn, protocol string, via Via) (net.Conn, error) {
	if t.cfg.Mode == TLSOff {
		return conn, nil
	}
	first, conn, err := peek(conn)
	switch {
	case err != nil:
		return nil, err
	case first == tlsHandshake:
		cfg := &tls.Config{MinVersion: tls.VersionTLS12, NextProtos: []string{protocol}, GetCertificate: t.certificate}
		if pool := t.clientCAs.Load(); pool != nil {
			cfg.ClientAuth, cfg.ClientCAs = tls.RequestClientCert, pool // see CertificateCheck
		}
		return t.handshake(tls.Server(conn, cfg)), nil
	case t.cfg.Mode == TLSRequire && (via != Direct || !isLoopback(conn.RemoteAddr())):
		return conn, errPlain
	}
	return conn, nil
}

// handshake reports a client that fails, usually because it does not trust the CA. Each use of the connection then
// returns the error.
func (t *TLS) handshake(conn *tls.Conn) *tls.Conn {
	if conn.HandshakeContext(context.Background()) != nil { // the connection has a deadline
		const reason = "failed TLS handshake"
		from := conn.RemoteAddr().String()
		t.guard.report.add("", reason, Attempt{Permission: Open, From: from}, false)
		t.guard.refusals.Add(reason, from)
	}
	return conn
}

// errPlain is returned with a connection that should have used TLS.
var errPlain = errors.New("this server requires TLS")

func isLoopback(a net.Addr) bool {
	tcp, ok := a.(*net.TCPAddr)
	return ok && tcp.IP.IsLoopback()
}

func (t *TLS) certificate(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	if hello.ServerName == peernet.NodeName { // it would wait for an authority that needs its vote
		return nil, errors.New("another node uses this port of clients: its join must name the gossip port")
	}
	if t.cfg.Cert != "" {
		return t.fromFiles(), nil
	}
	authority, err := t.clusterAuthority(hello.Context())
	if err != nil {
		return nil, err
	}
	c, ok := t.issued.Get(hello.ServerName)
	if ok && bytes.Equal(c.Certificate[1], authority.Certificate[0]) && time.Until(c.Leaf.NotAfter) > issuedLifetime-issuedRenewal {
		return c, nil
	}
	c, err = t.issue(hello, authority)
	if err == nil {
		t.issued.Add(hello.ServerName, c)
	}
	return c, err
}

// fromFiles returns the certificate of TLSConfig.Cert, which it reads again every few seconds.
func (t *TLS) fromFiles() *tls.Certificate {
	t.mu.Lock()
	defer t.mu.Unlock()
	if time.Since(t.checked) > filesInterval {
		_ = t.reloadLocked() // it is a condition
	}
	return t.pair
}

// Check returns an error if clients get a certificate that has expired or is not valid yet.
func (t *TLS) Check() error {
	if t.cfg.Cert == "" || t.cfg.Mode == TLSOff {
		return nil
	}
	return t.checkPeriod(t.fromFiles().Leaf)
}

// issue makes a certificate for the name that a client asks for. A client that trusts the authority
// accepts any node of this cluster, under any name. Clients that use an address send no name.
func (t *TLS) issue(hello *tls.ClientHelloInfo, issuer *tls.Certificate) (*tls.Certificate, error) {
	serial, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 127))
	if err != nil {
		return nil, err
	}
	leaf := &x509.Certificate{
		SerialNumber: serial, Subject: pkix.Name{CommonName: "node of a Rollcall cluster"},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(issuedLifetime),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	for _, host := range append([]string{hello.ServerName, "localhost"}, t.cfg.Hosts...) {
		if ip := net.ParseIP(host); ip != nil {
			leaf.IPAddresses = append(leaf.IPAddresses, ip)
		} else if host != "" {
			leaf.DNSNames = append(leaf.DNSNames, host)
		}
	}
	addresses, _ := net.InterfaceAddrs() // without them, the others remain
	for _, a := range addresses {
		if ip, ok := a.(*net.IPNet); ok {
			leaf.IPAddresses = append(leaf.IPAddresses, ip.IP)
		}
	}
	b, err := x509.CreateCertificate(rand.Reader, leaf, issuer.Leaf, t.key.Public(), issuer.PrivateKey)
	if err != nil {
		return nil, err
	}
	c := &tls.Certificate{Certificate: [][]byte{b, issuer.Certificate[0]}, PrivateKey: t.key}
	c.Leaf, err = x509.ParseCertificate(b)
	return c, err
}

// Listen returns a listener whose connections use TLS or plain text, as their clients want.
func (t *TLS) Listen(l net.Listener, protocol string) net.Listener {
	return &tlsListener{l, t, protocol}
}

type tlsListener struct {
	net.Listener
	tls      *TLS
	protocol string
}

// Accept does not wait for the first byte of a client, but its first read does.
func (l *tlsListener) Accept() (net.Conn, error) {
	raw, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &PortConn{Conn: raw, tls: l.tls, protocol: l.protocol}, nil
}

// PortConn is a connection of a listener of TLS. Addresses and deadlines are those of the one inside.
type PortConn struct {
	net.Conn
	tls      *TLS
	protocol string
	begin    sync.Once
	stream   atomic.Pointer[stream] // nil: the client has sent nothing yet
}

// stream is what TLS.Wrap returned.
type stream struct {
	net.Conn
	err   error
	check CertificateCheck
}

func (c *PortConn) wrapped() *stream {
	c.begin.Do(func() {
		conn, err := c.tls.Wrap(c.Conn, c.protocol)
		c.stream.Store(&stream{conn, err, c.tls.CertificateCheck(conn)})
	})
	return c.stream.Load()
}

// Plain reports whether the client should have used TLS. It blocks until the client has sent a byte.
func (c *PortConn) Plain() bool { return errors.Is(c.wrapped().err, errPlain) }

// RequiresTLS reports whether the port refuses plain text from other machines.
func (c *PortConn) RequiresTLS() bool { return c.tls.cfg.Mode == TLSRequire }

// Encrypted reports whether the client uses TLS. It blocks as Plain does.
func (c *PortConn) Encrypted() bool {
	_, ok := c.wrapped().Conn.(*tls.Conn)
	return ok
}

// CertificateCheck is [TLS.CertificateCheck] for this connection. It blocks as Plain does.
func (c *PortConn) CertificateCheck() CertificateCheck { return c.wrapped().check }

func (c *PortConn) Read(p []byte) (int, error) {
	s := c.wrapped()
	if s.Conn == nil {
		return 0, s.err
	}
	return s.Read(p)
}

func (c *PortConn) Write(p []byte) (int, error) {
	s := c.wrapped()
	if s.Conn == nil {
		return 0, s.err
	}
	return s.Write(p)
}

// CloseWrite lets a client read the last answer although it still sends.
func (c *PortConn) CloseWrite() error {
	if half, ok := c.wrapped().Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return nil
}

// Close also ends a TLS connection in an orderly way.
func (c *PortConn) Close() error {
	if s := c.stream.Load(); s != nil && s.Conn != nil {
		return s.Close()
	}
	return c.Conn.Close()
}
