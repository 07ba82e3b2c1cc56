package raftstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"uuid"

	"github.com/hashicorp/raft"

	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/naming"
)

// Peer is a node that runs a store, as reported by the membership.
type Peer struct {
	Name     string
	ID       string // server id; see [Store.ID]
	Addr     string // for Raft; see [Store.Addr]
	Expect   int    // see [Config]
	HasState bool   // its Raft log or snapshots contain data
	Alive    bool
	ReadOnly bool   // its disk accepts no writes
	Format   uint32 // newest format of operations that it reads; see [State]
	DataLost bool   // see [Store.DataLost]
}

// Peers connects a store to the other nodes of its cluster. The store calls it from
// several goroutines and holds no lock meanwhile.
type Peers interface {
	// Peers returns the nodes that the membership knows, with or without this one. It
	// must not block. The store calls it once per Interval and after [Store.PeersChanged].
	Peers() []Peer
	// Stats asks the node with the server id for its [Store.Stats].
	Stats(ctx context.Context, id string) (Stats, error)
	// ReadIndex asks the node with the name for its [Store.ReadIndex].
	ReadIndex(ctx context.Context, node string) (uint64, error)
}

// view is the membership at one moment. It is immutable.
type view struct {
	peers     []Peer // with this node, sorted by id
	byID      map[string]Peer
	endpoints map[string]endpoint  // by id; also of servers that the membership has forgotten
	formats   map[string]uint32    // by id, as last reported; see [Peer]
	away      map[string]time.Time // by id: when this node first saw the server not alive
	members   map[string]uint64    // by name: the log index up to which [Store.Members] lists the node
	since     time.Time            // when the set of expected nodes last changed
}

func (v *view) name(id string) string { return v.endpoints[id].name }

// nameOf is name for a server that may be newer than the view.
func (v *view) nameOf(server raft.Server) string {
	return cmp.Or(v.name(string(server.ID)), parseEndpoint(server.Address).name)
}

func (s *Store) view() *view { return s.membership.Load() }

// endpoint is the name and the address of a server. Raft's configuration stores them as
// they were when the server was added.
type endpoint struct{ name, addr string }

// configured returns an entry for Raft's configuration. Its address is
// "id/name/host:port". The id makes it unique, which the library requires.
func configured(suffrage raft.ServerSuffrage, id string, e endpoint) raft.Server {
	return raft.Server{Suffrage: suffrage, ID: raft.ServerID(id), Address: raft.ServerAddress(id + "/" + e.name + "/" + e.addr)}
}

// parseEndpoint reads an address that [configured] has written.
func parseEndpoint(address raft.ServerAddress) endpoint {
	rest, addr := string(address), string(address)
	if n := strings.LastIndexByte(rest, '/'); n >= 0 {
		rest, addr = rest[:n], rest[n+1:]
	}
	_, name, _ := strings.Cut(rest, "/")
	return endpoint{name, addr}
}

// address returns the current address of a server, or the last known one.
func (s *Store) address(id raft.ServerID, stored raft.ServerAddress) raft.ServerAddress {
	return raft.ServerAddress(cmp.Or(s.view().endpoints[string(id)].addr, parseEndpoint(stored).addr))
}

// PeersChanged tells the store to read [Peers] again. It does not block.
func (s *Store) PeersChanged() { wake(s.changedCh) }

// self returns this node as its peers see it.
func (s *Store) self() Peer {
	return Peer{
		Name: s.cfg.Node, ID: string(s.id), Addr: s.Addr(), Expect: s.cfg.Expect,
		HasState: s.hasState(), Alive: true, Format: newestFormat,
	}
}

func (s *Store) hasState() bool { return s.raft.LastIndex() > 0 }

// clusterID returns the id of the cluster that the node belongs to; empty while there is
// none.
func (s *Store) clusterID() string { return s.cfg.Network.Cluster() }

