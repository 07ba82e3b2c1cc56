package server

import (
	"context"
	"slices"

	"rollcall/consistency"
	"rollcall/distro"
	"rollcall/naming"
	"rollcall/raftstore"
)

// copySupport implements grpcapi.Copies.
type copySupport struct {
	members    *distro.Members // nil on a standalone node
	persistent *raftstore.Store
	ephemeral  consistency.Store
}

// Supersede ends the registrations of lost connections whose clients have registered in another registry.
func (s copySupport) Supersede(ctx context.Context, svc naming.ServiceKey, moved []*naming.Instance) error {
	return s.ephemeral.Publish(ctx, consistency.Publication{Service: svc, Gone: moved, Cause: consistency.CauseRegisteredElsewhere})
}

// Supported is false if a node runs an older release, or ran one when it was last seen. A member that has been down
// since this node started does not count: links must be able to reconnect during its outage.
func (s copySupport) Supported() bool {
	if s.members == nil {
		return true
	}
	nodes := slices.Clone(s.members.Alive())
	for _, name := range s.persistent.Members() {
		if m, ok := s.members.Get(name); ok {
			nodes = append(nodes, m)
		}
	}
	return !slices.ContainsFunc(nodes, func(m distro.Member) bool { return !m.KnowsCopies })
}
