package server

import (
	"encoding/json"
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/ai/layout"
	"rollcall/internal/config/attribute"
	"rollcall/naming"
)

const mcpPath = "/nacos/v3/admin/ai/mcp"

// mcpNode calls the AI registry without credentials.
type mcpNode struct {
	*guardedNode
	t *testing.T
}

func startMCPNode(t *testing.T) mcpNode {
	t.Helper()
	g, _ := startGuardedNode(t, "observe", nil)
	return mcpNode{g, t}
}

// call returns the status and the body. The parameters are names and values in turn.
func (n mcpNode) call(method, path string, params ...string) string {
	n.t.Helper()
	query := url.Values{}
	for k := 0; k < len(params); k += 2 {
		query.Set(params[k], params[k+1])
	}
	return n.send(n.t, "", attempt{method: method, target: path + "?" + query.Encode()})
}

// write sends a version of the server weather, with more members of its description.
func (n mcpNode) write(method, version, members string, params ...string) string {
	n.t.Helper()
	description := fmt.Sprintf(`{"name":"weather","versionDetail":{"version":%q},%s}`, version, members)
	return n.call(method, mcpPath, append(params, "serverSpecification", description)...)
}

const (
	localServer  = `"protocol":"stdio"`
	remoteServer = `"protocol":"mcp-sse"`
)

func fixedAddress(port int, more ...string) []string {
	endpoint := fmt.Sprintf(`{"type":"DIRECT","data":{"address":"127.0.0.1","port":"%d"}}`, port)
	return append(more, "endpointSpecification", endpoint)
}

func inService(name string) []string {
	return []string{"endpointSpecification", `{"type":"REF","data":{"groupName":"G","serviceName":"` + name + `"}}`}
}

type latestServer struct {
	ID, Version      string
	BackendEndpoints []struct{ Port int }
}

func (n mcpNode) latest(params ...string) latestServer {
	n.t.Helper()
	body, ok := strings.CutPrefix(n.call("GET", mcpPath, append(params, "mcpName", "weather")...), "200 ")
	require.True(n.t, ok, body)
	var answer struct{ Data latestServer }
	require.NoError(n.t, json.Unmarshal([]byte(body), &answer))
	return answer.Data
}

func TestAI_ObservedCallerListsWhatItHasReleased(t *testing.T) {
	t.Parallel()
	n := startMCPNode(t)
	require.Regexp(t, "^200 ", n.write("POST", "1", localServer))
	require.Contains(t, n.call("GET", mcpPath+"/list"), `"name":"weather"`)
}

func TestAI_EmptyVersionRemovesNothing(t *testing.T) {
	t.Parallel()
	n := startMCPNode(t)
	require.Regexp(t, "^200 ", n.write("POST", "1", localServer))
	require.Regexp(t, "^400 .*version", n.call("DELETE", mcpPath, "mcpName", "weather", "version", ""))
	require.Regexp(t, "^400 .*version", n.call("DELETE", "/nacos/v3/admin/ai/a2a", "agentName", "a", "version", " "))
	require.Equal(t, "1", n.latest().Version)
}

func TestAI_OnlyAcceptedWritesPutTheirAddressInTraffic(t *testing.T) {
	t.Parallel()
	n := startMCPNode(t)
	version := "1"
	atOnce := func(method string, firstPort int, params ...string) (accepted []int) {
		var wg sync.WaitGroup
		var answers [3]string
		for k := range answers {
			wg.Go(func() { answers[k] = n.write(method, version, remoteServer, fixedAddress(firstPort+k, params...)...) })
		}
		wg.Wait()
		for k, answer := range answers {
			require.Regexp(t, "^(200|409) ", answer)
			if strings.HasPrefix(answer, "200") {
				accepted = append(accepted, firstPort+k)
			}
		}
		endpoints := n.latest().BackendEndpoints
		require.NotEmpty(t, endpoints)
		for _, e := range endpoints {
			require.Contains(t, accepted, e.Port)
		}
		return accepted
	}
	require.Len(t, atOnce("POST", 10), 1)
	for round := range 3 {
		require.Len(t, atOnce("PUT", 20+10*round, "overrideExisting", "true"), 3)
	}
	for round := range 5 {
		version = fmt.Sprint(2 + round)
		require.Len(t, atOnce("PUT", 100+10*round, "overrideExisting", "true"), 3)
		require.Equal(t, version, n.latest().Version)
	}
}

func TestAI_LatestVersionKeepsAnEndpoint(t *testing.T) {
	t.Parallel()
	n := startMCPNode(t)
	register := func(service string) {
		params := []string{"groupName", "G", "serviceName", service, "ip", "127.0.0.1", "port", "1"}
		require.Regexp(t, "^200 ", n.call("POST", "/nacos/v1/ns/instance", params...))
	}
	register("one")
	require.Regexp(t, "^200 ", n.write("POST", "1", remoteServer, inService("one")...))
	require.Regexp(t, "^200 ", n.write("PUT", "2", remoteServer, append(inService("two"), "latest", "false")...))
	require.Regexp(t, "^200 ", n.write("PUT", "3", remoteServer, append(inService("three"), "latest", "false")...))
	require.Regexp(t, "^409 .*no endpoint in traffic", n.write("PUT", "2", remoteServer, inService("two")...))
	require.Equal(t, "1", n.latest().Version)

	register("two")
	require.Regexp(t, "^200 ", n.write("PUT", "2", remoteServer, inService("two")...))
	require.Equal(t, "2", n.latest().Version)
	require.Regexp(t, "^200 ", n.call("DELETE", mcpPath, "mcpName", "weather", "version", "2"))
	require.Equal(t, "1", n.latest().Version)
}

