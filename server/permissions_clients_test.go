package server

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"rollcall/internal/account"
	"rollcall/internal/system/socket"
	"rollcall/internal/wire"
	"rollcall/server/internal/cluster/confirm"
)

// connectMarked connects a client whose address, application and SDK are markers. It acknowledges no push.
func (w *world) connectMarked(t *testing.T) *rawCaller {
	t.Helper()
	conn, err := grpc.NewClient("passthrough:///"+w.GRPCAddr(), grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(socket.DialTCP), grpc.WithDefaultCallOptions(grpc.ForceCodecV2(wire.Codec{})))
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	stream, err := conn.NewStream(t.Context(), &grpc.StreamDesc{ServerStreams: true, ClientStreams: true}, "/BiRequestStream/requestBiStream")
	require.NoError(t, err)
	setup := `{"clientVersion":"marker-sdk","labels":{"AppName":"marker-app"}}`
	require.NoError(t, stream.SendMsg(&wire.Payload{Type: wire.TypeConnectionSetup, Body: [][]byte{[]byte(setup)}, ClientIP: "127.9.8.7"}))
	c := &rawCaller{conn, stream}
	wait(t, func() bool { return c.succeeds(t, wire.TypeHealthCheck, "{}") })
	return c
}

// fieldOf returns a field of a response, which begins with its status.
func fieldOf(response, path string) gjson.Result { return gjson.Get(response[len("200 "):], path) }

func TestOpenAPI_Clients_AreIdentifiedOnlyToWritersAndMonitors(t *testing.T) {
	t.Parallel()
	w := startWorld(t, restricted{"r shop:*:*"}, false, listenForProbes(t))
	require.NoError(t, w.guard.AddRule(t.Context(), w.router.Direct(), "owners", "shop:OPEN:*", "rw"))
	owner, monitor := w.addUser(t, "owner", "owners"), w.addUser(t, "monitor", account.RoleMonitor)
	const names = `"namespace":"shop","groupName":"OPEN","serviceName":"orders"`
	const service, config = "namespace=shop&group=OPEN&service=orders", "namespace=shop&group=OPEN&dataId=orders"
	call := func(c *rawCaller, typ, body string) string { return c.invoke(t, w.admin, typ, body) }
	register := func(port int) string {
		return fmt.Sprintf(`{"type":"registerInstance",%s,"instance":{"ip":"127.0.0.7","port":%d}}`, names, port)
	}
	caller, publisher, gone := w.connectMarked(t), w.connectMarked(t), w.connectMarked(t)
	call(caller, wire.TypeSubscribeService, `{"subscribe":true,`+names+`}`)
	call(caller, wire.TypeConfigListen, `{"configListenContexts":[{"tenant":"shop","group":"OPEN","dataId":"orders","md5":"old"}]}`)
	call(publisher, wire.TypeInstance, register(82))
	call(gone, wire.TypeInstance, register(83))
	require.NoError(t, gone.conn.Close())
	require.NotContains(t, call(caller, wire.TypeInstance, register(99999)), `"resultCode":200`)
	wait(t, func() bool { return w.adminSees(t, "events?"+service, "connection-lost") })
	wait(t, func() bool { return w.adminSees(t, "overview", "marker-sdk") })

	ours := func(method, target, body string) attempt {
		return attempt{method: method, target: "/rollcall/v1/" + target, contentType: "application/json", body: body}
	}
	nacos := func(target string) attempt { return attempt{method: "GET", target: "/nacos/" + target} }
	identifies := regexp.MustCompile(`marker-|127\.9\.8\.7|\d{13}_[\d.]+_\d+`)
	read := func(token string, a attempt) string {
		answer := w.send(t, token, a)
		var state json.RawMessage
		_ = confirm.Decode(fieldOf(answer, "continue").String(), &state) // as its caller can
		return answer + string(state)
	}
	for a, count := range map[attempt]string{
		ours("GET", "subscribers?size=1&"+service, ""):                                                      `"items":[],"total":2,"clientsHidden":true`,
		ours("GET", "holders?address=127.0.0.7:80&"+service, ""):                                            `"holding":2`,
		ours("POST", "holders/wait?address=127.0.0.7:80&"+service, "{}"):                                    `"clientsHidden":true`,
		ours("GET", "graph?"+service, ""):                                                                   `"kind":"hidden"`,
		ours("GET", "map?namespace=shop", ""):                                                               `"clients":2`,
		ours("GET", "instances?"+service, ""):                                                               `"connection":"(hidden)"`,
		ours("GET", "events?"+service, ""):                                                                  `"actor":"(hidden)"`,
		ours("GET", "explain?address=127.0.0.7&"+service, ""):                                               "(hidden)",
		ours("GET", "overview", ""):                                                                         "client (hidden)",
		ours("GET", "problems", ""):                                                                         "client (hidden)",
		ours("GET", "service/problems?"+service, ""):                                                        "client (hidden)",
		ours("GET", "config/listeners?"+config, ""):                                                         `"pending":1`,
		ours("GET", "config/release/match?percent=100&"+config, ""):                                         "403",
		ours("GET", "configs/listeners?namespace=shop&address=127.9.8.7", ""):                               "403",
		ours("GET", "explain?client=127.9.8.7&address=127.0.0.7:80&"+service, ""):                           "403",
		ours("POST", "configs/wait", `{"configs":[{"namespace":"shop","group":"OPEN","dataId":"orders"}]}`): `"pending":1`,
		nacos("v1/ns/service/subscribers?namespaceId=shop&serviceName=OPEN@@orders"):                        `"count":2`,
		nacos("v3/admin/ns/service/subscribers?namespaceId=shop&groupName=OPEN&serviceName=orders"):         `"totalCount":2`,
		nacos("v1/cs/configs/listener?tenant=shop&group=OPEN&dataId=orders"):                                `"(hidden) 1"`,
	} {
		require.Regexp(t, identifies, read(owner, a), a.target)
		if !strings.Contains(a.target+a.body, "dataId") && !strings.Contains(a.target, "configs") {
			require.Regexp(t, identifies, read(monitor, a), a.target)
		}
		answer := read(w.token, a)
		require.NotRegexp(t, identifies, answer, a.target)
		require.Contains(t, answer, count, a.target)
	}

	// No filter confirms a guess.
	id := fieldOf(read(owner, ours("GET", "instances?address=127.0.0.7:82&"+service, "")), "items.0.connection").String()
	require.NotEmpty(t, id)
	for a, found := range map[attempt]string{
		ours("GET", "events?actor="+id, ""):                  `"registered"`,
		ours("GET", "search?namespace=shop&q=127.9.8.7", ""): `"host"`,
		nacos("v1/cs/listener?tenant=shop&ip=127.9.8.7"):     "orders",
	} {
		require.Contains(t, read(owner, a), found, a.target)
		require.NotContains(t, read(w.token, a), found, a.target)
	}

	waiting := ours("POST", "holders/wait?address=127.0.0.7:80&"+service, "{}")
	waiting.body = fmt.Sprintf(`{"continue":%q}`, fieldOf(read(w.token, waiting), "continue").String())
	require.Contains(t, waiting.body, "encrypted.")
	require.Contains(t, read(w.token, waiting), `"holding":2`, "a reader can continue its wait")

	for _, e := range endpointsOf(t, runNode(t, nodeConfig(t))) {
		for _, a := range e.attempts {
			if a.plain && a.key == keyOf("shop/OPEN/orders") && !strings.HasSuffix(e.path, "/wait") {
				require.NotRegexp(t, identifies, w.send(t, w.token, a), a.target)
			}
		}
	}
}

