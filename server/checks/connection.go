package checks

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

	"rollcall/internal/neterr"
	"rollcall/naming"
)

const (
	maxAnswer = 64 << 10    // bytes that a probe reads, without the body of an HTTP response
	idleTime  = time.Minute // after which an unused connection is closed
	maxIdle   = 2000        // connections that stay open between probes
)

// stream is a [net.Conn] or a [socket].
type stream interface {
	io.ReadWriteCloser
	SetDeadline(time.Time) error
}

// socket is a TCP socket that makes one connection after the other. Creating and closing a socket
// costs more than its handshake.
type socket interface {
	stream
	// connect returns [errors.ErrUnsupported] if it has sent nothing. With request, the last packet of
	// the handshake waits for the first write.
	connect(to netip.AddrPort, deadline time.Time, request bool) error
	// disconnect prepares the next connect. It fails unless the last connection has ended on both sides.
	disconnect() error
	ipv4() bool
}

// connection is a connection to a target. It has no goroutine, and no read buffer between probes.
type connection struct {
	stream
	unwatch func() bool
	grpc    *grpcClient // nil before the first gRPC probe
	expiry  *time.Timer // runs while the connection is idle
}

// watch returns a connection that closing the prober interrupts.
func (p *prober) watch(s stream) *connection {
	return &connection{stream: s, unwatch: context.AfterFunc(p.ctx, func() { _ = s.Close() })}
}

func (c *connection) close() {
	c.unwatch()
	_ = c.Close()
}

// dial opens a connection to a permitted address.
func (p *prober) dial(ctx context.Context, e endpoint) (net.Conn, error) {
	d := net.Dialer{KeepAlive: -1, Resolver: p.resolver, Control: func(_, address string, _ syscall.RawConn) error {
		to, err := netip.ParseAddrPort(address)
		if err != nil {
			return err
		}
		return p.permit(to, e.settings.Value().Type)
	}}
	conn, err := d.DialContext(ctx, "tcp", e.address())
	if neterr.Is(err, syscall.EADDRNOTAVAIL) && lacksSource(ctx, &d, e) {
		return nil, syscall.ENETUNREACH
	}
	return conn, err
}

// lacksSource reports whether this node has no source address for an endpoint, as without IPv6. A
// shortage of TCP ports has the same error, but is temporary. Connecting a UDP socket sends nothing.
func lacksSource(ctx context.Context, d *net.Dialer, e endpoint) bool {
	conn, err := d.DialContext(ctx, "udp", e.address())
	if err == nil {
		_ = conn.Close()
	}
	return neterr.Is(err, syscall.EADDRNOTAVAIL)
}

// connect opens a connection, with TLS if the settings require it.
func (p *prober) connect(a attempt) (*connection, error) {
	checker := a.settings.Value()
	if a.routine && !checker.TLS {
		if c, err := p.reconnect(a); !errors.Is(err, errors.ErrUnsupported) {
			return c, err
		}
	}
	ctx, cancel := context.WithDeadline(p.ctx, a.deadline)
	defer cancel()
	plain, err := p.dial(ctx, a.endpoint)
	if err != nil {
		return nil, err
	}
	if !checker.TLS {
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
func (e endpoint) tlsConfig() *tls.Config {
	checker := e.settings.Value()
	if !checker.TLS {
		return nil
	}
	cfg := &tls.Config{ServerName: cmp.Or(checker.ServerName, e.withoutZone().ip), InsecureSkipVerify: !checker.Verify} //nolint:gosec // a probe tests liveness, not identity
	if checker.Type == naming.CheckGRPC {
		cfg.NextProtos = []string{"h2"}
	}
	return cfg
}

// reconnect connects a reusable socket. It returns [errors.ErrUnsupported] if dial has to be used.
func (p *prober) reconnect(a attempt) (*connection, error) {
	ip, err := netip.ParseAddr(a.ip)
	to, kind := netip.AddrPortFrom(ip.Unmap(), a.port), a.settings.Value().Type
	if err != nil || ip.Zone() != "" || p.permit(to, kind) != nil {
		return nil, errors.ErrUnsupported
	}
	c := p.takeSpare(to.Addr().Is4())
	if c == nil {
		s := newSocket(to.Addr().Is4())
		if s == nil {
			return nil, errors.ErrUnsupported
		}
		c = p.watch(s)
	}
	if err := c.stream.(socket).connect(to, a.deadline, kind != naming.CheckTCP); err != nil {
		if errors.Is(err, syscall.ECONNREFUSED) {
			p.release(c)
		} else {
			c.close()
		}
		return nil, err
	}
	return c, nil
}

func (p *prober) takeSpare(ipv4 bool) (c *connection) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if spare := p.spare[ipv4]; len(spare) > 0 {
		c, p.spare[ipv4] = spare[len(spare)-1], spare[:len(spare)-1]
	}
	return c
}

// release closes a connection after [hangUp], or keeps its socket if that can be reused.
func (p *prober) release(c *connection) {
	if s, ok := c.stream.(socket); !ok || s.disconnect() != nil || !p.keepSpare(c, s.ipv4()) {
		c.close()
	}
}

// keepSpare stores a disconnected socket, and returns false if there is no room. Most of the room
// is left for idle connections, which save more.
func (p *prober) keepSpare(c *connection, ipv4 bool) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.fullLocked() || len(p.spare[ipv4]) > p.maxIdle/4 {
		return false
	}
	p.spare[ipv4] = append(p.spare[ipv4], c)
	return true
}