func TestAI_CredentialsStayInTheDescription(t *testing.T) {
	t.Parallel()
	n := startMCPNode(t)
	const members = remoteServer + `,"localServerConfig":{"env":{"A":"kettle"}},
		"repository":{"url":"https://me:teapot@localhost"},
		"packages":[{"environmentVariables":[{"name":"B","value":"kettle"},{"value":"hunter2","isSecret":true}]}],
		"remoteServerConfig":{"frontEndpointConfigList":[{"endpointType":"DIRECT","endpointData":"127.0.0.1:1",
		"headers":[{"name":"C","value":"kettle"},{"default":"hunter2","isSecret":true}]}]}`
	require.Regexp(t, "^200 ", n.write("POST", "1", members, inService("one")...))
	id := n.latest().ID
	read := func(k naming.ServiceKey) string {
		return n.call("GET", "/nacos/v3/admin/cs/config", "groupName", k.Group, "dataId", k.Name)
	}
	index := read(layout.ServerIndex("public", id))
	require.Contains(t, index, "weather")
	require.NotRegexp(t, "kettle|hunter2|teapot", index)
	require.Equal(t, 3, strings.Count(n.call("GET", mcpPath+"/list"), "kettle"))
	forEditors := n.call("GET", "/v0.1/servers")
	require.Equal(t, 2, strings.Count(forEditors, "kettle"))
	require.NotContains(t, forEditors, "hunter2")

	first := layout.ServerPart("public", layout.Servers, id, "1")
	configs := func(method string, more ...string) string {
		return n.call(method, "/nacos/v1/cs/configs", append(more, "group", first.Group, "dataId", first.Name)...)
	}
	content := strings.TrimPrefix(configs("GET"), "200 ")
	require.Regexp(t, "^200 ", configs("POST", "content", content, "config_tags", attribute.SecretTag))
	require.Regexp(t, "^200 ", n.write("PUT", "2", members, inService("one")...))
	for _, path := range []string{mcpPath + "/list", "/v0.1/servers", "/v0.1/servers/weather/versions"} {
		answer := n.call("GET", path)
		require.Contains(t, answer, "weather")
		require.NotRegexp(t, "kettle|hunter2", answer, path)
	}
}

func TestAI_EditorGetsNoServerOfAGuessedNamespace_AndNoDisabledOne(t *testing.T) {
	t.Parallel()
	n := startMCPNode(t)
	require.Regexp(t, "^200 ", n.write("POST", "1", localServer, "namespaceId", "dev"))
	require.Regexp(t, "^200 ", n.write("POST", "1", localServer))
	require.Regexp(t, `weather \(dev\).*weather \(public\)`, n.call("GET", "/v0.1/servers"))
	require.Regexp(t, "^409 .*dev and public", n.call("GET", "/v0.1/servers/weather/versions/latest"))
	require.Regexp(t, "^200 ", n.call("GET", "/v0.1/servers/weather/versions/latest", "namespaceId", "dev"))

	require.Regexp(t, "^200 ", n.write("PUT", "1", localServer+`,"enabled":false`, "namespaceId", "dev"))
	require.NotContains(t, n.call("GET", "/v0.1/servers", "namespaceId", "dev"), "weather")
	require.Regexp(t, "^404 ", n.call("GET", "/v0.1/servers/weather/versions/latest", "namespaceId", "dev"))
}

func TestAI_NewAddressNeedsApproval(t *testing.T) {
	t.Parallel()
	n := startMCPNode(t)
	require.Regexp(t, "^200 ", n.write("POST", "1", remoteServer, fixedAddress(1, "namespaceId", "shop")...))
	on := attempt{
		method: "PATCH", target: "/rollcall/v1/namespaces?namespace=shop",
		contentType: "application/json", body: `{"approvers":"ops"}`,
	}
	require.Regexp(t, "^200 ", n.send(t, n.admin, on))
	answer := n.write("PUT", "1", remoteServer, fixedAddress(2, "namespaceId", "shop", "overrideExisting", "true")...)
	require.Regexp(t, "^400 .*need approval.*--approval-except", answer)
	require.Equal(t, []struct{ Port int }{{1}}, n.latest("namespaceId", "shop").BackendEndpoints)
}

func TestAI_NobodyTakesTheNameOfAnother(t *testing.T) {
	t.Parallel()
	n := startMCPNode(t)
	require.Regexp(t, "^200 ", n.write("POST", "1", localServer))
	id := n.latest().ID
	require.Regexp(t, "^200 ", n.call("DELETE", mcpPath, "mcpName", "weather"))
	other := fmt.Sprintf(`{"name":"other","id":%q,"version":"1",%s}`, id, localServer)
	require.Regexp(t, "^200 ", n.call("POST", mcpPath, "serverSpecification", other))
	require.Regexp(t, "^200 ", n.write("POST", "1", localServer))
	require.NotEqual(t, id, n.latest().ID)

	for _, name := range []string{"own::x", "own:"} { // the rule ai/own would cover their services
		card := fmt.Sprintf(`{"name":%q,"version":"1","url":"u","preferredTransport":"t","protocolVersion":"1"}`, name)
		require.Regexp(t, "^400 .*must not contain ::", n.call("POST", "/nacos/v3/admin/ai/a2a", "agentCard", card))
	}
}

func TestAI_ToolsThatAnSDKCannotReadAreRefused(t *testing.T) {
	t.Parallel()
	n := startMCPNode(t)
	for tool, field := range map[string]string{
		`{"name":"a","inputSchema":"x"}`: "tools[0].inputSchema", `{"name":" "}`: "tools[0].name", `"x"`: "tools has",
	} {
		answer := n.write("POST", "1", localServer, "toolSpecification", `{"tools":[`+tool+`]}`)
		require.Regexp(t, "^400 .*"+regexp.QuoteMeta(field), answer)
	}
}
