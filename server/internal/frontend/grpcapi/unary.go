package grpcapi

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"rollcall/internal/protocol/clienthook"
	"rollcall/internal/protocol/copies"
	"rollcall/internal/text/entries"
	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/frontend/nacos"
	"rollcall/server/internal/request/admission"
	"rollcall/server/internal/request/agent"
	"rollcall/server/internal/request/panics"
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
	payload *wire.Payload

	// Set when the request has passed the gate.
	pass     *access.Pass[Backend]
	registry Registry
	store    *appconfig.Store

	// For the audit log.
	name, about string
	outcome     error

	// For reportRegistration. A malformed request sets neither.
	accepted bool
	failure  error
}

// errNotStored is the outcome of a request that ended before it reached a store.
var errNotStored = errors.New("invalid request")

// audit adds the request to the audit log.
func (c *call) audit(name, about string, outcome error) {
	c.name, c.about, c.outcome = name, about, outcome
	c.pass.Audit()
}

// describe returns the request for reports and the audit log.
func (c *call) describe() access.Description {
	var named wire.AnyRequest
	if c.permission != access.WriteConfig { // which names no service, and can be large
		_ = json.Unmarshal(c.payload.JSON(), &named) // an unreadable request names no service
	}
	return access.Description{Name: cmp.Or(c.name, c.payload.Type), Agent: c.agent(), Service: named.Key(), About: c.about}
}

// requestTypes returns the table of request types. Other types are refused.
func (s *Server) requestTypes() map[string]requestType {
	return map[string]requestType{
		wire.TypeServerCheck:        {permission: access.Open, serve: s.serverCheck, anytime: true},
		wire.TypeHealthCheck:        {permission: access.Open, serve: s.healthCheck},
		clienthook.TokenRequest:     {permission: access.Open, serve: s.token, answer: clienthook.TokenAnswer},
		clienthook.RenderRequest:    {permission: access.ReadService, serve: s.renderResult, answer: clienthook.RenderAnswer},
		wire.TypeInstance:           {permission: access.Publish, serve: s.instance, answer: wire.TypeInstanceAnswer},
		wire.TypePersistentInstance: {permission: access.Publish, serve: s.persistentInstance, answer: wire.TypeInstanceAnswer},
		wire.TypeBatchInstance:      {permission: access.Publish, serve: s.batchInstance, answer: wire.TypeBatchAnswer},
		wire.TypeServiceQuery:       {permission: access.ReadService, serve: s.serviceQuery, answer: wire.TypeQueryAnswer},
		wire.TypeServiceList:        {permission: access.ReadService, serve: s.serviceList, answer: wire.TypeListAnswer},
		wire.TypeSubscribeService:   {permission: access.ReadService, serve: s.subscribeService, answer: wire.TypeSubscribeAnswer},
		wire.TypeFuzzyWatch:         {permission: access.ReadService, serve: s.watchServices, answer: wire.TypeFuzzyAnswer},
		wire.TypeConfigQuery:        {permission: access.ReadConfig, serve: s.configQuery, answer: wire.TypeConfigQueryAnswer},
		wire.TypeConfigPublish:      {permission: access.WriteConfig, serve: s.configPublish, answer: wire.TypeConfigPublishAnswer},
		wire.TypeConfigRemove:       {permission: access.WriteConfig, serve: s.configRemove, answer: wire.TypeConfigRemoveAnswer},
		wire.TypeConfigListen:       {permission: access.ReadConfig, serve: s.configListen, answer: wire.TypeConfigListenAnswer},
		wire.TypeConfigFuzzyWatch:   {permission: access.ReadConfig, serve: s.watchConfigs, answer: wire.TypeConfigFuzzyAnswer},
		copies.ReportRequest:        {permission: access.Publish, serve: s.linkReport, answer: copies.ReportAnswer},
		copies.CoverageRequest:      {permission: access.Publish, serve: s.linkCoverage, answer: copies.CoverageAnswer},
		copies.ArrivalsRequest:      {permission: access.Publish, serve: s.linkArrivals, answer: copies.ArrivalsAnswer},

		wire.TypeServerQuery:    s.forAI(access.ReadConfig, queryServer, wire.TypeServerQueryAnswer),
		wire.TypeServerRelease:  s.forAI(access.WriteConfig, releaseServer, wire.TypeServerReleaseAnswer),
		wire.TypeServerEndpoint: s.forAI(access.Publish, changeServerEndpoint, wire.TypeServerEndpointAnswer),
		wire.TypeCardQuery:      s.forAI(access.ReadConfig, queryCard, wire.TypeCardQueryAnswer),
		wire.TypeCardRelease:    s.forAI(access.WriteConfig, releaseCard, wire.TypeCardReleaseAnswer),
		wire.TypeAgentEndpoint:  s.forAI(access.Publish, changeAgentEndpoints, wire.TypeAgentEndpointAnswer),
		wire.TypeAgentEndpoints: s.forAI(access.Publish, changeAgentEndpoints, wire.TypeAgentEndpointAnswer),
	}
}

