package adminapi

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
)

// storeConfig publishes NAMESPACE/GROUP/DATAID, with a tag as a gray release.
func (n *node) storeConfig(t *testing.T, name, content, tag string) {
	t.Helper()
	parts := strings.Split(name, "/")
	k := naming.ServiceKey{Namespace: parts[0], Group: parts[1], Name: parts[2]}
	_, err := n.backend.Configs.Set(t.Context(), k, appconfig.Config{Content: content}, appconfig.Write{Rule: appconfig.Rule{Tag: tag}})
	require.NoError(t, err)
}

func TestPlan_HasVersionsListenersAndDiffs(t *testing.T) {
	t.Parallel()
	n := withFiles(start(t))
	n.storeConfig(t, "public/G/a", "0\n", "")
	n.storeConfig(t, "public/G/a", "1\n", "")
	n.storeConfig(t, "public/G/gray", "1\n", "blue")
	files := []string{"G/a", "2\n", ".metadata.yml", "metadata: [{group: G, dataId: a, desc: d}]"}
	const query = "policy=overwrite&prune=true&dryRun=true"
	plan := n.importFiles(t, query+"&diff=true", nil, files...).requireActions(t, 200, "changed G/a", "removed G/gray")
	require.Equal(t, api.ImportedConfig{Group: "G", DataID: "a", Action: "changed", Seen: 2, Listeners: new(0), Diff: &api.ConfigDiff{
		Content:    "--- public/G/a (version 2)\n+++ public/G/a\n@@ -1 +1 @@\n-1\n+2\n",
		Attributes: []api.AttributeChange{{Name: "desc", To: "d"}},
	}}, plan.Items[0])
	require.Equal(t, 1, plan.Items[1].Releases)

	short := n.importFiles(t, query, nil, files...).requireActions(t, 200, "changed G/a", "removed G/gray")
	require.Nil(t, short.Items[0].Diff)
	require.Equal(t, plan.Plan, short.Plan)
}

func TestPlan_DiffsAreBounded(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	t.Parallel()
	n := withFiles(start(t))
	var files, want []string
	for i := range 70 {
		files, want = append(files, fmt.Sprint("G/", i), strings.Repeat(strings.Repeat("x", 999)+"\n", 40)), append(want, fmt.Sprint("created G/", i))
	}
	r := n.importFiles(t, "dryRun=true&diff=true", nil, files...)
	plan := r.requireActions(t, 200, want...)
	require.Less(t, len(r.body), 2<<20+64<<10)
	require.True(t, plan.Items[0].Diff.Truncated)
	require.True(t, strings.HasSuffix(plan.Items[0].Diff.Content, "x\n"))
	require.Equal(t, &api.ConfigDiff{Truncated: true}, plan.Items[69].Diff)
}

func TestPlan_ShowsNoContentToCallersWhoMayOnlyWrite(t *testing.T) {
	t.Parallel()
	n := withFiles(guarded(t))
	require.NoError(t, n.backend.Accounts.AddRule(t.Context(), n.backend.Router.Direct(), "ci", "public:*:config/*", "w"))
	require.NoError(t, n.backend.Accounts.AddUser(t.Context(), "ci", "", "ci"))
	n.storeConfig(t, "public/G/a", "secret", "")
	for _, query := range []string{"dryRun=true", "plan=other"} {
		r := n.importFiles(t, "policy=overwrite&diff=true&"+query, n.login(t, "ci"), "G/a", "2")
		require.Contains(t, r.body, `"action":"changed"`)
		require.NotRegexp(t, "secret|listeners", r.body)
	}
	for _, content := range []string{"secret", "2"} {
		plan := n.importFiles(t, "policy=overwrite&dryRun=true", n.login(t, "ci"), "G/a", content).requireActions(t, 200, "changed G/a").Plan
		n.importFiles(t, "policy=overwrite&plan="+plan, n.login(t, "ci"), "G/a", "3").requireError(t, 409, api.CodeConflict, "since the plan")
		require.Equal(t, 200, n.importFiles(t, "policy=overwrite&plan="+plan, n.login(t, "ci"), "G/a", content).status)
	}
	n.do(t, "DELETE /rollcall/v1/configs?configs=G/a", n.login(t, "reader"), nil).requireError(t, 403, api.CodeForbidden, "")
}

