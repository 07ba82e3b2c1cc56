package migrate_test

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/move/nacosimport"
	"rollcall/internal/ai/layout"
	"rollcall/internal/endpoint"
)

// release gives a node an MCP server and an agent, in the form that Nacos 3.1 stores too.
func (s side) release() catalog {
	s.t.Helper()
	c := catalog{s.t, s.Admin, "public"}
	c.writeServer(http.MethodPost, "ai/mcp", "maps", "1.0.0")
	c.writeAgent(http.MethodPost, planner, "1.0.0")
	return c
}

func TestMigrate_ServerWithoutDrafts_IsCopiedAsItIsInBothDirections(t *testing.T) {
	t.Parallel()
	from := startNacos(t)
	to := startSide(t)
	there := from.release()
	to.migrate(0, "--from", from.url, "-n", "public")
	here := catalog{t, to.Admin, "public"}
	require.Equal(t, there.server("maps", ""), here.server("maps", ""))
	require.Equal(t, there.agent(planner, ""), here.agent(planner, ""))

	here.writeAgent(http.MethodPut, planner, "2.0.0", "setAsLatest=true")
	to.migrate(0, "--to", from.url, "-n", "public")
	require.Equal(t, "2.0.0", there.agent(planner, "").Version)
}

func TestMigrate_NacosDoesNotTellWhatIsPublished_CopiesOnlyTheRest(t *testing.T) {
	t.Parallel()
	from := startNacos(t)
	to := startSide(t)
	from.release()
	from.setConfig("app", "1")
	from.answers.Store("GET /v3/admin/ai/agents/list", "{}")
	_, text := to.migrate(1, "--from", from.url, "-n", "public")
	require.Contains(t, text, "different: MCP servers and agents: left out: Nacos does not tell which are published")
	require.Equal(t, map[string]int{"DEFAULT_GROUP": 1}, catalog{t, to.Admin, "public"}.groups())
	require.NotContains(t, to.Run("service", "list").Out, "maps")
}

func TestImport_NacosStopsTellingWhatIsPublished_RemovesNothing(t *testing.T) {
	t.Parallel()
	from := startNacos(t)
	to := startSide(t)
	want := from.release().groups()
	i := nacosimport.NewImporter(openCatalog(t, from.url, "public").client, from.url, to.Admin, "public", t.Logf)
	i.Follows = true
	i.Mirrors = true
	keys, err := i.Outdated(t.Context())
	require.NoError(t, err)
	require.Equal(t, []string{layout.AgentIndexes, layout.ServerIndexes}, []string{keys[4].Group, keys[5].Group},
		"an index follows its parts")
	require.NoError(t, i.CopyAll(t.Context(), keys))

	from.answers.Store("GET /v3/admin/ai/agents/list", "{}")
	for range 2 {
		keys, err = i.Outdated(t.Context())
		require.NoError(t, err)
		require.Empty(t, keys)
	}
	require.Equal(t, want, catalog{t, to.Admin, "public"}.groups())
	require.Error(t, i.Result(0).Incomplete())
}

func TestMigrate_FromRollcall_CallsNoUnservedAPI(t *testing.T) {
	t.Parallel()
	from := startSide(t)
	to := startSide(t)
	there := from.release()
	const password = "blue-kettle-73"
	require.NoError(t, from.Admin.AddUser(t.Context(), "mover", password, "", []string{"ROLE_ADMIN"}, true))
	to.Input(password).OK("migrate", "--from", from.HTTPAddr(), "--username", "mover", "--password-file", "-",
		"-n", "public")
	require.Equal(t, there.server("maps", ""), catalog{t, to.Admin, "public"}.server("maps", ""))
	overview, err := from.Admin.Call(t.Context(), endpoint.GetOverview, nil, nil)
	require.NoError(t, err)
	for _, p := range append(overview.Problems, overview.Notices...) {
		require.NotEqual(t, api.ProblemCode("api-unserved"), p.Code)
	}
}

func TestMigrate_CopiesRulesForAIResources(t *testing.T) {
	t.Parallel()
	from := startNacos(t)
	to := startSide(t)
	from.list("/v1/auth/permissions", `{"role":"maps","resource":"shop:*:ai/maps","action":"rw"}`)
	to.migrate(0, "--from", from.url)
	require.Contains(t, to.OK("role", "list"), "shop:*:ai/maps")
}
