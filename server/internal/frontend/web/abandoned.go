package web

import (
	"bytes"
	"io"
	"net/http"
	"strings"

	"rollcall/consistency"
	"rollcall/internal/system/socket"
	"rollcall/server/internal/access"
)

// maxBacklogBody is how much of a body readAhead reads.
const maxBacklogBody = 1 << 20

// dropAbandoned refuses a change that its client gave up before the node read it, because the client may have sent later
// ones elsewhere. Just after a pause of the process, it holds a change until it knows that. It passes a deregistration on,
// which an exiting application does not repeat.
func (t *router) dropAbandoned(r *http.Request, route *Route) (*http.Request, *Error) {
	if route.Method == http.MethodGet {
		return r, nil
	}
	var arrival consistency.Arrival
	switch {
	case t.timers.HasBacklog():
		readAhead(r) // the library notices a closed connection only after the end of the body
		arrival = t.timers.AwaitBacklog(r.Context())
	case strings.HasSuffix(route.Path, "/beat"): // scripts close their sending half, and a late heartbeat does no harm
		return r, nil
	}
	// The kernel knows the time of the request itself, also if the process has not noticed a pause or took long to resume.
	if arrived, hungUp := socket.Abandoned(socketOf(connOf(r))); hungUp {
		arrival = consistency.Arrival{Received: arrived, Abandoned: true}
	}
	if arrival.Received.IsZero() {
		return r, nil
	}
	deregisters := route.Method == http.MethodDelete && route.Permission == access.Publish
	if arrival.Abandoned && !deregisters {
		return r, NewError(http.StatusServiceUnavailable,
			"the client closed the connection before the request was read: send it again, and wait for the answer")
	}
	return r.WithContext(consistency.WithArrival(r.Context(), arrival)), nil
}

// readAhead reads the start of a body, and leaves it to the handler.
func readAhead(r *http.Request) {
	head, _ := io.ReadAll(io.LimitReader(r.Body, maxBacklogBody)) // the handler gets the same error
	r.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(bytes.NewReader(head), r.Body), r.Body}
}
