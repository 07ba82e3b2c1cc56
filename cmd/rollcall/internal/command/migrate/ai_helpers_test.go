package migrate_test

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/admin"
	"rollcall/naming"
)

// catalog calls the AI registry of Nacos or Rollcall in one namespace.
type catalog struct {
	t         *testing.T
	client    *admin.Client
	namespace string
}

func openCatalog(t *testing.T, address, namespace string) catalog {
	t.Helper()
	client, err := admin.New(address, "", "test")
	require.NoError(t, err)
	return catalog{t, client, namespace}
}

// call sends a request to the admin API. Each parameter is NAME=VALUE.
func (c catalog) call(method, path string, into any, parameters ...string) error {
	form := url.Values{"namespaceId": {c.namespace}}
	for _, p := range parameters {
		name, value, _ := strings.Cut(p, "=")
		form.Set(name, value)
	}
	return c.client.CallNacos(c.t.Context(), method, "/v3/admin/"+path, form, into)
}

func (c catalog) write(method, path string, parameters ...string) {
	c.t.Helper()
	require.NoError(c.t, c.call(method, path, nil, parameters...))
}

// writeServer writes a version of an MCP server with a tool, a resource and a fixed address.
func (c catalog) writeServer(method, path, name, version string, parameters ...string) {
	c.t.Helper()
	const specification = `{"name":%q,"protocol":"mcp-sse","description":"d","versionDetail":{"version":%q},` +
		`"remoteServerConfig":{"exportPath":"/sse"}}`
	c.write(method, path, append(parameters, "mcpName="+name, "version="+version,
		"serverSpecification="+fmt.Sprintf(specification, name, version),
		`toolSpecification={"tools":[{"name":"tool-`+version+`","inputSchema":{"type":"object"}}]}`,
		`resourceSpecification={"resources":[{"uri":"file:///a","name":"a"}]}`,
		`endpointSpecification={"type":"DIRECT","data":{"address":"127.0.0.1","port":"900`+version[:1]+`"}}`)...)
}

func (c catalog) writeAgent(method, name, version string, parameters ...string) {
	c.t.Helper()
	const card = `{"name":%q,"version":%q,"description":"d","protocolVersion":"0.3.0","url":"http://localhost/%[2]s",` +
		`"preferredTransport":"JSONRPC","capabilities":{},"skills":[]}`
	c.write(method, "ai/a2a", append(parameters, "agentName="+name, "registrationType=SERVICE",
		"agentCard="+fmt.Sprintf(card, name, version))...)
}

// servedServer has what clients use of an MCP server.
type servedServer struct {
	ID               string
	VersionDetail    struct{ Version string }
	ToolSpec         struct{ Tools []struct{ Name string } }
	ResourceSpec     struct{ Resources []struct{ URI string } }
	BackendEndpoints []struct {
		Address, Path string
		Port          int
	}
}

// server returns a version of an MCP server; the latest one if the version is empty.
func (c catalog) server(name, version string) servedServer {
	c.t.Helper()
	var answer struct{ Data servedServer }
	require.NoError(c.t, c.call(http.MethodGet, "ai/mcp", &answer, "mcpName="+name, "version="+version))
	return answer.Data
}

// servedAgent has what clients use of an agent.
type servedAgent struct {
	Name, Version, URL, RegistrationType string
	LatestVersion                        bool
}

// agent returns a version of an agent; the latest one if the version is empty.
func (c catalog) agent(name, version string) servedAgent {
	c.t.Helper()
	var answer struct{ Data servedAgent }
	require.NoError(c.t, c.call(http.MethodGet, "ai/a2a", &answer, "agentName="+name, "version="+version))
	return answer.Data
}

// groups counts the configurations of each group.
func (c catalog) groups() map[string]int {
	c.t.Helper()
	listed, err := c.client.NacosReader(c.namespace).List(c.t.Context())
	require.NoError(c.t, err)
	counts := make(map[string]int)
	for k := range listed {
		counts[k.Group]++
	}
	return counts
}

func (c catalog) config(group, name string) string {
	content, _ := c.client.Config(c.t.Context(), naming.ServiceKey{Namespace: c.namespace, Group: group, Name: name})
	return content
}
