package client

import (
	"context"
	"net/http"

	"rollcall/api"
)

// Session returns the user, the roles and the permissions that the server sees for this client.
func (c *Admin) Session(ctx context.Context) (api.Session, error) {
	return callAPI[api.Session](ctx, c, http.MethodGet, "session", nil, nil)
}
