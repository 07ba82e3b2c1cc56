package admin

import (
	"bytes"
	"context"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"fmt"
	"io"
	"net/http"
	"time"

	"rollcall/internal/endpoint"
	"rollcall/internal/protocol/httpcall"
)

// apiTimeout limits a call if neither its endpoint nor its context does.
const apiTimeout = 10 * time.Second

// Call calls an endpoint whose body and result are JSON. Pass nil for a query or a body that is [endpoint.None].
// A refusal wraps an [*api.Error].
func (c *Client) Call[Q, B, R any](
	ctx context.Context, e endpoint.Endpoint[Q, B, R], query Q, body B,
) (result R, err error) {
	ctx, cancel := withTimeout(ctx, e.Timeout)
	defer cancel()
	answer, err := c.send(ctx, e, query, body)
	if err != nil {
		return result, err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusNoContent {
		err = c.decode(answer.Body, &result)
	}
	return result, err
}

// Do is [Client.Call] for an endpoint without a result.
func (c *Client) Do[Q, B any](ctx context.Context, e endpoint.Endpoint[Q, B, endpoint.None], query Q, body B) error {
	_, err := c.Call(ctx, e, query, body)
	return err
}

// withTimeout applies the timeout of an endpoint, which may be 0.
func withTimeout(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	if timeout > 0 {
		return context.WithTimeout(ctx, timeout)
	}
	if _, limited := ctx.Deadline(); limited {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, apiTimeout)
}

// send is [Client.open] with a body in JSON.
func (c *Client) send[Q, B, R any](
	ctx context.Context, e endpoint.Endpoint[Q, B, R], query Q, body B,
) (*http.Response, error) {
	if _, empty := any(body).(endpoint.None); empty {
		return c.open(ctx, e, query, nil, nil)
	}
	encoded, err := json.Marshal(body)
	if err != nil {
		return nil, fmt.Errorf("encode the request: %w", err)
	}
	return c.open(ctx, e, query, http.Header{"Content-Type": {"application/json"}}, bytes.NewReader(encoded))
}

// open is [Client.stream] for an endpoint, such as an upload or a download.
func (c *Client) open[Q, B, R any](
	ctx context.Context, e endpoint.Endpoint[Q, B, R], query Q, header http.Header, body io.Reader,
) (*http.Response, error) {
	return c.stream(ctx, e.Route, httpcall.Query(query), header, body)
}

func (c *Client) decode(answer io.Reader, into any) error {
	// The errors of v1 take two further passes over the text, which is half of the time of a long list.
	options := jsonv2.JoinOptions(json.DefaultOptionsV1(), json.ReportErrorsWithLegacySemantics(false))
	if err := jsonv2.UnmarshalDecode(jsontext.NewDecoder(answer, options), into, options); err != nil {
		return fmt.Errorf("decode the answer of %s: %w; %s", c.base.Host, err, c.pathAdvice())
	}
	return nil
}
