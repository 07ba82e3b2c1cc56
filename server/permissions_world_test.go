package server

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"rollcall/internal/account"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"rollcall/api"
	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/request/paging"
	"rollcall/server/internal/service/registry"
)

// lasting is metadata with which an instance needs no heartbeats.
const lasting = `{"preserved.heart.beat.timeout":"3600000","preserved.ip.delete.timeout":"3600000"}`

// restricted is a user with rules such as "r shop:OPEN:*".
type restricted []string

// may reports whether a rule allows the action r or w for the kind naming or config.
func (u restricted) may(action, kind string, k naming.ServiceKey) bool {
	return slices.ContainsFunc(u, func(rule string) bool {
		actions, resource, _ := strings.Cut(rule, " ")
		return strings.Contains(actions, action) && naming.Matches(resource, k.Namespace+":"+k.Group+":"+kind+"/"+k.Name)
	})
}

func keyOf(text string) naming.ServiceKey {
	parts := strings.Split(text, "/")
	return naming.ServiceKey{Namespace: parts[0], Group: parts[1], Name: parts[2]}
}

// worldKeys name a service and a configuration each. If the user may not read it, one named orders has other data on
// the second node, and one named extra exists only there.
func worldKeys() (keys []naming.ServiceKey) {
	for text := range strings.FieldsSeq("shop/OPEN/orders shop/SECRET/orders copy/OPEN/orders shop/OPEN/extra shop/SECRET/extra vault/OPEN/extra") {
		keys = append(keys, keyOf(text))
	}
	return keys
}

// world is one of two nodes that differ only in what a user may not read.
type world struct {
	*Node
	user         restricted
	second       bool
	token, admin string
	client       *http.Client
	conn         *rawCaller // of the user
	// proposals has the random ID of each proposal, by the name that stands for it in requests and responses.
	proposals map[string]string
}

// startWorld starts a node with its data. A persistent instance has the port of the test's listener.
func startWorld(t *testing.T, user restricted, second bool, port int) *world {
	t.Helper()
	cfg := nodeConfig(t)
	cfg.Auth, cfg.Idle, cfg.EmptyServiceExpiry = DefaultConfig().Auth, time.Hour, time.Hour
	cfg.CacheTime = time.Hour // or a polling client could expire between the requests to the two nodes
	w := &world{Node: runNode(t, cfg), user: user, second: second, client: &http.Client{Transport: new(http.Transport), Timeout: nodeWait}}
	t.Cleanup(w.client.CloseIdleConnections)
	var roles []string
	for _, rule := range user {
		action, resource, _ := strings.Cut(rule, " ")
		require.NoError(t, w.guard.AddRule(t.Context(), w.router.Direct(), "team", resource, action))
		roles = []string{"team"}
	}
	w.token, w.admin = w.addUser(t, "me", roles...), w.addUser(t, "root", account.RoleAdmin)
	w.awaitCount(t, 0) // instances that precede the start of the history never arrive on its timeline
	namespaces := []string{"shop", "copy"}
	if second {
		namespaces = append(namespaces, "vault")
		w.addUser(t, "bert", account.RoleWriter)
		probed := naming.NewRegistration("127.0.0.1", port)
		probed.Ephemeral = false
		require.NoError(t, w.registry.RegisterAddress(t.Context(), keyOf("vault/OPEN/probed"), &probed))
		wait(t, func() bool { return w.adminSees(t, "checks", "probed") })
	}
	for _, id := range namespaces {
		require.NoError(t, w.registry.CreateNamespace(t.Context(), w.router.Direct(), naming.Namespace{ID: id, Name: id}))
	}
	for _, k := range worldKeys() {
		w.storeConfig(t, k, "previous")
		w.restore(t, k)
		if w.variant("naming", k) == "b" {
			drained := naming.InstanceKey{Cluster: naming.DefaultCluster, IP: "127.0.0.7", Port: 81}
			_, err := w.registry.Drain(t.Context(), w.router.Direct(), k, drained, registry.DrainOptions{Reason: "b"})
			require.NoError(t, err)
		}
	}
	w.storeAI(t, "orders")
	if second {
		w.storeAI(t, "extra")
	}
	w.connectClient(t)
	w.awaitCount(t, 1)
	w.conn = connectRawCaller(t, w.Node)
	go acknowledgePushes(w.conn)
	return w
}

