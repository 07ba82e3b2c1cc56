package consistency

import (
	"context"
	"time"

	"rollcall/naming"
)

// Arrival says when a request has reached the cluster. The stores order the requests about an address by it, so a
// request that was delayed on its way cannot undo a later one. Like a deadline, it belongs to the whole request and
// travels in its context.
type Arrival struct {
	Received time.Time // at this node; zero: now
	Opened   time.Time // of a gRPC request: when this node accepted the connection
	// Stamp replaces Received for a request that was stamped already, perhaps by another node.
	Stamp naming.Stamp
	// Abandoned is set if the client gave the request up before this node read it. Received is then
	// the time of the kernel, or else the start of the pause in which the request arrived.
	Abandoned bool
}

type arrivalKey struct{}

// arrivalContext saves the second allocation that [context.WithValue] would need for each registration.
type arrivalContext struct {
	context.Context //nolint:containedctx // it is a context
	arrival         Arrival
}

func (c *arrivalContext) Value(key any) any {
	if key == (arrivalKey{}) {
		return &c.arrival
	}
	return c.Context.Value(key)
}

// WithArrival returns the context of a request.
func WithArrival(ctx context.Context, a Arrival) context.Context { return &arrivalContext{ctx, a} }

// ArrivalOf returns the arrival of a request; it is zero for the work of a node itself.
func ArrivalOf(ctx context.Context) Arrival {
	if a, ok := ctx.Value(arrivalKey{}).(*Arrival); ok {
		return *a
	}
	return Arrival{}
}
