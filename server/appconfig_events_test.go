package server

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"net/http"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/admin"
	"rollcall/internal/admin/admintest"
	"rollcall/internal/endpoint"
	"rollcall/internal/testing/simulation"
	"rollcall/naming"
)

func shopConfig(name string) naming.ServiceKey {
	return naming.ServiceKey{Namespace: naming.DefaultNamespace, Group: naming.DefaultGroup, Name: name}
}

// eventNames returns the kind and the subject of the events of a query, oldest first.
func eventNames(t *testing.T, admin *admin.Client, q api.EventQuery) (names []string) {
	t.Helper()
	list, err := admin.AllEvents(t.Context(), q, 0)
	require.NoError(t, err)
	require.Len(t, list.Items, list.Total)
	for _, e := range slices.Backward(list.Items) {
		if e.Namespace != "" {
			names = append(names, fmt.Sprint(e.Kind, " ", e.Service, e.DataID))
		}
	}
	return names
}

// userWithRule returns a client of a new user that may read one resource.
func userWithRule(t *testing.T, n *Node, name, resource string) *admin.Client {
	t.Helper()
	admin := adminOf(t, n)
	require.NoError(t, admin.AddRule(t.Context(), name, api.Rule{Resource: resource, Action: "r"}))
	require.NoError(t, admin.AddUser(t.Context(), name, "", "", []string{name}, true))
	token, err := admin.AddSecret(t.Context(), name)
	require.NoError(t, err)
	return admin.WithToken(token)
}

func TestConfigEvents_NeedTheRightToTheConfiguration(t *testing.T) {
	t.Parallel()
	cfg := nodeConfig(t)
	cfg.Auth = DefaultConfig().Auth
	n := runNode(t, cfg)
	operator := adminOf(t, n)
	ofConfig, ofService := userWithRule(t, n, "anna", "public:*:config/shop"), userWithRule(t, n, "ben", "public:*:naming/shop")
	ctx, cancel := context.WithTimeout(t.Context(), nodeWait)
	defer cancel()
	follow := func(user *admin.Client) func() (api.Update, error, bool) {
		next, stop := iter.Pull2(user.Stream(ctx, api.TopicEvents))
		t.Cleanup(stop)
		_, err, _ := next()
		require.NoError(t, err)
		return next
	}
	streams := map[api.EventKind]func() (api.Update, error, bool){api.EventConfigCreated: follow(ofConfig), api.EventRegistered: follow(ofService)}

	require.NoError(t, admintest.Set(ctx, operator, shopConfig("other"), "a", ""))
	require.NoError(t, admintest.Set(ctx, operator, shopConfig("shop"), "a", ""))
	require.NoError(t, operator.Register(ctx, shopConfig("shop"), naming.NewInstance("127.0.0.1", 80)))
	for kind, next := range streams {
		update, err, _ := next()
		require.NoError(t, err)
		require.Len(t, update.Events, 1)
		require.Equal(t, []any{kind, "shop"}, []any{update.Events[0].Kind, update.Events[0].Service + update.Events[0].DataID})
	}

	byService, byDataID := api.EventQuery{ServiceName: api.ServiceName{Service: "shop"}}, api.EventQuery{DataID: "shop"}
	require.Equal(t, []string{"config-created other", "config-created shop", "registered shop"}, eventNames(t, operator, api.EventQuery{}))
	require.Equal(t, []string{"config-created other", "config-created shop"}, eventNames(t, operator, api.EventQuery{DataID: api.AllConfigs}))
	require.Equal(t, []string{"config-created shop"}, eventNames(t, operator, byDataID))
	require.Equal(t, []string{"registered shop"}, eventNames(t, operator, byService))
	require.Equal(t, []string{"registered shop"}, eventNames(t, ofService, api.EventQuery{}))
	for _, q := range []api.EventQuery{{}, byDataID, {DataID: api.AllConfigs}} {
		require.Equal(t, []string{"config-created shop"}, eventNames(t, ofConfig, q))
	}
	for _, c := range []struct {
		user *admin.Client
		q    api.EventQuery
	}{{ofService, byDataID}, {ofService, api.EventQuery{DataID: api.AllConfigs}}, {ofConfig, byService}, {ofConfig, api.EventQuery{DataID: "other"}}} {
		_, err := c.user.Call(ctx, endpoint.ListEvents, c.q, nil)
		var refusal *api.Error
		require.ErrorAs(t, err, &refusal)
		require.Equal(t, api.CodeForbidden, refusal.Code)
	}
	_, err := operator.Call(ctx, endpoint.ListEvents, api.EventQuery{ServiceName: byService.ServiceName, DataID: "shop"},
		nil)
	require.ErrorContains(t, err, "exclude each other")
}

