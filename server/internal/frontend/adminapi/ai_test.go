package adminapi

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/ai/layout"
	"rollcall/internal/endpoint"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/ai"
)

// catalog is a node whose administrator releases servers and agents in the default namespace.
type catalog struct {
	*node
	t     *testing.T
	admin http.Header
}

// releaseBody has the JSON texts of a server or of an agent.
type releaseBody struct {
	Server string `json:"server,omitempty"`
	Tools  string `json:"tools,omitempty"`
	Card   string `json:"card,omitempty"`
}

func startCatalog(t *testing.T) catalog {
	t.Helper()
	object := func(text string) ai.Object {
		o, _ := ai.ParseObject("", []byte(text)) // the release refuses nil
		return o
	}
	release := func(q *request, _ none, b releaseBody) (_ none, err error) {
		if b.Card != "" {
			w := ai.AgentWrite{Namespace: "public", Card: object(b.Card), Source: ai.FromService}
			return none{}, q.Backend.AI.WriteAgent(q.Context(), q.aiCaller(), w)
		}
		w := ai.ServerWrite{Description: object(b.Server), Tools: object(b.Tools)}
		w.Ref.Namespace = "public"
		_, err = q.Backend.AI.WriteServer(q.Context(), q.aiCaller(), w)
		return none{}, err
	}
	e := endpoint.Endpoint[none, releaseBody, none]{Method: "POST", Path: "test/release"}
	n := guarded(t, call(e, access.WriteConfig, "", release))
	return catalog{n, t, n.login(t, "admin")}
}

func (c catalog) release(b releaseBody) {
	c.t.Helper()
	body, err := json.Marshal(b)
	require.NoError(c.t, err)
	r := c.send(c.t, "POST "+prefix+"test/release", c.admin, "application/json", string(body))
	require.Equal(c.t, http.StatusNoContent, r.status, r.body)
}

// server releases a version with some more members.
func (c catalog) server(name, version, members string) {
	c.t.Helper()
	c.release(releaseBody{Server: fmt.Sprintf(`{"name":%q,"versionDetail":{"version":%q},%s}`, name, version, members)})
}

func (c catalog) instance(svc naming.ServiceKey, ip string, enabled bool) {
	c.t.Helper()
	i := naming.NewRegistration(ip, 8000)
	i.Enabled = enabled
	require.NoError(c.t, c.backend.Registry.RegisterAddress(c.t.Context(), svc, &i))
}

// userWith returns the login of a new user who may read a resource.
func (c catalog) userWith(name, resource string) http.Header {
	c.t.Helper()
	require.NoError(c.t, c.backend.Accounts.AddRule(c.t.Context(), c.backend.Router.Direct(), name, resource, "r"))
	require.NoError(c.t, c.backend.Accounts.AddUser(c.t.Context(), name, "", name))
	return c.login(c.t, name)
}

func (c catalog) get[T any](user http.Header, target string) (out T) {
	c.t.Helper()
	r := c.do(c.t, "GET "+prefix+target, user, nil)
	require.Equal(c.t, http.StatusOK, r.status, r.body)
	require.NoError(c.t, json.Unmarshal([]byte(r.body), &out))
	return out
}

const streamable = `"protocol":"mcp-streamable","description":"Forecasts","remoteServerConfig":{"exportPath":"/mcp"}`

