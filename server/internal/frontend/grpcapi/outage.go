package grpcapi

import (
	"context"
	"net/netip"
	"time"

	"rollcall/server/internal/request/agent"
)

// replacementTime is how long a connection must last until it is unlikely to be replaced. A slower reconnect loop of
// the Python SDK may first wait 3 s for a node that is still down.
const replacementTime = 4 * time.Second

// noteOutage records that clients could not use this node until now.
func (s *Server) noteOutage() { s.outageEnd.Store(new(time.Now())) }

// mayBeReplacedLocked reports whether the client may still have a second reconnect loop, which will close this connection.
func (c *conn) mayBeReplacedLocked() bool {
	return c.server.mayReconnectTwice(c.sdkLocked())
}

func (s *Server) mayReconnectTwice(sdk agent.SDK) bool {
	end := s.outageEnd.Load()
	return sdk.ReconnectsTwice && end != nil && time.Since(*end) < sdk.ConnectsWithin
}

// staggerServerCheck keeps two reconnect loops from succeeding together. It uses the address that the client reports,
// which is the same at all nodes, also behind a proxy.
func (s *Server) staggerServerCheck(ctx context.Context, c *call) {
	host, err := netip.ParseAddr(c.payload.ClientIP)
	if err == nil && s.mayReconnectTwice(agent.OfLibrary(libraryOf(ctx))) {
		s.cfg.Stagger.Wait(ctx, host)
	}
}

// postponeChangesLocked keeps a new connection that may be replaced from reading changed configurations. Its listeners
// are registered as usual, so waits include them, and they are notified afterwards.
func (c *conn) postponeChangesLocked() {
	if !c.mayBeReplacedLocked() {
		return
	}
	c.postponed.Store(true)
	time.AfterFunc(replacementTime, func() {
		c.postponed.Store(false)
		c.wake()
	})
}
