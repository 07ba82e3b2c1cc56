package grpcapi

import (
	"context"

	"rollcall/internal/problem"
	"rollcall/internal/protocol/clienthook"
	"rollcall/internal/wire"
	"rollcall/naming"
)

// renderResult keeps conditions for as long as a connected renderer reports their causes.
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
	c.setRenderProblems(result)
	c.mu.Lock()
	closed := c.closed
	configs := c.configs
	subscriber := c.subscriber
	c.mu.Unlock()
	if configs != nil {
		configs.Rendered(result.Failed)
	}
	if subscriber != nil {
		subscriber.SetFailing(result.Failed)
	}
	if closed { // the end of the connection may have come before the conditions
		c.endRenderProblems()
	}
	return wire.ConfigDone(c.answer)
}

// setRenderProblems raises the conditions of a result, and ends the others.
func (c *conn) setRenderProblems(r clienthook.RenderResult) {
	set := func(kind *problem.Kind, present bool, args ...any) {
		if present {
			kind.Raise(c.server.log, c.renderer(), args...)
		} else if kind.Present(c.server.log) {
			kind.Set(c.server.log, c.renderer(), nil)
		}
	}
	set(problem.RenderFailed, r.Failed)
	set(problem.RenderUnknownService, r.Unknown != "", "services", naming.Clip(r.Unknown))
	set(problem.RenderInvalidTemplate, r.InvalidTemplate)
}

func (c *conn) endRenderProblems() { c.setRenderProblems(clienthook.RenderResult{}) }

// renderer names the client as it stays across reconnects. The client is constant after the setup.
func (c *conn) renderer() problem.Subject {
	return problem.Subject{Name: naming.Clip(c.client.App) + " at " + naming.Clip(c.client.IP), Source: c.id}
}
