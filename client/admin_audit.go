package client

import (
	"context"
	"net/http"

	"rollcall/api"
)

// Audit returns one page of the audit, the newest line first.
func (c *Admin) Audit(ctx context.Context, q api.AuditQuery) (api.List[api.AuditLine], error) {
	return callAPI[api.List[api.AuditLine]](ctx, c, http.MethodGet, "audit", q, nil)
}
