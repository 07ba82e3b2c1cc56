package adminapi

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"rollcall/internal/config/contents"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/frontend/web"
)

// configCaller calls the routes of configurations as one user.
type configCaller struct {
	*node
	t     *testing.T
	login http.Header
}

func startConfigs(t *testing.T) configCaller {
	t.Helper()
	n := guarded(t)
	return configCaller{n, t, n.login(t, "admin")}
}

// as returns a caller with one rule.
func (c configCaller) as(name, resource, action string) configCaller {
	require.NoError(c.t, c.backend.Accounts.AddRule(c.t.Context(), c.backend.Router.Direct(), name, resource, action))
	require.NoError(c.t, c.backend.Accounts.AddUser(c.t.Context(), name, "", name))
	return configCaller{c.node, c.t, c.node.login(c.t, name)}
}

// ask sends "METHOD path?query".
func (c configCaller) ask(request, body string) response {
	c.t.Helper()
	return c.send(c.t, strings.Replace(request, " ", " "+prefix, 1), c.login, web.JSON, body)
}

func askConfigs[R any](c configCaller, request, body string) (result R) {
	c.t.Helper()
	r := c.ask(request, body)
	require.Equal(c.t, http.StatusOK, r.status, r.body)
	require.NoError(c.t, json.Unmarshal([]byte(r.body), &result))
	return result
}

func (c configCaller) patch(query, body string) api.ConfigChanged {
	c.t.Helper()
	return askConfigs[api.ConfigChanged](c, "PATCH config?dataId="+query, body)
}

func (c configCaller) read(query string) api.Config {
	c.t.Helper()
	return askConfigs[api.Config](c, "GET config?dataId="+query, "")
}

func (c configCaller) release(name, content string) {
	k := naming.ServiceKey{Namespace: naming.DefaultNamespace, Group: naming.DefaultGroup, Name: name}
	_, err := c.backend.Configs.Set(c.t.Context(), k, appconfig.Config{Content: content}, appconfig.Write{Rule: appconfig.Rule{Tag: "eu"}})
	require.NoError(c.t, err)
}

func TestConfig_Patch_ChangesOnlyWhatItNames(t *testing.T) {
	c := startConfigs(t)
	c.ask("PATCH config?dataId=a.yaml", `{"app":"shop"}`).requireError(t, 404, api.CodeNotFound, "no configuration a.yaml")
	require.EqualValues(t, 1, c.patch("a.yaml", `{"content":"a: 1","description":"d","tags":"x,y","schema":"s","note":"first"}`).Number)
	require.EqualValues(t, 2, c.patch("a.yaml", `{"app":"shop","tags":""}`).Number)
	last := c.patch("a.yaml", `{"content":"a: 2"}`)
	got := c.read("a.yaml")
	require.Equal(t, []string{"a: 2", "yaml", "d", "shop", "", "s", "", "admin", last.MD5}, []string{got.Content, got.Type, got.Description, got.App, got.Tags, got.Schema, got.Note, got.User, got.MD5})
	last.Changed = false
	require.Equal(t, last, c.patch("a.yaml", `{"content":"a: 2"}`))
	require.True(t, c.patch("a.yaml", `{"content":"a: 3","dryRun":true}`).Changed)
	require.Equal(t, got, c.read("a.yaml"))
	first := c.read("a.yaml&number=1")
	require.Equal(t, []any{"a: 1", "first", "x,y", false}, []any{first.Content, first.Note, first.Tags, first.Live})

	c.patch("a.yaml", `{"type":"text"}`)
	c.patch("a.yaml", `{"content":"a: 4"}`)
	require.Equal(t, "text", c.read("a.yaml").Type)
	c.patch("a.yaml", `{"type":""}`)
	require.Equal(t, "yaml", c.read("a.yaml").Type)
}

