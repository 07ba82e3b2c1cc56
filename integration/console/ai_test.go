package console

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

type object = map[string]any

// releaseAI sends JSON fields to a route below /nacos/v3/admin/ai/.
func releaseAI(t *testing.T, n *integration.Node, method, path string, fields object) {
	t.Helper()
	params := integration.Params{}
	for name, value := range fields {
		encoded, err := json.Marshal(value)
		require.NoError(t, err)
		params[name] = string(encoded)
	}
	r := n.Do(t, method, "/nacos/v3/admin/ai/"+path, params)
	require.Equal(t, http.StatusOK, r.Status, r.Body)
}

// weatherServer returns the fields of a remote server whose instances register themselves.
func weatherServer(version string) object {
	return object{
		"serverSpecification": object{
			"name": "weather", "version": version, "protocol": "mcp-streamable",
			"description": "Forecasts in " + version, "remoteServerConfig": object{"exportPath": "/mcp"},
		},
		"toolSpecification": object{"tools": []object{{"name": "forecast", "description": "The weather of a city"}}},
		"endpointSpecification": object{
			"type": "REF", "data": object{"groupName": "mcp-endpoints", "serviceName": "weather::" + version},
		},
	}
}

func TestAI_UserWithOneRule_FindsTheServerAndMayDrainIt(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	register(t, n, "weather::2.0", 8080, integration.Params{"groupName": "mcp-endpoints"})
	register(t, n, "weather::2.0", 8081, integration.Params{"groupName": "mcp-endpoints"})
	b := openAs(t, n, "ROLE_ADMIN", "settings?tab=roles")
	b.click("New role")
	b.fill("Role", "forecasters")
	b.choose("Access", "Read and write")
	b.choose("Applies to", "MCP servers and agents")
	b.fill("Name", "weather")
	b.click("Create")
	b.sees("Read and write: MCP servers and agents named weather in public")
	require.Contains(t, n.RequireTool(t, "role", "list"), "public:*:ai/weather")
	require.False(t, b.offers("MCP and agents"), "the namespace has none")

	releaseAI(t, n, "POST", "mcp", weatherServer("1.0"))
	releaseAI(t, n, "PUT", "mcp", weatherServer("2.0"))
	other := object{"name": "maps", "version": "1", "protocol": "stdio"}
	releaseAI(t, n, "POST", "mcp", object{"serverSpecification": other})
	b = openAs(t, n, "forecasters", "")
	b.sees("Latest events")
	b.shoot("ai-rule-overview")
	b.click("MCP and agents")
	b.sees("Forecasts in 2.0")
	require.NotContains(t, b.text(), "maps")
	require.False(t, b.offers("Configurations"))
	b.click("weather")
	b.sees("2.0 Latest", "The weather of a city", "http://127.0.0.1:8081/mcp")
	b.check("ai-server")
	require.Contains(t, b.commands(), `"url": "http://127.0.0.1:8080/mcp"`)
	require.Zero(t, eval[int](b, `document.querySelectorAll('main a[href^="#/configuration"]').length`))

	// The page has read the endpoints, but a drain does not wait for it.
	holders := func() string {
		service := integration.Params{"group": "mcp-endpoints", "service": "weather::2.0", "address": "127.0.0.1"}
		return n.Do(t, "GET", "/rollcall/v1/holders", service).Body
	}
	require.Contains(t, holders(), `"polling":0`)
	n.Do(t, "GET", "/nacos/v3/client/ai/mcp", integration.Params{"mcpName": "weather"})
	require.Contains(t, holders(), `"polling":1`, "a client of the server")
	b.click("weather::2.0")
	b.sees("127.0.0.1:8081")
	b.until("the user may drain", func() bool { return b.offers("Drain") })
	b.shoot("ai-rule-service")
	require.NotContains(t, b.text(), "You lack the permission")

	b.visit("ai?name=weather")
	b.click("1.0")
	b.sees("Forecasts in 1.0", "No endpoint is in traffic")
}

func TestAI_TextsStayText_AndCredentialsAreHidden(t *testing.T) {
	t.Parallel()
	const (
		name   = `<img src=x onerror=alert(1)> & #?"`
		script = "javascript:alert(3)"
		text   = hostile + " **bold** [link](" + script + ") ![image](/console/icon.svg)"
	)
	n := integration.StartNode(t)
	releaseAI(t, n, "POST", "a2a", object{"agentCard": object{
		"name": name, "version": "1", "description": text, "protocolVersion": "0.3.0", "preferredTransport": hostile,
		"url": script, "iconUrl": script, "documentationUrl": script,
		"skills": []object{{"name": hostile, "description": text}},
	}})
	releaseAI(t, n, "POST", "mcp", object{
		"serverSpecification": object{
			"name": "files", "version": "1", "protocol": "stdio", "description": text + strings.Repeat("x", 1000),
			"websiteUrl": script, "icons": []object{{"src": script}},
			"localServerConfig": object{"command": script, "args": []string{hostile}, "env": object{"TEAM": "hunter2"}},
		},
		"toolSpecification": object{"tools": []object{{"name": hostile, "description": text}}},
	})
	for i := range 50 {
		spec := object{"name": fmt.Sprintf("tool-%02d", i), "version": "1.0.0", "protocol": "stdio"}
		releaseAI(t, n, "POST", "mcp", object{"serverSpecification": spec})
	}
	b := open(t, n, "ai")
	isText := func() {
		t.Helper()
		b.sees(text)
		const foreign = `main :is(img, script, iframe, strong, [onerror], a:not([href^="#/"]))`
		require.Empty(t, eval[[]string](b, "[...document.querySelectorAll(%s)].map((e) => e.outerHTML)", foreign))
	}
	isText()
	b.check("ai-list")
	b.click("Next page")
	b.sees("tool-49", "51–51 of 51")
	b.fill("Filter by name", "FILE")
	b.click("files")
	b.sees(`"TEAM": "******"`)
	isText()
	b.check("ai-stdio")
	require.NotContains(t, eval[string](b, "document.body.innerHTML"), "hunter2")
	b.click("Show credentials")
	b.sees(`"TEAM": "hunter2"`)

	b.visit("ai")
	b.click("Agents 1")
	b.sees(name)
	isText()
	b.click(name)
	b.sees("Skills", script+" From the card")
	isText()
	b.check("ai-agent")

	const cardLink = `document.querySelector('main a[href*="agent-version"]')`
	card := eval[string](b, cardLink+".textContent")
	n.RequireTool(t, "appconfig", "set", card, "--group", "agent-version", "--secret", "--keep-content")
	b.sees("A configuration of this version is secret")
	require.NotContains(t, b.text(), "bold")
	b.click("Show the content")
	b.sees(text)
	b.click(card)
	b.sees("History")
}
