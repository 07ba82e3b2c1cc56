package access

import (
	"context"

	"rollcall/consistency"
)

// closeAccess returns the update that records that a user has existed.
func closeAccess() consistency.Update {
	return consistency.Update{RecordKey: consistency.ClosedAccessRecord(), Value: []byte("true")}
}

func (g *Guard) markedClosed() bool {
	return g.router.Record(consistency.ClosedAccessRecord()).Version != 0
}

// closed reports whether callers need credentials: somebody can log in, or a user has existed. The removal of
// the last user therefore opens nothing.
func (g *Guard) closed() bool { return g.markedClosed() || g.HasLogins() }

// markClosed adds the record for users that an older release has created, or that a restore has brought.
func (g *Guard) markClosed(ctx context.Context) {
	if !g.markedClosed() && g.HasUsers() {
		_ = g.router.Direct().Update(consistency.WithActor(ctx, ""), closeAccess()) // the caller repeats it
	}
}
