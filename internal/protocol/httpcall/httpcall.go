// Package httpcall makes single HTTP requests to a registry with a token. The SDK and package admin share it.
package httpcall

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"rollcall/internal/system/redirect"
	"rollcall/internal/wire"
)

// IdleTimeout closes unused connections before servers do: a connection that a server
// closes then means that the server has stopped.
const IdleTimeout = 10 * time.Second

// Answer is an answer with its body.
type Answer struct {
	Status int
	Header http.Header
	Body   []byte
}

// Form makes one request, with the parameters as a form for methods with a body.
// The token is not in the URL, which logs show.
func Form(
	ctx context.Context, h *http.Client, agent, token, method string, u url.URL, q url.Values, headers ...string,
) (Answer, error) {
	if method == http.MethodPost || method == http.MethodPut {
		headers = append([]string{"Content-Type", "application/x-www-form-urlencoded"}, headers...)
		return Do(ctx, h, agent, token, method, u, strings.NewReader(q.Encode()), headers...)
	}
	u.RawQuery = q.Encode()
	return Do(ctx, h, agent, token, method, u, nil, headers...)
}

// Do makes one request and reads its answer, whatever the status. headers are names and values in turn.
func Do(
	ctx context.Context, h *http.Client, agent, token, method string, u url.URL, body io.Reader, headers ...string,
) (out Answer, err error) {
	r, err := http.NewRequestWithContext(ctx, method, u.String(), body)
	if err != nil {
		return out, err
	}
	r.Header.Set("User-Agent", agent)
	Authorize(r, token)
	for k := 0; k < len(headers); k += 2 {
		r.Header.Set(headers[k], headers[k+1])
	}
	answer, err := redirect.Do(h, r)
	if err != nil {
		return out, &NoAnswerError{Host: u.Host, Err: err}
	}
	defer func() { _ = answer.Body.Close() }()
	if out.Body, err = io.ReadAll(io.LimitReader(answer.Body, wire.MaxAnswer)); err != nil {
		return out, fmt.Errorf("read the answer of %s: %w", u.Host, err)
	}
	out.Status, out.Header = answer.StatusCode, answer.Header
	return out, nil
}

// Authorize adds a token to a request, unless it is empty.
func Authorize(r *http.Request, token string) {
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
}

// NoAnswerError is returned for an HTTP request without a response. A change may have been made, unless Err
// is an error of dialing.
type NoAnswerError struct {
	Host string // as in the URL of the request
	Err  error  // the cause, usually a [*url.Error]
}

// Error returns the host and the cause.
func (e *NoAnswerError) Error() string { return "ask " + e.Host + ": " + e.Err.Error() }

// Unwrap returns the cause.
func (e *NoAnswerError) Unwrap() error { return e.Err }