func TestPlan_Outdated_WritesNothing(t *testing.T) {
	t.Parallel()
	imports := func(t *testing.T, n *node, query string) response {
		return n.importFiles(t, "policy=overwrite&prune=true&"+query, nil, "G/a", "2", "G/new", "2")
	}
	clones := func(t *testing.T, n *node, query string) response {
		return n.do(t, "POST /rollcall/v1/configs/clone?namespace=test&to=public&policy=overwrite&"+query, nil, nil)
	}
	removes := func(t *testing.T, n *node, query string) response {
		return n.do(t, "DELETE /rollcall/v1/configs?configs=G/a,G/b&"+query, nil, nil)
	}
	for name, c := range map[string]struct {
		send        func(*testing.T, *node, string) response
		config, tag string
	}{
		"changed": {imports, "public/G/a", ""}, "created": {imports, "public/G/new", ""}, "pruned": {imports, "public/G/b", ""},
		"new surplus": {imports, "public/H/c", ""}, "new gray release": {imports, "public/G/b", "blue"},
		"target of a clone": {clones, "public/G/a", ""}, "source of a clone": {clones, "test/G/a", ""},
		"removed": {removes, "public/G/b", ""},
	} {
		t.Run(name, func(t *testing.T) {
			n := withFiles(start(t))
			for _, config := range []string{"public/G/a", "public/G/b", "test/G/a"} {
				n.storeConfig(t, config, config, "")
			}
			planOf := func(r response) string { return gjson.Get(r.body, "plan").String() }
			plan := planOf(c.send(t, n, "dryRun=true"))
			n.storeConfig(t, c.config, "theirs", c.tag)
			writes := n.persistent.Writes()
			r := c.send(t, n, "plan="+plan)
			r.requireError(t, 409, api.CodeConflict, "nothing was written")
			require.Equal(t, writes, n.persistent.Writes())
			require.Equal(t, 200, c.send(t, n, "plan="+gjson.Get(r.body, "result.plan").String()).status)
			require.Greater(t, n.persistent.Writes(), writes)
		})
	}
}

func TestPlan_WriterAfterTheComparison_IsNotOverwritten(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ dataID, tag string }{{"a", ""}, {"new", ""}, {"old", ""}, {"old", "blue"}} {
		n := withFiles(start(t))
		n.storeConfig(t, "public/G/a", "1", "")
		n.storeConfig(t, "public/G/old", "1", "")
		key := func(dataID string) naming.ServiceKey {
			return naming.ServiceKey{Namespace: "public", Group: "G", Name: dataID}
		}
		edit := func(c *appconfig.Config) error {
			c.Content = "ours"
			return nil
		}
		items := []appconfig.Item{{Key: key("a"), Edit: edit}, {Key: key("new"), Edit: edit}, {Key: key("old"), Remove: true}}
		tx := n.backend.Router.Direct()
		_, err := n.backend.Configs.ImportIf(t.Context(), tx, items, appconfig.Overwrite, appconfig.Write{},
			func([]appconfig.Outcome) error {
				n.storeConfig(t, "public/G/"+c.dataID, "theirs", c.tag)
				return nil
			})
		require.ErrorIs(t, err, appconfig.ErrChanged)
		v, err := n.backend.Configs.GetFor(t.Context(), key(c.dataID), appconfig.Client{Tag: c.tag})
		require.NoError(t, err)
		require.Equal(t, "theirs", v.Content)
	}
}

func TestImport_PruneOnAGuess_IsRefused(t *testing.T) {
	t.Parallel()
	n := withFiles(start(t))
	n.storeConfig(t, "public/SHOP/a", "1", "")
	n.storeConfig(t, "public/SHOP/.gitlab-ci.yml", "a: 1", "")
	writes := n.persistent.Writes()
	for _, c := range []struct {
		query, want string
		files       []string
	}{
		{"", "SHOP/old/a", []string{"SHOP/a", "1", "SHOP/old/a", "1"}},
		{"", "on a guess", []string{"NEW/a", "1", "NEW/old/a", "1"}},
		{"group=SHOP", "on a guess", []string{"NEW/a", "1"}},
		{"group=H", "other groups", []string{"SHOP/a", "1"}},
		{"", "is ignored", []string{"SHOP/a", "1", "SHOP/.gitlab-ci.yml", "a: 1"}},
		{"namespace=", "namespace is empty", []string{"SHOP/a", "1"}},
		{"group=", "group is empty", []string{"SHOP/a", "1"}},
		{"namespace=*", "all namespaces", []string{"SHOP/a", "1"}},
	} {
		n.importFiles(t, "prune=true&"+c.query, nil, c.files...).requireError(t, 400, api.CodeInvalid, c.want)
	}
	n.importFiles(t, "namespace=*", nil, "SHOP/b", "1").requireError(t, 400, api.CodeInvalid, "only a MySQL dump")
	n.do(t, "DELETE /rollcall/v1/configs?configs=SHOP/a&namespace=", nil, nil).requireError(t, 400, api.CodeInvalid, "namespace is empty")
	require.Equal(t, writes, n.persistent.Writes())
}