func TestAI_List_IsSearchedAndPaged(t *testing.T) {
	t.Parallel()
	c := startCatalog(t)
	for _, name := range []string{"weather", "maps", "Weather-eu"} {
		c.server(name, "1", streamable)
	}
	c.server("maps", "2", streamable)

	first := c.get[api.List[api.AIEntry]](c.admin, "ai/servers?size=2")
	require.Equal(t, 3, first.Total)
	require.Equal(t, []api.AIEntry{
		{Name: "Weather-eu", Latest: "1", Versions: 1, Protocol: "mcp-streamable", Description: "Forecasts"},
		{Name: "maps", Latest: "1", Versions: 2, Protocol: "mcp-streamable", Description: "Forecasts"},
	}, first.Items)
	second := c.get[api.List[api.AIEntry]](c.admin, "ai/servers?size=2&after="+first.Next)
	require.Len(t, second.Items, 1)
	require.Equal(t, "weather", second.Items[0].Name)
	require.Empty(t, second.Next)
	require.Equal(t, 2, c.get[api.List[api.AIEntry]](c.admin, "ai/servers?q=EATH").Total)
	require.Empty(t, c.get[api.List[api.AIEntry]](c.admin, "ai/agents").Items)

	c.do(t, "GET "+prefix+"ai/servers?namespace=*", c.admin, nil).requireError(t, 400, api.CodeInvalid, "namespace")
	c.do(t, "GET "+prefix+"ai/server?name=a+b", c.admin, nil).requireError(t, 400, api.CodeInvalid, `"a b"`)
	c.do(t, "GET "+prefix+"ai/agent?name=maps", c.admin, nil).requireError(t, 404, api.CodeNotFound, "not found")
	c.do(t, "GET "+prefix+"ai/server?name=maps&version=3", c.admin, nil).requireError(t, 404, api.CodeNotFound, `"3"`)
}

func TestAI_Server_HasItsVersionsToolsAndEndpointsInTraffic(t *testing.T) {
	t.Parallel()
	c := startCatalog(t)
	c.release(releaseBody{
		Server: `{"name":"weather","versionDetail":{"version":"1"},` + streamable + `}`,
		Tools:  `{"tools":[{"name":"now","description":"Today"},{"name":"old"}],"toolsMeta":{"old":{"enabled":false}}}`,
	})
	c.server("weather", "2", streamable)
	svc := layout.ServerService("public", "weather", "1")
	c.instance(svc, "127.0.0.2", true)
	c.instance(svc, "127.0.0.3", false)

	v := c.get[api.AIVersion](c.admin, "ai/server?name=weather")
	require.Equal(t, "1", v.Version)
	require.Len(t, v.Versions, 2)
	require.Equal(t, "2", v.Versions[0].Version)
	require.NotEmpty(t, v.Versions[0].Released)
	require.Equal(t, []api.AITool{{Name: "now", Description: "Today"}, {Name: "old", Disabled: true}}, v.Tools)
	require.Equal(t, []api.ServiceName{api.ServiceNameOf(svc)}, v.Services)
	require.Equal(t, []api.AIEndpoint{{URL: "http://127.0.0.2:8000/mcp", Source: api.EndpointInstance}}, v.Endpoints)
	const client = `{"mcpServers":{"weather":{"type":"streamable-http","url":"http://127.0.0.2:8000/mcp"}}}`
	require.JSONEq(t, client, v.Client)
	require.False(t, v.Masked)
	require.Len(t, v.Configs, 3)

	v = c.get[api.AIVersion](c.admin, "ai/server?name=weather&version=2")
	require.Equal(t, "1", v.Latest)
	require.Empty(t, v.Endpoints)
	require.Empty(t, v.Client)
}

