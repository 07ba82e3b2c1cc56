package simulation

import (
	"errors"
	"net"
	"net/netip"
	"os"
	"sync"
	"time"
)

// endpoint is what all kinds of sockets have. The mutex of the network guards it.
type endpoint struct {
	network         *Network
	addr            netip.AddrPort
	changed         *sync.Cond // wakes the calls that wait
	closed          bool
	frozen          bool // only for listeners and UDP sockets; a connection follows its owner
	readBy, writeBy time.Time
}

func (n *Network) endpoint(addr netip.AddrPort) endpoint {
	return endpoint{network: n, addr: addr, changed: sync.NewCond(&n.mu)}
}

// awaitLocked waits for a condition, unless the socket closes or the deadline passes.
func (e *endpoint) awaitLocked(op string, deadline *time.Time, ready func() bool) error {
	for {
		switch {
		case e.closed:
			return opError(op, e.addr, net.ErrClosed)
		case !deadline.IsZero() && !time.Now().Before(*deadline):
			return opError(op, e.addr, os.ErrDeadlineExceeded)
		case ready():
			return nil
		case deadline.IsZero():
			e.changed.Wait()
		default:
			timer := time.AfterFunc(time.Until(*deadline), e.wake)
			e.changed.Wait()
			timer.Stop()
		}
	}
}

func (e *endpoint) wake() {
	e.network.mu.Lock()
	defer e.network.mu.Unlock()
	e.changed.Broadcast()
}

// update changes the socket, and wakes the calls that wait. It returns nil.
func (e *endpoint) update(change func()) error {
	e.network.mu.Lock()
	defer e.network.mu.Unlock()
	change()
	e.changed.Broadcast()
	return nil
}

func (e *endpoint) SetReadDeadline(t time.Time) error { return e.update(func() { e.readBy = t }) }

func (e *endpoint) SetWriteDeadline(t time.Time) error { return e.update(func() { e.writeBy = t }) }

func (e *endpoint) SetDeadline(t time.Time) error {
	return errors.Join(e.SetReadDeadline(t), e.SetWriteDeadline(t))
}
