package raftstore

import (
	"cmp"
	"context"
	"slices"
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
			s.standForElection(term)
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

// candidate is a voter that could replace the leader.
type candidate struct {
	Stats
	id       raft.ServerID
	readOnly bool
}

// isChosen asks the other voters, and reports whether this node is the one that replaces the leader of a term.
func (s *Store) isChosen(ctx context.Context, leader raft.ServerID, term uint64) bool {
	voters, view := s.voters(), s.view()
	all := make([]candidate, len(voters))
	var asked sync.WaitGroup
	for n, id := range voters {
		if peer := view.byID[string(id)]; id != s.id && id != leader && peer.Alive {
			asked.Go(func() {
				if stats, err := s.peers.Stats(ctx, string(id)); err == nil {
					all[n] = candidate{stats, id, peer.ReadOnly}
				}
			})
		}
	}
	asked.Wait()
	if n := slices.Index(voters, s.id); n >= 0 {
		all[n] = candidate{s.Stats(), s.id, s.diskFault() != nil}
	}
	all = slices.DeleteFunc(all, func(c candidate) bool { return c.id == "" }) // no answer is no vote
	return choose(all, len(voters)/2+1, term) == s.id
}

// choose returns the voter that replaces the leader of a term, or nothing unless a quorum has lost that leader. All
// voters choose the same, so that their votes do not split: among those that can win, one that can write to its disk,
// then the newest log, then the smallest id.
func choose(all []candidate, quorum int, term uint64) raft.ServerID {
	lacksQuorum := func(agrees func(candidate) bool) bool {
		votes := 0
		for _, voter := range all {
			if agrees(voter) {
				votes++
			}
		}
		return votes < quorum
	}
	if lacksQuorum(func(voter candidate) bool { return voter.LostTerm == term }) {
		return ""
	}
	able := slices.DeleteFunc(slices.Clone(all), func(c candidate) bool {
		return lacksQuorum(func(voter candidate) bool { return compareLogs(c, voter) >= 0 })
	})
	// A node with a full disk stands only if no other can win. It transfers leadership once they have its entries.
	if slices.ContainsFunc(able, func(c candidate) bool { return !c.readOnly }) {
		able = slices.DeleteFunc(able, func(c candidate) bool { return c.readOnly })
	}
	return slices.MaxFunc(able, func(a, b candidate) int { return cmp.Or(compareLogs(a, b), cmp.Compare(b.id, a.id)) }).id
}

// compareLogs orders logs as a voter does: by the term of the last entry, and then by its index.
func compareLogs(a, b candidate) int {
	return cmp.Or(cmp.Compare(a.Term, b.Term), cmp.Compare(a.LastIndex, b.LastIndex))
}

// standForElection sends this node the message with which the leader of a term hands over. It is the library's only way
// to an election before the timeout, and to the votes of followers that still know a leader.
func (s *Store) standForElection(term uint64) {
	s.transport.inbox.send(s.transport.inbox.ownCh, timeoutNow(s.id, term))
}
