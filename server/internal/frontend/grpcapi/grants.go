package grpcapi

import (
	"context"
	"sync/atomic"

	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/access"
)

// grants are the credentials with which a connection has subscribed and registered.
type grants struct {
	reader    atomic.Pointer[access.Caller]       // nil before the first subscription
	publisher atomic.Pointer[access.Caller]       // nil before the first ephemeral instance
	refusal   atomic.Pointer[access.RefusedError] // the last one, until a request is accepted
	expired   atomic.Int32                        // requests with a token that is no longer valid, since the last accepted one
	reviewed  reviewed                            // belongs to [Server.reviewAccess]
}

// noteCredentials stores the credentials of an accepted request. They replace those of the same user, anonymous
// ones, and those that are no longer valid.
func (g *grants) noteCredentials(caller *access.Caller) {
	for _, grant := range [...]*atomic.Pointer[access.Caller]{&g.reader, &g.publisher} {
		old := grant.Load()
		if old == nil || old == caller {
			continue
		}
		if old.Name == caller.Name || old.Name == "" || !old.Renewed().May(access.LoggedIn, naming.ServiceKey{}) {
			grant.Store(caller)
		}
	}
	if g.refusal.Load() != nil {
		g.refusal.Store(nil)
		g.expired.Store(0)
	}
}

// noteRefusal remembers a subscription that the gate has refused, as it does when a revoked client reconnects. It also
// counts the requests of a client that has been served and can no longer log in.
func (c *call) noteRefusal(err error) {
	why, refused := access.Refused(err)
	if !refused || why.Busy {
		return
	}
	if served := c.reader.Load() != nil || c.publisher.Load() != nil; served && !why.Known {
		c.refusal.Store(why)
		c.expired.Add(1)
	}
	switch c.payload.Type {
	case wire.TypeSubscribeService, wire.TypeFuzzyWatch, wire.TypeConfigListen, wire.TypeConfigFuzzyWatch:
		c.refusal.Store(why)
	}
}

// token accepts the present token of an idle client.
func (s *Server) token(_ context.Context, c *call, _ []byte) *wire.Payload {
	if err := c.pass.Require(access.LoggedIn, naming.ServiceKey{}); err != nil {
		return c.denied(err)
	}
	c.noteCredentials(c.pass.Caller())
	return wire.ConfigDone(c.answer)
}
