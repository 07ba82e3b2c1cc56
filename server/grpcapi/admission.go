package grpcapi

import (
	"context"
	"time"

	"rollcall/server/access"
	"rollcall/server/wire"
)

// answerInTurn answers a request when the node has admitted it. It returns nil if the caller has gone meanwhile.
func (s *Server) answerInTurn(ctx context.Context, c *call) *wire.Payload {
	if c.permission == access.Open { // a late health check would cost the connection
		return s.answer(ctx, c)
	}
	// A change of ephemeral instances is applied also if its caller stops waiting, because it may be a deregistration.
	// It keeps its place in the line until then, so that the next one cannot overtake it.
	ordered := (c.payload.Type == wire.TypeInstance || c.payload.Type == wire.TypeBatchInstance) && ctx.Err() == nil
	c.line.Enter()
	s.cfg.Admission.Request(ctx, c.from)
	if ordered {
		defer c.line.Leave()
		return s.answer(context.WithoutCancel(ctx), c)
	}
	c.line.Leave()
	switch {
	case ctx.Err() == nil:
		return s.answer(ctx, c)
	case c.payload.Type == wire.TypePersistentInstance:
		return s.answer(context.WithoutCancel(ctx), c)
	}
	return nil
}

// startHold is the longest time for which a starting node leaves connections in the queue of its port.
const startHold = 5 * time.Second

// awaitReadiness delays the first connections until the node can serve them. After a blackout, the whole fleet would
// otherwise connect, be refused and connect again several times a second, and leave no CPU time for the election.
func (s *Server) awaitReadiness() {
	if s.cfg.Admission == nil {
		return
	}
	ctx, cancel := context.WithTimeout(s.ctx, startHold)
	defer cancel()
	for s.gate.Ready() != nil {
		select {
		case <-ctx.Done():
			return
		case <-time.After(10 * time.Millisecond):
		}
	}
}
