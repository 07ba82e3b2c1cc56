package grpcapi

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"rollcall/internal/wire"
	"rollcall/server/internal/request/agent"
)

// Present returns the number of connected clients.
func (s *Server) Present() int { return s.count((*conn).presentLocked) }

// Staying returns the number of connected clients that were not asked to move recently.
func (s *Server) Staying() int {
	return s.count(func(c *conn) bool { return c.presentLocked() && !c.movingLocked() })
}

func (s *Server) count(is func(*conn) bool) int {
	n := 0
	for _, c := range s.all() {
		c.mu.Lock()
		if is(c) {
			n++
		}
		c.mu.Unlock()
	}
	return n
}

// Reset sends the client of a connection to another server, in the way that its SDK needs. An SDK that can use a target
// gets the server at ip and main port, unless ip is empty. Reset repeats the request if the client was asked before,
// and returns false if there is no such client. The client's instances stay registered while it moves, see
// Registry.ConnectionLost.
func (s *Server) Reset(id, ip string, port int) bool {
	for _, c := range s.all() {
		if c.id == id {
			return c.sendAway(ip, port)
		}
	}
	return false
}

// Move is [Server.Reset] for up to n clients, each with the server that the next call of to returns.
// It skips clients that were asked before, does not block, and returns the number of
// clients that it asked.
func (s *Server) Move(n int, to func() (ip string, port int)) int {
	return s.move(n, to, func(*conn) bool { return true })
}

// MoveRecovered is [Server.Move] for clients that have had the time to register, subscribe and listen on their
// connection. Use it for repeated moves, because a client may come straight back.
func (s *Server) MoveRecovered(n int, to func() (ip string, port int)) int {
	return s.move(n, to, (*conn).recoveredLocked)
}

// MoveTested is [Server.Move] for the clients to which a move is known to be harmless. Use it for a move that no
// operator has asked for.
func (s *Server) MoveTested(n int, to func() (ip string, port int)) int {
	return s.move(n, to, (*conn).mayRebalanceLocked)
}

func (s *Server) move(n int, to func() (ip string, port int), eligibleLocked func(*conn) bool) int {
	asked := 0
	for _, c := range s.all() {
		if asked >= n {
			break
		}
		c.mu.Lock()
		eligible := c.presentLocked() && c.resetAt.IsZero() && eligibleLocked(c)
		c.mu.Unlock()
		if eligible && c.sendAway(to()) {
			asked++
		}
	}
	return asked
}

func (c *conn) sdkLocked() agent.SDK { return agent.Of(c.client.Agent) }

func (c *conn) recoveredLocked() bool {
	if c.naming {
		return c.age() >= c.sdkLocked().SubscribesWithin
	}
	return c.age() >= c.sdkLocked().ListensWithin
}

// mayRebalanceLocked requires that the client has changed nothing lately. The Java SDK can mark a request on its old
// connection as done after the switch, and would then not repeat it.
func (c *conn) mayRebalanceLocked() bool {
	sdk, quiet := c.sdkLocked(), time.Since(c.server.started)-time.Duration(c.changed.Load())
	return sdk.Rebalanced && quiet >= sdk.SubscribesWithin
}

// noteRequest records the time of a request that the client would have to repeat on another connection.
func (c *conn) noteRequest(typ string) {
	subscribes := typ == wire.TypeSubscribeService || typ == wire.TypeConfigListen
	if subscribes || typ == wire.TypeFuzzyWatch || typ == wire.TypeConfigFuzzyWatch || changesInstances(typ) {
		c.changed.Store(c.active.Load())
	}
}

// resetAfterRestore asks the client to reconnect once the node has current data again. Some SDKs repeat a refused
// registration or subscription only on a new connection.
func (c *conn) resetAfterRestore() {
	switch {
	case c.isClosed():
	case c.server.guard.Unsure() != nil:
		time.AfterFunc(time.Second, c.resetAfterRestore)
	default:
		c.askToReconnect(true)
	}
}

// Expel closes the connections of clients that were asked to move at least that long ago
// and are still connected, since some SDKs ignore the request. It returns their number.
func (s *Server) Expel(ago time.Duration) int {
	n := 0
	for _, c := range s.all() {
		if c.expel(ago) {
			n++
		}
	}
	return n
}

func (c *conn) expel(ago time.Duration) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.resetAt.IsZero() || time.Since(c.resetAt) < ago || !c.presentLocked() || c.dismissal.pending() {
		return false
	}
	c.dismissLocked(c.closeForMoveLocked)
	return true
}

// noteMoveLocked records that the client goes to another node now.
func (c *conn) noteMoveLocked() {
	c.resetAt = time.Now()
}

// all returns every connection, set up or not.
func (s *Server) all() []*conn {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Values(s.conns))
}

// presentLocked reports whether the connection belongs to a client. Servers of other
// products also connect.
func (c *conn) presentLocked() bool {
	return c.registered && !c.closed && c.reason == "" && !c.isServer
}

// movingLocked reports whether the client was asked to move so recently that it probably
// moves when its connection closes.
func (c *conn) movingLocked() bool {
	return !c.resetAt.IsZero() && time.Since(c.resetAt) < c.server.cfg.MoveTime
}

// sendAway makes the client leave this node. It returns false if the client is disconnected.
func (c *conn) sendAway(ip string, port int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.presentLocked() {
		return false
	}
	switch how := c.sdkLocked().Move; {
	case how == agent.ByClosing:
		c.dismissLocked(c.closeForMoveLocked)
	case how == agent.ByTargetedRequest && ip != "":
		c.dismissLocked(func() { c.requestResetLocked(ip, strconv.Itoa(port)) })
	default:
		c.dismissLocked(func() { c.requestResetLocked("", "") })
	}
	return true
}

// askToReconnect asks the client for a new connection to any node, unless it was asked recently and again is false.
func (c *conn) askToReconnect(again bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.presentLocked() && (again || !c.movingLocked()) {
		c.requestResetLocked("", "")
	}
}

func (c *conn) requestResetLocked(ip, port string) {
	c.noteMoveLocked()
	c.sendLocked(wire.ConnectReset(c.server.cfg.IP, c.server.seq.Add(1), c.id, ip, port))
}
