package client

import (
	"context"
	"net/http"

	"rollcall/api"
)

// Events returns one page of the events of all nodes, newest first.
func (c *Admin) Events(ctx context.Context, q api.EventQuery) (api.Events, error) {
	return callAPI[api.Events](ctx, c, http.MethodGet, "events", q, nil)
}
