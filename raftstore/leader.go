package raftstore

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"rollcall/consistency"
	"rollcall/internal/problem"
)

// leader identifies the leader as known here. The zero value means that there is none.
type leader struct {
	self bool
	id   raft.ServerID
	term uint64 // of this node's leadership; 0 if another node leads
	node string // its name; empty if unknown
}

// watch reads the membership and Raft's state after each change, and at least once per
// Interval. It never relies on the content of an event, so events may be lost.
func (s *Store) watch(observationCh <-chan raft.Observation) {
	ticker := time.NewTicker(s.cfg.Interval)
	defer ticker.Stop()
	var current role
	for !s.closed() {
		s.updateView()
		s.updateLeader()
		s.endConditions()
		if next := s.role(current); next != current {
			s.setTimeouts(next)
			if current.stretch > 1 && next.leads {
				s.raft.VerifyLeader() // sends heartbeats now; the first ones are timed by the longer timeout
			}
			current = next
		}
		wake(s.manageCh)
		select {
		case <-observationCh:
		case <-s.changedCh:
		case <-ticker.C:
		case <-s.stopCh:
		}
	}
}

// wake signals a channel of capacity 1 and does not block.
func wake(ch chan<- struct{}) {
	select {
	case ch <- struct{}{}:
	default:
	}
}

func (s *Store) updateLeader() {
	var next leader
	term := s.raft.CurrentTerm()
	if _, id := s.raft.LeaderWithID(); s.raft.State() == raft.Leader {
		next = leader{self: true, id: s.id, term: term, node: s.cfg.Node}
	} else if id != s.id && id != "" { // right after this node stepped down, its own id is still there
		next = leader{id: id, node: s.view().name(string(id))}
	}
	s.mu.Lock()
	previous := s.leader
	if previous != next {
		s.leader = next
		if next.id == "" {
			s.leaderlessSince = time.Now()
		}
		if next.self && !s.hadLeader {
			s.firstElected = time.Now()
		}
		s.hadLeader = true
		s.renewLedLocked()
	}
	s.mu.Unlock()
	if previous.id != next.id || previous.self != next.self || previous.term != next.term {
		s.log.Info("raft leader changed", "leader", string(next.id), "peer", next.node, "self", next.self, "term", term)
	}
}

// renewLedLocked wakes all callers that wait for a change of the leader.
func (s *Store) renewLedLocked() {
	s.endLed()
	s.led, s.endLed = context.WithCancel(s.ctx)
}

// role is this node's Raft role, which selects its timeouts.
type role struct {
	solo    bool // the only voter
	leads   bool // leads, or led last
	stretch int  // of the timeouts, because the node lags; 0 for the only voter
}

// leadFactor is the ratio between the timeouts of a leader and of a follower. The
// library sends a heartbeat each tenth to fifth of the sender's own timeout.
const leadFactor = 2

// role returns the role that follows the previous one. A former leader keeps its long
// timeouts until another node leads. If it lost leadership because of a stall, it must
// not be the first to start an election.
func (s *Store) role(previous role) role {
	voters := s.voters()
	l, _ := s.currentLeader()
	ledLast := previous.leads && l.id == ""
	next := role{solo: len(voters) == 1 && voters[0] == s.id, leads: l.self || ledLast}
	if !next.solo {
		next.stretch = s.cfg.stretch()
	}
	return next
}

// setTimeouts sets the timeouts for a role. When a follower gets a shorter timeout, the
// library checks at once whether there is a leader. So the only voter of a new cluster
// becomes the leader within milliseconds.
func (s *Store) setTimeouts(r role) {
	timeout := s.cfg.HeartbeatTimeout
	stretched := times(r.stretch, timeout)
	switch {
	case r.solo:
		timeout = s.cfg.leaseTimeout()
	case r.leads && r.stretch > 1:
		// A lagging leader needs frequent heartbeats. If it misses its lease, it stands again before its followers notice.
	case r.leads:
		timeout *= leadFactor
	default:
		timeout = max(timeout, stretched)
	}
	c := s.raft.ReloadableConfig()
	c.HeartbeatTimeout, c.ElectionTimeout = timeout, max(timeout, stretched)
	problem.RaftTimeouts.Set(s.log, problem.Self(), s.raft.ReloadConfig(c))
}