func TestConfig_BadInput_NamesTheField(t *testing.T) {
	c := startConfigs(t)
	c.patch("a", `{"content":"1"}`)
	for _, bad := range [][3]string{
		{"PATCH config?dataId=a", `{"note":"n"}`, "changes nothing"},
		{"PATCH config?dataId=a", `{"content":" "}`, "content is blank"},
		{"PATCH config?dataId=a", `{"content":"\ud800"}`, "half of a surrogate pair"},
		{"PATCH config?dataId=a", `{"type":"jsno"}`, `type is "jsno"`},
		{"PATCH config?dataId=a", `{"tags":"1,2,3,4,5,6"}`, `tags has 6 tags`},
		{"PATCH config?dataId=a", `{"app":"x","note":"` + strings.Repeat("n", 257) + `"}`, "note has 257"},
		{"PATCH config?dataId=a/b", `{"content":"1"}`, "dataId is"},
		{"GET config", "", "dataId is missing"},
		{"GET config?dataId=a&namespace=*", "", "namespace"},
		{"POST config/restore?dataId=a", `{}`, "either number or position"},
		{"POST config/restore?dataId=a", `{"number":1,"position":1}`, "either number or position"},
		{"POST config/restore?dataId=a", `{"position":1}`, "position is 1"},
		{"GET configs?after=YQ", "", "parameter after"},
		{"GET configs?type=jsno", "", "parameter type"},
		{"GET configs?dataId=a%3F", "", "dataId is"},
		{"POST configs/search", `{"text":""}`, "text is empty"},
		{"POST configs/search", `{"text":"a\nb"}`, "line break"},
	} {
		c.ask(bad[0], bad[1]).requireError(t, 400, api.CodeInvalid, bad[2])
	}
	c.ask("GET config?dataId=a&number=0", "").requireError(t, 404, api.CodeNotFound, "no version 0")
	for _, request := range []string{"GET config?", "GET config?number=1&", "GET config/history?", "DELETE config?"} {
		c.ask(request+"dataId=b", "").requireError(t, 404, api.CodeNotFound, "no configuration b")
	}
	c.patch("a", `{"content":"\ud83d\ude00 \\ud800 \ufffd"}`)
	require.Equal(t, "😀 \\ud800 \ufffd", c.read("a").Content)
}

func TestConfig_Conflict_SaysWhoAndWhen(t *testing.T) {
	c := startConfigs(t)
	c.ask("PATCH config?dataId=a", `{"content":"1","ifNumber":1}`).requireError(t, 409, api.CodeConflict, "it does not exist")
	c.patch("a", `{"content":"1","ifNumber":0}`)
	c.as("anna", "public:*:*", "rw").patch("a", `{"content":"2","ifNumber":1}`)
	c.release("a", "gray")
	const found = "at version 1, but it has version 2, changed by anna 127.0.0.1 at 20"
	c.ask("PATCH config?dataId=a", `{"content":"3","ifNumber":1}`).requireError(t, 409, api.CodeConflict, found)
	c.ask("POST config/restore?dataId=a", `{"number":1,"ifNumber":1}`).requireError(t, 409, api.CodeConflict, found)
	c.ask("DELETE config?dataId=a&ifNumber=1", "").requireError(t, 409, api.CodeConflict, found)
	c.ask("DELETE config?dataId=a&ifNumber=2", "").requireError(t, 409, api.CodeConflict, "version 3 (gray release tag_eu created")
	askConfigs[api.ConfigChanged](c, "DELETE config?dataId=a&ifNumber=2&discard=3", "")
	c.ask("PATCH config?dataId=a", `{"content":"3","ifNumber":2}`).requireError(t, 409, api.CodeConflict, "removed by admin")
}

func TestConfig_BrokenSyntax_IsRefusedUnlessAsked(t *testing.T) {
	c := startConfigs(t)
	const broken = `{"content":"{\n  \"a\" 1}"`
	r := c.ask("PATCH config?dataId=a.json", broken+"}")
	r.requireError(t, 400, api.CodeInvalid, "not valid json")
	require.Contains(t, r.body, `"line":2,"column":7`)
	require.Equal(t, 2, c.patch("a.json", broken+`,"namespaceMode":true}`).Warning.Line)
	require.NoError(t, c.backend.Configs.SetSyntaxMode(t.Context(), c.backend.Router.Direct(), naming.DefaultNamespace,
		appconfig.SyntaxRefuse))
	c.ask("PATCH config?dataId=b.json", broken+`,"namespaceMode":true}`).requireError(t, 400, api.CodeInvalid, "refuses")
	require.NotNil(t, c.patch("b.json", broken+`,"namespaceMode":true,"force":true}`).Warning)
	require.True(t, c.read("b.json").Broken)
}

