package grpcapi

import (
	"errors"
	"sync/atomic"

	"rollcall/server/access"
)

// gRPC has the login inside of messages. So what a caller sends must be limited before anything
// can be checked: until a request of a connection was allowed.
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

// received counts what arrives. After an error the connection must end.
func (c *conn) received(data []byte) error {
	n := len(data)
	if n == 0 || c.stranger.allowed.Load() {
		return nil
	}
	all, own := c.server.strangers.Add(int64(n)), c.stranger.bytes.Add(int64(n))
	if own == int64(n) && c.via == access.Direct && access.BeginsWithProxyHeader(data) {
		c.server.refusals.Add(errUntrusted.Error(), c.from)
		return errUntrusted
	}
	if own > strangerBytes || all > strangersBytes && own > strangerLeast {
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
