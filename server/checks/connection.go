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

	"rollcall/naming"
)

const (
	maxAnswer = 64 << 10    // bytes that a probe reads, headers included
	idleTime  = time.Minute // after which an unused connection is closed
)

// connection is a connection to a target. It has no goroutine, and no buffer between probes.
type connection struct {
	net.Conn
	grpc   *grpcClient // nil before the first gRPC probe
	expiry *time.Timer // runs while the connection is idle
}

// dial opens a connection that Close resets, so that it leaves no socket in TIME_WAIT.
func (p *prober) dial(ctx context.Context, e endpoint) (net.Conn, error) {
	d := net.Dialer{KeepAlive: -1, Control: func(_, address string, _ syscall.RawConn) error {
		to, err := netip.ParseAddrPort(address)
		if err != nil {
			return err
		}
		return p.permit(to, e.checker.Value().Type)
	}}
	conn, err := d.DialContext(ctx, "tcp", e.address())
	if err != nil {
		return nil, err
	}
	_ = conn.(*net.TCPConn).SetLinger(0)
	return conn, nil
}

// connect opens a connection, with TLS if the settings require it.
func (p *prober) connect(ctx context.Context, e endpoint) (*connection, error) {
	socket, err := p.dial(ctx, e)
	if err != nil {
		return nil, err
	}
	checker := e.checker.Value()
	if !checker.TLS {
		return &connection{Conn: socket}, nil
	}
	cfg := &tls.Config{ServerName: cmp.Or(checker.ServerName, e.ip), InsecureSkipVerify: !checker.Verify} //nolint:gosec // a probe tests liveness, not identity
	if checker.Type == naming.CheckGRPC {
		cfg.NextProtos = []string{"h2"}
	}
	secure := tls.Client(socket, cfg)
	if err := secure.HandshakeContext(ctx); err != nil {
		_ = socket.Close()
		return nil, &reachedError{err}
	}
	return &connection{Conn: secure}, nil
}

// exchange sends a request and reads the answer. reuse reports that the connection can serve
// another probe.
type exchange func(c *connection, rw *bufio.ReadWriter) (r Result, reuse bool, err error)

//nolint:gochecknoglobals // a pool
var buffers = sync.Pool{New: func() any { return bufio.NewReadWriter(bufio.NewReader(nil), bufio.NewWriter(nil)) }}

// roundTrip runs an exchange on the idle connection to an endpoint, or on a new one. If the idle
// one is broken, it tries a new one: servers close idle connections.
func (p *prober) roundTrip(ctx context.Context, e endpoint, do exchange) Result {
	if c := p.take(e); c != nil {
		if r, err := p.run(ctx, e, c, do); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
			return r
		}
	}
	c, err := p.connect(ctx, e)
	if err != nil {
		return failure(err, false)
	}
	r, _ := p.run(ctx, e, c, do)
	return r
}

// run runs an exchange, then keeps or closes the connection. The result is valid with an error too.
func (p *prober) run(ctx context.Context, e endpoint, c *connection, do exchange) (Result, error) {
	rw := buffers.Get().(*bufio.ReadWriter)
	defer buffers.Put(rw)
	rw.Reader.Reset(io.LimitReader(c, maxAnswer))
	rw.Writer.Reset(c)
	stop := context.AfterFunc(ctx, func() { _ = c.SetDeadline(time.Now()) })
	r, reuse, err := do(c, rw)
	if !stop() || !reuse || rw.Reader.Buffered() > 0 || !p.keep(e, c) {
		_ = c.Close()
	}
	if err != nil {
		r = failure(cmp.Or(ctx.Err(), err), true)
	}
	return r, err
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
	if p.idle == nil || len(p.idle) >= p.maxIdle || p.idle[e] != nil {
		return false
	}
	p.idle[e] = c
	c.expiry = time.AfterFunc(idleTime, func() {
		if c := p.take(e); c != nil {
			_ = c.Close()
		}
	})
	return true
}

// close closes the idle connections.
func (p *prober) close() {
	p.mu.Lock()
	idle := p.idle
	p.idle = nil
	p.mu.Unlock()
	for _, c := range idle {
		c.expiry.Stop()
		_ = c.Close()
	}
}
