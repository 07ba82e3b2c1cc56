package server

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"rollcall/internal/account"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/frontend/adminapi"
	"rollcall/server/internal/frontend/httpapi"
)

// outcome is what a write does in a namespace with approval.
type outcome int

const (
	isRefused    outcome = iota
	stopsRelease         // which undoes a change
	rollsBack            // to the version that the live one has replaced
	isEqual              // it sends the live content as SDKs do, and writes no version
	isForbidden          // it approves a proposal, as its author or without the role
	withdraws            // a proposal, which publishes nothing
	isConflict           // it restores a removed configuration that exists again
)

func (o outcome) writes() bool { return o == stopsRelease || o == rollsBack }

// guardedWrite is a request about the configuration prod/G/NAME; see [guardedNode.prepare].
type guardedWrite struct {
	// request is an endpoint with further parameters, or a gRPC request type. /v3/ stands for each prefix of v3.
	request string
	body    string // JSON; ZIP; FORM for a zip in a multipart form; or further fields of a gRPC request
	want    outcome
}

func guardedWrites() []guardedWrite {
	const clones = `[{"cfgId":ID,"dataId":"NAME.copy"}]`
	const server = `{"name":"shared%s","versionDetail":{"version":"2"},"protocol":"stdio"}`
	const card = `{"name":"shared%s","version":"2","url":"u","preferredTransport":"t","protocolVersion":"1"}`
	query := func(format, suffix string) string { return url.QueryEscape(fmt.Sprintf(format, suffix)) }
	return []guardedWrite{
		{"POST /nacos/v1/cs/configs?content=new", "", isRefused},
		{"POST /nacos/v1/cs/configs?content=new&tag=blue", "", isRefused},
		{"POST /nacos/v1/cs/configs?content=new&betaIps=127.0.0.9", "", isRefused},
		{"POST /nacos/v1/cs/configs?content=live&tag=green", "", isRefused},
		{"POST /nacos/v1/cs/configs?import=true&policy=OVERWRITE", "FORM", isRefused},
		{"POST /nacos/v1/cs/configs?clone=true", clones, isRefused},
		{"POST /nacos/v1/cs/configs?content=live", "", isEqual},
		{"POST /nacos/v1/cs/configs?content=live&type=text", "", isEqual},
		{"DELETE /nacos/v1/cs/configs", "", isRefused},
		{"DELETE /nacos/v1/cs/configs?delType=ids&ids=ID", "", isRefused},
		{"DELETE /nacos/v1/cs/configs?tag=blue", "", stopsRelease},
		{"DELETE /nacos/v1/cs/configs?beta=true", "", stopsRelease},

		{"POST /nacos/v2/cs/config?content=new", "", isRefused},
		{"POST /nacos/v2/cs/config?content=live", "", isEqual},
		{"DELETE /nacos/v2/cs/config", "", isRefused},
		{"DELETE /nacos/v2/cs/config?tag=blue", "", stopsRelease},

		{"POST /v3/config?content=new", "", isRefused},
		{"POST /v3/config?content=live", "", isEqual},
		{"DELETE /v3/config", "", isRefused},
		{"DELETE /v3/config/beta", "", stopsRelease},
		{"POST /v3/config/gray?content=new&grayName=east&grayRuleExp=zone=east&grayVersion=1.0.0", "", isRefused},
		{"DELETE /v3/config/gray?grayName=tag_blue", "", stopsRelease},
		{"DELETE /v3/config/batch?ids=ID", "", isRefused},
		{"DELETE /v3/config/batchDelete?ids=ID", "", isRefused},
		{"PUT /v3/config/metadata?desc=new", "", isRefused},
		{"POST /v3/config/import?policy=OVERWRITE", "FORM", isRefused},
		{"POST /v3/config/clone?targetNamespaceId=prod", clones, isRefused},

		{"POST /v3/mcp?serverSpecification=" + query(server, "-new"), "", isRefused},
		{"PUT /v3/mcp?serverSpecification=" + query(server, ""), "", isRefused},
		{"DELETE /v3/mcp?mcpName=shared", "", isRefused},
		{"POST /v3/a2a?agentCard=" + query(card, "-new"), "", isRefused},
		{"PUT /v3/a2a?agentCard=" + query(card, ""), "", isRefused},
		{"DELETE /v3/a2a?agentName=shared", "", isRefused},
		{wire.TypeServerRelease, `"namespaceId":"prod","serverSpecification":` + fmt.Sprintf(server, ""), isRefused},
		{wire.TypeCardRelease, `"namespaceId":"prod","agentCard":` + fmt.Sprintf(card, ""), isRefused},

		{"PATCH /rollcall/v1/config", `{"content":"new"}`, isRefused},
		{"PATCH /rollcall/v1/config", `{"content":"new","force":true}`, isRefused},
		{"PATCH /rollcall/v1/config", `{"description":"new"}`, isRefused},
		{"DELETE /rollcall/v1/config", "", isRefused},
		{"POST /rollcall/v1/config/restore", `{"position":2}`, isRefused},
		{"POST /rollcall/v1/config/restore", `{"position":1}`, rollsBack},
		{"PUT /rollcall/v1/config/release", `{"content":"new","rule":{"tag":"blue"},"discard":4}`, isRefused},
		{"POST /rollcall/v1/config/release/promote?release=tag_blue", "", isRefused},
		{"DELETE /rollcall/v1/config/release?release=tag_blue", "", stopsRelease},
		{"POST /rollcall/v1/configs/import?policy=overwrite", "ZIP", isRefused},
		{"POST /rollcall/v1/configs/clone?configs=G/NAME&to=prod&as=G/NAME.copy", "", isRefused},
		{"DELETE /rollcall/v1/configs?configs=G/NAME", "", isRefused},
		{
			"POST /rollcall/v1/configs/restore",
			`{"items":[{"namespace":"prod","group":"G","dataId":"NAME","number":1}]}`, isConflict,
		},
		{"POST /rollcall/v1/configs/undo?batch=BATCH", "", isRefused}, // it would remove a configuration
		{"DELETE /rollcall/v1/appconfig", "", isRefused},
		{"POST /rollcall/v1/appconfig/restore?version=2", "", isRefused},
		{"POST /rollcall/v1/appconfig/restore?version=1", "", rollsBack},
		{"POST /rollcall/v1/proposal/approve?id=PROPOSAL", "{}", isForbidden},
		{"POST /rollcall/v1/proposal/reject?id=PROPOSAL", "{}", withdraws},

		{wire.TypeConfigPublish, `"content":"new"`, isRefused},
		{wire.TypeConfigPublish, `"content":"new","additionMap":{"tag":"blue"}`, isRefused},
		{wire.TypeConfigPublish, `"content":"live"`, isEqual},
		{wire.TypeConfigPublish, `"content":"live","additionMap":{"type":"text","encryptedDataKey":""}`, isEqual},
		{wire.TypeConfigRemove, `"tag":""`, isRefused},
		{wire.TypeConfigRemove, `"tag":"blue"`, stopsRelease},
	}
}

