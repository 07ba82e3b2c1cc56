package socket

import (
	"net"
	"time"
)

// kernelClockError covers the resolution of the kernel's times: ticks of up to 10 ms, which can be late on a virtual
// machine.
const kernelClockError = 100 * time.Millisecond

// simulatedConn is a connection of a [Network] that knows what a kernel would.
type simulatedConn interface {
	HangUp() (hungUp bool, idle time.Duration)
}

// HungUp reports whether a connection was closed by its client, even if its data has not been read yet.
func HungUp(c net.Conn) bool {
	hungUp, _ := hangUpOf(c)
	return hungUp
}

// Abandoned is [HungUp], and also returns when the last data of the client arrived at this machine, however long the
// process has taken to read it. If the data is not from just now, the time is rather too early than too late.
func Abandoned(c net.Conn) (arrived time.Time, hungUp bool) {
	now := time.Now() // before the kernel is asked, because the process may stall in between
	hungUp, idle := hangUpOf(c)
	if idle <= kernelClockError { // an earlier time could precede the previous request of the client
		return now, hungUp
	}
	return now.Add(-idle - kernelClockError), hungUp
}

// hangUpOf also returns the time since the last data has arrived.
func hangUpOf(c net.Conn) (hungUp bool, idle time.Duration) {
	if s, ok := c.(simulatedConn); ok {
		return s.HangUp()
	}
	return kernelHangUp(c)
}
