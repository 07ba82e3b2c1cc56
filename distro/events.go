package distro

import (
	"maps"
	"time"

	"rollcall/internal/problem"
)

// EventKind is the kind of a change of a member.
type EventKind int

// Kinds of events.
const (
	Joined  EventKind = iota + 1 // it is new, or came back after Left or Died
	Updated                      // its meta data changed; another Boot means that it restarted
	Left                         // it was closed
	Died                         // it stopped answering
)

// String returns the name of the kind in lower case.
func (k EventKind) String() string {
	switch k {
	case Joined:
		return "joined"
	case Updated:
		return "updated"
	case Left:
		return "left"
	case Died:
		return "died"
	}
	return "unknown"
}

// Event is a change of another node. If a node changes several times before the listeners
// are called, there is one event with the latest state.
type Event struct {
	Kind   EventKind
	Member Member
	Before Member // its state in the previous event; the zero value for a new node
}

// setAlive records the state of another node that is alive.
func (m *Members) setAlive(now Member) {
	m.mu.Lock()
	defer m.mu.Unlock()
	o := m.others[now.Name]
	if o == nil {
		o = &member{sends: make(chan struct{}, sendsPerPeer)}
		m.others[now.Name] = o
	}
	if o.goodbye == now.Boot && now.Boot != 0 {
		now.Leaving = true
	}
	o.Member = now
	m.changedLocked(o)
}

// setDead records that another node has left or died.
func (m *Members) setDead(name string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if o := m.others[name]; o != nil && o.Alive {
		o.Alive = false
		o.lost = time.Now()
		m.changedLocked(o)
	}
}

// recordGoodbye records that another node is leaving.
func (m *Members) recordGoodbye(name string, boot uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if o := m.others[name]; o != nil {
		o.goodbye = boot
		if o.Boot == boot && !o.Leaving {
			o.Leaving = true
			m.changedLocked(o)
		}
	}
}

// changedLocked queues an event for a member, unless one is pending.
func (m *Members) changedLocked(o *member) {
	m.refreshLocked()
	if !o.queued {
		o.queued = true
		m.changed = append(m.changed, o.Name)
	}
	m.wake()
}

func (m *Members) wake() {
	select {
	case m.wakeCh <- struct{}{}:
	default:
	}
}

// dispatch logs events and calls the listeners. The library's callbacks cannot do that,
// because they hold its lock.
func (m *Members) dispatch() {
	logged := make(map[string]time.Time)
	for {
		select {
		case <-m.wakeCh:
		case <-m.ctx.Done():
			return
		}
		for {
			e, ok := m.next()
			if !ok {
				break
			}
			m.notify(e)
		}
		m.logConflicts(logged)
	}
}

// next returns the next pending event.
func (m *Members) next() (Event, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for len(m.changed) > 0 {
		name := m.changed[0]
		m.changed = m.changed[1:]
		o := m.others[name]
		if o == nil {
			continue
		}
		e := Event{Member: o.Member, Before: o.reported}
		o.reported, o.queued = o.Member, false
		switch {
		case e.Member == e.Before:
			continue
		case e.Member.Alive && !e.Before.Alive:
			e.Kind = Joined
		case e.Member.Alive:
			e.Kind = Updated
		case !e.Before.Alive:
			continue
		case e.Member.Leaving:
			e.Kind = Left
		default:
			e.Kind = Died
		}
		return e, true
	}
	m.changed = nil
	return Event{}, false
}

// notify logs an event, closes connections to an old address and calls the listeners.
func (m *Members) notify(e Event) {
	log := m.log.With("peer", e.Member.Name, "address", e.Member.gossip(), "boot", e.Member.Boot)
	switch e.Kind {
	case Joined:
		log.Info("node joined", "version", e.Member.Version)
	case Left:
		log.Info("node left")
	case Died:
		problem.Passing(log, "node died")
	case Updated:
		switch {
		case e.Member.Boot != e.Before.Boot:
			log.Info("node restarted")
		case e.Member.Leaving && !e.Before.Leaving:
			log.Info("node is leaving")
		case e.Member.Draining != e.Before.Draining:
			log.Info("node changed", "draining", e.Member.Draining)
		default:
			log.Debug("node changed")
		}
	}
	if m.streams != nil && e.Before.IP != "" && e.endsConnection() {
		m.streams.drop(e.Before.gossip())
	}
	for _, fn := range m.listeners {
		fn(e)
	}
}

// endsConnection reports whether the member has restarted, stopped or moved, so that a connection to it is stale.
func (e Event) endsConnection() bool {
	return e.Member.Boot != e.Before.Boot || !e.Member.Alive || e.Member.gossip() != e.Before.gossip()
}

// forget removes members that have been dead for a long time.
func (m *Members) forget() {
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.others, func(_ string, o *member) bool {
		return !o.Alive && !o.queued && time.Since(o.lost) > m.cfg.Remember
	})
}
