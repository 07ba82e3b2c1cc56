package admin

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"rollcall/api"
)

// sessionCookie has the token of a session.
const sessionCookie = "rollcall_session"

// Providers returns the identity providers of the node. Only administrators see those of workloads.
func (c *Client) Providers(ctx context.Context) ([]api.Provider, error) {
	list, err := callAPI[api.List[api.Provider]](ctx, c, http.MethodGet, "providers", nil, nil)
	return list.Items, err
}

// StartLogin begins an OpenID Connect login, which [Client.FinishLogin] or [Client.TestLogin] finishes.
func (c *Client) StartLogin(ctx context.Context, start api.LoginStart) (api.PendingLogin, error) {
	return callBulk[api.PendingLogin](ctx, c, http.MethodPost, "session/start", nil, start)
}

// FinishLogin returns a token for the callback of an OpenID Connect provider, and its lifetime in seconds.
func (c *Client) FinishLogin(ctx context.Context, login api.Login) (token string, ttl int64, err error) {
	ctx, cancel := context.WithTimeout(ctx, bulkTimeout)
	defer cancel()
	body, _ := json.Marshal(login) //nolint:gosec // the request is meant to have the secret; strings always encode
	header := http.Header{"Content-Type": {"application/json"}}
	answer, err := c.stream(ctx, http.MethodPost, "/rollcall/v1/session", nil, header, bytes.NewReader(body))
	if err != nil {
		return "", 0, err
	}
	defer answer.Body.Close()
	for _, cookie := range answer.Cookies() {
		if cookie.Name == sessionCookie && cookie.MaxAge > 0 {
			return cookie.Value, int64(cookie.MaxAge), nil
		}
	}
	return "", 0, fmt.Errorf("the response of %s has no cookie %s: let the proxy pass on the header Set-Cookie", c.base.Host, sessionCookie)
}

// TestLogin makes a login at a provider without beginning a session. A failed login is a result, and no error.
func (c *Client) TestLogin(ctx context.Context, login api.Login) (api.LoginTest, error) {
	return callBulk[api.LoginTest](ctx, c, http.MethodPost, "providers/test", nil, login)
}

// Bind gives a role to a group or to subjects of a provider.
func (c *Client) Bind(ctx context.Context, role string, b api.Binding) error {
	_, err := callAPI[struct{}](ctx, c, http.MethodPut, "binding", api.BindingQuery{Role: role, Binding: b}, nil)
	return err
}

// Unbind removes a binding. It fails if the role does not have it.
func (c *Client) Unbind(ctx context.Context, role string, b api.Binding) error {
	_, err := callAPI[struct{}](ctx, c, http.MethodDelete, "binding", api.BindingQuery{Role: role, Binding: b}, nil)
	return err
}

// LogoutIdentity ends all sessions of PROVIDER/NAME or PROVIDER/ID. It fails if no recent login has the name or id.
func (c *Client) LogoutIdentity(ctx context.Context, identity string) error {
	_, err := callAPI[struct{}](ctx, c, http.MethodDelete, "sessions", api.SessionsQuery{Identity: identity}, nil)
	return err
}
