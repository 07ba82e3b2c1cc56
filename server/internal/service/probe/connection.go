package probe

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"sync"
	"syscall"
	"time"

	"rollcall/internal/system/compactmap"
	"rollcall/internal/system/neterr"
	"rollcall/internal/system/socket"
	"rollcall/naming"
)

const (
	maxAnswer = 64 << 10    // bytes that a probe reads, without the body of an HTTP response
	idleTime  = time.Minute // after which an unused connection is closed
)

// connection is a connection to a target. It has no goroutine, and no read buffer between probes.
type connection struct {
	net.Conn
	unwatch func() bool
	grpc    *grpcClient // nil before the first gRPC probe
	expiry  *time.Timer // runs while the connection is idle
}

// watch returns a connection that closing the prober interrupts.
func (p *Prober) watch(conn net.Conn) *connection {
	return &connection{Conn: conn, unwatch: context.AfterFunc(p.ctx, func() { _ = conn.Close() })}
}

func (c *connection) close() {
	c.unwatch()
	_ = c.Close()
}

// dial opens a connection to a permitted address.
func (p *Prober) dial(ctx context.Context, e Endpoint) (net.Conn, error) {
	d := net.Dialer{KeepAlive: -1, Resolver: p.resolver, Control: func(_, address string, _ syscall.RawConn) error {
		to, err := netip.ParseAddrPort(address)
		if err != nil {
			return err
		}
		return p.permit(to, e.Settings.Value().Type)
	}}
	conn, err := (&socket.Dialer{Dialer: d}).DialContext(ctx, "tcp", e.Address())
	if neterr.Is(err, syscall.EADDRNOTAVAIL) && lacksSource(ctx, &d, e) {
		return nil, syscall.ENETUNREACH
	}
	return conn, err
}

// lacksSource reports whether this node has no source address for an endpoint, as without IPv6. A
// shortage of TCP ports has the same error, but is temporary. Connecting a UDP socket sends nothing.
func lacksSource(ctx context.Context, d *net.Dialer, e Endpoint) bool {
	conn, err := d.DialContext(ctx, "udp", e.Address())
	if err == nil {
		_ = conn.Close()
	}
	return neterr.Is(err, syscall.EADDRNOTAVAIL)
}

// connect opens a connection, with TLS if the settings require it.
func (p *Prober) connect(a attempt) (*connection, error) {
	ctx, cancel := context.WithDeadline(p.ctx, a.deadline)
	defer cancel()
	plain, err := p.dial(ctx, a.Endpoint)
	if err != nil {
		return nil, err
	}
	if !a.Settings.Value().TLS {
		return p.watch(plain), nil
	}
	secure := tls.Client(plain, a.tlsConfig())
	if err := secure.HandshakeContext(ctx); err != nil {
		hangUp(plain, a.deadline)
		_ = plain.Close()
		return nil, &reachedError{err}
	}
	return p.watch(secure), nil
}

// tlsConfig returns nil if the settings do not require TLS.
func (e Endpoint) tlsConfig() *tls.Config {
	checker := e.Settings.Value()
	if !checker.TLS {
		return nil
	}
	cfg := &tls.Config{ServerName: cmp.Or(checker.ServerName, e.withoutZone().Host), InsecureSkipVerify: !checker.Verify} //nolint:gosec // a probe tests liveness, not identity
	if checker.Type == naming.CheckGRPC {
		cfg.NextProtos = []string{"h2"}
	}
	return cfg
}

// exchange sends a request and reads the answer. reuse reports that the connection can serve
// another probe.
type exchange func(e Endpoint, c *connection, b *buffer) (r Result, reuse bool, err error)

// buffer reads the answer of one exchange.
type buffer struct {
	*bufio.Reader
	source source
}

// source limits the bytes read from a connection. It keeps the last error, so that callers can tell
// a broken connection from an answer that a parser rejects.
type source struct {
	io.LimitedReader
	err error
}

func (s *source) Read(b []byte) (n int, err error) {
	n, s.err = s.LimitedReader.Read(b)
	return n, s.err
}

//nolint:gochecknoglobals // a pool
var buffers = sync.Pool{New: func() any { return &buffer{Reader: bufio.NewReader(nil)} }}

// roundTrip runs an exchange on the idle connection to an endpoint, or on a new one. If the idle
// one is broken, it tries a new one: servers close idle connections.
func (p *Prober) roundTrip(a attempt, do exchange) Result {
	if c := p.take(a.Endpoint); c != nil {
		if r, err := p.run(a, c, do); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
			return r
		}
	}
	c, err := p.connect(a)
	if err != nil {
		return failure(err, false)
	}
	r, _ := p.run(a, c, do)
	return r
}

// run runs an exchange, then keeps or ends the connection. The result is valid with an error too.
func (p *Prober) run(a attempt, c *connection, do exchange) (Result, error) {
	b := buffers.Get().(*buffer)
	defer buffers.Put(b)
	b.source = source{LimitedReader: io.LimitedReader{R: c.Conn, N: maxAnswer}}
	b.Reset(&b.source)
	_ = c.SetDeadline(a.deadline) // a closed connection fails in the exchange
	r, reuse, err := do(a.Endpoint, c, b)
	if err != nil {
		r = failure(err, true)
	}
	if err != nil || !reuse || b.Buffered() > 0 || !p.keep(a.Endpoint, c) {
		hangUp(c.Conn, a.deadline)
		c.close()
	}
	return r, err
}

// take removes and returns the idle connection to an endpoint, or nil.
func (p *Prober) take(e Endpoint) *connection {
	p.mu.Lock()
	defer p.mu.Unlock()
	c := p.idle[e]
	if c != nil {
		compactmap.Delete(&p.idle, e)
		c.expiry.Stop()
	}
	return c
}

// keep stores an idle connection, and returns false if there is no room. It evicts none: targets
// are probed in a cycle, so the least recently used connection is the next one needed.
func (p *Prober) keep(e Endpoint, c *connection) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.idle == nil || len(p.idle) >= p.maxIdle || p.idle[e] != nil {
		return false
	}
	p.idle[e] = c
	_ = c.SetDeadline(time.Time{}) // its timer would wake the process
	if c.expiry != nil {
		c.expiry.Reset(idleTime)
		return true
	}
	c.expiry = time.AfterFunc(idleTime, func() {
		if c := p.take(e); c != nil {
			hangUp(c.Conn, time.Now().Add(hangUpTime))
			c.close()
		}
	})
	return true
}

// Close closes all connections. Running probes end as inconclusive.
func (p *Prober) Close() {
	p.cancel()
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range p.idle {
		c.expiry.Stop()
	}
	p.idle = nil
}