// routedWrites returns the cases of each route that has the permission to write configurations. It fails for a
// route without a case, and for a case without a route. Package grpcapi checks the list of its request types.
func routedWrites(t *testing.T) (all []guardedWrite) {
	t.Helper()
	v3 := regexp.MustCompile(`(/nacos)?/v3/\w+/(cs|ai)/`)
	cases := guardedWrites()
	used := map[string]bool{}
	for _, r := range slices.Concat(new(httpapi.Server).FrontEnd().Routes, adminapi.New(nil).Routes) {
		if r.Permission != access.WriteConfig {
			continue
		}
		endpoint := r.Method + " " + r.Path
		name := v3.ReplaceAllString(endpoint, "/v3/")
		for _, c := range cases {
			if before, query, _ := strings.Cut(c.request, "?"); before == name {
				all, used[name] = append(all, guardedWrite{endpoint + "?" + query, c.body, c.want}), true
			}
		}
		require.True(t, used[name], "%s can write a configuration: add a case to guardedWrites", endpoint)
	}
	for _, c := range cases {
		name, _, _ := strings.Cut(c.request, "?")
		if strings.Contains(name, "/") {
			require.True(t, used[name], "%s is no route that writes configurations", name)
		} else {
			all = append(all, c)
		}
	}
	return all
}

// guardedNode has the namespace prod, whose changes need approval.
type guardedNode struct {
	*world
	batch    string // has created a configuration
	proposal string // is open, and of the user with the role
}

// prepare stores a configuration with the versions first, second and live, with attributes and two gray releases.
func (g *guardedNode) prepare(t *testing.T, k naming.ServiceKey) {
	t.Helper()
	set := func(content string, rule appconfig.Rule) {
		c := appconfig.Config{Content: content, Type: "properties", Description: "described", Tags: "tagged"}
		_, err := g.configs.Set(t.Context(), k, c, appconfig.Write{Rule: rule})
		require.NoError(t, err)
	}
	for _, content := range []string{"first", "second", "live"} {
		set(content, appconfig.Rule{})
	}
	set("tagged", appconfig.Rule{Tag: "blue"})
	set("beta", appconfig.Rule{Addresses: "127.0.0.8"})
}

