package migrate_test

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/ai/layout"
)

func TestMigrate_BackToLifecycle_ComparesContents(t *testing.T) {
	t.Parallel()
	l := startLifecycle(t)
	l.copyHere(0)
	for _, c := range []catalog{l.here, l.there} {
		c.writeServer(http.MethodPut, "ai/mcp", "maps", "2.0.0", "latest=true")
		c.writeAgent(http.MethodPut, planner, "2.0.0", "setAsLatest=true")
	}
	l.migrate(0, "--to", l.url, "-n", "public")

	l.here.writeServer(http.MethodPut, "ai/mcp", "maps", "1.0.0", "latest=true")
	tools := layout.ServerPart("public", layout.ServerTools, l.here.server("maps", "").ID, "2.0.0")
	l.setConfig(tools.Name, `{"tools":[{"name":"other"}]}`, "--group", tools.Group)
	l.here.write(http.MethodPut, "ai/a2a", "agentName="+planner, `agentCard={"name":"`+planner+
		`","version":"1.0.0","protocolVersion":"0.3.0","url":"http://localhost/new","preferredTransport":"JSONRPC"}`)
	l.here.writeServer(http.MethodPost, "ai/mcp", "twice", "1.0.0")
	l.there.write(http.MethodPost, "ai/mcp", "mcpName=twice", anotherID("twice"))
	_, text := l.migrate(1, "--to", l.url, "-n", "public")
	require.Contains(t, text, `different: MCP server maps: the latest version is "1.0.0" at the source, "2.0.0"`)
	require.Contains(t, text, "different: MCP server maps 2.0.0: its content differs at the Nacos server: tools")
	require.Contains(t, text, "different: agent "+planner+" 1.0.0: its content differs")
	require.Contains(t, text, "different: MCP server twice: the Nacos server has another one with this name")
	require.NotContains(t, text, "maps 1.0.0")
}

// anotherID returns the specification of an MCP server whose ID does not follow from its name.
func anotherID(name string) string {
	return `serverSpecification={"id":"03f6b394-21bd-4178-be5d-f576e3851dbd","name":"` + name +
		`","protocol":"stdio","versionDetail":{"version":"1.0.0"}}`
}

func TestMigrate_CopyThatIsNoLongerPublished_IsADifference(t *testing.T) {
	t.Parallel()
	l := startLifecycle(t)
	l.copyHere(0)
	l.here.writeServer(http.MethodPost, "ai/mcp", "own", "1.0.0")
	l.copyHere(0)

	l.disabled.Store("maps", true)
	l.there.write(http.MethodDelete, "ai/a2a", "agentName="+planner)
	l.copyHere(1, "--dry-run")
	_, text := l.copyHere(1)
	require.Contains(t, text, "different: MCP server maps: the source no longer publishes 1.0.0")
	require.Contains(t, text, "different: agent "+planner+": the source no longer publishes 1.0.0")
	require.Contains(t, text, "different: mcp-endpoints@@maps::1.0.0 127.0.0.1:9001")
	l.follow(text)
	l.copyHere(0)
	own := map[string]int{"mcp-server-versions": 1, "mcp-server": 1, "mcp-tools": 1, "mcp-resources": 1}
	require.Equal(t, own, l.here.groups())
	l.here.server("own", "")

	l.disabled.Delete("maps")
	l.copyHere(0)
	require.Equal(t, l.there.server("maps", ""), l.here.server("maps", ""))
}

func TestMigrate_VersionThatIsNoLongerPublished_LeavesTheOthers(t *testing.T) {
	t.Parallel()
	l := startLifecycle(t)
	l.there.writeAgent(http.MethodPut, planner, "2.0.0", "setAsLatest=true")
	l.copyHere(0)
	l.there.write(http.MethodDelete, "ai/a2a", "agentName="+planner, "version=2.0.0")
	_, text := l.copyHere(1)
	l.follow(text)
	l.copyHere(0)
	require.Equal(t, "1.0.0", l.here.agent(planner, "").Version)

	l.here.writeServer(http.MethodPut, "ai/mcp", "maps", "3.0.0", "latest=true")
	l.disabled.Store("maps", true)
	_, text = l.copyHere(1)
	require.Contains(t, text, "DELETE /nacos/v3/admin/ai/mcp?mcpName=maps&namespaceId=public&version=1.0.0")
	require.NotContains(t, text, "appconfig remove")
	l.here.write(http.MethodDelete, "ai/mcp", "mcpName=maps", "version=1.0.0")
	l.copyHere(0)
	require.Equal(t, "3.0.0", l.here.server("maps", "").VersionDetail.Version)
}

