package grpcapi

import (
	"fmt"
	"time"

	"rollcall/internal/protocol/copies"
	"rollcall/internal/system/socket"
	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/push"
)

// checkInterval is the time between checks for silent connections.
const checkInterval = 250 * time.Millisecond

// aligned returns the time until the last check within d. Connections share these times,
// because most of the cost of a check is waking up for it.
func (s *Server) aligned(d time.Duration) time.Duration {
	if early := (time.Since(s.started) + d) % checkInterval; early < d {
		d -= early
	}
	return d
}

// pausedDetects is how many times Config.Detect a client may take to answer if its host still
// acknowledges data: its process may be paused, for example by a garbage collection. By default
// that gives 24 s of silence; Nacos waits 25 s for every client (semantics.md L2).
const pausedDetects = 6

// Nacos 2.5.1 has these values in place of Config.Idle and Config.Detect.
const (
	nacosIdle   = 20 * time.Second
	nacosDetect = 5 * time.Second
)

// toleratesDetection reports whether the client may be asked at any time whether it is alive. An unknown client may
// rely on its own health checks to prevent the request: Hyperf cannot decode it.
func (c *conn) toleratesDetection() bool { return c.tested.Load() || !c.server.cfg.IdleTestedOnly }

// timeouts returns the silence after which the client is asked whether it is alive, and the time for its answer.
func (c *conn) timeouts() (idle, detect time.Duration) {
	cfg := &c.server.cfg
	if c.toleratesDetection() {
		return cfg.Idle, cfg.Detect
	}
	return nacosIdle + checkInterval, max(nacosDetect, cfg.Detect) // a check can be one interval early
}

// hostFailedLocked reports whether the client's host has failed to acknowledge the request to the silent client. If
// the socket holds no data, this node has been too busy to write the request, which is no evidence against the host.
func (c *conn) hostFailedLocked() bool {
	unwritten := c.streaming.Load() && socket.AckedAll(c.raw)
	return !unwritten && !socket.Acked(c.raw, c.server.started.Add(c.askedAt))
}

// expireListenersLocked ends the listeners that an SDK has stopped renewing. When the Rust SDK leaves a paused node,
// it keeps answering on the old connection, whose listeners would make every wait fail. The connection stays open,
// because its end would make the SDK give up its new one too.
func (c *conn) expireListenersLocked(now time.Duration) {
	if c.configs == nil {
		return
	}
	if sdk := c.sdkLocked(); sdk.RenewsListeners && now-time.Duration(c.changed.Load()) > sdk.ListensWithin {
		renewed := c.server.started.Add(time.Duration(c.changed.Load()))
		c.configs.Leave(push.Departure{Heard: renewed, ReturnsWithin: time.Nanosecond}) // it has had its time
		c.configs = nil
	}
}

// maxSilenceLocked returns how long a client whose host still acknowledges data may be silent.
func (c *conn) maxSilenceLocked() time.Duration {
	cfg := &c.server.cfg
	usual := cfg.Idle + pausedDetects*cfg.Detect
	switch {
	case c.reports != nil:
		return max(usual, linkPause)
	case c.client.App == copies.App:
		// The copies of a silent link may be outdated, and must expire within 30 s, including the grace period.
		return cfg.Idle + pausedDetects/2*cfg.Detect
	}
	return usual
}

// checkSilence runs on the connection's timer. It asks an idle client whether it is alive; any message counts as the
// answer. Without one, it closes the connection if the host has failed too. Otherwise the client's process may only be
// paused, so it asks again until maxSilenceLocked has passed.
func (c *conn) checkSilence() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return
	}
	if !c.registered {
		if !c.server.cfg.Admission.OverloadedSince(c.opened) { // otherwise the delay may be this node's
			c.server.refusals.Add("gRPC connection without the handshake of a Nacos client", c.from)
		}
		_ = c.raw.Close()
		return
	}
	now := time.Since(c.server.started)
	c.expireListenersLocked(now)
	active := time.Duration(c.active.Load())
	silent := now - active
	idle, detect := c.timeouts()
	onTime := now-c.askedAt < detect+checkInterval // a late timer shows that this process was paused
	unanswered := c.askedAt > active && onTime
	switch {
	case unanswered && (silent >= c.maxSilenceLocked() || c.hostFailedLocked()):
		c.frozen = !c.hostFailedLocked()
		c.silentFor = silent
		c.closeLocked(fmt.Sprintf("no answer within %v", detect))
	case silent <= idle-checkInterval:
		c.askedAt = 0
		c.silence.Reset(c.server.aligned(idle - silent))
	default: // also again: after a pause of this process the answer may be unread
		c.askedAt = now
		c.sendLocked(wire.ClientDetection(c.server.cfg.IP, c.server.seq.Add(1)))
		c.silence.Reset(detect)
	}
}

// reportSilence passes the instances of a connection that has ended to Config.Silent, if checkSilence has closed it.
func (c *conn) reportSilence(services []naming.ServiceKey) {
	c.mu.Lock()
	silence := c.silentFor
	c.mu.Unlock()
	cfg := &c.server.cfg
	if silence == 0 || cfg.Silent == nil {
		return
	}
	for _, svc := range services {
		cfg.Silent(svc, cfg.Published(svc, c.id), silence)
	}
}
