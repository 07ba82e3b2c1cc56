package migrate_test

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/move/link"
	"rollcall/cmd/rollcall/internal/move/linkconfig"
	"rollcall/cmd/rollcall/internal/move/nacosimport"
	"rollcall/internal/admin"
	"rollcall/internal/ai/layout"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/protocol/nacos/nacostest"
)

const planner = "trip planner 2" // Nacos encodes the space and the digit

// both is a recorded Nacos and a node, with one namespace.
type both struct {
	side
	url         string
	there, here catalog
}

func withNacos(t *testing.T, namespace string, versions []string, test func(*testing.T, both)) {
	t.Helper()
	nacostest.RunWith(t, versions, func(t *testing.T, from *nacostest.Server) {
		to := startSide(t)
		b := both{to, from.URL, openCatalog(t, from.URL, namespace), catalog{t, to.Admin, namespace}}
		b.there.write(http.MethodPost, "core/namespace", "namespaceName="+namespace)
		test(t, b)
	})
}

// copyHere runs migrate --from, and returns the number of copies and the findings.
func (b both) copyHere(code int, args ...string) (int, string) {
	b.t.Helper()
	report, text := b.migrate(code, append(args, "--from", b.url, "-n", b.here.namespace)...)
	return copied(report), text
}

// check returns the differences that link --check finds.
func (b both) check() (texts []string) {
	b.t.Helper()
	cfg := linkconfig.Config{Follow: true, Connect: func(context.Context) ([2]*admin.Client, error) {
		return [2]*admin.Client{link.Here: b.here.client, link.There: b.there.client}, nil
	}}
	differences, err := linkconfig.Check(b.t.Context(), cfg, []string{b.here.namespace}, 0)
	require.NoError(b.t, err)
	for _, d := range differences {
		texts = append(texts, d.Text)
	}
	return texts
}

func TestRecordedAI_Migrate_CopiesEveryPublishedVersion(t *testing.T) {
	t.Parallel()
	withNacos(t, "all", []string{"3.3.2", "3.3.2-LEGACY"}, func(t *testing.T, b both) {
		b.there.writeServer(http.MethodPost, "ai/mcp", "maps", "1.0.0")
		b.there.writeServer(http.MethodPut, "ai/mcp", "maps", "2.0.0", "latest=true")
		b.there.writeServer(http.MethodPut, "ai/mcp", "maps", "3.0.0", "latest=false")
		b.there.writeAgent(http.MethodPost, planner, "1.0.0")
		b.there.writeAgent(http.MethodPut, planner, "2.0.0", "setAsLatest=true")
		b.there.writeAgent(http.MethodPut, planner, "3.0.0", "setAsLatest=false")
		b.there.write(http.MethodPost, "cs/config", "groupName=agent", "dataId=own.properties", "content=a=1")

		planned, _ := b.copyHere(0, "--dry-run")
		require.Empty(t, b.here.groups())
		done, text := b.copyHere(0)
		require.Equal(t, planned, done)
		require.NotContains(t, text, "left out")
		for _, version := range []string{"", "1.0.0", "2.0.0", "3.0.0"} {
			require.Equal(t, b.there.server("maps", version), b.here.server("maps", version))
			require.Equal(t, b.there.agent(planner, version), b.here.agent(planner, version))
		}
		latest := b.here.server("maps", "")
		require.Equal(t, "tool-2.0.0", latest.ToolSpec.Tools[0].Name)
		require.Equal(t, "file:///a", latest.ResourceSpec.Resources[0].URI)
		require.Equal(t, 9002, latest.BackendEndpoints[0].Port)
		want := servedAgent{planner, "2.0.0", "http://localhost/2.0.0", "SERVICE", true}
		require.Equal(t, want, b.here.agent(planner, ""))
		require.Equal(t, "a=1", b.here.config("agent", "own.properties"), "an application can use the group too")
		require.Empty(t, b.check())
		again, _ := b.copyHere(0)
		require.Zero(t, again)
		back, _ := b.migrate(0, "--to", b.url, "-n", "all") // a write would have no recorded answer
		require.Zero(t, copied(back))
		other := startSide(t) // its cards have other empty members than those of Nacos
		released := catalog{t, other.Admin, "all"}
		other.OK("namespace", "add", "all")
		released.writeAgent(http.MethodPost, planner, "2.0.0")
		other.migrate(0, "--to", b.url, "-n", "all", "--dry-run")

		b.there.writeAgent(http.MethodPut, planner, "4.0.0", "setAsLatest=true")
		again, _ = b.copyHere(0)
		require.Equal(t, 2, again)
		require.Equal(t, "4.0.0", b.here.agent(planner, "").Version)
	})
}

