package access

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"testing"
	"time"

	"rollcall/internal/problem"

	"rollcall/internal/account"
	"rollcall/internal/text/address"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/consistency/peernet"
	"rollcall/consistency/storetest"
	"rollcall/naming"
)

// fixedReadiness is a node in one state.
type fixedReadiness struct{ node, lists error }

func (r fixedReadiness) Ready() error      { return r.node }
func (r fixedReadiness) ListsReady() error { return r.lists }

// gateWithAudit returns a gate that accepts the token "op" from loopback, and its audit log.
func gateWithAudit(node Readiness) (*Gate[string], *bytes.Buffer) {
	audit, log := new(bytes.Buffer), slog.New(slog.DiscardHandler)
	from, _ := address.ParsePrefixes("127.0.0.0/8")
	cfg := Config{Anonymous: AnonymousRead, AnonymousFrom: from, OperatorToken: "op", Audit: slog.New(slog.NewTextHandler(audit, nil))}
	guard := New(cfg, consistency.NewRouter(storetest.NewFake(), storetest.NewFake()), peernet.New("", problem.NewReporter(log)), problem.NewReporter(log), nil)
	return NewGate(guard, node, "backend"), audit
}

func gateRequest(p Permission, token string) Request {
	return Request{
		Permission: p, Credentials: Credentials{Token: token, From: "127.0.0.1:4000"},
		Describe: func() Description { return Description{Name: "the-request"} },
	}
}

func TestGate_CallsTheHandlerOnlyWhenReadyAndPermitted(t *testing.T) {
	down := errors.New("down")
	with := func(r Request, change func(*Request)) Request { change(&r); return r }
	for name, c := range map[string]struct {
		node    fixedReadiness
		request Request
		want    error // nil: served
	}{
		"permitted":                 {request: gateRequest(ReadService, "")},
		"not permitted":             {request: gateRequest(WriteService, ""), want: errLogin},
		"no permission in a table":  {request: gateRequest("", "op"), want: errRights},
		"not ready":                 {fixedReadiness{node: down}, gateRequest(Open, ""), ErrStarting},
		"not ready, for operators":  {node: fixedReadiness{node: down}, request: with(gateRequest(Admin, "op"), func(r *Request) { r.Anytime = true })},
		"incomplete lists":          {fixedReadiness{lists: down}, gateRequest(ReadService, ""), ErrStarting},
		"incomplete lists, anytime": {fixedReadiness{lists: down}, with(gateRequest(ReadService, ""), func(r *Request) { r.Anytime = true }), ErrStarting},
		"incomplete, registration":  {node: fixedReadiness{lists: down}, request: gateRequest(Publish, "op")},
		"incomplete, subscription":  {node: fixedReadiness{lists: down}, request: with(gateRequest(ReadService, ""), func(r *Request) { r.WithoutLists = true })},
	} {
		t.Run(name, func(t *testing.T) {
			gate, _ := gateWithAudit(c.node)
			var backend string
			err := gate.Serve(t.Context(), c.request, func(_ context.Context, p *Pass[string]) error {
				backend = p.Backend
				return nil
			})
			require.ErrorIs(t, err, c.want)
			require.Equal(t, c.want == nil, backend == "backend")
		})
	}
}

func TestGate_AuditsEachChangeOnceWithItsResult(t *testing.T) {
	for name, c := range map[string]struct {
		request Request
		handler func(*Pass[string]) error
		want    string // empty: no line
	}{
		"success":         {gateRequest(Admin, "op"), func(*Pass[string]) error { return nil }, "result=ok"},
		"failure":         {gateRequest(WriteService, "op"), func(*Pass[string]) error { return errors.New("full") }, "result=full"},
		"panic":           {gateRequest(WriteConfig, "op"), func(*Pass[string]) error { panic("bug") }, "internal error"},
		"refusal":         {gateRequest(Admin, ""), nil, "request=admin"},
		"further refusal": {gateRequest(ReadService, ""), func(p *Pass[string]) error { return p.Require(Admin, naming.ServiceKey{}) }, "request=admin"},
		"routine":         {gateRequest(Publish, "op"), func(*Pass[string]) error { return nil }, ""},
		"persistent":      {gateRequest(Publish, "op"), func(p *Pass[string]) error { p.Audit(); return nil }, "request=the-request"},
	} {
		t.Run(name, func(t *testing.T) {
			gate, audit := gateWithAudit(fixedReadiness{})
			_ = gate.Serve(t.Context(), c.request, func(_ context.Context, p *Pass[string]) error { return c.handler(p) })
			require.Contains(t, audit.String(), c.want)
			require.Equal(t, min(len(c.want), 1), bytes.Count(audit.Bytes(), []byte("\n")), audit.String())
		})
	}
}

func TestGate_NamesTheActorOfAWrite(t *testing.T) {
	gate, _ := gateWithAudit(fixedReadiness{})
	require.NoError(t, gate.Serve(t.Context(), gateRequest(WriteService, "op"), func(ctx context.Context, _ *Pass[string]) error {
		require.Equal(t, "local admin@127.0.0.1", consistency.ActorOf(ctx))
		return nil
	}))
}

func TestPass_Renew_NoticesAnExpiredLogin(t *testing.T) {
	gate, _ := gateWithAudit(fixedReadiness{})
	require.NoError(t, gate.guard.AddUser(t.Context(), "ann", "", account.RoleReader))
	token, err := gate.guard.AddSecret(t.Context(), "ann")
	require.NoError(t, err)
	require.ErrorIs(t, gate.Serve(t.Context(), gateRequest(ReadService, token), func(_ context.Context, p *Pass[string]) error {
		p.Renew()
		require.NoError(t, p.Allow(naming.ServiceKey{}))
		p.Caller().expires = time.Now().Add(-time.Second)
		p.Renew()
		return p.Allow(naming.ServiceKey{})
	}), errExpired)
}
