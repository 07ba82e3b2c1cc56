package grpcapi

import (
	"errors"
	"sync/atomic"

	"rollcall/server/internal/access"
)

// The protocol has the credentials inside its messages, so the node must buffer a request before it can authenticate
// it. A connection is a stranger until one of its requests has passed a permission check, and may send only a limited
// amount until then.
const (
	maxHeader  = 16 << 10 // bytes of the headers of a call; the library's default takes 300 MB for 2 MB on the wire
	maxStreams = 100      // calls in progress on one connection
	// strangerBytes may arrive on one connection, and strangersBytes on all. If these are used
	// up, each connection has strangerLeast.
	strangerBytes  = 4 << 20
	strangersBytes = 64 << 20
	strangerLeast  = 64 << 10
)

// stranger is what a connection has sent before a request was allowed.
type stranger struct {
	allowed atomic.Bool
	bytes   atomic.Int64
}

var (
	errStranger  = errors.New("too much data before the first request")
	errUntrusted = errors.New("PROXY protocol from an address that is not in --trusted-proxies")
)

// countReceived counts what arrives. After an error the connection must end.
func (c *conn) countReceived(data []byte) error {
	n := len(data)
	if n == 0 || c.stranger.allowed.Load() {
		return nil
	}
	all, own := c.server.strangers.Add(int64(n)), c.stranger.bytes.Add(int64(n))
	firstRead := own == int64(n)
	if firstRead && c.via == access.Direct && access.BeginsWithProxyHeader(data) {
		c.server.refusals.Add(errUntrusted.Error(), c.from)
		return errUntrusted
	}
	overSharedLimit := all > strangersBytes && own > strangerLeast
	if own > strangerBytes || overSharedLimit {
		c.server.refusals.Add(errStranger.Error(), c.from)
		return errStranger
	}
	return nil
}

// allow ends the limits of a connection, also at its end: a read may have counted meanwhile.
func (c *conn) allow() {
	c.stranger.allowed.Store(true)
	c.server.strangers.Add(-c.stranger.bytes.Swap(0))
}
