package admin

import (
	"bytes"
	"context"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"time"

	"rollcall/internal/protocol/httpcall"
	"rollcall/internal/system/redirect"
	"rollcall/internal/text/address"
)

// ownAPI begins the paths that only a Rollcall node serves.
const ownAPI = "/rollcall/v1/"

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
	if c.consistent && method == http.MethodGet && q != nil {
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
	if !undecoded && isPage(text) && strings.HasPrefix(path, ownAPI) {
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
func (c *Client) stream(ctx context.Context, method, path string, q url.Values, header http.Header, body io.Reader) (*http.Response, error) {
	u := c.url(path)
	u.RawQuery = q.Encode()
	r, err := http.NewRequestWithContext(ctx, method, u.String(), body)
	if err != nil {
		return nil, err
	}
	maps.Copy(r.Header, header)
	r.Header.Set("User-Agent", c.agent)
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

// apiTimeout limits a call of [callAPI] whose context has no deadline.
const apiTimeout = 10 * time.Second

// callAPI calls a route below /rollcall/v1/. query is a struct of package api with `query` tags; it and
// body may be nil. A refusal wraps an [*api.Error].
func callAPI[R any](ctx context.Context, c *Client, method, path string, query, body any) (result R, err error) {
	if _, limited := ctx.Deadline(); !limited {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, apiTimeout)
		defer cancel()
	}
	var sent io.Reader
	header := make(http.Header)
	if body != nil {
		encoded, err := json.Marshal(body)
		if err != nil {
			return result, fmt.Errorf("encode the request: %w", err)
		}
		sent = bytes.NewReader(encoded)
		header.Set("Content-Type", "application/json")
	}
	answer, err := c.stream(ctx, method, ownAPI+path, httpcall.Query(query), header, sent)
	if err != nil {
		return result, err
	}
	defer answer.Body.Close()
	if answer.StatusCode == http.StatusNoContent {
		return result, nil
	}
	// The errors of v1 take two further passes over the text, which is half of the time of a long list.
	options := jsonv2.JoinOptions(json.DefaultOptionsV1(), json.ReportErrorsWithLegacySemantics(false))
	if err := jsonv2.UnmarshalDecode(jsontext.NewDecoder(answer.Body, options), &result, options); err != nil {
		return result, fmt.Errorf("decode the answer of %s: %w; %s", c.base.Host, err, c.pathAdvice())
	}
	return result, nil
}

// bulkTimeout limits a call that writes or probes many instances, or waits for an identity provider.
const bulkTimeout = time.Minute

func callBulk[R any](ctx context.Context, c *Client, method, path string, query, body any) (R, error) {
	ctx, cancel := context.WithTimeout(ctx, bulkTimeout)
	defer cancel()
	return callAPI[R](ctx, c, method, path, query, body)
}
