package simulation

import (
	"context"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"

	"rollcall/internal/system/socket"
)

// ClientHost is the address of all clients.
const ClientHost = "127.0.0.1"

const (
	clientLatency = time.Millisecond
	firstPort     = 32768 // of those that the network chooses
)

// Network implements [socket.Network]. Safe for concurrent use.
type Network struct {
	mu        sync.Mutex // also guards all sockets
	listeners map[netip.AddrPort]*listener
	sockets   map[netip.AddrPort]*packetConn
	conns     map[*conn]bool
	dropped   map[[2]netip.Addr]bool // by source and destination
	rejected  map[[2]netip.Addr]bool // the same, for those that a firewall answers
	blocked   map[route]bool
	lastPort  uint16
	latency   time.Duration // of TCP between nodes, one way
}

// route is the way from a host to a TCP port.
type route struct {
	from netip.Addr
	to   netip.AddrPort
}

func newNetwork() *Network {
	return &Network{
		listeners: make(map[netip.AddrPort]*listener), sockets: make(map[netip.AddrPort]*packetConn),
		conns: make(map[*conn]bool), dropped: make(map[[2]netip.Addr]bool), blocked: make(map[route]bool),
		rejected: make(map[[2]netip.Addr]bool), lastPort: firstPort,
	}
}

// Drop lets no packet pass from one IP address to another.
func (n *Network) Drop(from, to string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.dropped[[2]netip.Addr{netip.MustParseAddr(from), netip.MustParseAddr(to)}] = true
}

// Reject is a firewall between two IP addresses that answers TCP with resets, and drops datagrams.
func (n *Network) Reject(a, b string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	one := netip.MustParseAddr(a)
	other := netip.MustParseAddr(b)
	for _, way := range [][2]netip.Addr{{one, other}, {other, one}} {
		n.dropped[way] = true
		n.rejected[way] = true
	}
	for c := range n.conns {
		if n.rejected[[2]netip.Addr{c.addr.Addr(), c.peer.addr.Addr()}] {
			c.wasReset = true
			c.changed.Broadcast()
		}
	}
}

// Block partitions an IP address from one TCP port, which is given as ip:port.
func (n *Network) Block(from, to string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.blocked[route{netip.MustParseAddr(from), netip.MustParseAddrPort(to)}] = true
}

// Delay sets the round trip of all TCP connections between nodes. Connecting takes no time.
func (n *Network) Delay(roundTrip time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.latency = roundTrip / 2
}

// Heal ends all partitions.
func (n *Network) Heal() {
	n.mu.Lock()
	defer n.mu.Unlock()
	clear(n.dropped)
	clear(n.blocked)
	clear(n.rejected)
	for c := range n.conns {
		c.changed.Broadcast()
	}
}

// Crash ends the process that listens on these ports. Its connections close, its ports become free, and it can
// neither send nor receive anything.
func (n *Network) Crash(host string, ports ...int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	owns := ownedBy(host, ports)
	for addr, l := range n.listeners {
		if owns(addr) {
			l.crashed, l.frozen = true, false
			delete(n.listeners, addr)
		}
	}
	for addr, s := range n.sockets {
		if owns(addr) {
			s.frozen = false
			s.changed.Broadcast()
			delete(n.sockets, addr)
		}
	}
	for c := range n.conns {
		if c.owner != nil && c.owner.crashed {
			c.closeLocked()
		}
	}
}

// ownedBy returns a test for the addresses of one process.
func ownedBy(host string, ports []int) func(netip.AddrPort) bool {
	return func(a netip.AddrPort) bool { return a.Addr().String() == host && slices.Contains(ports, int(a.Port())) }
}

// connectedLocked reports whether TCP works, which needs both directions.
func (n *Network) connectedLocked(a, b netip.AddrPort) bool {
	passes := func(from, to netip.AddrPort) bool {
		return !n.dropped[[2]netip.Addr{from.Addr(), to.Addr()}] && !n.blocked[route{from.Addr(), to}]
	}
	return passes(a, b) && passes(b, a)
}

