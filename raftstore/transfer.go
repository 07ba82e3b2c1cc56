package raftstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"rollcall/internal/system/pause"
)

// transferPoll is the time between two checks whether the successor has taken over. Writes wait meanwhile.
const transferPoll = time.Millisecond

// StepDown transfers leadership to another voter if this node leads a cluster. It tries one voter after the other. Each
// has an election timeout to accept, and another one to win. After an error this node still leads, and accepts writes.
func (s *Store) StepDown() error {
	if s.node() == nil || len(s.voters()) < 2 {
		return nil
	}
	term := s.raft.CurrentTerm()
	faults := []error{errors.New("no other voter took over leadership")}
	for _, to := range s.successors() {
		if !s.leadsIn(term) {
			return nil
		}
		if err := s.transferTo(to, term); err != nil {
			faults = append(faults, fmt.Errorf("transfer leadership to server %s: %w", to.ID, err))
		}
	}
	if !s.leadsIn(term) {
		return nil
	}
	return errors.Join(faults...)
}

// leadsIn reports whether this node is the leader of a term. The library changes its state before its term.
func (s *Store) leadsIn(term uint64) bool {
	return s.raft.State() == raft.Leader && s.raft.CurrentTerm() == term
}

// successors returns the other voters that are reachable and can write to their disk,
// the most up-to-date ones first.
func (s *Store) successors() []raft.Server {
	view, health := s.view(), s.health.Load()
	lag := func(server raft.Server) uint64 {
		if health == nil || health.Servers[server.ID] == nil || !health.Servers[server.ID].Health.Healthy {
			return math.MaxUint64
		}
		return math.MaxUint64 - 1 - health.Servers[server.ID].Stats.LastIndex
	}
	servers := slices.DeleteFunc(s.servers(), func(server raft.Server) bool {
		peer := view.byID[string(server.ID)]
		otherVoter := server.ID != s.id && server.Suffrage == raft.Voter
		return !otherVoter || !peer.Alive || peer.ReadOnly || !s.transport.reachable(server.ID)
	})
	slices.SortStableFunc(servers, func(a, b raft.Server) int { return cmp.Compare(lag(a), lag(b)) })
	return servers
}

// transferTo makes a voter start an election, and returns nil once this node is no longer the leader of the term.
// Writes wait meanwhile, so that the voter's log stays complete.
//
// The library's LeadershipTransfer (v1.8.0) is not used. It refuses writes until a goroutine has ended that can wait
// for a frozen voter, or for ever, also in later terms; see hashicorp/raft#696.
func (s *Store) transferTo(to raft.Server, term uint64) error {
	timeout := s.raft.ReloadableConfig().ElectionTimeout
	ctx, cancel := context.WithTimeout(s.ctx, 2*timeout)
	defer cancel()
	offering, stop := context.WithTimeout(ctx, timeout)
	defer stop()
	err := s.batcher.alone(ctx, func() error {
		offeredCh := make(chan error, 1)
		s.wg.Go(func() { offeredCh <- s.offer(offering, to, term) }) // the transport's calls have no context
		select {
		case err := <-offeredCh:
			if err != nil {
				return err
			}
		case <-offering.Done():
			return offering.Err()
		}
		for s.leadsIn(term) && ctx.Err() == nil {
			pause.For(ctx, transferPoll)
		}
		return ctx.Err()
	})
	if !s.leadsIn(term) {
		return nil
	}
	return cmp.Or(ctx.Err(), err) // the batcher would report a timeout as that of a write
}

// offer waits until a voter has the whole log, and then tells it to start an election.
func (s *Store) offer(ctx context.Context, to raft.Server, term uint64) error {
	for complete := false; ctx.Err() == nil && s.leadsIn(term); {
		if complete {
			return s.transport.TimeoutNow(to.ID, to.Address, timeoutNow(s.id, term), new(raft.TimeoutNowResponse))
		}
		var err error
		if complete, err = s.transport.hasEntry(to, s.raft.LastIndex(), term); err != nil {
			return err
		}
		if !complete {
			pause.For(ctx, retryDelay)
		}
	}
	return ctx.Err()
}

// hasEntry asks a follower whether it has an entry of the term in which this node leads. A follower accepts a request
// without entries only if it has the previous one.
func (t *peerTransport) hasEntry(follower raft.Server, index, term uint64) (bool, error) {
	self := t.EncodePeer(t.s.id, t.LocalAddr())
	args := &raft.AppendEntriesRequest{
		RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(t.s.id), Addr: self},
		Term:      term, PrevLogEntry: index, PrevLogTerm: term,
	}
	var resp raft.AppendEntriesResponse
	err := t.Transport.AppendEntries(follower.ID, t.address(follower.ID, follower.Address), args, &resp)
	return resp.Success, err
}
