package access

import (
	"net"
	"net/netip"
	"sync/atomic"
	"time"
)

// Contact remembers when another machine last sent this node a request. Safe for concurrent use.
type Contact struct {
	at  atomic.Int64 // milliseconds since 1970
	own atomic.Pointer[ownAddresses]
}

// ownAddresses are those of this machine at a time.
type ownAddresses struct {
	all map[netip.Addr]bool
	at  time.Time
}

// contactInterval is the resolution of Contact, so that a request costs next to nothing.
const contactInterval = time.Second

// Note takes the address of a sender, host:port.
func (c *Contact) Note(from string) {
	now := time.Now()
	if now.UnixMilli()-c.at.Load() < contactInterval.Milliseconds() {
		return
	}
	if !c.isOwn(from) {
		c.at.Store(now.UnixMilli())
	}
}

// isOwn reports whether a sender, host:port, is on this machine.
func (c *Contact) isOwn(from string) bool {
	sender, err := netip.ParseAddrPort(from)
	if err != nil || sender.Addr().Unmap().IsLoopback() {
		return err == nil
	}
	now := time.Now()
	own := c.own.Load()
	if own == nil || now.Sub(own.at) > time.Minute {
		own = &ownAddresses{make(map[netip.Addr]bool), now}
		addresses, _ := net.InterfaceAddrs() // without them, this machine counts as another
		for _, a := range addresses {
			if ip, ok := a.(*net.IPNet); ok {
				if address, ok := netip.AddrFromSlice(ip.IP); ok {
					own.all[address.Unmap()] = true
				}
			}
		}
		c.own.Store(own)
	}
	return own.all[sender.Addr().Unmap().WithZone("")]
}

// Last returns the time of the last request, to a second.
func (c *Contact) Last() time.Time { return time.UnixMilli(c.at.Load()) }
