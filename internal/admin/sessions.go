package admin

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/internal/protocol/nacos"
)

// sessionCookie has the token of a session.
const sessionCookie = "rollcall_session"

var errNoCookie = errors.New("has no cookie " + sessionCookie + ": let the proxy pass on the header Set-Cookie")

// Login returns a token for a name and a password, and its lifetime in seconds. It also works with a Nacos server.
func (c *Client) Login(ctx context.Context, name, password string) (token string, ttl int64, err error) {
	token, ttl, err = c.BeginSession(ctx, api.Login{User: name, Password: password})
	if errors.Is(err, ErrNotRollcall) || errors.Is(err, errNoCookie) {
		token, ttl, err = nacos.New(c.CallNacos).Login(ctx, name, password)
	}
	if cause, ok := errors.AsType[*api.Error](err); ok && cause.Reason == api.ReasonCredentials {
		// The usual advice would be to log in.
		const text = "wrong user or password, or the user is disabled"
		return "", 0, &refusedError{status: http.StatusUnauthorized, text: text}
	}
	if err == nil && token == "" {
		err = c.unexpectedAnswer()
	}
	return token, ttl, err
}

// BeginSession logs in as the console does, and returns the token with its lifetime in seconds.
func (c *Client) BeginSession(ctx context.Context, login api.Login) (token string, ttl int64, err error) {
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
	return "", 0, fmt.Errorf("the response of %s %w", c.base.Host, errNoCookie)
}

// EndSession revokes the client's token on all nodes.
func (c *Client) EndSession(ctx context.Context) error {
	if err := c.Do(ctx, endpoint.EndSession, nil, nil); err != nil {
		return err
	}
	// A node of 0.7.0 reports success for the token of a Nacos login, and does nothing.
	if s, err := c.Call(ctx, endpoint.GetSession, nil, nil); err == nil && s.User != "" {
		return fmt.Errorf("%s still accepts the token: upgrade that node", c.base.Host)
	}
	return nil
}