// servers returns a copy of Raft's configuration as known here.
func (s *Store) servers() []raft.Server {
	return slices.Clone(s.raft.GetConfiguration().Configuration().Servers)
}

// voters returns the ids of the voters as known here.
func (s *Store) voters() []raft.ServerID {
	var ids []raft.ServerID
	for _, server := range s.servers() {
		if server.Suffrage == raft.Voter {
			ids = append(ids, server.ID)
		}
	}
	return ids
}

// node returns the library's node, or nil before Start.
func (s *Store) node() *raft.Raft {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.raft
}

// WhileLeads returns a context that ends with ctx, and as soon as the named node is not
// the leader any more. Use it for requests to the leader, because a frozen one never
// answers. Call the returned function after the answer.
func (s *Store) WhileLeads(ctx context.Context, node string) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	s.mu.Lock()
	led, leads := s.led, s.leader.node == node
	s.mu.Unlock()
	if !leads {
		cancel()
	}
	stop := context.AfterFunc(led, cancel)
	return ctx, func() {
		stop()
		cancel()
	}
}

// Leads returns the term in which this node leads and has applied all earlier entries, 0 if
// there is none. complete is true if all nodes in Raft's configuration are alive.
func (s *Store) Leads() (term uint64, complete bool) {
	l, _ := s.currentLeader()
	if !l.self || s.established.Load() != l.term {
		return 0, false
	}
	view := s.view()
	return l.term, !slices.ContainsFunc(s.servers(), func(server raft.Server) bool { return !view.byID[string(server.ID)].Alive })
}

// HasLeader reports whether this node leads or knows a leader.
func (s *Store) HasLeader() bool {
	l, _ := s.currentLeader()
	return l.id != ""
}

// currentLeader returns the leader and a channel that is closed when that changes, and
// when the store closes.
func (s *Store) currentLeader() (leader, <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.leader, s.led.Done()
}

// awaitLeader waits up to LeaderWait for a leader. It returns nil if this node leads and
// a *consistency.RedirectError if another node does. If toWrite is set, it returns
// ErrReadOnly when this node would have to write and its disk fails.
func (s *Store) awaitLeader(ctx context.Context, toWrite bool) error {
	var timeoutCh <-chan time.Time
	for {
		l, changedCh := s.currentLeader()
		if s.closed() {
			return consistency.ErrClosed
		}
		fault := s.diskFault()
		switch {
		case toWrite && fault != nil && s.mustWriteItself(l):
			return fmt.Errorf("%w: %w", consistency.ErrReadOnly, fault)
		case l.self:
			return nil
		case l.node != "":
			return &consistency.RedirectError{Node: l.node}
		}
		if timeoutCh == nil {
			timeoutCh = time.After(s.cfg.LeaderWait)
		}
		select {
		case <-changedCh:
		case <-timeoutCh:
			return s.noLeader()
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", s.noLeader(), ctx.Err())
		}
	}
}

// mustWriteItself returns whether this node leads, or is the only one that could.
func (s *Store) mustWriteItself(l leader) bool {
	if l.self {
		return true
	}
	return l.id == "" && s.onlyVoter()
}

// onlyVoter returns whether no other node can lead.
func (s *Store) onlyVoter() bool { return s.node() != nil && s.role(role{}).solo }

// noLeader returns ErrNoLeader with the nodes that are needed and those that are
// reachable.
func (s *Store) noLeader() error {
	if s.node() == nil {
		return consistency.ErrNoLeader
	}
	view := s.view()
	var voters, reachable []string
	for _, id := range s.voters() {
		name := cmp.Or(view.name(string(id)), string(id))
		voters = append(voters, name)
		if view.byID[string(id)].Alive {
			reachable = append(reachable, name)
		}
	}
	if len(voters) > 0 {
		return fmt.Errorf("%w: %d of the voting nodes %s are needed, reachable: %s",
			consistency.ErrNoLeader, len(voters)/2+1, list(voters), list(reachable))
	}
	var others []string
	for _, p := range view.peers {
		if p.Alive && p.ID != string(s.id) {
			others = append(others, p.Name)
		}
	}
	return fmt.Errorf("%w: this node has no persistent data yet, expects %d nodes to begin and reaches: %s",
		consistency.ErrNoLeader, s.cfg.Expect, list(others))
}

func list(names []string) string {
	if len(names) == 0 {
		return "none"
	}
	slices.Sort(names)
	return strings.Join(names, ", ")
}