// storeAI stores an MCP server and an agent.
func (w *world) storeAI(t *testing.T, name string) {
	t.Helper()
	const both = `{"name":%q,"version":"1","protocol":"stdio","url":"u","preferredTransport":"t","protocolVersion":"1"}`
	description := url.QueryEscape(fmt.Sprintf(both, name))
	for _, target := range []string{"mcp?serverSpecification=", "a2a?agentCard="} {
		a := attempt{method: "POST", target: "/nacos/v3/admin/ai/" + target + description + "&namespaceId=shop"}
		require.Regexp(t, "^200 ", w.send(t, w.admin, a))
	}
}

// addProposals stores proposals that the user's role approves, and turns approval off again.
func (w *world) addProposals(t *testing.T) {
	t.Helper()
	if len(w.user) == 0 { // there is no such role
		return
	}
	patch := func(token, target, body string) string {
		a := attempt{method: "PATCH", target: "/rollcall/v1/" + target, contentType: "application/json", body: body}
		answer, ok := strings.CutPrefix(w.send(t, token, a), "200 ")
		require.True(t, ok, answer)
		return gjson.Get(answer, "proposal").String()
	}
	patch(w.admin, "namespaces?namespace=shop", `{"approvers":"team"}`)
	const secret, change = "config?namespace=shop&group=SECRET&dataId=orders", `{"content":"proposed-%s","propose":true,"note":"why"}`
	k := keyOf("shop/SECRET/orders")
	proposals := map[string]string{
		"proposal-open":   patch(w.admin, "config?namespace=shop&group=OPEN&dataId=proposed", fmt.Sprintf(change, "a")),
		"proposal-secret": patch(w.admin, secret, fmt.Sprintf(change, w.variant("config", k))),
	}
	if w.user.may("w", "config", k) {
		proposals["proposal-own"] = patch(w.token, secret, `{"description":"proposed","propose":true,"note":"why"}`)
	}
	patch(w.admin, "namespaces?namespace=shop", `{"approvers":""}`)
	w.proposals = proposals
}

// ask sends a request of the user.
func (w *world) ask(t *testing.T, a attempt) string {
	t.Helper()
	for name, id := range w.proposals {
		a.target = strings.ReplaceAll(a.target, name, id)
	}
	answer := w.send(t, w.token, a)
	if next := fieldOf(answer, "next").String(); next != "" && strings.Contains(a.target, "/proposals?") {
		_, position, err := paging.Read[string](api.Page{After: next})
		require.NoError(t, err)
		_, id, _ := strings.Cut(position, " ") // it follows the time of the proposal
		answer = strings.Replace(answer, next, id, 1)
	}
	for name, id := range w.proposals {
		answer = strings.ReplaceAll(answer, id, name)
	}
	return answer
}

func (w *world) addUser(t *testing.T, name string, roles ...string) (token string) {
	t.Helper()
	require.NoError(t, w.guard.AddUser(t.Context(), name, "", roles...))
	token, err := w.guard.AddSecret(t.Context(), name)
	require.NoError(t, err)
	return token
}

func (w *world) adminSees(t *testing.T, path, text string) bool {
	t.Helper()
	return strings.Contains(w.send(t, w.admin, attempt{method: "GET", target: "/rollcall/v1/" + path}), text)
}

// awaitCount returns when the history shows a number of instances for the service that is registered last.
func (w *world) awaitCount(t *testing.T, instances int) {
	t.Helper()
	wait(t, func() bool {
		return w.adminSees(t, "service/timeline?group=G&service=last", fmt.Sprintf(`"last":%d}]`, instances))
	})
}