// growStack gives the new goroutine of a call the 16 KB of stack that most calls need. Its stack would otherwise be copied
// several times, with many more frames. A node does not use [Config.Workers] for this, because the stream of each client
// would occupy a worker for as long as it is open. The argument is 0; it keeps the compiler from removing the frame.
//
//go:noinline
func growStack(index int) byte {
	if index == 0 {
		return 0
	}
	var frame [8 << 10]byte
	return frame[index]
}

// unary serves Request/request. It makes the checks of the connection in the protocol's
// order (grpc.md 2.7), then calls the handler.
//
//nolint:revive // the library decides the order of the parameters
func (s *Server) unary(
	_ any, ctx context.Context, _ func(any) error, _ grpc.UnaryServerInterceptor,
) (out any, err error) {
	defer func() { // for the work before and after the gate
		if fault := recover(); fault != nil {
			panics.Log(s.log, panics.Recovered(fault))
			out, err = wire.ErrorAnswer(500, 500, access.ErrPanic.Error()), nil
		}
	}()
	growStack(0)
	c, err := connOf(ctx)
	if err != nil {
		return nil, err
	}
	in := newReceiver(ctx, c)
	defer func() { in.reservation.Release() }()
	switch err := in.only(ctx); {
	case errors.Is(err, admission.ErrNoMemory):
		c.touch()
		// SDKs repeat a request after this answer. After the status Unavailable they would also reconnect.
		return wire.ErrorAnswer(500, 500, err.Error()), nil
	case err != nil:
		return nil, err
	}
	p := &in.payload
	if c.unwanted(ctx) {
		_ = c.raw.Close() // as if the port were closed
		return nil, errGone
	}
	c.touch()
	if !changesInstances(p.Type) { // a deregistration must not vouch for the registration that it ends
		c.noteAlive(0)
	}
	if p.Type != wire.TypeServerCheck && !c.called.Load() && c.streaming.Load() {
		c.called.Store(true)
	}
	mustReconnect := p.Type == wire.TypeHealthCheck && c.abandoned() // Go and Python take "starting" for healthy
	if !mustReconnect && s.gate.Ready() != nil {                     // also for requests that do not get as far as the gate
		s.noteOutage()
		c.noteUnserved()
		return wire.Starting(wire.TypeError, nil), nil // the answer reports it
	}
	typ, ok := s.requests[p.Type]
	if !ok {
		return c.refuseUnknown(p.Type), nil
	}
	served := typ.anytime || c.awaitSetup(ctx)
	if !typ.anytime && !c.streaming.Load() {
		s.separation.strayCall(c, p.ClientIP)
	}
	if !served {
		s.cfg.Admission.Request(ctx, c.from) // clients repeat a refused request at once
		switchesTwice := agent.SwitchesTwice(libraryOf(ctx))
		abandoned := p.Type == wire.TypeHealthCheck && c.abandoned()
		if switchesTwice || abandoned { // these clients mishandle the code for "unregistered"
			return wire.ErrorAnswer(500, 500, "Connection is unregistered."), nil
		}
		return wire.Unregistered(), nil
	}
	q := &call{conn: c, requestType: typ, payload: p, outcome: errNotStored}
	answer := s.answerInTurn(ctx, q)
	if answer == nil {
		return nil, ctx.Err()
	}
	c.noteRequest(p.Type)
	if p.Type == wire.TypeSubscribeService && !refusedForLoss(q.failure) {
		c.noteRestored()
	}
	affectsRefusals := !q.accepted || c.hadRefusal.Load() // a success may end an earlier refusal
	if changesInstances(p.Type) && affectsRefusals {
		q.reportRegistration(answer)
	}
	if !c.tested.Load() {
		return answer.Full(), nil
	}
	if answer.HasLargeList() && useGzip(ctx) {
		return gzipped(answer)
	}
	return answer, nil
}

