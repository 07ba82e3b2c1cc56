package server

import (
	"path/filepath"

	"rollcall/distro"
	"rollcall/push"
	"rollcall/server/checks"
	"rollcall/server/internal/events"
	"rollcall/server/internal/fanout"
)

// newEvents returns the event log, connected to its sources. members is nil on a standalone node.
func (n *Node) newEvents(boot uint64, questions *fanout.Nodes, members *distro.Members, engine *push.Engine, checker *checks.Checker) *events.Log {
	log := events.New(filepath.Join(n.cfg.DataDir, "events"), n.router, n.presence, questions, n.log)
	engine.ListenFailures(log.PushFailed)
	checker.Listen(log.CheckNoticed)
	if members != nil {
		members.Listen(log.MemberChanged)
	}
	log.Started(boot)
	n.add("events", log.Start, log.Close)
	return log
}