// try returns the response to a case, which begins with its status.
func (g *guardedNode) try(t *testing.T, token string, c guardedWrite, k naming.ServiceKey) string {
	t.Helper()
	fill := strings.NewReplacer("NAME", k.Name, "ID", fmt.Sprint(appconfig.ID(k)), "BATCH", g.batch, "PROPOSAL", g.proposal).Replace
	method, target, overHTTP := strings.Cut(fill(c.request), " ")
	if !overHTTP {
		body := fmt.Sprintf(`{"tenant":"prod","group":"G","dataId":%q,%s}`, k.Name, c.body)
		_, text, _ := strings.Cut(g.conn.invoke(t, token, c.request, body), " ")
		var codes struct{ ResultCode, ErrorCode int }
		require.NoError(t, json.Unmarshal([]byte(text), &codes))
		return fmt.Sprint(cmp.Or(codes.ErrorCode, codes.ResultCode), " ", text)
	}
	names := "&namespace=prod&group=G&dataId=" + k.Name
	switch {
	case strings.Contains(target, "/undo"), strings.Contains(target, "/configs/restore"),
		strings.Contains(target, "/proposal/"):
		names = ""
	case strings.Contains(target, "/rollcall/v1/configs"), strings.Contains(target, "/namespaces"):
		names = "&namespace=prod"
	case strings.Contains(target, "/appconfig"):
		names = "&namespaceId=prod&group=G&dataId=" + k.Name
	case strings.Contains(target, "/cs/"), strings.Contains(target, "/ai/"):
		names += "&tenant=prod&namespaceId=prod&groupName=G"
	}
	a := attempt{method: method, target: target + names, body: fill(c.body)}
	switch c.body {
	case "":
	case "ZIP":
		a.contentType, a.body = "application/zip", zipWith(t, k, "new")
	case "FORM":
		a.contentType, a.body = formWithZip(t, k, "new")
	default:
		a.contentType = "application/json"
	}
	return g.send(t, token, a)
}

func formWithZip(t *testing.T, k naming.ServiceKey, content string) (contentType, body string) {
	t.Helper()
	const header = "--part\r\nContent-Disposition: form-data; name=\"file\"; filename=\"a.zip\"\r\n\r\n"
	return "multipart/form-data; boundary=part", header + zipWith(t, k, content) + "\r\n--part--\r\n"
}

func (g *guardedNode) importFile(t *testing.T, name, query string) (result api.Imported) {
	t.Helper()
	got := g.try(t, g.token, guardedWrite{request: "POST /rollcall/v1/configs/import?" + query, body: "ZIP"}, keyOf("prod/G/"+name))
	require.Regexp(t, "^200 ", got)
	require.NoError(t, json.Unmarshal([]byte(strings.TrimPrefix(got, "200 ")), &result))
	return result
}

// state returns the configurations of the namespace, the history of one of them, and the number of proposals.
func (g *guardedNode) state(t *testing.T, k naming.ServiceKey) (state []string) {
	t.Helper()
	for _, target := range []string{"configs?size=500", "config/history?group=G&dataId=" + k.Name, "proposals?"} {
		got := g.send(t, g.admin, attempt{method: http.MethodGet, target: "/rollcall/v1/" + target + "&namespace=prod"})
		require.Regexp(t, "^200 ", got)
		state = append(state, got)
	}
	state[2] = regexp.MustCompile(`"total":\d+`).FindString(state[2])
	return state
}

// startGuardedNode returns a configuration for each case. Those that write nothing share one.
func startGuardedNode(t *testing.T, auth string, cases []guardedWrite) (g *guardedNode, keys []naming.ServiceKey) {
	t.Helper()
	cfg := nodeConfig(t)
	cfg.Auth = auth
	client := &http.Client{Transport: new(http.Transport), Timeout: nodeWait}
	g = &guardedNode{world: &world{Node: runNode(t, cfg), client: client}}
	t.Cleanup(g.client.CloseIdleConnections)
	require.NoError(t, g.guard.AddRule(t.Context(), g.router.Direct(), "ops", "prod:*:*", "rw"))
	g.token, g.admin = g.addUser(t, "me", "ops"), g.addUser(t, "root", account.RoleAdmin)
	require.NoError(t, g.registry.CreateNamespace(t.Context(), g.router.Direct(), naming.Namespace{
		ID: "prod", Name: "prod",
	}))
	shared := keyOf("prod/G/shared")
	g.prepare(t, shared)
	for n, c := range cases {
		k := shared
		if c.want.writes() {
			k.Name = fmt.Sprint("case-", n)
			g.prepare(t, k)
		}
		keys = append(keys, k)
	}
	for _, c := range guardedWrites() { // the server and the agent that other cases change
		if target, ok := strings.CutPrefix(c.request, "PUT /v3/"); ok && strings.Contains(target, "shared") {
			first := strings.Replace(target, url.QueryEscape(`"2"`), url.QueryEscape(`"1"`), 1)
			require.Regexp(t, "^200 ", g.try(t, g.token, guardedWrite{request: "POST /nacos/v3/admin/ai/" + first}, shared))
		}
	}
	g.batch = g.importFile(t, "imported", "").Batch
	on := guardedWrite{request: "PATCH /rollcall/v1/namespaces?", body: `{"approvers":"ops"}`}
	require.Regexp(t, "^200 ", g.try(t, g.admin, on, shared))
	g.proposal = g.importFile(t, "proposed", "propose=true&note=test").Proposal
	g.conn = connectRawCaller(t, g.Node)
	go acknowledgePushes(g.conn)
	return g, keys
}

