package peers

import (
	"context"
	"time"

	"rollcall/internal/problem"
	"rollcall/internal/system/pause"
)

// safeStopInterval is the time between two looks at the other voters.
const safeStopInterval = 500 * time.Millisecond

// electorate counts the voters, from the view of one of them that is about to stop.
type electorate struct {
	all      int // with this node
	staying  int // the others that are alive and not drained
	stopping int // the others that are drained
	ahead    int // those of them that may stop first
}

// AwaitSafeStop drains this node, and waits until its shutdown would not cost the quorum, or until ctx ends.
func (l *Lifecycle) AwaitSafeStop(ctx context.Context) {
	// Nodes that are stopped together must see each other's intent before they decide.
	if err := l.Drain(true); err != nil {
		l.log.Debug("other nodes were not told about the shutdown", "err", err)
	}
	began := time.Now()
	reported := false
	for pause.For(ctx, safeStopInterval) {
		e, votes := l.electorate()
		if !votes || e.allowsStop(time.Since(began), l.timeout) {
			return
		}
		if !reported {
			reported = true
			problem.Passing(l.log, "the shutdown waits, because the other nodes would have no quorum",
				"voters", e.all, "available", e.staying)
		}
	}
}

func (l *Lifecycle) electorate() (e electorate, votes bool) {
	self := l.members.Self().Name
	for _, s := range l.persistent.State().Servers {
		if !s.Voter {
			continue
		}
		e.all++
		switch m, _ := l.members.ByID(s.ID); {
		case s.ID == l.persistent.ID():
			votes = true
		case !s.Alive || m.Leaving:
		case !m.Draining:
			e.staying++
		case m.Name < self:
			e.ahead++
			e.stopping++
		default:
			e.stopping++
		}
	}
	return e, votes
}

// allowsStop decides after the node has waited for some time. A shutdown takes timeout at most.
func (e electorate) allowsStop(waited, timeout time.Duration) bool {
	quorum := e.all/2 + 1
	switch {
	case e.staying >= quorum:
		return true
	case e.all-1 < quorum, e.staying+e.stopping+1 < quorum: // no wait can save the quorum
		return true
	case e.staying == 0: // the whole cluster is being stopped
		return true
	}
	// A drained node that still runs is waiting too, or is in maintenance. Such nodes take turns by their names.
	hasTurn := waited > time.Duration(e.ahead+1)*timeout
	return hasTurn && e.staying+e.stopping >= quorum
}
