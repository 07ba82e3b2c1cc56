package grpcapi

import (
	"context"
	"errors"
	"runtime/debug"
	"strings"

	"google.golang.org/grpc"

	"rollcall/naming"
	"rollcall/server/access"
	"rollcall/server/wire"
)

// handler serves a request on a connection.
type handler func(ctx context.Context, c *call, body []byte) *wire.Payload

// requestType is an entry of the table of request types.
type requestType struct {
	permission access.Permission
	serve      handler
	answer     string // type of the answer, also to a caller without the permission
	anytime    bool   // also before the connection is set up
}

// call is a request that is being served.
type call struct {
	*conn
	requestType
	caller *access.Caller // nil if the type is open
	// observed is true after a refusal that the settings only report.
	observed bool
}

// requestTypes returns the table of request types. Other types are refused.
func (s *Server) requestTypes() map[string]requestType {
	return map[string]requestType{
		wire.TypeServerCheck:        {permission: access.Open, serve: s.serverCheck, anytime: true},
		wire.TypeHealthCheck:        {permission: access.Open, serve: s.healthCheck},
		wire.TypeInstance:           {permission: access.Publish, serve: s.instance, answer: wire.TypeInstanceAnswer},
		wire.TypePersistentInstance: {permission: access.Publish, serve: s.persistentInstance, answer: wire.TypeInstanceAnswer},
		wire.TypeBatchInstance:      {permission: access.Publish, serve: s.batchInstance, answer: wire.TypeBatchAnswer},
		wire.TypeServiceQuery:       {permission: access.ReadService, serve: s.serviceQuery, answer: wire.TypeQueryAnswer},
		wire.TypeServiceList:        {permission: access.ReadService, serve: s.serviceList, answer: wire.TypeListAnswer},
		wire.TypeSubscribeService:   {permission: access.ReadService, serve: s.subscribeService, answer: wire.TypeSubscribeAnswer},
		wire.TypeFuzzyWatch:         {permission: access.ReadService, serve: s.fuzzyWatch, answer: wire.TypeFuzzyAnswer},
		wire.TypeConfigQuery:        {permission: access.ReadConfig, serve: s.configQuery, answer: wire.TypeConfigQueryAnswer},
		wire.TypeConfigPublish:      {permission: access.WriteConfig, serve: s.configPublish, answer: wire.TypeConfigPublishAnswer},
		wire.TypeConfigRemove:       {permission: access.WriteConfig, serve: s.configRemove, answer: wire.TypeConfigRemoveAnswer},
		wire.TypeConfigListen:       {permission: access.ReadConfig, serve: s.configListen, answer: wire.TypeConfigListenAnswer},
	}
}

// unary serves Request/request. It makes the checks of the connection in the protocol's
// order (grpc.md 2.7), then calls the handler.
//
//nolint:revive // the library decides the order of the parameters
func (s *Server) unary(_ any, ctx context.Context, decode func(any) error, _ grpc.UnaryServerInterceptor) (any, error) {
	p := new(wire.Payload)
	if err := decode(p); err != nil {
		return nil, err
	}
	c, err := connOf(ctx)
	if err != nil {
		return nil, err
	}
	c.touch()
	s.guard.Note(c.from)
	if notReady := s.registry.Ready(); notReady != nil {
		return wire.Starting(wire.TypeError, nil), nil //nolint:nilerr // the answer reports it
	}
	typ, ok := s.requests[p.Type]
	if !ok {
		return wire.ErrorAnswer(500, 302, "RequestHandler Not Found"), nil
	}
	if !typ.anytime && !c.isRegistered(ctx) {
		if p.Type == wire.TypeHealthCheck && c.abandoned() {
			return wire.ErrorAnswer(500, 500, "Connection is unregistered."), nil
		}
		return wire.Unregistered(), nil
	}
	if typ.permission == access.ReadService && p.Type != wire.TypeSubscribeService && !s.registry.Complete() {
		return wire.Starting(wire.TypeError, nil), nil
	}
	q := &call{conn: c, requestType: typ}
	if typ.permission != access.Open {
		q.caller = s.guard.Identify(ctx, loginOf(p, c.from))
		if !q.caller.May(typ.permission, naming.ServiceKey{}) {
			var named wire.ServiceName
			_ = wire.Unmarshal(p.JSON(), &named) // for the report
			if denied := s.deny(q, named.Key()); denied != nil {
				return denied, nil
			}
		}
		if !c.stranger.allowed.Load() {
			c.allow()
		}
	}
	answer := s.answer(ctx, q, p)
	if answer.HasLargeList() && useGzip(ctx) {
		return answer.Gzip(), nil
	}
	return answer, nil
}

