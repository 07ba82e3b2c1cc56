package admin

import (
	"context"
	"fmt"

	"rollcall/api"
	"rollcall/internal/endpoint"
)

// sessionCookie has the token of a session.
const sessionCookie = "rollcall_session"

// FinishLogin returns a token for the callback of an OpenID Connect provider, and its lifetime in seconds.
func (c *Client) FinishLogin(ctx context.Context, login api.Login) (token string, ttl int64, err error) {
	ctx, cancel := context.WithTimeout(ctx, endpoint.BeginSession.Timeout)
	defer cancel()
	answer, err := c.send(ctx, endpoint.BeginSession, nil, login)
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
