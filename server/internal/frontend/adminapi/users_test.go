package adminapi

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/account"
)

// lagging is an operator whose other node confirms nothing until it is back.
type lagging struct {
	operator
	back *atomic.Bool
}

func (l lagging) AwaitApplied(context.Context) []string {
	if l.back.Load() {
		return nil
	}
	return []string{"n2"}
}

// user returns a user; the zero value if there is none.
func (n *node) user(name string) api.User {
	users := n.backend.Accounts.Users()
	if at := slices.IndexFunc(users, func(u api.User) bool { return u.Name == name }); at >= 0 {
		return users[at]
	}
	return api.User{}
}

func TestChangeRoles_Refused_ChangesNothing(t *testing.T) {
	c := startConfigs(t)
	for body, words := range map[string]string{
		`{"grant":["reader"],"revoke":["ROLE_ADMIN"]}`:    "the last administrator stays",
		`{"grant":["reader","raeder"]}`:                   "there is no such role",
		`{"grant":["reader","shop"],"revoke":["reader"]}`: "both granted and revoked",
		`{}`: "changes nothing",
	} {
		r := c.ask("PATCH user/roles?username=admin", body)
		require.GreaterOrEqual(t, r.status, http.StatusBadRequest, body)
		require.Contains(t, r.body, words)
		require.Equal(t, []string{account.RoleAdmin}, c.user("admin").Roles)
	}
}

func TestChangeRoles_NodeLags_IsOneWriteAndTheWaitIsNone(t *testing.T) {
	other := lagging{back: new(atomic.Bool)}
	n := open(t, other, enforcing())
	for _, name := range []string{"anna", "ben"} {
		require.NoError(t, n.backend.Accounts.AddUser(t.Context(), name, "", account.RoleAdmin, account.RoleWriter))
		n.login(t, name)
	}
	ben := configCaller{n, t, n.login(t, "ben")}
	n.failWrite.Store(2)
	ben.ask("PATCH user/roles?username=ben", `{"grant":["reader"],"revoke":["ROLE_ADMIN","writer"]}`).
		requireError(t, http.StatusServiceUnavailable, api.CodeUnavailable, "has not reached n2")
	require.Equal(t, []string{account.RoleReader}, n.user("ben").Roles)

	require.Contains(t, ben.ask("POST removals/wait", "").body, api.ReasonRemovalPending)
	other.back.Store(true)
	require.Equal(t, http.StatusNoContent, ben.ask("POST removals/wait", "").status)
	require.EqualValues(t, 1, n.failWrite.Load(), "only the change has written")
}

func TestCreateUser_WithAToken_IsCheckedFirstAndReportsItsFirstWrite(t *testing.T) {
	c := startConfigs(t)
	const create = "POST user?username=app"
	for _, body := range []string{
		`{"token":{"ttl":"soon"}}`, `{"token":{"description":"a\nb"}}`, `{"roles":["raeder"],"token":{}}`,
		`{"password":"a long walk by the sea","token":{}}`, `{"password":"short"}`,
	} {
		require.GreaterOrEqual(t, c.ask(create, body).status, http.StatusBadRequest, body)
		require.Zero(t, c.user("app"), body)
	}
	created := askConfigs[api.UserCreated](c, create, `{"roles":["reader"],"token":{"ttl":"720h"}}`)
	app := configCaller{c.node, t, http.Header{"Authorization": {"Bearer " + created.Token}}}
	require.Equal(t, []string{account.RoleReader}, askConfigs[api.Session](app, "GET session", "").Roles)

	c.failWrite.Store(2)
	r := c.ask("POST user?username=half", `{"token":{}}`)
	r.requireError(t, http.StatusServiceUnavailable, api.CodeUnavailable, "created without a token: half")
	require.Contains(t, r.body, `"reason":"partial"`)
}

func TestChangeUser_PasswordForAnApplicationWithTokens_ChangesNothing(t *testing.T) {
	c := startConfigs(t)
	c.node.login(t, "reader")
	change := url.Values{"password": {"a long walk by the sea"}, "disabled": {"true"}}
	r := c.do(t, "PUT "+prefix+"users/reader", c.login, change)
	require.Equal(t, http.StatusBadRequest, r.status)
	require.Contains(t, r.body, "that application has tokens")
	require.Equal(t, api.User{Name: "reader", Roles: []string{account.RoleReader}}, c.user("reader"))

	require.Equal(t, http.StatusOK, c.do(t, "PUT "+prefix+"users/nobody", c.login, change).status, "it has no token")
}

func TestRemoveRole_WriteFails_NamesTheUsersThatHaveLostIt(t *testing.T) {
	c := startConfigs(t)
	c.failWrite.Store(2)
	r := c.do(t, "DELETE "+prefix+"roles/shop", c.login, nil)
	require.Contains(t, r.body, "these users have lost the role: shop")
	require.Contains(t, r.header.Get(api.ErrorHeader), "reason=partial")
}
