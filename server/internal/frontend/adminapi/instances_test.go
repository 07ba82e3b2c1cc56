package adminapi

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/frontend/web"
)

func TestInstances_PagesHaveEachInstanceOnce(t *testing.T) {
	n := start(t)
	var want, got []string
	for port := 8; port < 13; port++ {
		want = append(want, fmt.Sprint("127.0.0.1:", port))
		require.Equal(t, 200, n.send(t, "POST /rollcall/v1/instances?service=a", nil, web.JSON, fmt.Sprintf(`{"address":"127.0.0.1:%d"}`, port)).status)
	}
	for after, pages := "", 1; ; pages++ {
		var page api.List[api.Instance]
		require.NoError(t, json.Unmarshal([]byte(n.do(t, "GET /rollcall/v1/instances?service=a&size=2&after="+after, nil, nil).body), &page))
		require.Equal(t, len(want), page.Total)
		for _, i := range page.Items {
			got = append(got, i.Address)
		}
		if after = page.Next; after == "" {
			require.Equal(t, 3, pages)
			break
		}
	}
	require.Equal(t, want, got)
}

func TestInstances_BadRequestsChangeNothing(t *testing.T) {
	n := start(t)
	require.Equal(t, 200, n.send(t, "POST /rollcall/v1/instances?service=a", nil, web.JSON, `{"address":"127.0.0.1:1"}`).status)
	const patch = "PATCH /rollcall/v1/instances?service=a&address=127.0.0.1:1"
	for _, c := range [][3]string{
		{"DELETE /rollcall/v1/instances?service=a", "", "both missing"},
		{"DELETE /rollcall/v1/instances?service=a&selector=,", "", "selector is"},
		{"DELETE /rollcall/v1/instances?service=a&address=127.0.0.1:1,", "", "address is"},
		{"POST /rollcall/v1/instances?service=a", `{}`, "IP:PORT"},
		{patch, `{}`, "changes nothing"},
		{patch, `{"weight":1e9}`, "from 0 to 10000"},
		{patch, `{"weight":2,"expiresInMs":9000000000000000000}`, "ten years"},
		{patch, `{"metadata":{"":"x"}}`, "must not be empty"},
		{patch, `{"metadata":{"preserved.heart.beat.timeout":"1"}}`, "at most"},
		{"PATCH /rollcall/v1/service?service=a", `{"protectThreshold":-1}`, "from 0 to 1"},
		{"PATCH /rollcall/v1/service?service=a", `{"kind":"x"}`, "ephemeral or persistent"},
		{"PATCH /rollcall/v1/checks/settings?service=a&cluster=a,b", `{"type":"TCP"}`, "a,b"},
	} {
		n.send(t, c[0], nil, web.JSON, c[1]).requireError(t, 400, api.CodeInvalid, c[2])
	}
	require.Contains(t, n.do(t, "GET /rollcall/v1/service?service=a", nil, nil).body, `"instances":1,"healthy":1,"inTraffic":1,"overridden":0`)
}

func TestInstances_AnswersShowOnlyReadableServices(t *testing.T) {
	n := guarded(t)
	require.NoError(t, n.backend.Accounts.AddRule(t.Context(), n.backend.Router.Direct(), "blind", "public:*:*", "w"))
	require.NoError(t, n.backend.Accounts.AddUser(t.Context(), "blind", "", "blind"))
	i := naming.NewRegistration("127.0.0.1", 1)
	i.Metadata = naming.MetadataOf(map[string]string{"k": "hidden-word"})
	require.NoError(t, n.backend.Registry.RegisterAddress(t.Context(), naming.ServiceKey{Namespace: "public", Group: naming.DefaultGroup, Name: "a"}, &i))

	shop, blind := n.login(t, "shop"), n.login(t, "blind")
	require.NotContains(t, n.do(t, "GET /rollcall/v1/instances?namespace=shop&service=a", shop, nil).body, "public")
	for _, request := range []string{"GET instances", "GET service", "GET checks/settings", "POST checks/probe", "DELETE service", "DELETE instances"} {
		require.Equal(t, http.StatusForbidden, n.do(t, strings.Replace(request, " ", " "+prefix, 1)+"?service=a", shop, nil).status, request)
	}
	changed := n.send(t, "PATCH /rollcall/v1/instances?service=a&address=127.0.0.1:1", blind, web.JSON, `{"weight":2}`)
	require.JSONEq(t, `{"items":[{"address":"127.0.0.1:1","cluster":"DEFAULT"}]}`, changed.body)
}
