package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync"
	"time"

	"rollcall/server/wire"
)

// auth logs in and holds the access token.
type auth struct {
	client  *Client
	loginCh chan struct{} // capacity 1: full during a login

	mu        sync.Mutex
	token     string
	renewAt   time.Time // zero: never
	lastLogin time.Time
}

// loginInterval is the shortest time between two logins that refused tokens cause.
const loginInterval = 5 * time.Second

func newAuth(c *Client) *auth {
	return &auth{client: c, token: c.cfg.Token, loginCh: make(chan struct{}, 1)}
}

// current returns the token, empty if there is none.
func (a *auth) current() string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.token
}

// renewIfDue logs in if there is no token or it expires soon.
func (a *auth) renewIfDue(ctx context.Context, s server) error {
	a.mu.Lock()
	due := a.client.cfg.Username != "" && (a.token == "" || !a.renewAt.IsZero() && time.Now().After(a.renewAt))
	a.mu.Unlock()
	if !due {
		return nil
	}
	return a.login(ctx, s)
}

// renewed replaces the token if err is the refusal of a call for lack of permission. It
// reports whether the call is worth repeating.
func (a *auth) renewed(ctx context.Context, s server, err error) bool {
	if !hasCode(err, codeForbidden) || a.client.cfg.Username == "" {
		return false
	}
	a.mu.Lock()
	recent := time.Since(a.lastLogin) < loginInterval
	a.mu.Unlock()
	return !recent && a.login(ctx, s) == nil
}

func (a *auth) login(ctx context.Context, s server) error {
	select {
	case a.loginCh <- struct{}{}:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	defer func() { <-a.loginCh }()
	a.mu.Lock()
	a.lastLogin = time.Now()
	a.mu.Unlock()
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
		return fmt.Errorf("log in as %s: %w", a.client.cfg.Username, err)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.token, a.renewAt = string(answer.Token), time.Time{}
	if ttl := time.Duration(answer.TTL) * time.Second; ttl > 0 {
		a.renewAt = time.Now().Add(ttl - ttl/10)
	}
	return nil
}
