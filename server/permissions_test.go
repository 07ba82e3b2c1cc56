package server

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"rollcall/internal/ai/layout"
	"rollcall/internal/wire"
	"rollcall/naming"
)

// Two nodes differ only in what a user may not read, so the user must get the same response from both: from each
// endpoint of /openapi.yaml, and to each type of gRPC request.
//
// A write cannot hide these facts, which the manual lists. The test leaves them out:
//   - whether its target exists; see [revealsExistence]
//   - the version number of a configuration and the cluster of an instance: they are equal on both nodes
//   - whether a successful write has changed something, and whether casMd5 is right: no such write has stored values
//   - that a limit or a quota is reached, and whether the subscribers have acknowledged a drain
//   - that a drained process is not safe to stop, because it serves another service; see [withoutHiddenObstacle].
func TestOpenAPI_RestrictedUser_LearnsNothingOfUnreadableData(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	t.Parallel()
	endpoints := endpointsOf(t, runNode(t, nodeConfig(t)))
	var mu sync.Mutex
	statuses := make(map[string]map[string]bool) // by endpoint
	t.Cleanup(func() { requireServed(t, statuses) })
	for name, user := range map[string]restricted{
		"no rule":             {},
		"reads one group":     {"r shop:OPEN:*", "r copy:SECRET:*"}, // of each namespace, so that it may compare them
		"only writes":         {"w shop:*:*"},
		"only services":       {"rw shop:OPEN:naming/*"},
		"only configurations": {"rw shop:OPEN:config/*", "r copy:OPEN:config/*"},
		"one MCP server":      {"r shop:*:ai/orders"},
		"writes more":         {"r shop:OPEN:*", "w shop:*:*", "w copy:*:*"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			port := listenForProbes(t)
			a, b := startWorlds(t, user, port)
			a.addProposals(t)
			b.addProposals(t)
			p := &worldPair{
				a: a, b: b, volatile: volatile(), mayDiffer: mayDiffer(),
				statuses: make(map[string]map[string]bool), reported: make(map[string]bool),
			}
			p.compareEndpoints(t, endpoints)
			p.compareRPCs(t, port)
			if name == "only writes" {
				requireExactWrites(t, p.statuses)
			}
			mu.Lock()
			defer mu.Unlock()
			for e, seen := range p.statuses {
				for status := range seen {
					addStatus(statuses, e, status)
				}
			}
		})
	}
}

func TestRollout_IsShownToThoseWhoReadItsConfigurations(t *testing.T) {
	t.Parallel()
	w := startWorld(t, restricted{"r shop:OPEN:*", "w shop:*:*"}, false, listenForProbes(t))
	for group, status := range map[string]string{"OPEN": "200", "SECRET": "403"} {
		listen := rpcBodies(keyOf("shop/"+group+"/orders"), 80)[0]
		require.Contains(t, w.conn.invoke(t, w.admin, wire.TypeConfigListen, listen), `"resultCode":200`)
		begun := w.send(t, w.admin, attempt{
			method: "PATCH", target: "/rollcall/v1/config?namespace=shop&dataId=orders&group=" + group,
			contentType: "application/json", body: `{"content":"new","rollout":true}`,
		})
		id := gjson.Get(begun[len("200 "):], "rollout").String()
		require.NotEmpty(t, id, begun)
		answer := w.send(t, w.token, attempt{method: "GET", target: "/rollcall/v1/config/rollout?id=" + id})
		require.Equal(t, status, answer[:len(status)], answer)
	}
}

func TestChangeService_UserWhoOnlyWrites_IsToldThatTheAnswerIsRedacted(t *testing.T) {
	t.Parallel()
	w := startWorld(t, restricted{"w shop:*:*"}, false, listenForProbes(t))
	change := attempt{
		method: "PATCH", target: "/rollcall/v1/service?namespace=shop&group=OPEN&service=orders",
		contentType: "application/json", body: `{"protectThreshold":0.5}`,
	}
	require.Contains(t, w.send(t, w.token, change), `"redacted":true`)
	require.NotContains(t, w.send(t, w.admin, change), `"redacted"`)
}

