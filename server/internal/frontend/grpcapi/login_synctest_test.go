package grpcapi

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"rollcall/internal/problem"

	"rollcall/internal/account"

	"github.com/stretchr/testify/require"

	"rollcall/consistency/peernet"
	"rollcall/internal/protocol/clienthook"
	"rollcall/internal/protocol/copies"
	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/access"
)

// with sends a request with headers, and returns the error code and the text of the answer.
func (c *client) with(t *testing.T, headers map[string]string, typ, body string) (code int, text string) {
	t.Helper()
	answer := new(wire.Payload)
	p := &wire.Payload{Type: typ, Body: [][]byte{[]byte(body)}}
	for name, value := range headers {
		p.Headers = append(p.Headers, wire.Header{Name: name, Value: value})
	}
	require.NoError(t, c.Invoke(t.Context(), "/Request/request", p, answer))
	var got struct {
		ErrorCode int
		Message   string
	}
	require.NoError(t, json.Unmarshal(answer.JSON(), &got))
	return got.ErrorCode, got.Message
}

// A change of permissions counts for the next request and the next push on a connection that exists.
// When the permission comes back, so does the push that was left out.
func TestCalls_NeedPermission(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := start(t)
		ctx := t.Context()
		n.useGuard(access.New(access.Config{Anonymous: access.AnonymousNone, TokenTTL: time.Hour}, n.router, peernet.New("", problem.NewReporter(nil)), n.log, nil))
		guard := n.guard
		require.NoError(t, guard.AddRule(ctx, n.router.Direct(), "team", "public:g:naming/s", "rw"))
		user := func(name string, roles ...string) map[string]string {
			require.NoError(t, guard.AddUser(ctx, name, "", roles...))
			secret, err := guard.AddSecret(ctx, name)
			require.NoError(t, err)
			return map[string]string{"accessToken": secret}
		}
		login, nobody, reader := user("anna", "team"), user("nobody"), user("reader", account.RoleReader)
		c := n.join(t)

		const config = `,"tenant":"public","group":"g","dataId":"s","content":"x"}`
		const instance = `,"type":"registerInstance","instance":{"ip":"10.0.0.1","port":80}}`
		requests := map[string]string{
			wire.TypeInstance: instance, wire.TypePersistentInstance: instance, wire.TypeBatchInstance: `,"type":"batchRegisterInstance","instances":[]}`,
			wire.TypeServiceQuery: "}", wire.TypeSubscribeService: `,"subscribe":true}`, wire.TypeServiceList: `,"pageNo":1,"pageSize":10}`,
			wire.TypeConfigQuery: config, wire.TypeConfigPublish: config, wire.TypeConfigRemove: config, wire.TypeConfigListen: config,
			wire.TypeFuzzyWatch: `,"groupKeyPattern":"public>>g>>*","watchType":"WATCH"}`, copies.ReportRequest: "}",
			wire.TypeConfigFuzzyWatch: `,"groupKeyPattern":"public>>g>>*","watchType":"WATCH"}`,
			copies.CoverageRequest:    "}", copies.ArrivalsRequest: `,"instances":[]}`, clienthook.RenderRequest: "}",
		}
		const endpoint = `{"version":"1","address":"127.0.0.1","port":80}`
		const ofAI = `,"mcpName":"a","agentName":"a","type":"registerEndpoint","address":"127.0.0.1","port":80,` +
			`"endpoint":` + endpoint + `,"serverSpecification":{"name":"a","version":"1"},` +
			`"agentCard":{"name":"a","version":"1","url":"u","preferredTransport":"t","protocolVersion":"1"}}`
		for _, typ := range []string{
			wire.TypeServerQuery, wire.TypeServerRelease, wire.TypeServerEndpoint,
			wire.TypeCardQuery, wire.TypeCardRelease, wire.TypeAgentEndpoint, wire.TypeAgentEndpoints,
		} {
			requests[typ] = ofAI
		}
		withoutService := []string{wire.TypeServiceList, copies.ReportRequest, copies.CoverageRequest, clienthook.RenderRequest}
		for typ, request := range n.requests {
			if request.permission == access.Open {
				continue
			}
			require.NotEmpty(t, requests[typ], typ)
			code, text := c.with(t, nil, typ, named("s")+requests[typ])
			require.Equal(t, []any{403, "user not found!"}, []any{code, text}, typ)
			code, _ = c.with(t, nobody, typ, named("s")+requests[typ])
			require.Equal(t, 403, code, typ)
			if request.permission.Writes() {
				code, _ = c.with(t, reader, typ, named("s")+requests[typ])
				require.Equal(t, 403, code, typ)
			}
			if !slices.Contains(withoutService, typ) {
				code, text = c.with(t, login, typ, named("other")+requests[typ])
				require.Equal(t, []any{403, "authorization failed!"}, []any{code, text}, typ)
			}
		}

		code, _ := c.with(t, login, wire.TypeSubscribeService, named("s")+`,"subscribe":true}`)
		require.Zero(t, code)
		time.Sleep(time.Second)
		c.messages()
		register := func(ip string) { n.set(t, service("s"), host(ip)) }
		register("10.0.0.1")
		time.Sleep(time.Second)
		require.Len(t, c.messages(), 1)
		require.NoError(t, guard.Revoke(ctx, n.router.Direct(), "anna", "team"))
		register("10.0.0.2")
		time.Sleep(time.Second)
		require.Empty(t, c.messages())
		code, _ = c.with(t, login, wire.TypeServiceQuery, named("s")+"}")
		require.Equal(t, 403, code)
		require.NoError(t, guard.Grant(ctx, n.router.Direct(), "anna", "team"))
		time.Sleep(10 * time.Second)
		require.NotEmpty(t, c.messages())
	})
}

