package peers

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"rollcall/internal/problem"
	"rollcall/raftstore"
	"rollcall/server/internal/cluster/peers/internal/peerpb"
)

// states polls the other nodes for their state and keeps the last answer of each. Safe for
// concurrent use.
type states struct {
	members Members
	caller  Caller
	store   raftMembership
	log     *problem.Reporter
	pollCh  chan struct{}
	wg      sync.WaitGroup

	mu     sync.Mutex
	byNode map[string]*answer
	silent map[string]*silence
}

// raftMembership is the part of raftstore.Store that knows which nodes belong to the cluster.
type raftMembership interface {
	State() raftstore.State
	PeersChanged() // the state of a node changed in a way that matters to Raft
}

// answer is the last state of a node.
type answer struct {
	state *peerpb.StateReply
	at    time.Time // when it arrived
}

// silence belongs to a node that does not answer, or that gossip has lost.
type silence struct {
	since time.Time // when the first question without an answer was sent
	last  time.Time // when the last one was
}

const (
	pollInterval = time.Second
	pollDelay    = pollInterval / 10 // from Poll to the questions, which serve all calls of that time
	// staleAfter is how old an answer may be: two missed ones and some time on the way.
	staleAfter = 5 * pollInterval / 2
	// unreachableAfter is how long a node has to be silent before operators are told. A restart
	// takes less.
	unreachableAfter = time.Minute
)

// newStates returns states that do not poll yet. store is told of changes.
func newStates(members Members, caller Caller, store raftMembership, log *problem.Reporter) *states {
	return &states{
		members: members, caller: caller, store: store, log: log.With("component", "peers"),
		pollCh: make(chan struct{}, 1),
		byNode: make(map[string]*answer), silent: make(map[string]*silence),
	}
}

// Poll has all nodes asked soon. It does not block.
func (s *states) Poll() {
	select {
	case s.pollCh <- struct{}{}:
	default:
	}
}

// Last returns the last state of a node, nil if it never answered. Do not alter it.
func (s *states) Last(node string) *peerpb.StateReply {
	s.mu.Lock()
	defer s.mu.Unlock()
	if a := s.byNode[node]; a != nil {
		return a.state
	}
	return nil
}

// Fresh is Last for a node that has answered recently; otherwise nil.
func (s *states) Fresh(node string) *peerpb.StateReply {
	s.mu.Lock()
	defer s.mu.Unlock()
	if a := s.byNode[node]; a != nil && time.Since(a.at) <= staleAfter {
		return a.state
	}
	return nil
}

// run polls until ctx ends.
func (s *states) run(ctx context.Context) {
	ticker := time.NewTicker(pollInterval)
	defer ticker.Stop()
	for {
		s.poll(context.Background())
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			continue
		case <-s.pollCh:
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(pollDelay):
		}
	}
}

// poll asks every other live node and returns when all have answered or the time is over.
func (s *states) poll(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, pollInterval)
	defer cancel()
	asked := time.Now()
	var calls sync.WaitGroup
	alive := others(s.members)
	problem.PeerSilent.EndIf(s.log, func(about problem.Subject) bool { return !slices.Contains(alive, about.Node) })
	for _, node := range alive {
		calls.Go(func() {
			state := new(peerpb.StateReply)
			err := s.caller.Call(ctx, node, "State", &peerpb.StateRequest{}, state)
			problem.PeerSilent.Set(s.log, problem.Peer(node), err, "peer", node)
			if err != nil {
				s.missed(node, asked)
			} else if s.answered(node, state) {
				s.store.PeersChanged()
			}
		})
	}
	calls.Wait()
	self := s.members.Self().Name
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, server := range s.store.State().Servers {
		if server.Name != "" && server.Name != self && !server.Alive {
			s.silenceLocked(server.Name, asked)
		}
	}
	maps.DeleteFunc(s.silent, func(_ string, x *silence) bool { return x.last.Before(asked) }) // dead by now
}

// silenceLocked notes that a node did not answer.
func (s *states) silenceLocked(node string, asked time.Time) {
	x := s.silent[node]
	if x == nil {
		x = &silence{since: asked}
		s.silent[node] = x
	}
	x.last = asked
}

// unreachable returns the nodes that this one has not reached for a minute, with the reasons.
func (s *states) unreachable() map[string]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := make(map[string]string)
	for node, x := range s.silent {
		if time.Since(x.since) < unreachableAfter {
			continue
		}
		switch m, ok := s.members.Get(node); {
		case !ok:
			out[node] = "is not reached by gossip: it is down, or its gossip port is closed"
		case !m.Alive:
			out[node] = "is not reached by gossip: it is down, or its gossip port " + hostPort(m.IP, m.GossipPort) + " is closed"
		default:
			out[node] = "does not answer calls at its peer port " + hostPort(m.IP, m.PeerPort)
		}
	}
	return out
}

func (s *states) missed(node string, asked time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.silenceLocked(node, asked)
}

// answered stores a state. It reports whether the state changed in a way that matters to
// Raft.
func (s *states) answered(node string, state *peerpb.StateReply) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.silent, node)
	old := s.byNode[node]
	s.byNode[node] = &answer{state, time.Now()}
	return old == nil || raftPeer(old.state) != raftPeer(state)
}
