package adminapi

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
)

func TestSession_DescribesTheCaller(t *testing.T) {
	const get, data = "GET /rollcall/v1/session", `"service read","service write","configuration read","configuration write"`
	n := guarded(t)
	require.NoError(t, n.backend.Accounts.AddRule(t.Context(), "shop", "public:G:naming/orders", "r"))
	for want, header := range map[string]http.Header{
		`{"user":"","roles":[],"permissions":[],"rules":[],"enforced":true}`:       nil,
		`{"user":"nobody","roles":[],"permissions":[],"rules":[],"enforced":true}`: n.login(t, "nobody"),
		`{"user":"shop","roles":["shop"],"permissions":[` + data + `],"enforced":true,
			"rules":[{"resource":"public:G:naming/orders","action":"r"},{"resource":"shop:*:*","action":"rw"}]}`: n.login(t, "shop"),
		`{"user":"operator of this machine","roles":["ROLE_ADMIN"],"permissions":[` + data + `,"operator read","operator write","admin"],
			"rules":[{"resource":"*:*:*","action":"rw"}],"enforced":true}`: {"Authorization": {"Bearer operator"}},
	} {
		require.JSONEq(t, want, n.do(t, get, header, nil).body)
	}
	require.JSONEq(t, `{"user":"","roles":[],"permissions":[`+data+`,"operator read"],"rules":[{"resource":"*:*:*","action":"rw"}],"enforced":true,"noUsers":true}`,
		open(t, operator{}, enforcing()).do(t, get, nil, nil).body, "before the first user")
	require.Contains(t, start(t).do(t, get, nil, nil).body, `"enforced":false`)

	disabled := n.login(t, "reader")
	require.NoError(t, n.backend.Accounts.Disable(t.Context(), "reader", true))
	for _, header := range []http.Header{disabled, {"Authorization": {"Bearer wrong"}}, {"Authorization": {"Basic !!"}}, {"Authorization": {"Other x"}}} {
		n.do(t, get, header, nil).requireError(t, 401, api.CodeUnauthenticated, "token")
	}
}
