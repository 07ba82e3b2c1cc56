package server

import (
	"strings"
	"time"

	"rollcall/distro"
	"rollcall/server/grpcapi"
	"rollcall/server/internal/cluster/confirm"
	"rollcall/server/internal/timers"
)

// newTransit tells waits when this node or a peer has lost its clients. Peers also notice the restart of a node
// that has lost its data directory, and with it the evidence that it ran before.
func (n *Node) newTransit(ranBefore bool, members *distro.Members, clients *grpcapi.Server, wheel *timers.Wheel) *confirm.Transit {
	interval := func() time.Duration { return time.Duration(n.registry.Switches().PushCacheMs) * time.Millisecond }
	transit := confirm.NewTransit(confirm.Node{
		Name: n.cfg.Node, QueryInterval: interval, Moved: clients.LastMove, Resumed: wheel.Resumed,
		SlowConnected: func() time.Time { return newestPythonClient(clients) },
	})
	if members != nil {
		members.Listen(func(e distro.Event) {
			switch {
			case e.Kind == distro.Died, e.Kind == distro.Left:
				transit.Stopped(e.Member.Name)
			case e.Before.Name != "" && e.Member.Boot != e.Before.Boot:
				transit.Restarted(e.Member.Name)
			}
		})
	}
	n.add("transit", func() error {
		if ranBefore {
			transit.Restarted(n.cfg.Node)
		}
		return nil
	}, func() error { return nil })
	return transit
}

// newestPythonClient returns when a client with the Python SDK last connected. That SDK reconnects at once, but
// repeats its subscriptions only every 30 s.
func newestPythonClient(clients *grpcapi.Server) (newest time.Time) {
	for s := range clients.Sessions() {
		if strings.HasPrefix(s.Agent, "Nacos-Python-") && s.Since.After(newest) {
			newest = s.Since
		}
	}
	return newest
}