func TestSyntaxMode_OnlyAdministratorsSetIt_AndTheAuditShowsIt(t *testing.T) {
	t.Parallel()
	cfg := nodeConfig(t)
	cfg.Auth = DefaultConfig().Auth
	n := runNode(t, cfg)
	admin, reader := adminOf(t, n), userWithRule(t, n, "anna", "public:*:*")
	_, err := reader.Call(t.Context(), endpoint.SetSyntaxMode, api.SyntaxQuery{}, api.SyntaxChange{Mode: api.SyntaxOff})
	require.ErrorContains(t, err, "no role of this user")
	_, err = reader.Call(t.Context(), endpoint.GetSyntaxMode, api.SyntaxQuery{Namespace: "prod"}, nil)
	require.ErrorContains(t, err, "no role of this user")
	_, err = admin.Call(t.Context(), endpoint.SetSyntaxMode, api.SyntaxQuery{}, api.SyntaxChange{Mode: "strict"})
	require.ErrorContains(t, err, "off, warn or refuse")
	for _, mode := range []string{api.SyntaxWarn, api.SyntaxRefuse} {
		_, err = admin.Call(t.Context(), endpoint.SetSyntaxMode, api.SyntaxQuery{}, api.SyntaxChange{Mode: mode})
		require.NoError(t, err)
		setting, err := reader.Call(t.Context(), endpoint.GetSyntaxMode, api.SyntaxQuery{}, nil)
		require.NoError(t, err)
		require.Equal(t, api.SyntaxSetting{Namespace: "public", Mode: mode}, setting)
	}
	lines := auditOf(t, n, api.AuditQuery{Kind: api.AuditNamespace, Namespace: "public"})
	require.Len(t, lines, 1)
	require.Equal(t, `changed {"syntax":"warn"} {"syntax":"refuse"}`, fmt.Sprintf("%s %s %s", lines[0].Action, lines[0].Before, lines[0].After))

	for text, want := range map[api.SyntaxText]api.SyntaxVerdict{
		{DataID: "a.yml", Content: "a: 1"}:               {Format: "yaml"},
		{DataID: "a.yml", Type: "html", Content: "a: ["}: {},
		{Type: "json", Content: "[1,\n]"}:                {Format: "json", Broken: true, Line: 1, Column: 3, Message: "a comma cannot follow the last entry"},
	} {
		verdict, err := reader.Call(t.Context(), endpoint.CheckSyntax, nil, text)
		require.NoError(t, err)
		require.Equal(t, want, verdict)
	}
	_, err = reader.Call(t.Context(), endpoint.CheckSyntax, nil, api.SyntaxText{Type: "jsno", Content: "{"})
	require.ErrorContains(t, err, `"jsno"`)
}

func TestConfigChanges_HaveOneEventAndOneLine_OnAllNodes(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		nodes := startTrio(t, func(*Node) {})
		n, k := nodes[1], shopConfig("shop.yaml")
		admin := adminOf(t, n)
		require.NoError(t, admintest.Set(t.Context(), admin, k, "h1dden: 1", ""))
		require.NoError(t, admintest.Set(t.Context(), admin, k, "h1dden: 1", "")) // no change
		require.NoError(t, admintest.Set(t.Context(), admin, k, "a: *h1dden", ""))
		_, err := admin.RestoreConfigVersion(t.Context(), k, api.ConfigRestore{Position: new(int64(1))})
		require.NoError(t, err)
		require.NoError(t, admintest.Remove(t.Context(), admin, k))
		for _, content := range []string{"shop", "cart"} {
			status, _, answer := auditCall(t, n, "POST /nacos/v1/cs/configs?dataId=a.Orders&group=mapping&content="+content, "", "casMd5", "0")
			require.Equal(t, http.StatusOK, status, answer)
		}
		for _, node := range nodes {
			require.NoError(t, node.router.WaitConsistent(t.Context()))
		}
		for _, node := range nodes {
			list, err := adminOf(t, node).AllEvents(t.Context(), api.EventQuery{DataID: k.Name}, 0)
			require.NoError(t, err)
			lines := auditOf(t, node, api.AuditQuery{DataID: k.Name})
			require.Equal(t, []string{"config-created shop.yaml", "config-changed shop.yaml", "config-restored shop.yaml", "config-removed shop.yaml"},
				eventNames(t, adminOf(t, node), api.EventQuery{DataID: k.Name}))
			require.Len(t, lines, 4)
			require.True(t, list.Items[2].Broken)
			require.Contains(t, string(lines[2].After), `"broken":true`)
			encoded, err := json.Marshal([]any{list, lines})
			require.NoError(t, err)
			require.NotContains(t, string(encoded), "h1dden")
			require.Len(t, auditOf(t, node, api.AuditQuery{Group: "mapping", DataID: "a.Orders"}), 2)
		}
	})
}

