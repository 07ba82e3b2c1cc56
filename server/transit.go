package server

import (
	"iter"
	"time"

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
		Name: n.cfg.Node, Grace: n.cfg.silentGrace(), QueryInterval: interval, Resumed: wheel.Resumed,
		Connections: connectionsOf(clients),
	})
	s.persistent.Listen(func(c consistency.ServiceChanged) {
		if c.Collection == consistency.AwaitRestoreRecord().Collection && s.persistent.Ready() == nil { // not in a replay of the log
			transit.DataRestored()
		}
	})
	if s.members != nil {
		s.members.Listen(func(e distro.Event) {
			switch {
			case e.Kind == distro.Died, e.Kind == distro.Left:
				transit.Stopped(e.Member.Name, e.Kind == distro.Died)
			case e.Before.Name != "" && e.Member.Boot != e.Before.Boot:
				transit.Restarted(e.Member.Name, e.Before.Alive && !e.Before.Leaving)
			}
		})
	}
	return transit
}

// addRestartNotice tells transit at the start that the clients of an earlier run are on their way back.
func (n *Node) addRestartNotice(s *stores, transit *confirm.Transit) {
	n.prepare("transit", func() {
		if s.ranBefore {
			transit.Restarted(n.cfg.Node, s.ephemeral.CrashedUnseen(agent.FullSyncInterval))
		}
	})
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
