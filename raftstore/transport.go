package raftstore

import (
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"rollcall/internal/problem"
)

// peerTransport finds servers by id and sends no log entries during a stall of this node.
// After an error it holds entries back until the server answers a heartbeat. The library
// would retry them less and less often, up to ten seconds apart.
type peerTransport struct {
	raft.Transport
	s             *Store
	confirmations *confirmations
	leases        leases
	inbox         *inbox

	mu          sync.Mutex
	unreachable map[raft.ServerID]chan struct{}              // servers that did not answer the last heartbeat; closed by the next answer
	accepted    map[raft.ServerID]*raft.AppendEntriesRequest // where the next pipeline to a server continues; see following
}

func newPeerTransport(s *Store, in raft.Transport) *peerTransport {
	return &peerTransport{
		Transport: in, s: s, confirmations: newConfirmations(), inbox: newInbox(),
		leases:      leases{answered: make(map[raft.ServerID]time.Time), sending: make(map[raft.ServerID]bool)},
		unreachable: make(map[raft.ServerID]chan struct{}),
		accepted:    make(map[raft.ServerID]*raft.AppendEntriesRequest),
	}
}

// address returns the address for the wrapped transport. For [streams] it contains the
// server id.
func (t *peerTransport) address(id raft.ServerID, stored raft.ServerAddress) raft.ServerAddress {
	address := t.s.address(id, stored)
	if t.s.streams != nil {
		return withID(id, address)
	}
	return address
}

// Consumer implements raft.Transport.
func (t *peerTransport) Consumer() <-chan raft.RPC { return t.inbox.outCh }

func (t *peerTransport) AppendEntriesPipeline(id raft.ServerID, to raft.ServerAddress) (raft.AppendPipeline, error) {
	if err := t.s.stalled(); err != nil {
		return nil, err
	}
	in, err := t.Transport.AppendEntriesPipeline(id, t.address(id, to))
	if err != nil {
		return nil, err
	}
	p := newPipeline(t.s, in)
	t.mu.Lock()
	p.sent.Store(t.accepted[id])
	delete(t.accepted, id)
	t.mu.Unlock()
	t.s.wg.Go(p.relay)
	t.s.wg.Go(func() {
		p.sendCommits(func(args *raft.AppendEntriesRequest) bool {
			resp := new(raft.AppendEntriesResponse)
			err := t.Transport.AppendEntries(id, t.address(id, to), args, resp)
			return err != nil || resp.Success || resp.Term > args.Term
		})
	})
	return p, nil
}

func (t *peerTransport) AppendEntries(id raft.ServerID, to raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if isHeartbeat(args) && t.heartbeatInBackground(id, to, *args) {
		resp.Term, resp.Success = args.Term, true
		return nil
	}
	return t.send(id, to, args, resp)
}

func isHeartbeat(args *raft.AppendEntriesRequest) bool {
	return args.PrevLogEntry == 0 && len(args.Entries) == 0 && args.LeaderCommitIndex == 0
}

func (t *peerTransport) send(id raft.ServerID, to raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	heartbeat := isHeartbeat(args)
	address := t.address(id, to)
	if heartbeat && t.s.streams != nil {
		address += heartbeatSuffix
	}
	err := t.s.stalled()
	if err == nil {
		bound(args)
		round := t.confirmations.round.Load()
		if err = t.Transport.AppendEntries(id, address, args, resp); err == nil && resp.Success {
			t.confirmations.add(id, confirmation{args.Term, round})
		}
	}
	switch {
	case heartbeat:
		t.leases.record(id, err == nil && resp.Success)
		t.recordHeartbeat(id, err)
	case err != nil:
		t.awaitHeartbeat(id)
	case resp.Success:
		t.mu.Lock()
		t.accepted[id] = following(args)
		t.mu.Unlock()
	}
	return err
}

// fitting returns how many of the entries fit into one request; at least one, if there is any.
func fitting(entries []*raft.Log) int {
	size := 0
	for n, entry := range entries {
		size += len(entry.Data)
		if size > maxAppendBytes && n > 0 {
			return n
		}
	}
	return len(entries)
}

// bound drops the entries that do not fit into a request. The library continues after the last
// entry that the request has when it is answered.
func bound(args *raft.AppendEntriesRequest) {
	if n := fitting(args.Entries); n > 0 {
		args.Entries = slices.Delete(args.Entries, n, len(args.Entries))
		// The follower may have entries of another leader behind these.
		args.LeaderCommitIndex = min(args.LeaderCommitIndex, args.Entries[n-1].Index)
	}
}

// recordHeartbeat stores whether a server answered a heartbeat.
func (t *peerTransport) recordHeartbeat(id raft.ServerID, err error) {
	t.mu.Lock()
	answeredCh, unreachable := t.unreachable[id]
	switch {
	case err != nil && !unreachable:
		t.unreachable[id] = make(chan struct{})
	case err == nil && unreachable:
		close(answeredCh)
		delete(t.unreachable, id)
	}
	t.mu.Unlock()
	name := t.s.view().name(string(id))
	problem.RaftUnreached.Set(t.s.log, followerSubject(id, name), err, "peer", name, "id", string(id))
}

// awaitHeartbeat waits until a server answers a heartbeat, leaves Raft's configuration, or
// follows another leader.
func (t *peerTransport) awaitHeartbeat(id raft.ServerID) {
	ticker := time.NewTicker(t.s.cfg.Interval)
	defer ticker.Stop()
	for {
		t.mu.Lock()
		answeredCh, unreachable := t.unreachable[id]
		t.mu.Unlock()
		l, changedCh := t.s.currentLeader()
		follows := slices.ContainsFunc(t.s.servers(), func(o raft.Server) bool { return o.ID == id })
		if !unreachable || !l.self || !follows || t.s.closed() {
			return
		}
		select {
		case <-answeredCh:
		case <-changedCh:
		case <-ticker.C:
		}
	}
}

// reachable returns whether a server answered the last heartbeat, or got none yet.
func (t *peerTransport) reachable(id raft.ServerID) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.unreachable[id] == nil
}

func (t *peerTransport) RequestVote(id raft.ServerID, to raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	return t.Transport.RequestVote(id, t.address(id, to), args, resp)
}

// RequestPreVote implements raft.WithPreVote.
func (t *peerTransport) RequestPreVote(id raft.ServerID, to raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	p, ok := t.Transport.(raft.WithPreVote)
	if !ok {
		return errors.New("the transport does not support pre-votes")
	}
	return p.RequestPreVote(id, t.address(id, to), args, resp)
}

func (t *peerTransport) InstallSnapshot(id raft.ServerID, to raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	err := t.Transport.InstallSnapshot(id, t.address(id, to), args, resp, data)
	if err != nil {
		t.awaitHeartbeat(id)
	}
	return err
}

func (t *peerTransport) TimeoutNow(id raft.ServerID, to raft.ServerAddress, args *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse) error {
	return t.Transport.TimeoutNow(id, t.address(id, to), args, resp)
}

// Close implements raft.WithClose.
func (t *peerTransport) Close() error {
	t.inbox.cancel()
	if c, ok := t.Transport.(raft.WithClose); ok {
		return c.Close()
	}
	return nil
}