func TestConfigChanges_GrayReleasesAreRecorded_AndHousekeepingIsNot(t *testing.T) {
	t.Parallel()
	cfg := nodeConfig(t)
	cfg.AppConfigVersions = 1 // nearly each change drops a version
	n, k, ctx := runNode(t, cfg), shopConfig("shop.yaml"), t.Context()
	admin := adminOf(t, n)
	must := func(_ any, err error) { require.NoError(t, err) }
	release := func(content string) api.ConfigReleaseChange {
		return api.ConfigReleaseChange{Rule: api.ConfigRule{Tag: "a"}, Content: content, Force: true, ConfigWrite: api.ConfigWrite{Note: "try"}}
	}
	must(admin.ChangeConfig(ctx, k, api.ConfigChange{Content: new("1")}))
	must(admin.ChangeConfig(ctx, k, api.ConfigChange{Description: new("only this")}))
	must(admin.ChangeConfig(ctx, k, api.ConfigChange{Content: new("2"), ConfigWrite: api.ConfigWrite{DryRun: true}}))
	must(admin.SetRelease(ctx, k, release("[")))
	must(admin.SetRelease(ctx, k, release("2")))
	must(admin.Call(ctx, endpoint.PromoteRelease, api.ConfigReleaseEnd{ConfigName: api.ConfigNameOf(k), Release: "tag_a"},
		nil))
	must(admin.SetRelease(ctx, k, release("1")))
	require.NoError(t, admin.Do(ctx, endpoint.ReplaceConfigKey, nil, nil))
	must(admin.Call(ctx, endpoint.StopRelease, api.ConfigReleaseEnd{ConfigName: api.ConfigNameOf(k), Release: "tag_a"},
		nil))
	must(admin.Call(ctx, endpoint.DeleteConfig,
		api.ConfigRemoval{ConfigName: api.ConfigNameOf(k), ConfigWrite: api.ConfigWrite{Note: "unused"}}, nil))
	require.NoError(t, n.Close())
	n = runNode(t, cfg) // it replays its log

	list, err := adminOf(t, n).AllEvents(ctx, api.EventQuery{DataID: api.AllConfigs}, 0)
	require.NoError(t, err)
	lines := auditOf(t, n, api.AuditQuery{Kind: api.AuditConfiguration})
	require.Len(t, lines, len(list.Items))
	type version struct {
		Version, Origin int64
		Release, Note   string
		Broken          bool
	}
	want := []struct {
		kind   api.EventKind
		action string
		version
	}{
		{api.EventConfigRemoved, "deleted", version{Version: 8, Note: "unused"}},
		{api.EventGrayStopped, "gray-stopped", version{Version: 7, Release: "tag_a"}},
		{api.EventGrayPublished, "gray-published", version{Version: 6, Release: "tag_a", Note: "try"}},
		{api.EventGrayPromoted, "gray-promoted", version{Version: 5, Origin: 4}},
		{api.EventGrayPublished, "gray-published", version{Version: 4, Release: "tag_a", Note: "try"}},
		{api.EventGrayPublished, "gray-published", version{Version: 3, Release: "tag_a", Note: "try", Broken: true}},
		{api.EventConfigChanged, "changed", version{Version: 2}},
		{api.EventConfigCreated, "created", version{Version: 1}},
	}
	require.Len(t, lines, len(want))
	for i, w := range want {
		e, after := list.Items[i], version{}
		require.NoError(t, json.Unmarshal(lines[i].After, &after))
		require.Equal(t, []any{w.action, w.version}, []any{lines[i].Action, after})
		require.Equal(t, []any{w.kind, w.version}, []any{e.Kind, version{e.Version, e.Origin, e.Release, e.Text, e.Broken}})
		require.Equal(t, lines[i].Actor+"@"+lines[i].From, e.Actor)
	}
}