func TestAI_Client_MasksCredentialsUnlessAsked(t *testing.T) {
	t.Parallel()
	c := startCatalog(t)
	const stdio = `"protocol":"stdio",`
	for name, tt := range map[string]struct{ members, want string }{
		"gateway": {
			`"protocol":"http","frontProtocol":"mcp-sse","remoteServerConfig":{"frontEndpointConfigList":[{
			"endpointType":"DIRECT","endpointData":"localhost","protocol":"https","path":"/sse?token=hunter2",
			"headers":[{"name":"X-Team","value":"hunter2"}]}]}`,
			`{"type":"sse","url":"https://localhost/sse?token=hunter2","headers":{"X-Team":"hunter2"}}`,
		},
		"console": {
			stdio + `"localServerConfig":{"mcpServers":{"console":{"command":"npx","env":{"A":"hunter2","B":""},
			"args":["--port",80,"--api-key","hunter2","--password=hunter2","--verbose"]}}}`,
			`{"command":"npx","env":{"A":"hunter2","B":""},
			"args":["--port","80","--api-key","hunter2","--password=hunter2","--verbose"]}`,
		},
		"container": {
			stdio + `"localServerConfig":{"command":"docker","args":["run","-e","GITHUB_PAT=hunter2","-e","HOME",
			"--env=A=hunter2","-eB=hunter2","docker run -e C=hunter2 image"]}`,
			`{"command":"docker","args":["run","-e","GITHUB_PAT=hunter2","-e","HOME",
			"--env=A=hunter2","-eB=hunter2","docker run -e C=hunter2 image"]}`,
		},
		"sdk": {
			stdio + `"localServerConfig":{"command":"serve --token hunter2"}`, `{"command":"serve --token hunter2"}`,
		},
		"npm": {
			stdio + `"packages":[{"registryType":"mcpb"},{"registryType":"npm","identifier":"@a/b","version":"1.2",
			"packageArguments":[{"type":"named","name":"--id","value":"hunter2","isSecret":true},
			{"type":"named","name":"--optional","valueHint":"x"},
			{"type":"positional","isRequired":true,"valueHint":"dir"}]}]`,
			`{"command":"npx","args":["-y","@a/b@1.2","--id","hunter2","<dir>"]}`,
		},
		"pypi": {
			stdio + `"packages":[{"registryType":"pypi","identifier":"b","version":"1.2",
			"environmentVariables":[{"name":"A","default":"hunter2"}]}]`,
			`{"command":"uvx","args":["b@1.2"],"env":{"A":"hunter2"}}`,
		},
		"image": {
			stdio + `"packages":[{"registryType":"oci","identifier":"localhost:5000/b","version":"1.2",
			"environmentVariables":[{"name":"API_KEY","value":"hunter2"}]}]`,
			`{"command":"docker","args":["run","-i","--rm","-e","API_KEY","localhost:5000/b:1.2"],
			"env":{"API_KEY":"hunter2"}}`,
		},
	} {
		c.server(name, "1", tt.members)
		want := fmt.Sprintf(`{"mcpServers":{%q:%s}}`, name, tt.want)
		require.JSONEq(t, want, c.get[api.AIVersion](c.admin, "ai/server?showSecrets=true&name="+name).Client, name)
		v := c.get[api.AIVersion](c.admin, "ai/server?name="+name)
		require.JSONEq(t, strings.ReplaceAll(want, "hunter2", "******"), v.Client, name)
		require.True(t, v.Masked, name)
		require.NotContains(t, fmt.Sprint(v), "hunter2", name)
	}
}

const tripCard = `{"name":"Trip planner","version":"1","description":"Plans","protocolVersion":"0.3.0",
"url":"http://anna:hunter2@localhost/a2a","preferredTransport":"JSONRPC",
"skills":[{"id":"book","description":"Books"}]}`

func TestAI_Agent_HasTheAddressOfItsCardUntilAnEndpointRegisters(t *testing.T) {
	t.Parallel()
	c := startCatalog(t)
	c.release(releaseBody{Card: tripCard})
	v := c.get[api.AIVersion](c.admin, "ai/agent?name=Trip+planner")
	require.Equal(t, []api.AITool{{Name: "book", Description: "Books"}}, v.Tools)
	require.Equal(t, []api.AIEndpoint{{URL: "http:******@localhost/a2a", Source: api.EndpointCard}}, v.Endpoints)
	require.True(t, v.Masked)

	c.instance(layout.AgentService("public", "Trip planner", "1"), "127.0.0.2", true)
	v = c.get[api.AIVersion](c.admin, "ai/agent?name=Trip+planner")
	require.Equal(t, []api.AIEndpoint{{URL: "http://127.0.0.2:8000", Source: api.EndpointInstance}}, v.Endpoints)
}

