package grpcapi

import (
	"slices"
	"time"

	"rollcall/internal/copies"
	"rollcall/server/internal/config/watch"
)

const (
	// closeGrace is the delay between closing the stream and its transport, so that the client
	// reads the end of the stream first.
	closeGrace = 100 * time.Millisecond
	// dismissTimeout is how long a client may take to react to the notices of dismissLocked.
	dismissTimeout = time.Second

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
	return c.movingLocked() || c.evicted && c.client.App != copies.App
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
			c.closeLocked(reason)
		}
	})
}

// dismissLocked closes the connection so that its client moves.
//
// An SDK that forgets its listeners is first notified of all its configurations, and its listen requests are refused.
// It then repeats them every 5 s, and so at its next node. The connection closes when one request has listed all
// configurations: the SDK would resend an interrupted request as it was, and take the other ones for current.
func (c *conn) dismissLocked() {
	c.movesLocked()
	switch {
	case c.dismissed != nil:
	case c.forgetsListenersLocked() && !c.configs.Dismiss(nil):
		c.dismissed = make(chan struct{})
		time.AfterFunc(dismissTimeout, c.finishDismissal)
	default:
		c.evictLocked(reasonMove)
	}
}

func (c *conn) forgetsListenersLocked() bool {
	return c.configs != nil && c.sdkLocked().ForgetsListeners
}

// continueDismissal handles a listen request if the connection is being dismissed, and reports whether it is.
func (c *conn) continueDismissal(named []watch.Known) bool {
	c.mu.Lock()
	dismissed, w := c.dismissed != nil, c.configs
	c.mu.Unlock()
	if dismissed && w.Dismiss(named) {
		c.finishDismissal()
	}
	return dismissed
}

func (c *conn) finishDismissal() {
	c.mu.Lock()
	defer c.mu.Unlock()
	select {
	case <-c.dismissed:
	default:
		c.evictLocked(reasonMove)
		close(c.dismissed)
	}
}

// dismissListeners dismisses the clients that would forget their listeners, and waits for at most dismissTimeout.
func (s *Server) dismissListeners() {
	var pending []chan struct{}
	for _, c := range s.all() {
		c.mu.Lock()
		if c.presentLocked() && c.forgetsListenersLocked() {
			c.dismissLocked()
		}
		if c.dismissed != nil {
			pending = append(pending, c.dismissed)
		}
		c.mu.Unlock()
	}
	for _, done := range pending {
		<-done
	}
}
