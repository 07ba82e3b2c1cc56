package web

import (
	"errors"
	"io"
	"net"
	"sync"

	"rollcall/server/internal/access"
)

// proxyListener adds the PROXY protocol to a listener. The header precedes TLS.
type proxyListener struct {
	net.Listener
	server *Server
}

// Accept does not wait for the header. The first read does, under the deadline for the headers of a request.
func (l proxyListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	if l.server.cfg.Proxies.Trust(c.RemoteAddr().String()) {
		return &proxyConn{Conn: c, server: l.server}, nil
	}
	if tcp, ok := c.(*net.TCPConn); ok {
		return &directConn{TCPConn: tcp, refusals: l.server.router.refusals}, nil
	}
	return c, nil
}

// proxyConn is a connection of a trusted proxy. Its addresses are those of the socket.
type proxyConn struct {
	net.Conn
	server *Server
	begin  sync.Once

	// The first read sets these.
	client string // host:port from the header of the PROXY protocol; empty: there is none
	rest   net.Conn
	err    error
}

// proxyConnOf returns the connection of a trusted proxy inside a connection of the server, or nil.
func proxyConnOf(c net.Conn) *proxyConn {
	if port, ok := c.(*access.PortConn); ok {
		c = port.Conn
	}
	p, _ := c.(*proxyConn)
	return p
}

// socketOf returns the socket inside a connection of the server, which may be nil.
func socketOf(c net.Conn) net.Conn {
	if p := proxyConnOf(c); p != nil {
		return p.Conn
	}
	if port, ok := c.(*access.PortConn); ok {
		return port.Conn
	}
	return c
}

var errConnections = errors.New("too many connections of one address")

func (c *proxyConn) Read(p []byte) (int, error) {
	c.begin.Do(func() { c.err = c.readHeader() })
	if c.err != nil {
		return 0, c.err
	}
	return c.rest.Read(p)
}

// readHeader also counts the connection for its client, until [proxyConn.forget].
func (c *proxyConn) readHeader() error {
	from, via, rest, err := c.server.cfg.Proxies.ClientOfConn(c.Conn)
	if err != nil {
		// Proxies open spare connections, and health checks reset theirs.
		if _, network := errors.AsType[net.Error](err); !network && !errors.Is(err, io.EOF) {
			c.server.router.refusals.Add("invalid header of the PROXY protocol", from)
		}
		return err
	}
	c.rest = rest
	if via != access.Forwarded {
		return nil
	}
	if !c.server.callers.Add(ipOf(from)) {
		c.server.router.refusals.Add(errConnections.Error(), ipOf(from))
		return errConnections
	}
	c.client = from
	return nil
}

// forget must follow the last read.
func (c *proxyConn) forget() {
	if c.client != "" {
		c.server.callers.Remove(ipOf(c.client))
	}
}

// CloseWrite lets a client read the last response although it still sends.
func (c *proxyConn) CloseWrite() error {
	if half, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return nil
}

// directConn is a connection of any other sender. It logs a header of the PROXY protocol, to which net/http
// only responds with 400.
type directConn struct {
	*net.TCPConn
	refusals *access.Refusals
	begun    bool
}

func (c *directConn) Read(p []byte) (int, error) {
	n, err := c.TCPConn.Read(p)
	if !c.begun && access.BeginsWithProxyHeader(p[:n]) {
		c.refusals.Add("PROXY protocol from an address that is not in --trusted-proxies", c.RemoteAddr().String())
	}
	c.begun = true
	return n, err
}

func ipOf(address string) string {
	ip, _, _ := net.SplitHostPort(address)
	return ip
}