// updateView reads the membership.
func (s *Store) updateView() {
	old, now, self := s.view(), time.Now(), s.self()
	v := &view{
		peers: []Peer{self}, byID: make(map[string]Peer), endpoints: make(map[string]endpoint),
		formats: make(map[string]uint32), away: make(map[string]time.Time), members: make(map[string]uint64), since: now,
	}
	if s.peers != nil {
		for _, p := range s.peers.Peers() {
			if p.ID != "" && p.ID != self.ID {
				v.peers = append(v.peers, p)
			}
		}
	}
	slices.SortFunc(v.peers, func(a, b Peer) int { return cmp.Compare(a.ID, b.ID) })
	for _, p := range v.peers {
		v.byID[p.ID], v.formats[p.ID] = p, p.Format
		v.endpoints[p.ID] = endpoint{p.Name, p.Addr}
	}
	for _, server := range s.servers() {
		id := string(server.ID)
		if _, ok := v.endpoints[id]; !ok {
			v.endpoints[id], ok = old.endpoints[id]
			if !ok {
				v.endpoints[id] = parseEndpoint(server.Address)
			}
		}
		v.members[v.name(id)] = configuredNow
		if _, ok := v.formats[id]; !ok {
			v.formats[id] = old.formats[id]
		}
		if !v.byID[id].Alive {
			v.away[id] = now
			if since, ok := old.away[id]; ok {
				v.away[id] = since
			}
		}
	}
	maps.Copy(v.members, s.departing(old.members, v.members))
	if slices.Equal(candidates(v, s.cfg.Expect), candidates(old, s.cfg.Expect)) {
		v.since = old.since
	}
	s.membership.Store(v)
}

// candidates returns the sorted ids of the nodes that can become the first voters.
func candidates(v *view, expect int) []string {
	var ids []string
	for _, p := range v.peers {
		if p.Alive && p.Expect == expect && !p.HasState {
			ids = append(ids, p.ID)
		}
	}
	return ids
}

// manage creates the cluster together with the expected nodes. While this node leads, it
// keeps Raft's configuration in line with the membership.
func (s *Store) manage() {
	pilot := newPilot(s)
	defer pilot.stop()
	for !s.closed() {
		l, changedCh := s.currentLeader()
		var retry time.Duration
		switch {
		case s.fsm.failure() != nil:
			pilot.stop()
		case !l.self:
			pilot.stop()
			retry = s.bootstrapTogether()
		case s.establish(l.term):
			s.addPeers()
			pilot.start()
		default:
			retry = retryDelay
		}
		var retryCh <-chan time.Time
		if retry > 0 {
			retryCh = time.After(retry)
		}
		select {
		case <-changedCh:
		case <-s.manageCh:
		case <-retryCh:
		}
	}
}

// establish waits until this node has applied everything that was committed before its
// term as the leader, and writes the cluster id into a new log. It returns whether the node
// still leads in that term.
func (s *Store) establish(term uint64) bool {
	if s.established.Load() == term {
		return s.raft.State() == raft.Leader
	}
	if s.raft.Barrier(enqueueTimeout).Error() != nil || s.raft.CurrentTerm() != term {
		return false
	}
	if err := s.nameCluster(); err != nil {
		s.log.Debug("cluster id was not written", "err", err)
		return false
	}
	s.established.Store(term)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.renewLedLocked() // awaitReady waits for this
	return true
}

// isEstablished reports whether establish has succeeded in the present term.
func (s *Store) isEstablished() bool { return s.established.Load() == s.raft.CurrentTerm() }

// awaitEstablished waits until a new leader is established. It returns errNotAccepted if the leadership changes instead.
func (s *Store) awaitEstablished(ctx context.Context) error {
	if l, changedCh := s.currentLeader(); l.self && !s.isEstablished() {
		select {
		case <-changedCh:
		case <-ctx.Done():
		}
	}
	if !s.isEstablished() {
		return fmt.Errorf("%w: the leader is changing", errNotAccepted)
	}
	return nil
}

// bootstrapTogether makes the expected nodes the first voters if all are alive and this
// one has the smallest id. It returns how long to wait before the next attempt, or 0 if
// something must change first. A node that belongs to a cluster waits for its leader.
func (s *Store) bootstrapTogether() time.Duration {
	v := s.view()
	ids := candidates(v, s.cfg.Expect)
	if s.cfg.Expect < 1 || s.hasState() || s.clusterID() != "" {
		return 0
	}
	firstOfExpected := len(ids) >= s.cfg.Expect && ids[0] == string(s.id)
	inCluster := func(p Peer) bool { return p.Alive && p.HasState } // its leader adds this node
	if !firstOfExpected || slices.ContainsFunc(v.peers, inCluster) {
		return 0
	}
	if wait := time.Until(v.since.Add(s.cfg.bootstrapWait())); wait > 0 {
		return wait
	}
	var c raft.Configuration
	var names []string
	for _, id := range ids[:s.cfg.Expect] {
		c.Servers = append(c.Servers, configured(raft.Voter, id, v.endpoints[id]))
		names = append(names, v.name(id))
	}
	err := s.cfg.Network.Join(newUUID())
	if err == nil {
		err = s.raft.BootstrapCluster(c).Error()
	}
	problem.BootstrapFailed.Set(s.log, problem.Self(), err, "peers", list(names))
	if err != nil {
		return 0
	}
	s.log.Info("raft cluster created", "peers", list(names))
	wake(s.changedCh)
	s.setTimeouts(role{solo: true}) // a shorter timeout makes the library start an election at once
	s.setTimeouts(role{})
	return 0
}

