package webhook

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"
)

const (
	requestTimeout   = 15 * time.Second
	maxResponseBytes = 64 << 10
)

// refusal is a response that confirms nothing.
type refusal struct {
	status     int
	retryAfter time.Duration
	cause      error // may be nil
}

func (r *refusal) Error() string {
	statusSaysAll := r.status/100 != 2 && errors.Is(r.cause, errUnconfirmed)
	switch text := fmt.Sprint("status ", r.status); {
	case r.status/100 == 3:
		return text + "; redirects are not followed, so use the final URL"
	case r.cause == nil || statusSaysAll:
		return text
	default:
		return text + ", " + r.cause.Error()
	}
}

func (r *refusal) Unwrap() error { return r.cause }

// post makes one request. Of the URL, its error has only the host. It calls the transport itself, because
// an [http.Client] follows redirects and quotes the URL.
func post(ctx context.Context, transport http.RoundTripper, c *Config, p *payload) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	r, err := newRequest(ctx, c, p)
	if err != nil {
		return err
	}
	response, err := transport.RoundTrip(r)
	var body []byte
	if err == nil {
		defer response.Body.Close()
		body, err = io.ReadAll(io.LimitReader(response.Body, maxResponseBytes))
	}
	switch {
	case err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded):
		return fmt.Errorf("%s has not responded within %s", c.url.Host, requestTimeout)
	case err != nil:
		cause, _, _ := strings.Cut(err.Error(), `"`) // the rest quotes a malformed response
		return fmt.Errorf("%s: %s", c.url.Host, strings.TrimRight(cause, ": "))
	}
	cause := formats()[c.kind].check(body)
	if response.StatusCode/100 == 2 && cause == nil {
		return nil
	}
	return fmt.Errorf("%s responds with %w", c.url.Host, &refusal{response.StatusCode, retryAfter(response.Header), cause})
}

func newRequest(ctx context.Context, c *Config, p *payload) (*http.Request, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, c.url.String(), http.NoBody)
	if err != nil {
		return nil, errors.New("the URL is not valid")
	}
	body, err := formats()[c.kind].request(r, p, c.secrets, time.Now())
	if err != nil {
		return nil, err
	}
	r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	r.Header.Set("Content-Type", "application/json; charset=utf-8")
	r.Header.Set("User-Agent", "Rollcall")
	if password, given := c.url.User.Password(); given {
		r.SetBasicAuth(c.url.User.Username(), password)
	}
	return r, nil
}

// retryAfter returns the pause that a response asks for, up to the time after which its notice expires; 0: none.
func retryAfter(h http.Header) time.Duration {
	value := h.Get("Retry-After")
	if seconds, err := strconv.Atoi(value); err == nil {
		return time.Duration(min(max(seconds, 0), int(maxAge.Seconds()))) * time.Second
	}
	if at, err := http.ParseTime(value); err == nil {
		return min(max(time.Until(at), 0), maxAge)
	}
	return 0
}