func TestConfig_LargestContent_PassesFullyEscaped(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	c := startConfigs(t)
	c.patch("a", `{"content":"`+strings.Repeat(`\u003c`, contents.MaxSize)+`"}`)
	require.Equal(t, contents.MaxSize, c.read("a").Bytes)
}

func TestConfig_History_HasNumbersAndPositions(t *testing.T) {
	c := startConfigs(t)
	for n := range 8 {
		c.patch("a", fmt.Sprintf(`{"content":"v%d"}`, n+1))
	}
	askConfigs[api.ConfigChanged](c, "DELETE config?dataId=a&note=gone", "")
	askConfigs[api.ConfigChanged](c, "POST config/restore?dataId=a", `{"position":7,"note":"back"}`)
	c.release("a", "gray")
	var rows []string
	for next, more := "", true; more; more = next != "" {
		page := askConfigs[api.List[api.ConfigState]](c, "GET config/history?dataId=a&size=2&after="+next, "")
		for _, s := range page.Items {
			require.Empty(t, s.Content)
			rows = append(rows, fmt.Sprintf("%d %d %s %d %t %s%s", s.Number, s.Position, s.Action, s.Origin, s.Live, s.Release, s.Note))
		}
		next = page.Next
	}
	require.Len(t, rows, 11)
	require.Equal(t, []string{"11 0 created 0 true tag_eu", "10 0 restored 2 true back", "9 0 removed 0 false gone", "8 1 changed 0 false "}, rows[:4])
	got := c.read("a")
	require.Equal(t, []string{"v2", "eu", ""}, []string{got.Content, got.Releases[0].Rule.Tag, got.Releases[0].Content})
	earlier := askConfigs[api.Configs](c, "GET appconfig/versions?dataId=a&group=DEFAULT_GROUP", "").Configs
	require.Len(t, earlier, formVersions)
	require.Equal(t, []any{"v8", int64(8)}, []any{earlier[0].Content, earlier[0].Number})
}

func TestConfigs_FiltersAndPages(t *testing.T) {
	c := startConfigs(t)
	c.addNamespaces(t, "shop")
	c.patch("a.yaml", `{"content":"a: 1","app":"shop","tags":"x, y"}`)
	c.patch("b.json", `{"content":"1","tags":"yy"}`)
	c.patch("c.yaml&group=G", `{"content":"a: 1"}`)
	c.patch("d&namespace=shop", `{"content":"1"}`)
	c.release("b.json", "2")
	c.release("e", "2")
	list := func(c configCaller, query string) string {
		var names []string
		var page api.List[api.ConfigState]
		for more := true; more; more = page.Next != "" {
			page = askConfigs[api.List[api.ConfigState]](c, "GET configs?size=1&after="+page.Next+"&"+query, "")
			for _, s := range page.Items {
				require.Empty(t, s.Content)
				names = append(names, s.DataID[:1])
			}
		}
		require.Len(t, names, page.Total, query)
		return strings.Join(names, "")
	}
	for query, want := range map[string]string{
		"": "abc", "namespace=*": "abcd", "namespace=none": "", "group=G": "c", "dataId=*.yaml": "ac", "dataId=a": "", "app=shop": "a", "tag=y": "a", "type=json": "b", "gray=true": "be",
	} {
		require.Equal(t, want, list(c, query), query)
	}
	require.Zero(t, c.read("e").Number, "it has only a gray release")
	one := c.as("one", "public:G:config/c.yaml", "r")
	require.Equal(t, "c", list(one, "namespace=*"))
	one.ask("GET configs?namespace=shop", "").requireError(t, 403, api.CodeForbidden, "")
	one.ask("GET config?dataId=a.yaml", "").requireError(t, 403, api.CodeForbidden, "")
	one.ask("GET config/history?dataId=a.yaml", "").requireError(t, 403, api.CodeForbidden, "")
}

