package server

import (
	"rollcall/api"
	"rollcall/distro"
	"rollcall/server/internal/monitor/events"
)

// recordMember records a change of another node.
func recordMember(log *events.Log, m distro.Event) {
	name := m.Member.Name
	switch {
	case m.Kind == distro.Died:
		log.Record(api.Event{Kind: api.EventNodeLost, Actor: name, Text: "node " + name + " stopped answering"})
	case m.Kind == distro.Left:
		log.Record(api.Event{Kind: api.EventNodeLeft, Actor: name, Text: "node " + name + " shut down"})
	case m.Before.Name == "": // it may have run for long; it records its own start
	case m.Member.Boot != m.Before.Boot:
		log.NodeStarted(name, m.Member.Boot)
	case m.Kind == distro.Joined:
		log.Record(api.Event{Kind: api.EventNodeJoined, Actor: name, Text: "node " + name + " answers again"})
	}
}