// variant returns which data this node has for a key: a, b, or none.
func (w *world) variant(kind string, k naming.ServiceKey) string {
	switch readable := w.user.may("r", kind, k); {
	case !slices.Contains(worldKeys(), k), !readable && !w.second && k.Name == "extra":
		return ""
	case !readable && w.second:
		return "b"
	}
	return "a"
}

func (w *world) storeConfig(t *testing.T, k naming.ServiceKey, content string) {
	t.Helper()
	v := w.variant("config", k)
	if v == "" {
		return
	}
	c := appconfig.Config{Content: content + "-" + v, Type: "text", Description: v, App: v, Tags: v}
	for _, rule := range []appconfig.Rule{{}, {Tag: v}} {
		_, err := w.configs.Set(t.Context(), k, c, appconfig.Write{User: "author-" + v, Note: v, Rule: rule})
		require.NoError(t, err)
	}
}

// restore writes the service and the configuration of a key, so that the nodes differ again after a write of the user.
func (w *world) restore(t *testing.T, k naming.ServiceKey) {
	t.Helper()
	w.storeConfig(t, k, "content")
	v := w.variant("naming", k)
	instances := map[string][]naming.Registration{
		"a": {naming.NewRegistration("127.0.0.7", 80)},
		"b": {
			naming.NewRegistration("127.0.0.7", 80), naming.NewRegistration("127.0.0.7", 81),
			naming.NewRegistration("127.0.0.8", 80),
		},
	}[v]
	if v != "" && (k.Name == "orders" || k.Namespace == "vault") {
		instances = append(instances, naming.NewRegistration("127.0.0.9", 80))
	}
	for _, i := range instances {
		require.NoError(t, json.Unmarshal([]byte(lasting), &i.Metadata))
		i.Metadata = i.Metadata.With(map[string]string{"zone": v})
		i.Weight = float64(len(instances))
		require.NoError(t, w.registry.RegisterAddress(t.Context(), k, &i))
	}
}

// connectClient connects an application. It uses one service on both nodes, and on the second one everything
// that the user may not read. It returns when the node has recorded all that.
func (w *world) connectClient(t *testing.T) {
	t.Helper()
	c := connectRawCaller(t, w.Node)
	go acknowledgePushes(c)
	call := func(typ string, k naming.ServiceKey) {
		require.Contains(t, c.invoke(t, w.admin, typ, rpcBodies(k, 80)[0]), `"resultCode":200`)
	}
	if w.second {
		call(wire.TypeInstance, keyOf("vault/OPEN/extra"))
	}
	for n, k := range worldKeys() {
		if v := w.variant("naming", k); v == "b" || n == 0 && w.user.may("r", "naming", k) {
			call(wire.TypeSubscribeService, k)
			path := fmt.Sprintf("subscribers?namespace=%s&group=%s&service=%s", k.Namespace, k.Group, k.Name)
			wait(t, func() bool { return w.adminSees(t, path, `"current":true`) })
		}
		if w.variant("config", k) == "b" {
			call(wire.TypeConfigListen, k)
		}
	}
	last := naming.NewRegistration("127.0.0.1", 80)
	require.NoError(t, w.registry.Register(t.Context(), keyOf("public/G/last"), "1", &last))
	wait(t, func() bool { return w.adminSees(t, "events", `"last"`) })
}

func (c *rawCaller) invoke(t *testing.T, token, typ, body string) string {
	t.Helper()
	sent := &wire.Payload{Type: typ, Headers: []wire.Header{{Name: "accessToken", Value: token}}, Body: [][]byte{[]byte(body)}}
	reply := new(wire.Payload)
	require.NoError(t, c.conn.Invoke(t.Context(), "/Request/request", sent, reply))
	return reply.Type + " " + string(reply.JSON())
}

// listenForProbes returns a port that accepts health checks.
func listenForProbes(t *testing.T) int {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, l.Close()) })
	return l.Addr().(*net.TCPAddr).Port
}
