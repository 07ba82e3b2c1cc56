package server

import (
	"context"
	"iter"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/distro"
	"rollcall/server/internal/cluster/confirm"
	"rollcall/server/internal/frontend/grpcapi"
	"rollcall/server/internal/request/agent"
	"rollcall/server/internal/service/timers"
)

// newTransit tells waits when this node or a peer has lost its clients. Peers also notice the restart of a node
// that has lost its data directory, and with it the evidence that it ran before.
func (n *Node) newTransit(s *stores, f *nacosFrontEnds, wheel *timers.Wheel) *confirm.Transit {
	clients := f.grpc
	interval := func() time.Duration { return time.Duration(n.registry.Switches().PushCacheMs) * time.Millisecond }
	transit := confirm.NewTransit(confirm.Node{
		Name: n.cfg.Node, QueryInterval: interval, Moved: clients.LastMove, Resumed: wheel.Resumed,
		Connections: connectionsOf(clients),
		ClientsAt: func(ctx context.Context, node string) ([]api.Client, error) {
			return f.clients.OfNode(ctx, node) // f.clients is made later, because it lists the clients of all front ends
		},
		Reconnected: func() time.Time {
			_, by := clients.Reconnecting()
			return by
		},
	})
	s.persistent.Listen(func(c consistency.ServiceChanged) {
		if c.Collection == consistency.AwaitRestoreRecord().Collection && s.persistent.Ready() == nil { // not in a replay of the log
			transit.DataRestored()
		}
	})
	if s.members != nil {
		s.members.Listen(func(e distro.Event) {
			// A node of another release may not prepare its clients for its shutdown.
			abrupt := e.Kind != distro.Left || e.Member.Version != n.version
			transit.Drained(e.Member.Name, e.Member.Alive && e.Member.Draining && e.Member.Version != n.version)
			switch {
			case e.Kind == distro.Died, e.Kind == distro.Left:
				transit.Stopped(e.Member.Name, abrupt)
			case e.Before.Name != "" && e.Member.Boot != e.Before.Boot:
				transit.Restarted(e.Member.Name, e.Before.Alive && !e.Before.Leaving)
			}
		})
	}
	return transit
}

// addRestartNotice tells transit at the start that the clients of an earlier run are on their way back.
func (n *Node) addRestartNotice(s *stores, transit *confirm.Transit) {
	n.add("transit", func() error {
		if s.ranBefore {
			transit.Restarted(n.cfg.Node, s.ephemeral.CrashedUnseen(agent.FullSyncInterval))
		}
		return nil
	}, func() error { return nil })
}

func connectionsOf(clients *grpcapi.Server) iter.Seq[confirm.Connection] {
	return func(yield func(confirm.Connection) bool) {
		for s := range clients.Sessions() {
			c := confirm.Connection{
				IP: s.IP, App: s.App, Agent: s.Agent, Since: s.Since, Restored: s.Restored, ListensTo: s.ListensTo,
			}
			if s.Subscriber == nil {
				c.Audience = confirm.Listeners
			}
			if !yield(c) {
				return
			}
		}
	}
}