func TestRecordedAI_Migrate_NamesWhatIsNotPublished(t *testing.T) {
	t.Parallel()
	withNacos(t, "some", []string{"3.3.2"}, func(t *testing.T, b both) {
		for _, name := range []string{"open", "secret", "idle"} {
			b.there.writeServer(http.MethodPost, "ai/mcp", name, "1.0.0")
			b.there.writeAgent(http.MethodPost, name, "1.0.0")
		}
		b.there.writeServer(http.MethodPut, "ai/mcp", "open", "2.0.0", "latest=true")
		b.there.write(http.MethodPost, "ai/mcp/offline", "mcpName=open", "version=2.0.0")
		b.there.writeServer(http.MethodPost, "ai/mcp/draft", "open", "3.0.0")
		b.there.writeServer(http.MethodPost, "ai/mcp/draft", "new", "1.0.0")
		b.there.write(http.MethodPut, "ai/mcp/scope", "mcpName=secret", "scope=PRIVATE")
		b.there.write(http.MethodPut, "ai/mcp/status", "mcpName=idle", "enabled=false")
		b.there.writeAgent(http.MethodPut, "open", "2.0.0", "setAsLatest=true")
		b.there.write(http.MethodPost, "ai/agents/offline", "agentName=open", "version=2.0.0")
		b.there.write(http.MethodPost, "ai/agents/draft", "agentName=open", "version=3.0.0", "basedOnVersion=1.0.0")
		b.there.write(http.MethodPut, "ai/agents/scope", "agentName=secret", "scope=PRIVATE")
		b.there.write(http.MethodPut, "ai/agents", "agentName=idle", "status=disable")
		b.there.write(http.MethodPost, "ai/prompt", "promptKey=hello", "version=1.0.0", "template=hi")
		b.there.write(http.MethodPost, "ai/skills/draft", "skillName=demo",
			`skillCard={"name":"demo","description":"d","skillMd":"---\nname: demo\ndescription: d\n---\nhi"}`)
		b.there.write(http.MethodPost, "cs/config", "groupName=skill_service", "dataId=own", "content=1")

		_, planned := b.copyHere(1, "--dry-run")
		_, done := b.copyHere(1)
		for _, line := range []string{
			"different: MCP server secret: left out: it is private", "different: agent secret: left out: it is private",
			"notice: MCP server idle: left out: it is disabled", "notice: agent idle: left out: it is disabled",
			"notice: MCP server open 2.0.0: left out", "notice: agent open 2.0.0: left out",
			"notice: MCP server open 3.0.0: left out", "notice: agent open 3.0.0: left out",
			"notice: MCP server new 1.0.0: left out", "notice: skills, prompts and agent specs: left out",
		} {
			require.Contains(t, planned, line)
			require.Contains(t, done, line)
		}
		require.Equal(t, map[string]int{
			"mcp-server-versions": 1, "mcp-server": 1, "mcp-tools": 1, "mcp-resources": 1,
			"agent": 1, "agent-version": 1, "skill_service": 1,
		}, b.here.groups())
		require.Equal(t, "1.0.0", b.here.server("open", "").VersionDetail.Version)
		require.Equal(t, "1.0.0", b.here.agent("open", "").Version)
		services := b.OK("service", "list", "-n", "some")
		require.Contains(t, services, "open::1.0.0")
		require.NotRegexp(t, "secret|idle|new|::[23]", services)
		require.Len(t, b.check(), 2)
		unpublished := linkconfig.Unpublished(b.there.client)
		require.True(t, unpublished(t.Context(), layout.ServerService("some", "open", "2.0.0")))
		require.False(t, unpublished(t.Context(), layout.ServerService("some", "open", "1.0.0")))
		imported := b.Run("appconfig", "import", b.url, "-n", "some")
		require.Equal(t, 1, imported.Code)
		require.Contains(t, imported.Notes, "left out: MCP server secret: it is private")

		b.there.write(http.MethodPut, "ai/mcp/scope", "mcpName=secret", "scope=PUBLIC")
		b.there.write(http.MethodPut, "ai/agents/scope", "agentName=secret", "scope=PUBLIC")
		b.copyHere(0)
		require.Equal(t, b.there.server("secret", ""), b.here.server("secret", ""))
		require.Equal(t, b.there.agent("secret", ""), b.here.agent("secret", ""))
		_, back := b.migrate(0, "--to", b.url, "-n", "some")
		require.NotContains(t, back, "only at the target")
	})
}