func (p *prober) fullLocked() bool {
	return p.idle == nil || len(p.idle)+len(p.spare[true])+len(p.spare[false]) >= p.maxIdle
}

// exchange sends a request and reads the answer. reuse reports that the connection can serve
// another probe.
type exchange func(e endpoint, c *connection, b *buffer) (r Result, reuse bool, err error)

// buffer is the memory of one exchange.
type buffer struct {
	*bufio.Reader
	limited io.LimitedReader
	request []byte
}

//nolint:gochecknoglobals // a pool
var buffers = sync.Pool{New: func() any { return &buffer{Reader: bufio.NewReader(nil)} }}

// roundTrip runs an exchange on the idle connection to an endpoint, or on a new one. If the idle
// one is broken, it tries a new one: servers close idle connections.
func (p *prober) roundTrip(a attempt, do exchange) Result {
	if c := p.take(a.endpoint); c != nil {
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
func (p *prober) run(a attempt, c *connection, do exchange) (Result, error) {
	b := buffers.Get().(*buffer)
	defer buffers.Put(b)
	b.limited = io.LimitedReader{R: c.stream, N: maxAnswer}
	b.Reset(&b.limited)
	_ = c.SetDeadline(a.deadline) // a closed connection fails in the exchange
	r, reuse, err := do(a.endpoint, c, b)
	if err != nil {
		hangUp(c.stream, a.deadline)
		c.close()
		return failure(err, true), err
	}
	_ = c.SetDeadline(time.Time{}) // its timer would wake the process
	if !reuse || b.Buffered() > 0 || !p.keep(a.endpoint, c) {
		c.grpc, c.expiry = nil, nil
		hangUp(c.stream, a.deadline)
		p.release(c)
	}
	return r, nil
}

// take removes and returns the idle connection to an endpoint, or nil.
func (p *prober) take(e endpoint) *connection {
	p.mu.Lock()
	defer p.mu.Unlock()
	c := p.idle[e]
	if c != nil {
		delete(p.idle, e)
		c.expiry.Stop()
	}
	return c
}

// keep stores an idle connection, and returns false if there is no room. It evicts none: targets
// are probed in a cycle, so the least recently used connection is the next one needed.
func (p *prober) keep(e endpoint, c *connection) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.fullLocked() || p.idle[e] != nil {
		return false
	}
	p.idle[e] = c
	if c.expiry != nil {
		c.expiry.Reset(idleTime)
		return true
	}
	c.expiry = time.AfterFunc(idleTime, func() {
		if c := p.take(e); c != nil {
			hangUp(c.stream, time.Now().Add(hangUpTime))
			c.close()
		}
	})
	return true
}

// close closes all connections. Running probes end as inconclusive.
func (p *prober) close() {
	p.cancel()
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range p.idle {
		c.expiry.Stop()
	}
	p.idle = nil
}
