package simulation

// Freeze stands for a pause of the process that listens on these ports. Its connections hold their data in both
// directions, and so do new connections of clients. Other nodes cannot connect to it. Datagrams to it wait, and those
// from it are dropped.
//
// Goroutines cannot be stopped, so the timers of the process keep running. Only those that call [Network.AwaitThaw] can
// tell that it was paused.
func (n *Network) Freeze(host string, ports ...int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.setFrozenLocked(host, ports, true)
}

// Thaw ends a freeze. At the first port, which is that of HTTP, the node reads the requests that clients have given up
// meanwhile. At the others they are discarded, as a node that has noticed its pause drops them.
func (n *Network) Thaw(host string, ports ...int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	owns := ownedBy(host, ports)
	for c := range n.conns {
		abandoned := c.peer.owner == nil && c.peer.closed && int(c.addr.Port()) != ports[0]
		if abandoned && c.owner.isFrozenLocked() && owns(c.owner.addr) {
			c.inbox, c.unread = []segment{{}}, 0
		}
		c.changed.Broadcast()
	}
	n.setFrozenLocked(host, ports, false)
}

// AwaitThaw blocks while the process with a UDP socket at an address is frozen.
func (n *Network) AwaitThaw(address string) {
	addr, _ := resolve(address) // an invalid address has no socket
	n.mu.Lock()
	defer n.mu.Unlock()
	for s := n.sockets[addr]; s != nil && s.frozen; {
		s.changed.Wait()
	}
}

func (n *Network) setFrozenLocked(host string, ports []int, frozen bool) {
	owns := ownedBy(host, ports)
	for addr, l := range n.listeners {
		if owns(addr) {
			l.frozen = frozen
			l.changed.Broadcast()
		}
	}
	for addr, s := range n.sockets {
		if owns(addr) {
			s.frozen = frozen
			s.changed.Broadcast()
		}
	}
}

// isFrozenLocked accepts nil, which is the owner of a client's connection.
func (l *listener) isFrozenLocked() bool { return l != nil && l.frozen }
