package grpcapi

import (
	"context"

	"rollcall/internal/ai/layout"
	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/ai"
	"rollcall/server/internal/frontend/nacos"
)

func serverRef(q *wire.AIRequest) ai.ServerRef {
	return ai.ServerRef{Namespace: q.Namespace(), Name: string(q.ServerName), Version: string(q.Version)}
}

func queryServer(ctx context.Context, c *call, q *wire.AIRequest) (*wire.Payload, error) {
	detail, err := c.pass.Backend.AI.ServerDetail(ctx, c.aiCaller(), serverRef(q))
	if err != nil {
		return nil, err
	}
	return wire.Done(c.answer, "mcpServerDetailInfo", detail.JSON()), nil
}

func releaseServer(ctx context.Context, c *call, q *wire.AIRequest) (*wire.Payload, error) {
	if q.CreateDraft.Value { // a draft must never be published by mistake
		return c.refuseUnknown(c.payload.Type), nil
	}
	w, err := nacos.ServerWrite(q.Server, q.Tools, q.Resources, q.Placement)
	if err != nil {
		return nil, err
	}
	w.Ref.Namespace = q.Namespace()
	id, err := c.pass.Backend.AI.WriteServer(ctx, c.aiCaller(), w)
	c.audit("release MCP server", q.Namespace()+" "+naming.Clip(w.Description.Text("name")), err)
	return wire.Done(c.answer, "mcpId", wire.AppendString(nil, id)), err
}

// serverEndpoint is an endpoint as its deregistration names it: without its version.
type serverEndpoint struct {
	server  naming.ServiceKey // see [layout.Subject]
	address naming.InstanceKey
}

func changeServerEndpoint(ctx context.Context, c *call, q *wire.AIRequest) (*wire.Payload, error) {
	i, err := ai.NewEndpoint(string(q.Address), int(q.Port))
	if err != nil {
		return nil, err
	}
	endpoint := serverEndpoint{layout.Subject(q.Namespace(), string(q.ServerName)), i.Key()}
	switch q.Type {
	case wire.RegisterEndpoint:
		err = c.registerServerEndpoint(ctx, serverRef(q), endpoint, i)
	case wire.DeregisterEndpoint:
		err = c.deregisterServerEndpoint(ctx, serverRef(q), endpoint)
	default:
		err = unknownOperation(q.Type)
	}
	return wire.InstanceAnswer(c.answer, string(q.Type)), err
}

func (c *call) registerServerEndpoint(
	ctx context.Context, ref ai.ServerRef, e serverEndpoint, i *naming.Registration,
) error {
	svc, err := c.pass.Backend.AI.ServiceOf(ctx, c.aiCaller(), ref)
	if err != nil {
		return err
	}
	if ref.Version != "" {
		i.Metadata = naming.MetadataOf(map[string]string{"_mcp_server_version": ref.Version})
	}
	if err := c.publishEndpoints(ctx, svc, i); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.endpoints == nil {
		c.endpoints = make(map[naming.ServiceKey]serverEndpoint)
	}
	c.endpoints[svc] = e
	return nil
}

// deregisterServerEndpoint removes an endpoint where the connection has registered it. Nacos looks only at the latest
// version, and so keeps listing the endpoints of an older one.
func (c *call) deregisterServerEndpoint(ctx context.Context, ref ai.ServerRef, e serverEndpoint) error {
	services := c.servicesWith(e)
	if len(services) == 0 { // the server may not exist
		_, err := c.pass.Backend.AI.ServiceOf(ctx, c.aiCaller(), ref)
		return err
	}
	for _, svc := range services {
		if err := c.withdrawEndpoints(ctx, svc); err != nil {
			return err
		}
		c.mu.Lock()
		delete(c.endpoints, svc)
		c.mu.Unlock()
	}
	return nil
}

func (c *conn) servicesWith(e serverEndpoint) (services []naming.ServiceKey) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for svc, registered := range c.endpoints {
		if registered == e {
			services = append(services, svc)
		}
	}
	return services
}