func TestAI_SecretConfiguration_IsShownOnlyOnRequest(t *testing.T) {
	t.Parallel()
	for _, group := range []string{
		layout.ServerIndexes, layout.Servers, layout.ServerTools, layout.AgentIndexes, layout.AgentCards,
	} {
		t.Run(group, func(t *testing.T) {
			t.Parallel()
			c := startCatalog(t)
			c.release(releaseBody{Card: tripCard})
			c.release(releaseBody{
				Server: `{"name":"weather","versionDetail":{"version":"1"},` + streamable + `}`,
				Tools:  `{"tools":[{"name":"now"}]}`,
			})
			list := "ai/servers"
			one := "ai/server?name=weather"
			if strings.HasPrefix(group, "agent") {
				list = "ai/agents"
				one = "ai/agent?name=Trip+planner"
			}
			plain := c.get[api.AIVersion](c.admin, one)
			n := slices.IndexFunc(plain.Configs, func(c api.ConfigName) bool { return c.Group == group })
			query := url.Values{"group": {group}, "dataId": {plain.Configs[n].DataID}}.Encode()
			r := c.send(t, "PATCH "+prefix+"config?"+query, c.admin, "application/json", `{"secret":true}`)
			require.Equal(t, http.StatusOK, r.status, r.body)

			concealed := api.AIVersion{
				Name: plain.Name, Version: "1", Latest: "1", Versions: plain.Versions,
				Configs: plain.Configs, Concealed: true,
			}
			require.Equal(t, concealed, c.get[api.AIVersion](c.admin, one+"&showSecrets=true"))
			require.Equal(t, plain, c.get[api.AIVersion](c.admin, one+"&showContent=true"))
			if group != layout.ServerTools {
				want := []api.AIEntry{{Name: plain.Name, Latest: "1", Versions: 1, Secret: true}}
				require.Equal(t, want, c.get[api.List[api.AIEntry]](c.admin, list).Items)
			}
		})
	}
}

func TestAI_EachUser_SeesWhatTheirRulesCover(t *testing.T) {
	t.Parallel()
	c := startCatalog(t)
	c.server("weather", "1", streamable)
	c.server("maps", "1", streamable)
	c.release(releaseBody{Card: tripCard})
	c.instance(layout.ServerService("public", "weather", "1"), "127.0.0.2", true)
	counts := func(user http.Header) [2]int {
		n := c.get[api.List[api.Namespace]](user, "namespaces").Items[0]
		return [2]int{n.MCPServers, n.Agents}
	}
	require.Equal(t, [2]int{2, 1}, counts(c.admin))
	require.Zero(t, counts(c.userWith("services", "public:*:naming/*")))
	c.do(t, "GET "+prefix+"ai/servers", c.login(t, "shop"), nil).requireError(t, 403, api.CodeForbidden, "")

	owner := c.userWith("owner", "public:*:ai/weather")
	require.Equal(t, [2]int{1, 0}, counts(owner))
	list := c.get[api.List[api.AIEntry]](owner, "ai/servers")
	require.Equal(t, 1, list.Total)
	require.True(t, list.Partial)
	require.Len(t, c.get[api.AIVersion](owner, "ai/server?name=weather").Endpoints, 1)
	for _, target := range []string{"ai/server?name=maps", "ai/server?name=absent", "ai/agent?name=Trip+planner"} {
		c.do(t, "GET "+prefix+target, owner, nil).requireError(t, 403, api.CodeForbidden, "")
	}

	configs := c.userWith("configs", "public:*:config/*")
	for _, target := range []string{"ai/server?name=weather", "ai/agent?name=Trip+planner"} {
		v := c.get[api.AIVersion](configs, target)
		require.True(t, v.EndpointsHidden)
		require.NotEmpty(t, v.Description)
		require.Empty(t, v.Endpoints)
		require.Empty(t, v.Client)
	}
}