// resolve knows no name but localhost. A socket without a host is on loopback too.
func resolve(address string) (netip.AddrPort, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return netip.AddrPort{}, err
	}
	if host == "" || host == "localhost" {
		host = ClientHost
	}
	ip, err := netip.ParseAddr(host)
	if err != nil {
		return netip.AddrPort{}, &net.DNSError{Err: "no such host", Name: host, IsNotFound: true}
	}
	number, err := strconv.ParseUint(port, 10, 16)
	return netip.AddrPortFrom(ip, uint16(number)), err
}

func (n *Network) newPortLocked(ip netip.Addr) netip.AddrPort {
	n.lastPort = max(n.lastPort+1, firstPort)
	return netip.AddrPortFrom(ip, n.lastPort)
}

// bindLocked enters a socket in the table of its protocol, and returns its address.
func bindLocked[S any](n *Network, table map[netip.AddrPort]*S, address string, s *S) (netip.AddrPort, error) {
	addr, err := resolve(address)
	if err != nil {
		return addr, err
	}
	if addr.Port() == 0 {
		addr = n.newPortLocked(addr.Addr())
	}
	if table[addr] != nil {
		return addr, opError("listen", addr, syscall.EADDRINUSE)
	}
	table[addr] = s
	return addr, nil
}

func opError(op string, addr netip.AddrPort, err error) error {
	return &net.OpError{Op: op, Net: "tcp", Addr: net.TCPAddrFromAddrPort(addr), Err: err}
}

// Dial connects over TCP. During a partition it tries again every second.
func (n *Network) Dial(ctx context.Context, d *socket.Dialer, network, address string) (net.Conn, error) {
	to, err := resolve(address)
	if err == nil && d.Control != nil {
		err = d.Control(network, to.String(), nil)
	}
	if err != nil {
		return nil, opError("dial", to, err)
	}
	var timeout <-chan time.Time
	if d.Timeout > 0 {
		timeout = time.After(d.Timeout)
	}
	owner, _ := d.Owner.(*listener)
	for {
		if c, err := n.connect(owner, to); c != nil || err != nil {
			return c, err
		}
		select {
		case <-time.After(time.Second):
		case <-timeout:
			return nil, opError("dial", to, os.ErrDeadlineExceeded)
		case <-ctx.Done():
			return nil, opError("dial", to, ctx.Err())
		}
	}
}

// connect returns neither a connection nor an error during a partition.
func (n *Network) connect(owner *listener, to netip.AddrPort) (net.Conn, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	from, latency := netip.MustParseAddr(ClientHost), new(clientLatency)
	if owner != nil {
		from, latency = owner.addr.Addr(), &n.latency
	}
	l, crashed := n.listeners[to], owner != nil && owner.crashed
	switch {
	case n.rejected[[2]netip.Addr{from, to.Addr()}]:
		return nil, opError("dial", to, os.NewSyscallError("connect", syscall.ECONNREFUSED))
	case !n.connectedLocked(netip.AddrPortFrom(from, 0), to):
		return nil, nil
	case owner.isFrozenLocked(), owner != nil && l.isFrozenLocked():
		return nil, nil // a handshake between nodes must not wait, or the clock would stand still
	case l == nil, crashed:
		return nil, opError("dial", to, os.NewSyscallError("connect", syscall.ECONNREFUSED))
	}
	near := &conn{endpoint: n.endpoint(n.newPortLocked(from)), owner: owner, latency: latency}
	far := &conn{endpoint: n.endpoint(to), owner: l, latency: latency, peer: near}
	near.peer = far
	n.conns[near], n.conns[far] = true, true
	l.backlog = append(l.backlog, far)
	l.changed.Broadcast()
	return near, nil
}
