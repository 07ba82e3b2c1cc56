package link_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/internal/account"
	"rollcall/internal/admin/admintest"
	"rollcall/internal/endpoint"
	"rollcall/internal/problem/problemtest"
	"rollcall/naming"
)

func TestLink_TwoSites_FollowConfigurationsOnlyOnRequest(t *testing.T) {
	t.Parallel()
	here, there := startSite(t), startSite(t)
	app := naming.ServiceKey{Namespace: "shop", Group: "G", Name: "app.txt"}
	mapping := naming.ServiceKey{Namespace: "shop", Group: "mapping", Name: "shop.Orders"}
	content := func(s site, k naming.ServiceKey) string {
		text, _ := s.node.Admin.Config(t.Context(), k)
		return text
	}
	require.NoError(t, admintest.Set(t.Context(), there.node.Admin, app, "a", "text"))
	require.NoError(t, admintest.Set(t.Context(), here.node.Admin, mapping, "orders", "text"))
	there.register(t, "shop", "orders", 80, 1)
	other := clitest.StoppedServer() + "," + there.address

	awaitOutput(t, here.startLink(other, "-n shop"), "linked 1 service")
	require.Equal(t, "orders", content(there, mapping))
	require.Empty(t, content(here, app))
	here.Expect(linkTo(there.address, "-n shop --check --follow-configs"), 1, "missing here")

	awaitOutput(t, here.startLink(other, "-n shop --follow-configs"), "linked 1 service")
	require.Equal(t, "a", content(here, app))
	here.Expect(linkTo(there.address, "-n shop --check --follow-configs"), 0, "equal: 1 of 1 services")
}

func TestLink_AllNamespaces_IncludesThoseWithOnlyConfigurations(t *testing.T) {
	t.Parallel()
	here, there := startSite(t), startSite(t)
	require.NoError(t, there.node.Admin.Grant(t.Context(), "link", account.RoleWriter, true))
	app := naming.ServiceKey{Namespace: "ghost", Group: "G", Name: "app.txt"}
	require.NoError(t, admintest.Set(t.Context(), there.node.Admin, app, "a", "text"))
	here.Expect(linkTo(there.address, "--all-namespaces --follow-configs --check"), 1, "namespace ghost: missing here")
}

func TestLink_Conflict_IsShownToOperatorsAndStallsNoRollout(t *testing.T) {
	t.Parallel()
	here, there, ctx := startSite(t), startSite(t), t.Context()
	app := naming.ServiceKey{Namespace: "shop", Group: "G", Name: "app.txt"}
	require.NoError(t, admintest.Set(ctx, there.node.Admin, app, "a", "text"))
	require.NoError(t, admintest.Set(ctx, here.node.Admin, app, "b", "text"))
	status := func() api.Overview { o, _ := here.node.Admin.Call(ctx, endpoint.GetOverview, nil, nil); return o }
	p := here.startLink(there.address, "-n shop --follow-configs --listen 127.0.0.1:0")
	require.Equal(t, "app.txt", problemtest.Await(t, status, "link-incomplete").DataID)
	require.NoError(t, here.node.Admin.AddRule(ctx, "bank", api.Rule{Resource: "bank:*:*", Action: "rw"}))
	require.NoError(t, here.node.Admin.AddUser(ctx, "banker", "", "", []string{"bank"}, true))
	token, err := here.node.Admin.AddSecret(ctx, "banker")
	require.NoError(t, err)
	foreign, err := here.node.Admin.WithToken(token).Call(ctx, endpoint.GetOverview, nil, nil)
	require.NoError(t, err)
	require.Empty(t, append(foreign.Problems, foreign.Notices...))
	for query, want := range map[string]int{"": 503, "?only=sides": 200, "?only=typo": 400} {
		clitest.Eventually(t, func() bool { got, _ := get(t, monitorOf(p)+"/readyz"+query); return got == want }, query)
	}
}

func TestLink_UnderApproval_ReportsTheRefusal(t *testing.T) {
	t.Parallel()
	here, there, ctx := startSite(t), startSite(t), t.Context()
	app := naming.ServiceKey{Namespace: "shop", Group: "G", Name: "app.txt"}
	require.NoError(t, admintest.Set(ctx, there.node.Admin, app, "a", "text"))
	_, err := here.node.Admin.Call(ctx, endpoint.CreateNamespace, api.NamespaceQuery{Namespace: "shop"},
		api.NamespaceChange{Approvers: new(account.RoleAdmin)})
	require.NoError(t, err)
	here.startLink(there.address, "-n shop --follow-configs")
	status := func() api.Overview { o, _ := here.node.Admin.Call(ctx, endpoint.GetOverview, nil, nil); return o }
	require.Contains(t, problemtest.Await(t, status, "link-incomplete").Text, "need approval: turn approval off until the move is over")
}
