package httpapi

import (
	"context"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/server/internal/cluster/confirm"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/delivery"
	"rollcall/server/internal/config/watch"
)

// lostPeer is a second node that does not answer.
type lostPeer struct{}

func (lostPeer) Names() []string { return []string{"n2"} }

func (lostPeer) Ask(context.Context, string, string, []byte) ([]byte, error) {
	return nil, consistency.ErrUnreachable
}

func TestListenersV3_WithoutAggregation_AskOnlyThisNode(t *testing.T) {
	n := open(t, Config{}, operator{})
	transit := confirm.NewTransit(confirm.Undisturbed("n1"))
	n.backend.Listeners = delivery.New(fanout.New("n1", lostPeer{}), n.backend.Configs, n.router, transit)
	n.useGuard(n.guard)
	n.run(t)
	n.publishConfigs(t, "a")
	w := n.backend.Configs.Notices().Watch(func() {}, func(naming.ServiceKey) bool { return true })
	t.Cleanup(w.Pause)
	w.Identify(appconfig.Client{Address: "127.0.0.7"})
	known, err := knownOf("a\x02g\x02" + n.storedConfig(t, "public/g/a").Checksum)
	require.NoError(t, err)
	w.Listen(t.Context(), []watch.Known{known})
	for path, want := range map[string]string{
		"/nacos/v3/admin/cs/config/listener": "127.0.0.7", "/v3/console/cs/config/listener": "127.0.0.7",
		"/nacos/v3/admin/cs/listener": "a+g+public", "/v3/console/cs/config/listener/ip": "a+g+public",
	} {
		request := "GET " + path + keyA + "&ip=127.0.0.7&aggregation="
		require.Contains(t, n.ok(t, request+"false").body, want)
		require.Equal(t, http.StatusServiceUnavailable, n.do(t, request, nil, nil).status, path)
		require.Equal(t, http.StatusBadRequest, n.do(t, request+"never", nil, nil).status, path)
	}
	v1 := n.do(t, "GET /nacos/v1/cs/configs/listener"+keyA+"&aggregation=false", nil, nil)
	require.Equal(t, http.StatusServiceUnavailable, v1.status)
}

func TestConfigV3_ParameterOfAGrayRelease_NeverChangesTheMainContent(t *testing.T) {
	n := start(t)
	n.publishConfigs(t, "a")
	for _, request := range []string{"POST /nacos/v3/admin/cs/config", "DELETE /nacos/v3/admin/cs/config", "DELETE /v3/console/cs/config"} {
		for _, limit := range []string{"grayName=east", "grayRuleExp=zone=east", "grayMatchRuleExp=zone=east"} {
			r := n.do(t, request+keyA+"&content=2&"+limit, nil, nil)
			require.Equal(t, http.StatusBadRequest, r.status, request, limit)
			require.Contains(t, r.body, "/nacos/v3/admin/cs/config/gray")
		}
	}
	require.Equal(t, "1", n.storedConfig(t, "public/g/a").Content)
}

func TestAccountsV3_SearchMode_HasAnyLetterCase(t *testing.T) {
	n := start(t)
	require.NoError(t, n.guard.AddRule(t.Context(), n.router.Direct(), "anna", "shop:*:*", "r"))
	require.NoError(t, n.guard.AddUser(t.Context(), "anna", "", "anna"))
	for _, list := range []string{"user", "role", "permission"} {
		for search, want := range map[string]int{"BLUR": 1, "blur": 1, "accurate": 0, "": 0} {
			target := "/nacos/v3/auth/" + list + "/list?pageNo=1&pageSize=9&username=an*&role=an*&search=" + search
			require.Equal(t, want, result[page[any]](t, n, target).TotalCount, target)
		}
	}
}