func TestLists_FilteredByPermissions_SaySo(t *testing.T) {
	t.Parallel()
	w := startWorld(t, restricted{"r shop:OPEN:*"}, false, listenForProbes(t))
	monitor := w.addUser(t, "monitor", account.RoleMonitor)
	get := func(token, target string) string {
		return w.send(t, token, attempt{method: "GET", target: "/rollcall/v1/" + target})
	}
	const partial = `"partial":true`
	for _, target := range []string{
		"services?namespace=shop", "configs?namespace=shop", "configs/releases?namespace=shop", "map?namespace=shop", "namespaces",
		"events", "problems", "overview", "search?q=orders", "instances?address=127.0.0.7", "proposals?namespace=shop",
	} {
		require.Contains(t, get(w.token, target), partial, target)
		require.NotContains(t, get(w.admin, target), partial, target)
	}
	for _, target := range []string{"services?namespace=shop&group=OPEN", "events?namespace=shop&group=OPEN&service=orders"} {
		require.Regexp(t, "^200", get(w.token, target))
		require.NotContains(t, get(w.token, target), partial, target)
	}

	require.Contains(t, get(monitor, "audit"), partial)
	require.NotContains(t, get(monitor, "audit?kind=instance"), partial)
	require.NotContains(t, get(w.admin, "audit"), partial)
	require.Regexp(t, "^403", get(monitor, "audit?kind=user"))
	for _, id := range []string{"first", "second"} {
		a := attempt{method: "POST", target: "/rollcall/v1/namespaces?namespace=" + id, contentType: "application/json", body: "{}"}
		require.Regexp(t, "^200", w.send(t, w.admin, a))
	}
	require.JSONEq(t, `["second"]`, fieldOf(get(monitor, "audit?q=ECON"), "items.#.name").Raw)
}
