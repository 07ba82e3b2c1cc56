package raftstore

import (
	"cmp"
	"context"
	"sync"
	"syscall"

	"github.com/hashicorp/raft"

	"rollcall/internal/system/neterr"
	"rollcall/internal/system/pause"
)

// watchLeader replaces a leader whose process has ended without waiting for the heartbeat timeout, until Close.
func (s *Store) watchLeader() {
	for {
		select {
		case <-s.streams.endedCh:
			s.replaceEndedLeader()
		case <-s.stopCh:
			return
		}
	}
}

// replaceEndedLeader starts an election if a majority of the voters has found the leader's port closed, and none of them
// is a better candidate. It gives up when the leader changes, or when the library's own timeout is due.
func (s *Store) replaceEndedLeader() {
	term := s.raft.CurrentTerm()
	stored, id := s.raft.LeaderWithID()
	if id == "" || id == s.id {
		return
	}
	ctx, cancel := context.WithTimeout(s.ctx, 2*times(s.cfg.stretch(), s.cfg.HeartbeatTimeout))
	defer cancel()
	follows := func() bool {
		_, present := s.raft.LeaderWithID()
		return present == id && s.raft.CurrentTerm() == term && ctx.Err() == nil
	}
	if !s.refuses(ctx, id, stored) {
		return
	}
	s.lostTerm.Store(term)
	defer s.lostTerm.Store(0)
	for follows() {
		if s.isChosen(ctx, id, term) && follows() {
			s.log.Info("raft leader has ended, starting an election", "peer", s.view().name(string(id)), "term", term)
			s.standForElection()
			return
		}
		pause.For(ctx, retryDelay)
	}
}

// refuses reports whether nothing listens at the address of a server. A process that is ending may still accept a
// connection and reset it, so other errors are no answer.
func (s *Store) refuses(ctx context.Context, id raft.ServerID, stored raft.ServerAddress) bool {
	for ctx.Err() == nil {
		c, err := s.cfg.Network.Dial(ctx, string(s.address(id, stored)), string(id))
		if err == nil {
			_ = c.Close()
			return false
		}
		if neterr.Is(err, syscall.ECONNREFUSED) {
			return true
		}
		pause.For(ctx, retryDelay)
	}
	return false
}

// isChosen asks the other voters, and reports whether this node is the one that replaces the leader of a term. All
// choose the longest log, and then the smallest id, so that their votes do not split.
func (s *Store) isChosen(ctx context.Context, leader raft.ServerID, term uint64) bool {
	voters, view := s.voters(), s.view()
	answers := make([]Stats, len(voters))
	var asked sync.WaitGroup
	for n, id := range voters {
		if id != s.id && id != leader && view.byID[string(id)].Alive {
			asked.Go(func() { answers[n], _ = s.peers.Stats(ctx, string(id)) }) // no answer is no agreement
		}
	}
	asked.Wait()
	own, votes, agreed := s.Stats(), false, 1
	for n, other := range answers {
		if voters[n] == s.id {
			votes = true
		} else if cmp.Or(cmp.Compare(other.Term, own.Term), cmp.Compare(other.LastIndex, own.LastIndex), cmp.Compare(s.id, voters[n])) > 0 {
			return false
		} else if other.LostTerm == term {
			agreed++
		}
	}
	return votes && agreed > len(voters)/2
}

// standForElection sends this node the message with which a leader hands over. It is the library's only way to an election
// before the timeout, and to the votes of followers that still know a leader.
func (s *Store) standForElection() {
	q := &raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(s.id)}}
	own := withID(s.id, raft.ServerAddress(s.streams.Listener.Addr().String())) // the advertised one may be unreachable from here
	if err := s.transport.Transport.TimeoutNow(s.id, own, q, new(raft.TimeoutNowResponse)); err != nil {
		s.log.Debug("election waits for the heartbeat timeout", "err", err)
	}
}