func TestMigrate_RecreatedServer_IsNotToBeDeletedAtTheSource(t *testing.T) {
	t.Parallel()
	l := startLifecycle(t)
	l.copyHere(0)
	l.there.write(http.MethodDelete, "ai/mcp", "mcpName=maps")
	l.there.write(http.MethodPost, "ai/mcp", "mcpName=maps", anotherID("maps"))
	_, text := l.copyHere(1)
	require.Contains(t, text, "different: MCP server maps: it was created again at the source")
	require.NotContains(t, text, "delete it at the source")
	l.follow(text)
	l.copyHere(0)
	require.Equal(t, l.there.server("maps", ""), l.here.server("maps", ""))
}

func TestMigrate_RoleThatWouldGainServersAndAgents_IsADifference(t *testing.T) {
	t.Parallel()
	l := startLifecycle(t)
	l.from.list("/v1/auth/permissions", `{"role":"wide","resource":":*:config/*","action":"r"},
		{"role":"narrow","resource":":DEFAULT_GROUP:config/*","action":"r"},
		{"role":"all","resource":":*:*","action":"r"},{"role":"other","resource":"shop:*:config/*","action":"r"},
		{"role":"both","resource":":*:config/*","action":"r"},{"role":"both","resource":":*:ai/*","action":"r"}`)
	l.OK("role", "allow", "local", "r", "public:*:config/*")
	for _, flag := range []string{"--dry-run", "--dry-run=false", "--namespace=public"} {
		_, text := l.migrate(1, "--from", l.url, flag)
		require.Contains(t, text, "different: role wide: its rule r ")
		require.NotRegexp(t, "role (narrow|all|other|both|local)", text)
	}
}

func TestMigrate_UnreadableServerOrAgent_IsSkippedAlone(t *testing.T) {
	t.Parallel()
	l := startLifecycle(t)
	l.there.writeAgent(http.MethodPost, "odd", "1.0.0")
	l.there.writeAgent(http.MethodPost, "damaged", "1.0.0")
	l.there.writeServer(http.MethodPost, "ai/mcp", "damaged", "1.0.0")
	round := l.link()
	round()
	l.there.writeAgent(http.MethodPut, "odd", "2.0.0", "setAsLatest=true")
	l.there.writeAgent(http.MethodPut, planner, "2.0.0", "setAsLatest=true")
	l.broken.Store("odd2.0.0", http.StatusSwitchingProtocols)
	l.broken.Store("damaged", http.StatusInternalServerError)
	l.broken.Store("damaged1.0.0", http.StatusInternalServerError)

	_, text := l.copyHere(1)
	require.Equal(t, "2.0.0", l.here.agent(planner, "").Version)
	require.NotRegexp(t, "unknown|no longer|removed at the source", text)
	lines := round()
	for _, name := range []string{"agent odd", "agent damaged", "MCP server damaged"} {
		require.Contains(t, text, "different: "+name+": ")
		require.Contains(t, lines, name+": ")
	}
	require.NotContains(t, lines, "removed")
	require.Equal(t, "1.0.0", l.here.agent("odd", "").Version)
}

func TestImport_IndexThatStays_KeepsItsParts(t *testing.T) {
	t.Parallel()
	l := startLifecycle(t)
	round := l.link()
	round()
	l.here.writeServer(http.MethodPut, "ai/mcp", "maps", "3.0.0", "latest=true")
	l.here.writeAgent(http.MethodPut, planner, "3.0.0", "setAsLatest=true")
	l.disabled.Store("maps", true)
	l.there.write(http.MethodDelete, "ai/a2a", "agentName="+planner)
	round()
	lines := round()
	require.Equal(t, "tool-1.0.0", l.here.server("maps", "1.0.0").ToolSpec.Tools[0].Name)
	require.Equal(t, "1.0.0", l.here.agent(planner, "1.0.0").Version)

	l.follow(lines)
	require.Contains(t, round(), "-1.0.0-mcp-tools.json in group mcp-tools")
	require.Empty(t, l.here.config(layout.AgentCards, layout.AgentCard("public", planner, "1.0.0").Name))
}

func TestMigrate_Conflict_NamesTheServerOrAgent(t *testing.T) {
	t.Parallel()
	l := startLifecycle(t)
	l.copyHere(0)
	l.here.writeServer(http.MethodPut, "ai/mcp", "maps", "2.0.0", "latest=true")
	l.there.writeServer(http.MethodPut, "ai/mcp", "maps", "3.0.0", "latest=true")
	l.here.write(http.MethodDelete, "ai/a2a", "agentName="+planner)
	l.here.writeAgent(http.MethodPost, "twice", "1.0.0")
	l.there.writeAgent(http.MethodPost, "twice", "2.0.0")
	_, text := l.copyHere(1)
	for _, name := range []string{"MCP server maps", "agent " + planner, "agent twice"} {
		require.Contains(t, text, "different: "+name+": ")
	}
	require.NotContains(t, text, "gray release")
	l.follow(text)
	l.copyHere(0)
	require.Equal(t, l.there.server("maps", ""), l.here.server("maps", ""))
	require.Equal(t, l.there.agent(planner, ""), l.here.agent(planner, ""))
	require.Equal(t, l.there.agent("twice", ""), l.here.agent("twice", ""))
}
