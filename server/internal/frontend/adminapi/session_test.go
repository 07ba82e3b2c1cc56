package adminapi

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/web"
)

func TestSession_DescribesTheCaller(t *testing.T) {
	const get, data = "GET /rollcall/v1/session", `"service read","service write","configuration read","configuration write"`
	n := guarded(t)
	require.NoError(t,
		n.backend.Accounts.AddRule(t.Context(), n.backend.Router.Direct(), "shop", "public:G:naming/orders", "r"))
	for want, header := range map[string]http.Header{
		`{"user":"","roles":[],"permissions":[],"rules":[],"enforced":true}`:       nil,
		`{"user":"nobody","roles":[],"permissions":[],"rules":[],"enforced":true}`: n.login(t, "nobody"),
		`{"user":"shop","roles":["shop"],"permissions":[` + data + `],"enforced":true,
			"rules":[{"resource":"public:G:naming/orders","action":"r"},{"resource":"shop:*:*","action":"rw"}]}`: n.login(t, "shop"),
		`{"user":"local admin","roles":["ROLE_ADMIN"],"permissions":[` + data + `,"operator read","operator write","admin"],
			"rules":[{"resource":"*:*:*","action":"rw"}],"enforced":true}`: {"Authorization": {"Bearer operator"}},
	} {
		require.JSONEq(t, want, n.do(t, get, header, nil).body)
	}
	require.JSONEq(t, `{"user":"","roles":[],"permissions":[`+data+`,"operator read"],"rules":[{"resource":"*:*:*","action":"rw"}],"enforced":true,"noUsers":true}`,
		open(t, operator{}, enforcing()).do(t, get, nil, nil).body, "before the first user")
	require.Contains(t, start(t).do(t, get, nil, nil).body, `"enforced":false`)

	disabled := n.login(t, "reader")
	disable := access.UserEdit{Disabled: new(true)}
	require.NoError(t, n.backend.Accounts.EditUser(t.Context(), n.backend.Router.Direct(), "reader", disable))
	for _, header := range []http.Header{disabled, {"Authorization": {"Bearer wrong"}}, {"Authorization": {"Basic !!"}}, {"Authorization": {"Other x"}}} {
		n.do(t, get, header, nil).requireError(t, 401, api.CodeUnauthenticated, "token")
	}
}

type leaderless struct{ operator }

func (leaderless) Nodes() []api.NodeState {
	return []api.NodeState{{Self: true, NoLeader: "no quorum"}}
}

func TestSession_WithoutLeader_TellsOnlyCallersWithAPermission(t *testing.T) {
	n := guarded(t)
	n.backend.Operator = leaderless{}
	require.Contains(t, n.do(t, "GET /rollcall/v1/session", n.login(t, "shop"), nil).body, `"noLeader":true`)
	require.NotContains(t, n.do(t, "GET /rollcall/v1/session", nil, nil).body, "noLeader")
}

func TestChangeOwnPassword_NeedsTheOldOne_AndKeepsOnlyThisSession(t *testing.T) {
	const old, next = "a long walk by the sea", "two short runs in the rain"
	n := guarded(t)
	require.NoError(t, n.backend.Accounts.AddUser(t.Context(), "ben", ""))
	secret, err := n.backend.Accounts.AddSecret(t.Context(), "ben")
	require.NoError(t, err)
	// A node of 0.7.0 gives a password to an application that has a secret.
	ben := consistency.RecordKey{Collection: "users", Name: "ben"}
	require.NoError(t, n.backend.Router.Direct().Set(t.Context(), ben, nil, map[string]string{"password": "any"}))
	require.NoError(t, n.backend.Accounts.ChangePassword(t.Context(), n.backend.Router.Direct(), "ben", old))
	change := func(header http.Header, from, to string) response {
		return n.send(t, "PUT /rollcall/v1/password", header, web.JSON, fmt.Sprintf(`{"oldPassword":%q,"password":%q}`, from, to))
	}
	cookieOf := func(r response) http.Header {
		require.Equal(t, http.StatusOK, r.status, r.body)
		cookie, err := http.ParseSetCookie(r.header.Get("Set-Cookie"))
		require.NoError(t, err)
		return http.Header{"Cookie": {cookie.Name + "=" + cookie.Value}}
	}
	before := cookieOf(n.send(t, "POST /rollcall/v1/session", nil, web.JSON, `{"user":"ben","password":"`+old+`"}`))

	change(nil, old, next).requireError(t, 401, api.CodeUnauthenticated, "")
	change(http.Header{"Authorization": {"Bearer operator"}}, old, next).requireError(t, 403, api.CodeForbidden, "only a user")
	change(before, "", next).requireError(t, 400, api.CodeInvalid, "oldPassword is missing")
	change(before, old, "short").requireError(t, 400, api.CodeInvalid, "10 characters")
	change(before, "not the old one", next).requireError(t, 400, api.CodeInvalid, "current password is wrong")
	change(before, secret, next).requireError(t, 400, api.CodeInvalid, "current password is wrong")

	after := cookieOf(change(before, old, next))
	require.Contains(t, n.do(t, "GET /rollcall/v1/session", after, nil).body, `"user":"ben"`)
	require.Equal(t, http.StatusUnauthorized, n.do(t, "GET /rollcall/v1/session", before, nil).status)
}