func TestConfig_WriteOnlyUser_LearnsNothingOfTheContent(t *testing.T) {
	c := startConfigs(t)
	c.patch("a", `{"content":"secret","description":"d"}`)
	writer := c.as("pipeline", "public:*:*", "w")
	writer.ask("PATCH config?dataId=a", `{"type":"json"}`).requireError(t, 403, api.CodeForbidden, "")
	require.Empty(t, writer.patch("a", `{"app":"shop"}`).MD5)
	require.NotEmpty(t, writer.patch("a", `{"content":"mine"}`).MD5)
	require.Equal(t, "d", c.read("a").Description)
	require.Empty(t, askConfigs[api.ConfigChanged](writer, "POST config/restore?dataId=a", `{"number":1}`).MD5)
}

func TestConfig_Write_NamesLiveReleasesOnlyToAReader(t *testing.T) {
	c := startConfigs(t)
	c.addNamespaces(t, "shop")
	c.patch("b", `{"content":"1"}`)
	c.patch("b&namespace=shop", `{"content":"2"}`)
	c.release("b", "canary")
	require.Equal(t, &api.GrayReleases{Count: 1}, c.as("pipeline", "public:*:*", "w").patch("b", `{"content":"3"}`).Gray)
	cloned := askConfigs[api.Imported](c, "POST configs/clone?namespace=shop&to=public&policy=overwrite", "").Items[0]
	require.Equal(t, &api.GrayReleases{Count: 1, Names: []string{"tag_eu"}}, cloned.Gray)
	require.Equal(t, c.read("b").MD5, cloned.MD5)
	removed := askConfigs[api.Imported](c, "DELETE configs?configs=DEFAULT_GROUP/b", "").Items[0]
	require.Equal(t, &api.GrayReleases{Count: 1, Names: []string{"tag_eu"}, Ended: true}, removed.Gray)
	c.ask("POST configs/wait", `{"configs":[{"dataId":"b","md5":"x"}]}`).requireError(t, 400, api.CodeInvalid, "body.configs.0.md5")
}

func TestConfigs_Search(t *testing.T) {
	c := startConfigs(t)
	c.addNamespaces(t, "shop")
	c.patch("a", `{"content":"x\r\nİİ Host=db1\r\nhost=DB1"}`)
	c.patch("b", `{"content":"`+strings.Repeat("中", 1000)+"db1"+strings.Repeat("文", 1000)+`"}`)
	c.patch("c&namespace=shop", `{"content":"`+strings.Repeat(`db1\n`, 25)+`"}`)
	c.patch("d", `{"content":"db1"}`)
	c.patch("d", `{"content":"db2"}`)
	c.release("e", "db1")
	search := func(c configCaller, query, body string) (found []api.ConfigMatch) {
		for next, more := "", true; more; more = next != "" {
			page := askConfigs[api.ConfigMatches](c, "POST configs/search?size=1&after="+next+"&"+query, body)
			found, next = append(found, page.Items...), page.Next
		}
		return found
	}
	found := search(c, "namespace=*", `{"text":"db1"}`)
	require.Len(t, found, 4)
	require.Equal(t, []api.ConfigLine{{Line: 2, Excerpt: "İİ Host=db1"}}, found[0].Lines)
	require.Equal(t, "…"+strings.Repeat("中", 40)+"db1"+strings.Repeat("文", 117)+"…", found[1].Lines[0].Excerpt)
	require.Equal(t, []int{25, maxMatchingLines}, []int{found[2].Count, len(found[2].Lines)})
	require.Equal(t, []string{"e", "tag_eu"}, []string{found[3].DataID, found[3].Release})

	found = search(c, "dataId=a", `{"text":"HOST=db","ignoreCase":true}`)
	require.Equal(t, []api.ConfigLine{{Line: 2, Excerpt: "İİ Host=db1"}, {Line: 3, Excerpt: "host=DB1"}}, found[0].Lines)
	found = search(c.as("buyer", "shop:*:*", "r"), "namespace=*", `{"text":"db1"}`)
	require.Len(t, found, 1)
	require.Equal(t, "shop", found[0].Namespace)
}
