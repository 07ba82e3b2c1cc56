package web

import (
	"bytes"
	"io"
	"net/http"

	"rollcall/consistency"
	"rollcall/server/internal/access"
)

// maxBacklogBody is how much of a body awaitBacklog reads ahead.
const maxBacklogBody = 1 << 20

// awaitBacklog holds a change that the node reads just after a pause of its process, until it knows whether the client
// still waits. It refuses an abandoned one, unless that is a deregistration, which an exiting application does not
// repeat.
func (t *router) awaitBacklog(r *http.Request, route *Route) (*http.Request, *Error) {
	if route.Method == http.MethodGet || !t.timers.HasBacklog() {
		return r, nil
	}
	// The library notices a closed connection only after the end of the body.
	head, _ := io.ReadAll(io.LimitReader(r.Body, maxBacklogBody)) // the handler gets the same error
	arrival := t.timers.AwaitBacklog(r.Context())
	deregisters := route.Method == http.MethodDelete && route.Permission == access.Publish
	if arrival.Abandoned && !deregisters {
		return r, NewError(http.StatusServiceUnavailable, "the request was abandoned while the node was paused: send it again")
	}
	body := r.Body
	r = r.WithContext(consistency.WithArrival(r.Context(), arrival))
	r.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(bytes.NewReader(head), body), body}
	return r, nil
}