func TestRecordedAI_Link_RemovesWhatBecomesPrivate(t *testing.T) {
	t.Parallel()
	withNacos(t, "linked", []string{"3.3.2"}, func(t *testing.T, b both) {
		i := nacosimport.NewImporter(b.there.client, b.url, b.here.client, "linked", t.Logf)
		log, status := problemtest.Part()
		i.Follows = true
		i.Mirrors = true
		i.Log = log
		round := func() int {
			keys, err := i.Outdated(t.Context())
			require.NoError(t, err)
			require.NoError(t, i.CopyAll(t.Context(), keys))
			return len(keys)
		}
		b.there.writeServer(http.MethodPost, "ai/mcp", "maps", "1.0.0")
		b.there.writeAgent(http.MethodPost, planner, "1.0.0")
		require.Equal(t, 6, round())
		require.Zero(t, round())

		b.there.write(http.MethodPut, "ai/mcp/scope", "mcpName=maps", "scope=PRIVATE")
		b.there.write(http.MethodPut, "ai/agents/scope", "agentName="+planner, "scope=PRIVATE")
		round()
		require.Empty(t, b.here.groups(), "Nacos has not lost its data")
		problems := fmt.Sprint(status().Problems)
		require.Contains(t, problems, "MCP server maps: it is private")
		require.Contains(t, problems, "agent "+planner+": it is private")

		b.there.write(http.MethodPut, "ai/mcp/scope", "mcpName=maps", "scope=PUBLIC")
		b.there.write(http.MethodPut, "ai/agents/scope", "agentName="+planner, "scope=PUBLIC")
		require.Equal(t, 6, round())
		require.Empty(t, status().Problems)
		require.Empty(t, b.check())
	})
}

func TestRecordedAI_ReleaseInRollcall(t *testing.T) {
	t.Parallel()
	withNacos(t, "moved", []string{"3.3.2"}, func(t *testing.T, b both) {
		b.there.writeServer(http.MethodPost, "ai/mcp", "maps", "1.0.0")
		b.there.writeAgent(http.MethodPost, planner, "1.0.0")
		b.copyHere(0)
		b.here.writeServer(http.MethodPut, "ai/mcp", "maps", "2.0.0", "latest=true")
		b.here.writeAgent(http.MethodPut, planner, "2.0.0", "setAsLatest=true")
		b.copyHere(0)
		require.Empty(t, b.check(), "the move can end")
		require.Equal(t, "2.0.0", b.here.server("maps", "").VersionDetail.Version)

		_, text := b.migrate(1, "--to", b.url, "-n", "moved", "--dry-run")
		require.Contains(t, text, "different: MCP server maps 2.0.0: Nacos does not publish this version")
		require.Contains(t, text, "different: agent "+planner+" 2.0.0: Nacos does not publish this version")
		require.NotRegexp(t, "to-copy: .* in group ", text)

		b.there.writeAgent(http.MethodPut, planner, "3.0.0", "setAsLatest=true")
		b.there.writeServer(http.MethodPost, "ai/mcp", "twice", "1.0.0")
		b.here.writeServer(http.MethodPost, "ai/mcp", "twice", "1.0.0")
		_, text = b.copyHere(1)
		require.Contains(t, text, "in group agent stays as it is")
		require.Contains(t, text, "different: MCP server twice: Rollcall has another one with this name")
	})
}

func TestRecordedAI_Grants_AreNoRoles(t *testing.T) {
	t.Parallel()
	withNacos(t, "granted", []string{"3.3.2"}, func(t *testing.T, b both) {
		b.there.writeAgent(http.MethodPost, planner, "1.0.0")
		form := url.Values{
			"username": {"guest"}, "password": {"blue-kettle-73"},
			"namespaceId": {"granted"}, "resourceType": {"agent"}, "resourceName": {planner}, "action": {"r"},
		}
		for _, path := range []string{"/v3/auth/user", "/v3/auth/visibility"} {
			require.NoError(t, b.there.client.CallNacos(t.Context(), http.MethodPost, path, form, nil))
		}
		accounts, err := b.there.client.Nacos(t.Context())
		require.NoError(t, err)
		require.Contains(t, fmt.Sprint(accounts.Users), "guest")
		require.NotRegexp(t, "guest|visibility", fmt.Sprint(accounts.Roles, accounts.Permissions))
	})
}
