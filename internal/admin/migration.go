package admin

import (
	"context"
	"net/http"

	"rollcall/api"
)

// Limits returns the limits of the node for registrations.
func (c *Client) Limits(ctx context.Context) (api.Limits, error) {
	return callAPI[api.Limits](ctx, c, http.MethodGet, "limits", nil, nil)
}

// Baseline returns what the last migration has stored for the next one.
func (c *Client) Baseline(ctx context.Context, q api.BaselineQuery) (api.Baseline, error) {
	return callAPI[api.Baseline](ctx, c, http.MethodGet, "baseline", q, nil)
}

// ReplaceBaseline replaces the entries of a baseline.
func (c *Client) ReplaceBaseline(ctx context.Context, q api.BaselineQuery, b api.Baseline) error {
	_, err := callAPI[struct{}](ctx, c, http.MethodPut, "baseline", q, b)
	return err
}
