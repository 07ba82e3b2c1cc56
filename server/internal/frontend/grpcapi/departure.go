package grpcapi

import (
	"errors"
	"io"
	"net"
	"syscall"
	"time"

	"rollcall/internal/protocol/applied"
	"rollcall/internal/system/neterr"
	"rollcall/push"
)

// noticeTime is how long an SDK needs to find a broken connection by its health check.
const noticeTime = 10 * time.Second

// noteFailure records the error of a read or write, unless it is the orderly end of the transport.
func (c *conn) noteFailure(err error) {
	switch {
	case err == nil, errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, net.ErrClosed):
	case neterr.Is(err, syscall.ECONNRESET), neterr.Is(err, syscall.EPIPE):
		c.wasReset.Store(true)
	default:
		c.wasBroken.Store(true)
	}
}

// departureLocked tells waits how the client has left. resumes is the time in which its SDK would subscribe or listen
// again.
func (c *conn) departureLocked(resumes time.Duration) push.Departure {
	d := push.Departure{Heard: c.lastActive(), Moved: c.expectedBackLocked() || c.server.closing.Load()}
	if c.frozen { // its side of the connection is still open, so it has not moved
		d.Heard = time.Now()
	}
	closedByServer := c.reason != "" && !c.hungUp
	if closedByServer || c.wasBroken.Load() {
		return d
	}
	d.Closed = true
	if c.setup.AbilityTable[applied.Deferred].Value { // the program that reads a renderer's file lives on
		return d
	}
	d.ReturnsWithin = resumes
	if c.wasReset.Load() { // a firewall may have sent the reset, and only to this side
		d.ReturnsWithin += noticeTime
	}
	return d
}