// nameCluster writes the cluster id into the log unless it is there. Backups show it. Writing it
// again discards the parts of a restore that the former leader did not complete.
func (s *Store) nameCluster() error {
	id := s.clusterID()
	if *s.fsm.cluster.Load() == id && s.fsm.staged.Load() == nil {
		return nil
	}
	if err := s.recordLoss(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), s.cfg.WriteTimeout)
	defer cancel()
	return s.submit(ctx, &Operation{Change: &Operation_SetCluster{id}})
}

func newUUID() string { return uuid.NewV4().String() }

// addPeers adds living peers to Raft's configuration, without a vote.
func (s *Store) addPeers() {
	for _, p := range s.view().peers {
		known := slices.ContainsFunc(s.servers(), func(o raft.Server) bool { return string(o.ID) == p.ID })
		if known || !p.Alive || p.Addr == "" || s.closed() {
			continue
		}
		server := configured(raft.Nonvoter, p.ID, endpoint{p.Name, p.Addr})
		if err := s.raft.AddNonvoter(server.ID, server.Address, 0, enqueueTimeout).Error(); err != nil {
			if !errors.Is(err, raft.ErrNotLeader) && !errors.Is(err, raft.ErrLeadershipLost) {
				problem.Passing(s.log, "node was not added to raft", "peer", p.Name, "id", p.ID, "err", err)
			}
			return
		}
		s.log.Info("node added to raft", "peer", p.Name, "id", p.ID, "addr", p.Addr)
	}
}

// Remove removes a dead node from Raft and from [Store.Removed], by its name or server id. It runs on
// the leader; other nodes return a *consistency.RedirectError. The error is a *naming.InvalidError
// if neither has the node, or if the node is alive: the leader would add it again.
func (s *Store) Remove(ctx context.Context, node string) error {
	if err := s.awaitLeader(ctx, true); err != nil {
		return err
	}
	view := s.view()
	var alive bool
	for _, server := range s.servers() {
		id := string(server.ID)
		if id != node && view.name(id) != node {
			continue
		}
		if view.byID[id].Alive { // a dead server can have the same name
			alive = true
			continue
		}
		if err := s.raft.RemoveServer(server.ID, 0, enqueueTimeout).Error(); err != nil {
			if err = outcome(err); errors.Is(err, errNotAccepted) {
				err = fmt.Errorf("%w: %w", consistency.ErrNoLeader, err)
			}
			return fmt.Errorf("remove node %s: %w", node, err)
		}
		s.log.Info("node removed from raft by an operator", "peer", view.name(id), "id", id)
		return s.forget(view.name(id))
	}
	if alive {
		return &naming.InvalidError{Fault: naming.FaultValue, Field: "node", Text: "node " + node + " is alive and would be added again: stop it first"}
	}
	if err := s.WaitConsistent(ctx); err != nil { // a new leader may not have applied the record of a removal yet
		return err
	}
	for _, r := range s.Records(naming.ServiceKey{}, collectionRemoved) {
		if r.Name == node || string(r.Value) == node {
			return s.forget(r.Name)
		}
	}
	return &naming.InvalidError{Fault: naming.FaultResourceUnknown, Field: "node", Text: "raft has no node " + node + ": `rollcall node list` shows the nodes"}
}

// CheckFormat returns the error that [Store.Write] has on the leader if a member cannot read an encoded
// operation. Another node may know less about the members, so only the leader's refusal is certain.
func (s *Store) CheckFormat(operation []byte) error {
	format, err := formatOf(operation)
	if err != nil {
		return err
	}
	return s.checkMembers(format)
}

// replaced returns whether a dead server has a healthy successor: a living node with its
// name or address.
func (v *view) replaced(id string, healthy func(id string) bool) bool {
	dead, ok := v.endpoints[id]
	return ok && !v.byID[id].Alive && slices.ContainsFunc(v.peers, func(p Peer) bool {
		sameAddr := p.Addr != "" && p.Addr == dead.addr
		successor := p.Name == dead.name || sameAddr
		return p.Alive && p.ID != id && successor && healthy(p.ID)
	})
}

func (s *Store) closed() bool { return s.ctx.Err() != nil }

// submit writes an operation of the store itself.
func (s *Store) submit(ctx context.Context, op *Operation) error {
	b, err := encode(op)
	if err != nil {
		return err
	}
	if _, err = s.batcher.submit(ctx, b); errors.Is(err, errNotAccepted) {
		err = fmt.Errorf("%w: %w", consistency.ErrNoLeader, err)
	}
	return err
}