// requireExactWrites fails unless a user who may not read has made the writes that name their target.
func requireExactWrites(t *testing.T, statuses map[string]map[string]bool) {
	t.Helper()
	for _, e := range []string{
		"POST /nacos/v1/ns/instance", "DELETE /nacos/v1/ns/instance", "POST /nacos/v1/cs/configs", "DELETE /nacos/v1/cs/configs",
		"PATCH /rollcall/v1/instances", "DELETE /rollcall/v1/instances", "POST /rollcall/v1/instances/drain",
		"DELETE /rollcall/v1/instances/drain", "PATCH /rollcall/v1/config", "POST /rollcall/v1/configs/import",
	} {
		require.True(t, statuses[e]["200"], "%s: %v", e, statuses[e])
	}
}

// mayDiffer matches the endpoints whose responses are not compared.
func mayDiffer() *regexp.Regexp {
	return regexp.MustCompile(strings.Join([]string{
		`/rollcall/v1/(ca|proof)$`,      // keys of the node, like its address
		`/rollcall/v1/service/dismiss$`, // a write, which fails unless the service has an outage
	}, "|"))
}

// requireServed fails for an endpoint whose handler has refused all requests, because they have tested little.
func requireServed(t *testing.T, statuses map[string]map[string]bool) {
	t.Helper()
	neverServed := regexp.MustCompile(strings.Join([]string{
		`^(POST|DELETE) .*/service$|/dismiss$`,         // all services have instances
		`^PUT .*/health(/instance)?$|^P.*/checks/\w+$`, // they are ephemeral
		`/mute$`,                    // no service has a warning; see TestMute_WriterOfAService_SeesAndMutesOnlyItsProblems
		`/session/start$`,           // the nodes have no provider
		`/config/rollout$`,          // no ID can be guessed; see TestRollout_IsShownToThoseWhoReadItsConfigurations
		`/configs/undo$`,            // no ID can be guessed; package adminapi tests its permissions
		`/configs/restore$`,         // the configurations exist; see TestRestoreRemoved_OneExistsAgain_RestoresNone
		`^(POST|PUT|DELETE) .*/ai/`, // see TestPermissions_OneRuleCoversOnlyTheOwnServer
		`^GET .*/baseline$`,         // no user reads a whole namespace
		`/v3/.*/(history|beta)$|/(session|login|password)$|/\{file}$`, // the test has no such row, release, password or file
	}, "|"))
	for e, seen := range statuses {
		delete(seen, "403")
		if len(seen) > 0 && !seen["200"] && !seen["204"] && !seen["302"] && !neverServed.MatchString(e) {
			t.Errorf("%s has served no request (%v): add its parameters to plainValues or guesses", e, seen)
		}
	}
}

// revealsExistence reports whether a write names something that only one node has, and that the user may write.
func revealsExistence(user restricted, k naming.ServiceKey) bool {
	return k.Name == "extra" && slices.ContainsFunc([]string{"naming", "config"}, func(kind string) bool {
		return user.may("w", kind, k) && !user.may("r", kind, k)
	})
}

// volatile matches times, ids and the ports of nodes.
func volatile() *regexp.Regexp {
	return regexp.MustCompile(strings.Join([]string{
		`(\d{4}-\d\d-\d\d[T ])?\d\d:\d\d:\d\d[\d.]*`, `\b1\d{12}\b`, `\b\d[\dm.]*s\b`, `"tookMs":\d+`,
		`\b\d{13}_[\d.]+_\d+`, `"id":"[\da-f]+","time"`, `"next":"\d+-[\da-f]+"`, `"continue":"[^"]+"`, `\b\d{8}-\d{6}-\w{6}\b`,
		`(127\.0\.0\.1:|port:|"server_port":")\d{4,5}`, `(?m) of [\da-f-]{36} as export-\w{12}$`,
	}, "|"))
}

// startWorlds starts both worlds within one minute of the clock, so that their timelines have the same buckets.
func startWorlds(t *testing.T, user restricted, port int) (a, b *world) {
	t.Helper()
	for {
		end := time.Now().Truncate(time.Minute).Add(time.Minute)
		if a, b = startWorld(t, user, false, port), startWorld(t, user, true, port); time.Now().Before(end) {
			return a, b
		}
		require.NoError(t, errors.Join(a.Close(), b.Close()))
	}
}

