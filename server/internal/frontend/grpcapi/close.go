package grpcapi

import (
	"slices"
	"time"

	"rollcall/internal/protocol/copies"
	"rollcall/server/internal/service/presence"
)

const (
	// closeGrace is the delay between closing the stream and its transport, so that the client
	// reads the end of the stream first.
	closeGrace = 100 * time.Millisecond

	reasonMove = "the client has to move to another node"
)

// closeLocked closes the stream, and then the transport.
func (c *conn) closeLocked(reason string) {
	if c.reason != "" || c.closed {
		return
	}
	c.reason = reason
	c.server.log.Info("connection closed by the server", "conn", c.id, "reason", reason)
	c.server.ejected.Inc()
	c.wake()
	time.AfterFunc(closeGrace, func() { _ = c.raw.Close() })
}

// evictLocked is closeLocked for a client that is probably alive, and will connect again.
func (c *conn) evictLocked(reason string) {
	if c.reason != "" || c.closed {
		return
	}
	c.evicted = true
	c.server.expectBack(c.sdkLocked().ConnectsWithin)
	c.closeLocked(reason)
}

// expectedBackLocked reports whether the client's instances get the long grace period when the connection ends. The
// copies of a link that has stopped reading do not, because they may be outdated.
func (c *conn) expectedBackLocked() bool {
	evictedSDK := c.evicted && c.client.App != copies.App
	switchesAgain := c.mayBeReplacedLocked() || c.mayBeAbandoned()
	return c.movingLocked() || evictedSDK || switchesAgain || time.Since(c.unservedAt) < c.server.cfg.MoveTime
}

// disconnect describes how the connection has ended.
func (c *conn) disconnect() presence.Disconnect {
	c.mu.Lock()
	defer c.mu.Unlock()
	return presence.Disconnect{
		Moved: c.expectedBackLocked(), ByClient: c.reason == "" || c.hungUp, NoticedWithin: c.sdkLocked().NoticesCloseWithin,
	}
}

// noteUnserved records that the node was not ready for a request. The client may then leave before it is asked to.
func (c *conn) noteUnserved() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.services) > 0 { // a client that registers afterwards has stayed
		c.unservedAt = time.Now()
	}
}

// expectBack counts a client as reconnecting for some time.
func (s *Server) expectBack(within time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	at, _ := slices.BinarySearchFunc(s.returns, now.Add(within), time.Time.Compare)
	s.returns = slices.Insert(s.returns, at, now.Add(within))
	expired, _ := slices.BinarySearchFunc(s.returns, now, time.Time.Compare)
	s.returns = s.returns[expired:]
}

// Reconnecting returns the number of clients whose connection the server has closed so recently that they may have
// no new one yet. by is when the last such client has or had one; zero if there was none.
func (s *Server) Reconnecting() (clients int, by time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.returns) == 0 {
		return 0, by
	}
	expired, _ := slices.BinarySearchFunc(s.returns, time.Now(), time.Time.Compare)
	return len(s.returns) - expired, s.returns[len(s.returns)-1]
}

// streamEnded closes the transport unless the client opens another stream at once. Some SDKs would otherwise keep a
// connection whose health checks succeed, but which gets no pushes.
func (c *conn) streamEnded() {
	lastActive := c.active.Load()
	c.streaming.Store(false)
	time.AfterFunc(streamWait, func() {
		const reason = "the stream of the client has ended"
		c.mu.Lock()
		defer c.mu.Unlock()
		switch {
		case !c.registered || c.streaming.Load():
		case c.active.Load() > lastActive:
			c.evictLocked(reason)
		default: // a proxy may keep the transport of a killed application open
			c.hungUp = c.reason == ""
			c.closeLocked(reason)
		}
	})
}
