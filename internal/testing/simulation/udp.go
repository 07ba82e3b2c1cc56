package simulation

import (
	"net"
	"net/netip"
	"slices"
	"syscall"
)

const maxDatagram = 65507

type packetConn struct {
	endpoint
	inbox []datagram
}

type datagram struct {
	data []byte
	from net.Addr
}

// ListenPacket opens a UDP socket.
func (n *Network) ListenPacket(address string) (_ net.PacketConn, err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	c := &packetConn{endpoint: n.endpoint(netip.AddrPort{})}
	c.addr, err = bindLocked(n, n.sockets, address, c)
	if err != nil {
		return nil, err
	}
	return c, nil
}

func (c *packetConn) LocalAddr() net.Addr { return net.UDPAddrFromAddrPort(c.addr) }

func (c *packetConn) ReadFrom(b []byte) (int, net.Addr, error) {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	if err := c.awaitLocked("read", &c.readBy, func() bool { return len(c.inbox) > 0 && !c.frozen }); err != nil {
		return 0, nil, err
	}
	d := c.inbox[0]
	c.inbox = c.inbox[1:]
	return copy(b, d.data), d.from, nil
}

func (c *packetConn) WriteTo(b []byte, addr net.Addr) (int, error) {
	to, err := resolve(addr.String())
	if err != nil {
		return 0, err
	}
	if len(b) > maxDatagram {
		return 0, opError("write", to, syscall.EMSGSIZE)
	}
	n := c.network
	n.mu.Lock()
	defer n.mu.Unlock()
	receiver, open := n.sockets[to], n.sockets[c.addr] == c && !c.frozen
	if receiver != nil && open && !n.dropped[[2]netip.Addr{c.addr.Addr(), to.Addr()}] {
		receiver.inbox = append(receiver.inbox, datagram{slices.Clone(b), c.LocalAddr()})
		receiver.changed.Broadcast()
	}
	return len(b), nil
}

func (c *packetConn) Close() error {
	return c.update(func() {
		c.closed = true
		if c.network.sockets[c.addr] == c {
			delete(c.network.sockets, c.addr)
		}
	})
}
