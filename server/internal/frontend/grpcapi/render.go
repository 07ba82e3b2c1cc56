package grpcapi

import (
	"context"

	"rollcall/internal/problem"
	"rollcall/internal/protocol/clienthook"
	"rollcall/internal/wire"
	"rollcall/naming"
)

// renderResult keeps a condition for as long as a connected renderer fails.
func (s *Server) renderResult(_ context.Context, c *call, body []byte) *wire.Payload {
	if !c.pass.Caller().MayRead() { // the request names no input, so any permission will do
		if err := c.pass.Allow(naming.ServiceKey{}); err != nil {
			return c.denied(err)
		}
	}
	var result clienthook.RenderResult
	if answer := s.decode(c, body, &result); answer != nil {
		return answer
	}
	if result.Failed {
		problem.RenderFailed.Raise(s.log, c.renderer())
	}
	c.mu.Lock()
	closed := c.closed
	configs := c.configs
	c.mu.Unlock()
	if configs != nil {
		configs.Rendered(result.Failed)
	}
	if !result.Failed || closed {
		c.endRenderFailure()
	}
	return wire.ConfigDone(c.answer)
}

func (c *conn) endRenderFailure() {
	if problem.RenderFailed.Present(c.server.log) {
		problem.RenderFailed.Set(c.server.log, c.renderer(), nil)
	}
}

// renderer names the client as it stays across reconnects. The client is constant after the setup.
func (c *conn) renderer() problem.Subject {
	return problem.Subject{Name: naming.Clip(c.client.App) + " at " + naming.Clip(c.client.IP), Source: c.id}
}