// worldPair compares the responses to one user.
type worldPair struct {
	a, b                *world
	volatile, mayDiffer *regexp.Regexp
	statuses            map[string]map[string]bool // of the responses, by endpoint
	reported            map[string]bool
}

// compare reports the first difference of an endpoint.
func (p *worldPair) compare(t *testing.T, endpoint string, request any, a, b string) {
	t.Helper()
	if a == b || p.reported[endpoint] {
		return
	}
	a, b = p.volatile.ReplaceAllString(a, "_"), p.volatile.ReplaceAllString(b, "_")
	if strings.Contains(a+b, `"stop.hidden-services"`) {
		a = withoutHiddenObstacle(a)
		b = withoutHiddenObstacle(b)
	}
	if a != b && !p.mayDiffer.MatchString(endpoint) {
		p.reported[endpoint] = true
		t.Errorf("%s\n%s\n%s", request, a, b)
	}
}

// withoutHiddenObstacle removes the obstacle that names no service from the result of a drain, and the verdict.
func withoutHiddenObstacle(result string) string {
	obstacle := regexp.MustCompile(`,?\{"code":"stop.hidden-services".*?"lasting":true\}`)
	verdict := regexp.MustCompile(`"obstacles":\[\],|"(safeToStop|complete)":\w+,`)
	return verdict.ReplaceAllString(obstacle.ReplaceAllString(result, ""), "")
}

// compareEndpoints sends the writes last.
func (p *worldPair) compareEndpoints(t *testing.T, endpoints []*describedEndpoint) {
	t.Helper()
	for _, writes := range []bool{false, true} {
		for _, e := range endpoints {
			for _, a := range e.attempts {
				target := a.key
				if strings.Contains(e.path, "/ai/") {
					target.Group = layout.Servers
				}
				hidden := a.method == "GET" || !revealsExistence(p.a.user, target)
				if a.writes() == writes && hidden && (a.plain || p.worthGuessing(e)) {
					p.exchange(t, e.String(), a)
				}
			}
		}
	}
}

// worthGuessing is false if all plain requests to an endpoint of Nacos have got 403: the user lacks its permission, so no
// handler reads the parameters.
func (p *worldPair) worthGuessing(e *describedEndpoint) bool {
	seen := p.statuses[e.String()]
	return len(seen) != 1 || !seen["403"] || strings.HasPrefix(e.path, "/rollcall/") && len(p.a.user) > 0
}

func (p *worldPair) exchange(t *testing.T, endpoint string, request attempt) {
	t.Helper()
	a, b := p.a.ask(t, request), p.b.ask(t, request)
	// One node may have begun the next bucket of a timeline, or gathered its problems again. A leak would last.
	timed := strings.HasSuffix(endpoint, "/timeline") || strings.HasSuffix(endpoint, "/problems")
	for end := time.Now().Add(nodeWait); timed && !p.reported[endpoint] && time.Now().Before(end) &&
		p.volatile.ReplaceAllString(a, "_") != p.volatile.ReplaceAllString(b, "_"); {
		a, b = p.a.ask(t, request), p.b.ask(t, request)
	}
	p.compare(t, endpoint, request, a, b)
	addStatus(p.statuses, endpoint, a[:3])
	if request.writes() && (a[0] == '2' || b[0] == '2') {
		p.a.restore(t, request.key)
		p.b.restore(t, request.key)
	}
}

func addStatus(statuses map[string]map[string]bool, endpoint, status string) {
	if statuses[endpoint] == nil {
		statuses[endpoint] = make(map[string]bool)
	}
	statuses[endpoint][status] = true
}

func (p *worldPair) compareRPCs(t *testing.T, port int) {
	t.Helper()
	types := rpcTypes(t)
	require.Contains(t, types, "ServiceListRequest")
	for _, typ := range types {
		for _, k := range guessedKeys() {
			if revealsExistence(p.a.user, k) && (strings.Contains(typ, "Instance") || typ == "ConfigPublishRequest") {
				continue
			}
			for _, body := range rpcBodies(k, port) {
				p.compare(t, typ, typ+" "+body, p.a.conn.invoke(t, p.a.token, typ, body), p.b.conn.invoke(t, p.b.token, typ, body))
			}
			p.a.restore(t, k)
			p.b.restore(t, k)
		}
	}
}