func TestApproval_EveryWriteOfAConfiguration_IsRefusedOrExempt(t *testing.T) {
	t.Parallel()
	cases := routedWrites(t)
	for _, auth := range []string{authEnforce, "observe"} {
		t.Run(auth, func(t *testing.T) {
			t.Parallel()
			g, keys := startGuardedNode(t, auth, cases)
			callers := map[string]string{"approver": g.token, "administrator": g.admin}
			if auth != authEnforce {
				callers["stranger"] = ""
			}
			for n, c := range cases {
				t.Run(c.request, func(t *testing.T) {
					if c.want.writes() {
						g.requireUndoes(t, c, keys[n])
					} else {
						g.requireNoChange(t, c, keys[n], callers)
					}
				})
			}
		})
	}
}

// requireNoChange sends a case with the token of each caller.
func (g *guardedNode) requireNoChange(t *testing.T, c guardedWrite, k naming.ServiceKey, callers map[string]string) {
	t.Helper()
	before := g.state(t, k)
	for caller, token := range callers {
		want := map[outcome]string{
			isRefused: `^400 .*approval.*[Pp]ropose`, isEqual: "^200 ", isForbidden: "^403 ", withdraws: "^200 ",
			isConflict: "^409 ",
		}[c.want]
		if token == "" && strings.Contains(c.request, "/proposal/") {
			want = "^40[13] "
		}
		reported := g.unapproved()
		require.Regexp(t, want, g.try(t, token, c, k), "%s sends %s", caller, c.body)
		if c.want == isRefused && !strings.Contains(c.request, "/rollcall/") {
			require.Equal(t, reported+1, g.unapproved(), "an SDK does not show the refusal, so the report must")
		}
	}
	require.Equal(t, before, g.state(t, k))
}

// unapproved returns the number of writes in the report of refused callers that lacked approval.
func (g *guardedNode) unapproved() (count int) {
	for _, r := range g.guard.Report() {
		ofCase := strings.Contains(r.Service, "shared") || strings.Contains(r.Service, "mcp-")
		if r.Reason == "approval required" && ofCase {
			count += r.Count
		}
	}
	return count
}

func TestRelease_AShare_ReplacesNoContentOfAnotherAuthorUnlessConfirmed(t *testing.T) {
	t.Parallel()
	g, _ := startGuardedNode(t, authEnforce, nil)
	anna, ben := g.admin, g.addUser(t, "ben", account.RoleAdmin)
	addresses := "127.0.1.100"
	for n, step := range []struct{ token, fields, want string }{
		{anna, `"content":"a","extends":0`, "^200 "},
		{anna, `"content":"b","extends":1`, "^200 "},
		{ben, `"content":"b","extends":2`, "^200 "},
		{ben, `"content":"c","extends":3`, "^409 .*by root.*--discard 2"},
		{anna, `"content":"c","extends":1`, "^409 "},
		{ben, `"content":"c","extends":3,"ifNumber":3`, "^409 .*--discard 2"},
		{ben, `"content":"c","extends":3,"discard":2`, "^200 "},
	} {
		addresses += fmt.Sprint(",127.0.1.", n)
		require.Regexp(t, step.want, g.send(t, step.token, attempt{
			method: http.MethodPut, target: "/rollcall/v1/config/release?dataId=a", contentType: "application/json",
			body: fmt.Sprintf(`{"rule":{"addresses":%q},%s}`, addresses, step.fields),
		}), step.fields)
	}
}

// requireUndoes requires that a case writes one version, which publishes no new content.
func (g *guardedNode) requireUndoes(t *testing.T, c guardedWrite, k naming.ServiceKey) {
	t.Helper()
	require.Regexp(t, "^200 ", g.try(t, g.token, c, k))
	v, err := g.configs.Version(t.Context(), k, 6)
	require.NoError(t, err)
	require.NotNil(t, v)
	want := map[outcome]string{stopsRelease: "stopped ", rollsBack: "restored second"}[c.want]
	require.Equal(t, want, string(v.Action)+" "+v.Content)
}