// answer calls the handler. A panic ends the request, and not the node with all its clients.
func (s *Server) answer(ctx context.Context, c *call, p *wire.Payload) (answer *wire.Payload) {
	defer func() {
		if fault := recover(); fault != nil {
			s.log.Error("panic while serving a request", "type", p.Type, "client", c.from, "fault", fault, "stack", string(debug.Stack()))
			answer = wire.ErrorAnswer(500, 500, "internal error: the log of this node has the details")
		}
	}()
	return c.serve(ctx, c, p.JSON())
}

// loginOf reads the login of a request (protocol/security.md 1).
func loginOf(p *wire.Payload, from string) access.Credentials {
	out := access.Credentials{From: from}
	if len(p.Headers) > 0 {
		var bearer bool
		if out.Token, bearer = access.Bearer(p.Header("Authorization")); !bearer {
			out.Token = p.Header("accessToken")
		}
		out.Username, out.Password = p.Header("username"), p.Header("password")
	}
	return out
}

// deny returns the answer to a caller that lacks the permission for a service, else nil.
func (s *Server) deny(c *call, svc naming.ServiceKey) *wire.Payload {
	if c.observed || c.caller.May(c.permission, svc) {
		return nil
	}
	if err := s.guard.Refuse(c.caller, c.attempt(c.permission, svc)); err != nil {
		return wire.Denied(c.answer, err.Error())
	}
	c.observed = true
	return nil
}

// attempt describes a refused request.
func (c *conn) attempt(p access.Permission, svc naming.ServiceKey) access.Attempt {
	c.mu.Lock()
	defer c.mu.Unlock()
	return access.Attempt{Permission: p, Service: svc, From: c.from, Agent: strings.TrimSpace(c.client.Agent + " " + c.client.App)}
}

func (s *Server) serverCheck(_ context.Context, c *call, _ []byte) *wire.Payload {
	c.checked.Store(true)
	return wire.ServerCheckAnswer(c.id)
}

func (s *Server) healthCheck(_ context.Context, c *call, body []byte) *wire.Payload {
	var request struct{}
	if answer := s.decode(c, body, &request); answer != nil {
		return answer
	}
	return wire.HealthCheckAnswer()
}

// decode reads a request. It returns nil, or the answer to a request that is invalid or not permitted.
func (s *Server) decode(c *call, body []byte, request any) *wire.Payload {
	if string(body) == "null" {
		return wire.ErrorAnswer(500, 502, "Invalid request")
	}
	if err := wire.UnmarshalRequest(body, request); err != nil {
		if text, ok := errors.AsType[*wire.TextError](err); ok {
			return wire.ErrorAnswer(400, 400, "Invalid request: "+text.Error()+"; convert it to UTF-8.")
		}
		s.log.Debug("unreadable request", "conn", c.id, "err", err)
		return wire.ErrorAnswer(500, 502, "errCode: 101, errMsg: Nacos deserialize failed.  ")
	}
	if named, ok := request.(interface{ Key() naming.ServiceKey }); ok {
		return s.deny(c, named.Key())
	}
	return nil
}
