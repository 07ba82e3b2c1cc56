package grpcapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"

	"rollcall/api"
	"rollcall/internal/ai/layout"
	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/ai"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/frontend/nacos"
	"rollcall/server/internal/service/reach"
	"rollcall/server/internal/service/refused"
)

// aiHandler serves a request about an MCP server or an agent.
type aiHandler func(ctx context.Context, c *call, q *wire.AIRequest) (*wire.Payload, error)

// forAI returns an entry of the table of request types.
func (s *Server) forAI(p access.Permission, serve aiHandler, answer string) requestType {
	handle := func(ctx context.Context, c *call, body []byte) *wire.Payload {
		var q wire.AIRequest
		if refusal := s.decode(c, body, &q); refusal != nil {
			return refusal
		}
		result, err := serve(ctx, c, &q)
		if err != nil {
			return s.refuseAI(c, err)
		}
		c.accepted = true
		return result
	}
	return requestType{permission: p, answer: answer, serve: handle}
}

// refuseAI answers in the type of the request, unless the SDK should repeat it.
func (s *Server) refuseAI(c *call, err error) *wire.Payload {
	c.failure = err
	if _, denied := access.Refused(err); denied {
		c.outcome = err
		return c.denied(err)
	}
	r := nacos.Refusal(err)
	if errors.Is(err, errGone) || r.Param || r.Status >= http.StatusInternalServerError {
		return s.refuse(c, c.answer, err, nil)
	}
	return wire.ConfigRefused(c.answer, r.Status, r.Text)
}

// aiCaller returns the client for the catalog. Its subscriptions are queries at an interval, as those of a poller are.
func (c *call) aiCaller() ai.Caller {
	return ai.Caller{
		Pass:   c.pass,
		Author: appconfig.Write{User: c.pass.Caller().Name, From: c.ip()},
		Polled: func(list *naming.ServiceInfo) { c.server.engine.Polled(c.client, api.TransportGRPC, list) },
	}
}

func changesEndpoints(typ string) bool {
	return typ == wire.TypeServerEndpoint || typ == wire.TypeAgentEndpoint || typ == wire.TypeAgentEndpoints
}

// endpointIn returns the service and the address that a request about an endpoint names, as far as it is readable.
func endpointIn(p *wire.Payload) (svc naming.ServiceKey, address string) {
	var q wire.AIRequest
	_ = wire.UnmarshalRequest(p.JSON(), &q)
	e := ai.AgentEndpoint{Version: string(q.Version), Address: string(q.Address), Port: int(q.Port)}
	svc = layout.ServerService(q.Namespace(), string(q.ServerName), e.Version)
	if all := agentEndpointsOf(&q); len(all) > 0 {
		e = all[0]
		svc = layout.AgentService(q.Namespace(), string(q.AgentName), e.Version)
	}
	return svc, refused.Address(e.Address, strconv.Itoa(e.Port))
}

// publishEndpoints replaces what the connection has registered in a service.
func (c *call) publishEndpoints(ctx context.Context, svc naming.ServiceKey, instances ...*naming.Registration) error {
	if err := c.pass.Allow(svc); err != nil {
		return err
	}
	for n, i := range instances {
		instances[n] = reach.Verify(i, c.from, c.via)
	}
	c.noteReturn(svc, instances...)
	err := c.change(svc, func() error { return c.registry.RegisterBatch(ctx, svc, c.id, instances) })
	if err == nil {
		c.publisher.Store(c.pass.Caller())
	}
	return err
}

// withdrawEndpoints deregisters all that the connection has in a service.
func (c *call) withdrawEndpoints(ctx context.Context, svc naming.ServiceKey) error {
	if err := c.pass.Allow(svc); err != nil {
		return err
	}
	withdraw := func() error { return c.registry.RegisterBatch(ctx, svc, c.id, nil) }
	err := c.change(svc, withdraw)
	if errors.Is(err, errGone) && c.naming { // the application has exited while the request waited
		return withdraw()
	}
	return err
}

func unknownOperation(typ wire.Str) error {
	text := fmt.Sprintf("type is %q: it must be %s or %s",
		naming.Clip(string(typ)), wire.RegisterEndpoint, wire.DeregisterEndpoint)
	return &naming.InvalidError{Fault: naming.FaultValue, Field: "type", Text: text}
}
