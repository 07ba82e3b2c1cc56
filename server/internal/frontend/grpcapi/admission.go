package grpcapi

import (
	"bytes"
	"context"
	"time"

	"rollcall/consistency"
	"rollcall/internal/system/socket"
	"rollcall/internal/wire"
	"rollcall/server/internal/access"
)

// answerInTurn answers a request when the node has admitted it. It returns nil if the caller has gone meanwhile.
func (s *Server) answerInTurn(ctx context.Context, c *call) *wire.Payload {
	if c.permission == access.Open { // a late health check would cost the connection
		return s.answer(ctx, c)
	}
	caller, arrival := ctx, consistency.Arrival{Received: time.Now()}
	if ctx.Err() == nil && mayDeregister(c.payload) { // an application that exits does not repeat it
		ctx = context.WithoutCancel(ctx)
	}
	if !c.line.Enter(ctx) {
		return nil
	}
	writes := c.permission == access.Publish || c.permission == access.WriteConfig
	if writes {
		c.begunWrites.Add(1)
	}
	if writes && s.cfg.Timers.HasBacklog() {
		arrival = s.cfg.Timers.AwaitBacklog(caller)
	}
	ephemeral := changesEphemeral(c.payload.Type)
	abandoned := writes && !ephemeral && socket.HungUp(c.raw) // it could undo a later write at another node
	admitted := ctx.Err() == nil && !abandoned && s.cfg.Admission.Request(ctx, c.from)
	switch {
	case ephemeral:
		defer c.line.Leave() // the next change must not overtake this one
	case admitted && (c.permission == access.WriteConfig || c.payload.Type == wire.TypePersistentInstance):
		turn := c.writes.join(subjectOf(c.payload))
		defer turn.leave()
		c.line.Leave() // other requests must not wait for Raft
		if !turn.await(ctx) {
			return c.refuseOvertaking(ctx)
		}
	default:
		c.line.Leave()
	}
	if !admitted {
		return nil
	}
	c.touch() // a client that waits for this node is not silent
	if c.permission == access.Publish {
		arrival.Opened = c.opened
		ctx = consistency.WithArrival(ctx, arrival)
	}
	return s.answer(ctx, c)
}

// mayDeregister reports whether a request can remove an instance. A batch removes those that it omits.
func mayDeregister(p *wire.Payload) bool {
	if p.Type == wire.TypeBatchInstance {
		return true
	}
	if changesEndpoints(p.Type) {
		return bytes.Contains(p.JSON(), []byte(wire.DeregisterEndpoint))
	}
	return changesInstances(p.Type) && bytes.Contains(p.JSON(), []byte(wire.DeregisterInstance))
}
