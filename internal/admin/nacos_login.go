package admin

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"rollcall/internal/protocol/httpcall"
	"rollcall/internal/protocol/nacos"
)

// ErrNotAllowed means that a server refuses the login of a copy from Nacos, or that the login lacks a right.
var ErrNotAllowed = errors.New("access denied")

// nacosTimeout bounds a call to Nacos: a long poll, or a page of a list with large contents.
const nacosTimeout = time.Minute

// WithNacosLogin logs in at a Nacos server. The Client that it returns logs in again before its token
// ends, and when the server refuses the token.
func (c *Client) WithNacosLogin(ctx context.Context, name, password string) (*Client, error) {
	l := &nacosLogin{plain: c.WithToken(""), name: name, password: password}
	other := *c
	other.http = &http.Client{Timeout: nacosTimeout, Transport: l, CheckRedirect: func(r *http.Request, via []*http.Request) error {
		if r.URL.Host != via[0].URL.Host || r.URL.Scheme != via[0].URL.Scheme || len(via) > 5 {
			return http.ErrUseLastResponse // the token is for this server only
		}
		return nil
	}}
	_, err := l.token(ctx, "")
	return &other, err
}

// nacosLogin is a transport that adds a valid token to each request.
type nacosLogin struct {
	plain          *Client
	name, password string

	mu      sync.Mutex // held during a login, so that concurrent calls share it
	current string
	renewAt time.Time // zero: the server named no lifetime
}

// token returns a token that is neither old nor the refused one.
func (l *nacosLogin) token(ctx context.Context, refused string) (string, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.current != "" && l.current != refused && (l.renewAt.IsZero() || time.Now().Before(l.renewAt)) {
		return l.current, nil
	}
	token, seconds, err := nacos.New(l.plain.CallNacos).Login(ctx, l.name, l.password)
	switch name := l.name; {
	case hasStatus(err, http.StatusUnauthorized, http.StatusForbidden), err == nil && token == "":
		return "", fmt.Errorf("%w: %s refuses the login of %s: check the name and the password", ErrNotAllowed, l.plain.base.Host, name)
	case hasStatus(err, http.StatusInternalServerError): // the answer of 3.0 to a wrong password
		return "", fmt.Errorf("%w: log in at Nacos as %s: %w; check the name and the password", ErrNotAllowed, name, err)
	case err != nil:
		return "", fmt.Errorf("log in at Nacos as %s: %w", name, err)
	}
	l.current, l.renewAt = token, time.Time{}
	if seconds > 0 {
		l.renewAt = time.Now().Add(time.Duration(seconds) * time.Second / 2)
	}
	return l.current, nil
}

func (l *nacosLogin) RoundTrip(r *http.Request) (*http.Response, error) {
	next := l.plain.http.Transport
	if next == nil {
		next = http.DefaultTransport
	}
	for refused := ""; ; {
		token, err := l.token(r.Context(), refused)
		if err != nil {
			return nil, err
		}
		try := r.Clone(r.Context())
		if r.GetBody != nil {
			if try.Body, err = r.GetBody(); err != nil {
				return nil, err
			}
		}
		httpcall.Authorize(try, token)
		answer, err := next.RoundTrip(try)
		if err != nil || refused != "" || answer.StatusCode != http.StatusForbidden && answer.StatusCode != http.StatusUnauthorized {
			return answer, err
		}
		_ = answer.Body.Close()
		refused = token
	}
}

// denied marks the refusal of a login or right as [ErrNotAllowed].
func denied(err error) error {
	if hasStatus(err, http.StatusUnauthorized, http.StatusForbidden) && !errors.Is(err, ErrNotAllowed) {
		return fmt.Errorf("%w: %w", ErrNotAllowed, err)
	}
	return err
}

// deniedByNacos is [denied] without the advice to log in to Rollcall.
func deniedByNacos(err error) error {
	if refused, ok := errors.AsType[*refusedError](err); ok {
		refused.advice = ""
	}
	return denied(err)
}
