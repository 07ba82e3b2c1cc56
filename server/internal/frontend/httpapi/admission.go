package httpapi

import (
	"context"
	"net/http"
	"strings"
	"time"

	"rollcall/consistency"
	"rollcall/server/internal/access"
)

// awaitTurn waits until the node admits a request, and returns the context in which to serve it. Heartbeats and
// administration do not wait. ok is false if the caller has gone.
func (s *Server) awaitTurn(q *request) (ctx context.Context, ok bool) {
	ctx, publishes := q.Context(), q.entry.permission == access.Publish
	heartbeat := publishes && (strings.HasSuffix(q.entry.path, "/beat") || q.Method == http.MethodPost && !q.registers())
	if heartbeat || q.entry.permission == access.Open || !q.isClientCall() {
		return ctx, true
	}
	if q.Method != http.MethodGet && consistency.ArrivalOf(ctx).Received.IsZero() {
		ctx = consistency.WithArrival(ctx, consistency.Arrival{Received: time.Now()})
	}
	admitted := s.cfg.Admission.Request(ctx, q.from)
	if publishes && q.Method == http.MethodDelete { // an application that exits does not repeat its deregistration
		return context.WithoutCancel(ctx), true
	}
	return ctx, admitted
}
