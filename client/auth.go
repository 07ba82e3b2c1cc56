package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync"
	"time"

	"rollcall/internal/protocol/httpcall"
	"rollcall/internal/wire"
)

// auth logs in and holds the access token.
type auth struct {
	client  *Client
	loginCh chan struct{}       // capacity 1: full during a login
	file    *httpcall.TokenFile // replaces token; nil: none

	mu        sync.Mutex
	token     string
	renewAt   time.Time // zero: never
	lastLogin time.Time // when the last login ended
	lastErr   error     // of that login
}

// loginInterval is the shortest time between two logins that refused tokens cause.
const loginInterval = 5 * time.Second

// tokenFileInterval is the time for which calls use a file's token without reading it again, unless it is refused.
const tokenFileInterval = time.Second

func newAuth(c *Client) *auth {
	return &auth{client: c, token: c.cfg.Token, loginCh: make(chan struct{}, 1)}
}

// current returns the token, empty if there is none.
func (a *auth) current() string {
	if a.file != nil {
		return a.file.Token(tokenFileInterval)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.token
}

// renewIfDue logs in if there is no token or it expires soon.
func (a *auth) renewIfDue(ctx context.Context, s server) error {
	a.mu.Lock()
	due := a.client.cfg.Username != "" && (a.token == "" || !a.renewAt.IsZero() && time.Now().After(a.renewAt))
	last, err := a.lastLogin, a.lastErr
	a.mu.Unlock()
	switch {
	case !due:
		return nil
	case hasCode(err, codeForbidden) && time.Since(last) < loginInterval:
		return err
	}
	return a.login(ctx, s, last)
}

// renewed replaces the used token if err is the refusal of a call for lack of permission. It
// reports whether the call is worth repeating.
func (a *auth) renewed(ctx context.Context, s server, used string, err error) bool {
	if a.file != nil {
		return hasCode(err, codeForbidden) && a.file.Token(0) != used
	}
	canLogIn := a.client.cfg.Username != "" || a.client.hooks.NewToken != nil
	if !hasCode(err, codeForbidden) || !canLogIn {
		return false
	}
	a.mu.Lock()
	last, replaced := a.lastLogin, a.token != used
	a.mu.Unlock()
	return replaced || time.Since(last) >= loginInterval && a.login(ctx, s, last) == nil
}

// login gets a new token. If another login has ended since the one at last, it returns the result of that instead:
// a server needs about 100 ms of CPU time to check a password.
func (a *auth) login(ctx context.Context, s server, last time.Time) error {
	select {
	case a.loginCh <- struct{}{}:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	defer func() { <-a.loginCh }()
	a.mu.Lock()
	overtaken, lastErr := !a.lastLogin.Equal(last), a.lastErr
	a.mu.Unlock()
	if overtaken {
		return lastErr
	}
	token, ttl, err := a.newToken(ctx, s)
	a.mu.Lock()
	defer a.mu.Unlock()
	a.lastLogin, a.lastErr = time.Now(), err
	if err != nil {
		return err
	}
	a.token, a.renewAt = token, time.Time{}
	if ttl > 0 {
		a.renewAt = time.Now().Add(ttl - ttl/10)
	}
	return nil
}

// newToken returns a token and its lifetime; 0: unknown.
func (a *auth) newToken(ctx context.Context, s server) (string, time.Duration, error) {
	if hook := a.client.hooks.NewToken; hook != nil {
		token, err := hook(ctx)
		return token, 0, err
	}
	form := url.Values{"username": {a.client.cfg.Username}, "password": {a.client.cfg.Password}}
	var answer struct {
		Token wire.Str `json:"accessToken"`
		TTL   wire.Int `json:"tokenTtl"` // seconds
	}
	err := firstSupported(
		func() error { return a.client.send(ctx, s, http.MethodPost, "/v1/auth/users/login", form, "", &answer) },
		func() error { return a.client.send(ctx, s, http.MethodPost, "/v3/auth/user/login", form, "", &answer) },
	)
	if err == nil && answer.Token == "" {
		err = errors.New("the answer has no accessToken")
	}
	if err != nil {
		return "", 0, fmt.Errorf("log in as %s: %w", a.client.cfg.Username, err)
	}
	return string(answer.Token), time.Duration(answer.TTL) * time.Second, nil
}
