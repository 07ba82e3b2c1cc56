package registry

import (
	"context"
	"fmt"

	"rollcall/consistency"
)

// errAbandoned refuses a persistent write whose client has given it up. Unlike an ephemeral one, it cannot be ordered
// before the writes that other nodes have made long since.
var errAbandoned = fmt.Errorf("the request was abandoned before the node read it: %w", context.Canceled)

// stamped gives a request its stamp, so that it keeps its place in the order wherever and whenever it is served.
func (r *Registry) stamped(ctx context.Context) context.Context {
	a := consistency.ArrivalOf(ctx)
	a.Stamp = r.clients.Stamp(ctx)
	return consistency.WithArrival(ctx, a)
}

// publishPersistent writes a publication, unless a later request for its address has overtaken it.
func (r *Registry) publishPersistent(ctx context.Context, tx *consistency.Tx, p consistency.Publication) error {
	if consistency.ArrivalOf(ctx).Abandoned {
		return errAbandoned
	}
	p.Stamp = r.clients.Stamp(ctx)
	return tx.Publish(ctx, p)
}