// answer passes a request through the gate to its handler.
func (s *Server) answer(ctx context.Context, c *call) (answer *wire.Payload) {
	asked := access.Request{
		Permission: c.permission, Credentials: loginOf(c.payload, c.from, c.via),
		WithoutLists: c.payload.Type == wire.TypeSubscribeService, Describe: c.describe, Client: true,
	}
	if err := c.checkCertificate(asked.Credentials.Token); err != nil {
		c.failure = err
		return wire.Denied(c.answer, err.Error())
	}
	asked.Credentials.Proxied = c.proxied(ctx)
	if c.permission == access.WriteConfig || c.payload.Type == wire.TypePersistentInstance { // only these are audited
		asked.Credentials.Agent = c.agent()
	}
	err := s.gate.Serve(ctx, asked, func(ctx context.Context, pass *access.Pass[Backend]) error {
		if c.permission != access.Open && !c.stranger.allowed.Load() {
			c.allow()
		}
		c.pass, c.registry, c.store = pass, pass.Backend.Registry, pass.Backend.Configs
		if c.permission != access.Open {
			c.noteCredentials(pass.Caller())
		}
		answer = c.serve(ctx, c, c.payload.JSON())
		return c.outcome
	})
	if answer != nil {
		return answer
	}
	c.failure = err
	c.noteRefusal(err)
	switch {
	case errors.Is(err, access.ErrStarting):
		return wire.Starting(wire.TypeError, nil)
	case errors.Is(err, access.ErrPanic):
		return wire.ErrorAnswer(500, 500, err.Error())
	}
	return c.denied(err)
}

// loginOf reads the login of a request (protocol/security.md 1).
func loginOf(p *wire.Payload, from string, via access.Via) access.Credentials {
	out := access.Credentials{From: from, Via: via}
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
func (c *call) deny(svc naming.ServiceKey) *wire.Payload {
	if err := c.pass.Allow(svc); err != nil {
		c.outcome, c.failure = err, err
		return c.denied(err)
	}
	return nil
}

// denied returns the answer to a caller without permission. After a data loss its account may only be missing until
// the restore, so it is told that the node is starting. A publisher or subscriber is asked to reconnect afterwards.
func (c *call) denied(err error) *wire.Payload {
	if !refusedForLoss(err) {
		return wire.Denied(c.answer, nacos.Text(err))
	}
	refusal, subscribes := wire.Starting(wire.TypeError, nil), c.payload.Type == wire.TypeSubscribeService
	if c.permission == access.Publish || subscribes {
		c.restoreReset.Do(c.resetAfterRestore)
	}
	if subscribes {
		return c.keepCachedList(refusal)
	}
	return refusal
}

func refusedForLoss(err error) bool {
	why, _ := access.Refused(err)
	return why != nil && why.Reason == access.ReasonLost
}

// attempt describes a refused push.
func (c *conn) attempt(p access.Permission, svc naming.ServiceKey) access.Attempt {
	return access.Attempt{Permission: p, Service: svc, From: c.from, Agent: c.agent(), Request: "push"}
}

// agent names the SDK and the application of the client.
func (c *conn) agent() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return strings.TrimSpace(c.client.Agent + " " + c.client.App)
}

// libraryOf returns the user agent of the gRPC library that has sent a request.
func libraryOf(ctx context.Context) string {
	return strings.Join(metadata.ValueFromIncomingContext(ctx, "user-agent"), " ")
}

func (s *Server) serverCheck(ctx context.Context, c *call, _ []byte) *wire.Payload {
	c.checks.Add(1)
	c.queuesSwitches.Store(agent.QueuesSwitches(libraryOf(ctx)))
	s.staggerServerCheck(ctx, c)
	return wire.ServerCheckAnswer(c.id)
}

func (s *Server) healthCheck(_ context.Context, c *call, body []byte) *wire.Payload {
	var request struct{}
	if answer := s.decode(c, body, &request); answer != nil {
		return answer
	}
	c.reportUnservedModule()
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
		if many, ok := errors.AsType[*entries.Error](err); ok {
			return wire.ErrorAnswer(400, 400, "Invalid request: "+many.Error()+"; divide it into several requests.")
		}
		s.log.Debug("unreadable request", "conn", c.id, "err", err)
		return wire.ErrorAnswer(500, 502, "errCode: 101, errMsg: Nacos deserialize failed.  ")
	}
	if named, ok := request.(interface{ Key() naming.ServiceKey }); ok {
		return c.deny(named.Key())
	}
	return nil
}
