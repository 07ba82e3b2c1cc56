package simulation

import (
	"io"
	"net"
	"net/netip"
	"slices"
	"syscall"
	"time"
)

// window is the number of unread bytes at which a write blocks.
const window = 4 << 20

type listener struct {
	endpoint
	backlog []*conn
	crashed bool
}

// Listen listens for TCP connections.
func (n *Network) Listen(address string) (_ net.Listener, err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	l := &listener{endpoint: n.endpoint(netip.AddrPort{})}
	l.addr, err = bindLocked(n, n.listeners, address, l)
	if err != nil {
		return nil, err
	}
	return l, nil
}

func (l *listener) Addr() net.Addr { return net.TCPAddrFromAddrPort(l.addr) }

func (l *listener) Accept() (net.Conn, error) {
	l.network.mu.Lock()
	defer l.network.mu.Unlock()
	if err := l.awaitLocked("accept", &l.readBy, func() bool { return len(l.backlog) > 0 && !l.frozen }); err != nil {
		return nil, err
	}
	c := l.backlog[0]
	l.backlog = l.backlog[1:]
	return c, nil
}

func (l *listener) Close() error {
	return l.update(func() {
		l.closed = true
		if l.network.listeners[l.addr] == l {
			delete(l.network.listeners, l.addr)
		}
		for _, c := range l.backlog {
			c.closeLocked()
		}
	})
}

// conn is one end of a connection.
type conn struct {
	endpoint
	peer    *conn
	owner   *listener // nil: a client
	latency *time.Duration
	inbox   []segment
	unread  int // bytes in inbox

	lastData time.Time // has arrived
	wasReset bool      // by a firewall
}

// segment is the data of a write, or the end of the stream if it has none.
type segment struct {
	data    []byte
	arrives time.Time
}

func (c *conn) LocalAddr() net.Addr { return net.TCPAddrFromAddrPort(c.addr) }

func (c *conn) RemoteAddr() net.Addr { return c.peer.LocalAddr() }

func (c *conn) connectedLocked() bool {
	frozen := c.owner.isFrozenLocked() || c.peer.owner.isFrozenLocked()
	return !frozen && c.network.connectedLocked(c.addr, c.peer.addr)
}

func (c *conn) readableLocked() bool {
	return len(c.inbox) > 0 && !time.Now().Before(c.inbox[0].arrives) && c.connectedLocked()
}

func (c *conn) Read(b []byte) (int, error) {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	if err := c.awaitLocked("read", &c.readBy, func() bool { return c.wasReset || c.readableLocked() }); err != nil {
		return 0, err
	}
	if c.wasReset {
		return 0, opError("read", c.addr, syscall.ECONNRESET)
	}
	first := &c.inbox[0]
	if first.data == nil {
		return 0, io.EOF
	}
	if c.unread >= window {
		c.peer.changed.Broadcast()
	}
	n := copy(b, first.data)
	first.data, c.unread = first.data[n:], c.unread-n
	if len(first.data) == 0 {
		c.inbox = c.inbox[1:]
	}
	return n, nil
}

func (c *conn) Write(b []byte) (int, error) {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	// As with TCP, the first write to a closed peer succeeds.
	reset := func() bool { return c.wasReset || (c.peer.closed && c.peer.unread > 0 && c.connectedLocked()) }
	if err := c.awaitLocked("write", &c.writeBy, func() bool { return c.peer.unread < window || reset() }); err != nil {
		return 0, err
	}
	if reset() {
		return 0, opError("write", c.addr, syscall.EPIPE)
	}
	if len(b) > 0 {
		c.sendLocked(slices.Clone(b))
	}
	return len(b), nil
}

func (c *conn) sendLocked(data []byte) {
	c.peer.inbox = append(c.peer.inbox, segment{data, time.Now().Add(*c.latency)})
	c.peer.unread += len(data)
	if data != nil {
		c.peer.lastData = time.Now().Add(*c.latency)
	}
	if *c.latency > 0 {
		time.AfterFunc(*c.latency, c.peer.wake)
	} else {
		c.peer.changed.Broadcast()
	}
}

// HangUp returns what package socket asks the kernel: whether the other side has closed the connection, and the time
// since its last data.
func (c *conn) HangUp() (hungUp bool, idle time.Duration) {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	return c.peer.closed && c.connectedLocked(), time.Since(c.lastData)
}

func (c *conn) CloseWrite() error { return c.update(func() { c.sendLocked(nil) }) }

func (c *conn) Close() error { return c.update(c.closeLocked) }

func (c *conn) closeLocked() {
	if !c.closed {
		c.closed = true
		delete(c.network.conns, c)
		c.sendLocked(nil)
		c.changed.Broadcast()
	}
}