// Lists, counts and fuzzy watches show nothing of another namespace.
func TestCalls_ShowOnlyWhatIsAllowed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := start(t)
		ctx := t.Context()
		n.useGuard(access.New(access.Config{Anonymous: access.AnonymousNone, TokenTTL: time.Hour}, n.router, peernet.New("", problem.NewReporter(nil)), n.log, nil))
		n.cfg.FuzzyPatterns, n.cfg.FuzzyMatches = 10, 10
		require.NoError(t, n.guard.AddRule(ctx, n.router.Direct(), "shop", "shop:*:*", "rw"))
		require.NoError(t, n.guard.AddUser(ctx, "anna", "", "shop"))
		secret, err := n.guard.AddSecret(ctx, "anna")
		require.NoError(t, err)
		login := map[string]string{"accessToken": secret}
		for _, namespace := range []string{"shop", "public", "bank"} {
			n.set(t, naming.ServiceKey{Namespace: namespace, Group: "g", Name: "of-" + namespace}, host("10.0.0.1"))
		}
		c := n.join(t)
		for namespace, want := range map[string]int{"shop": 0, "bank": 403, "*": 403, "": 403} {
			code, _ := c.with(t, login, wire.TypeServiceList, `{"namespace":"`+namespace+`","groupName":"g","pageNo":1,"pageSize":10}`)
			require.Equal(t, want, code, "list of %q", namespace)
			code, _ = c.with(t, login, wire.TypeFuzzyWatch, `{"groupKeyPattern":"`+namespace+`>>*>>*","watchType":"WATCH","initializing":true}`)
			require.Equal(t, want == 0, code == 0, "watch of %q: %d", namespace, code)
		}
		time.Sleep(2 * time.Second)
		var pushed bytes.Buffer
		for _, m := range c.messages() {
			pushed.Write(m.JSON())
		}
		require.Contains(t, pushed.String(), "of-shop")
		require.NotRegexp(t, "bank|public", pushed.String())
	})
}

// Probes that connect and send nothing leave no line in the log, and nothing in memory.
func TestTLS_ClosedConnectionIsNoRefusal(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		t.Helper()
		var log bytes.Buffer
		n.refusals = access.NewRefusals(problem.NewReporter(slog.New(slog.NewTextHandler(&log, nil))))
		var err error
		n.cfg.TLS, err = access.NewTLS(access.TLSConfig{Mode: access.TLSOptional}, n.guard, nil)
		require.NoError(t, err)
		for range 3 {
			c, err := n.listener.DialContext(t.Context())
			require.NoError(t, err)
			require.NoError(t, c.Close())
		}
		time.Sleep(time.Second)
		require.Empty(t, log.String())
	})
}
