package admin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strings"

	"rollcall/internal/endpoint"
	"rollcall/internal/protocol/httpcall"
	"rollcall/internal/system/redirect"
	"rollcall/internal/text/address"
)

// url returns the URL of an escaped path. The context path of the server replaces /nacos.
func (c *Client) url(path string) *url.URL {
	u := *c.base
	u.Path = c.at.Root()
	if rest, ok := strings.CutPrefix(path, address.DefaultPath+"/"); ok {
		u.Path, path = c.at.Path, "/"+rest
	}
	// JoinPath would resolve a name such as "..", and so call another route.
	parts := strings.Split(path, "/")
	for n, part := range parts {
		if part == "." || part == ".." {
			parts[n] = strings.Repeat("%2E", len(part))
		}
	}
	u.RawPath = u.EscapedPath() + strings.Join(parts, "/")
	u.Path, _ = url.PathUnescape(u.RawPath) // both parts are escaped
	return &u
}

// call makes one request and decodes the answer into into, unless it is nil. headers are names and values.
func (c *Client) call(ctx context.Context, method, path string, q url.Values, into any, headers ...string) error {
	if c.consistent && method == http.MethodGet && q != nil && !strings.HasPrefix(path, endpoint.Prefix) {
		q.Set("consistent", "true")
	}
	answer, err := httpcall.Form(ctx, c.http, c.agent, c.currentToken(), method, *c.url(path), q, headers...)
	if err != nil {
		return c.unanswered(err)
	}
	text := answer.Body
	if answer.Status != http.StatusOK {
		return c.refusalOf(path, answer.Status, answer.Header, text)
	}
	raw, undecoded := into.(*[]byte)
	if !undecoded && isPage(text) && strings.HasPrefix(path, endpoint.Prefix) {
		return c.notRollcall(answer.Status, "a web page")
	}
	if err := c.confirmSuccess(ctx, path); err != nil {
		return err
	}
	if undecoded {
		*raw = text
		return nil
	}
	if isPage(text) {
		return fmt.Errorf("%s answered with a web page instead of data: %s", c.base.Host, c.pathAdvice())
	}
	if into == nil {
		return nil
	}
	if err := json.Unmarshal(text, into); err != nil {
		return fmt.Errorf("%w (%w)", c.unexpectedAnswer(), err)
	}
	return nil
}

// CallNacos calls an endpoint of the Nacos API that has no method here, and decodes the JSON of the answer into into,
// unless that is nil. path follows the context path, as in /v1/ns/service. The error is [errors.ErrUnsupported] if
// the server lacks the endpoint or its subject, and [ErrNotAllowed] if it refuses the caller.
func (c *Client) CallNacos(ctx context.Context, method, path string, form url.Values, into any) error {
	return c.callNacos(ctx, method, path, form, into)
}

func (c *Client) callNacos(ctx context.Context, method, path string, form url.Values, into any, headers ...string) error {
	err := c.call(ctx, method, address.DefaultPath+path, form, into, headers...)
	if notServed(err) {
		return fmt.Errorf("%w: %w", errors.ErrUnsupported, err)
	}
	return deniedByNacos(err)
}

// maxRefusal is the size in bytes up to which a refusal is read. That of an import lists its configurations.
const maxRefusal = 64 << 20

// stream makes a call of Rollcall's own API and leaves its answer to the caller, without the time limit of other
// calls. The caller closes the body.
func (c *Client) stream(
	ctx context.Context, route endpoint.Route, q url.Values, header http.Header, body io.Reader,
) (*http.Response, error) {
	path := route.FullPath()
	u := c.url(path)
	u.RawQuery = q.Encode()
	r, err := http.NewRequestWithContext(ctx, route.Method, u.String(), body)
	if err != nil {
		return nil, err
	}
	maps.Copy(r.Header, header)
	r.Header.Set("User-Agent", c.agent)
	if c.consistent && route.Method == http.MethodGet && !q.Has("consistent") { // the node would wait twice
		r.Header.Set(endpoint.ConsistentHeader, "true")
	}
	if c.newNamespace != "" {
		r.Header.Set(endpoint.NewNamespaceHeader, c.newNamespace)
	}
	httpcall.Authorize(r, c.currentToken())
	if body != nil && r.Header.Get("Content-Type") == "" {
		r.Header.Set("Content-Type", "application/octet-stream")
	}
	unlimited := *c.http
	unlimited.Timeout = 0
	answer, err := redirect.Do(&unlimited, r)
	if err != nil {
		return nil, c.unanswered(&httpcall.NoAnswerError{Host: c.base.Host, Err: err})
	}
	if answer.StatusCode != http.StatusOK && answer.StatusCode != http.StatusNoContent {
		text, _ := io.ReadAll(io.LimitReader(answer.Body, maxRefusal))
		_ = answer.Body.Close()
		return nil, c.refusalOf(path, answer.StatusCode, answer.Header, text)
	}
	if strings.HasPrefix(answer.Header.Get("Content-Type"), "text/html") {
		_ = answer.Body.Close()
		return nil, c.notRollcall(answer.StatusCode, "a web page")
	}
	if err := c.confirmSuccess(ctx, path); err != nil {
		_ = answer.Body.Close()
		return nil, err
	}
	return answer, nil
}
