package grpcapi

import (
	"cmp"
	"context"
	"strings"

	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/ai"
)

func queryCard(ctx context.Context, c *call, q *wire.AIRequest) (*wire.Payload, error) {
	if isSwapped(q) {
		q.Version, q.RegistrationType = q.RegistrationType, q.Version
	}
	ref := ai.AgentRef{Namespace: q.Namespace(), Name: string(q.AgentName), Version: string(q.Version)}
	card, err := c.pass.Backend.AI.Card(ctx, c.aiCaller(), ref, string(q.RegistrationType))
	if err != nil {
		return nil, err
	}
	return wire.Done(c.answer, "agentCardDetailInfo", card.JSON()), nil
}

// isSwapped reports whether a query has its version and its registration type in each other's place, as those of the
// Python SDK 3.2.0 have. Its caller would get the latest card for any version.
func isSwapped(q *wire.AIRequest) bool {
	isSource := func(s wire.Str) bool {
		return strings.EqualFold(string(s), ai.FromCard) || strings.EqualFold(string(s), ai.FromService)
	}
	if q.Version == "" {
		return !isSource(q.RegistrationType)
	}
	return isSource(q.Version)
}

func releaseCard(ctx context.Context, c *call, q *wire.AIRequest) (*wire.Payload, error) {
	card, err := ai.ParseObject("agentCard", q.Card)
	if err != nil {
		return nil, err
	}
	err = c.pass.Backend.AI.WriteAgent(ctx, c.aiCaller(), ai.AgentWrite{
		Namespace: q.Namespace(), Card: card, Latest: q.SetAsLatest.Value,
		Source: cmp.Or(string(q.RegistrationType), ai.FromService),
	})
	c.audit("release agent", q.Namespace()+" "+naming.Clip(card.Text("name")), err)
	return wire.ConfigDone(c.answer), err
}

func changeAgentEndpoints(ctx context.Context, c *call, q *wire.AIRequest) (*wire.Payload, error) {
	svc, instances, err := ai.AgentInstances(q.Namespace(), string(q.AgentName), agentEndpointsOf(q))
	switch {
	case err != nil:
	case c.payload.Type == wire.TypeAgentEndpoints:
		q.Type = wire.RegisterEndpoints
		err = c.publishEndpoints(ctx, svc, instances...)
	case q.Type == wire.RegisterEndpoint:
		err = c.publishEndpoints(ctx, svc, instances...)
	case q.Type == wire.DeregisterEndpoint: // the SDKs document that it also ends a batch
		err = c.withdrawEndpoints(ctx, svc)
	default:
		err = unknownOperation(q.Type)
	}
	return wire.InstanceAnswer(c.answer, string(q.Type)), err
}

func agentEndpointsOf(q *wire.AIRequest) (endpoints []ai.AgentEndpoint) {
	sent := q.Endpoints
	if q.Endpoint != nil {
		sent = []wire.AgentEndpoint{*q.Endpoint}
	}
	for _, e := range sent {
		endpoints = append(endpoints, ai.AgentEndpoint{
			Version: string(e.Version), Address: string(e.Address), Port: int(e.Port),
			Protocol: string(e.Protocol), Path: string(e.Path), Query: string(e.Query), TLS: e.TLS.Value,
			Transport: string(e.Transport), ProtocolVersion: string(e.ProtocolVersion), Tenant: string(e.Tenant),
		})
	}
	return endpoints
}
