package raftstore

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	autopilot "github.com/hashicorp/raft-autopilot"
	"golang.org/x/sync/errgroup"

	"rollcall/internal/problem"
)

const (
	maxVoters      = 5   // further nodes follow without a vote
	minVoters      = 3   // no dead server is removed if fewer would remain
	maxBehind      = 250 // log entries that a healthy server may lack
	demotionFactor = 6   // a voter that failed for this many times promoteAfter can lose its vote
)

// pilot runs raft-autopilot while this node leads. It gives votes to nodes that have
// caught up and removes dead ones. One goroutine calls start and stop.
type pilot struct {
	s       *Store
	auto    *autopilot.Autopilot // nil on a node without a cluster
	running bool
	// writer runs one write for the library's callbacks, which must not block. A write that finds it busy is
	// dropped: the library calls again after Interval.
	writer errgroup.Group
}

// configuration is Raft's configuration with the index of its log entry. The library's
// GetConfiguration (v1.8.0) returns 0 as the index.
type configuration struct {
	raft.Configuration
	index uint64
}

// appliedConfiguration returns the newest configuration that this node has applied.
func (s *Store) appliedConfiguration() (configuration, error) {
	var c configuration
	if applied := s.fsm.servers.Load(); applied != nil {
		c = *applied
	}
	list, err := s.snapshots.List()
	if len(list) > 0 && list[0].ConfigurationIndex > c.index {
		c = configuration{list[0].Configuration, list[0].ConfigurationIndex}
	}
	return c, err
}

// memberRaft is Raft for the autopilot, which decides on a state that can be a second old. It
// would add a server again that has been removed meanwhile.
type memberRaft struct {
	*raft.Raft
	applied func() (configuration, error)
}

// AddVoter gives a vote to a server in Raft's configuration.
func (r memberRaft) AddVoter(id raft.ServerID, address raft.ServerAddress, _ uint64, timeout time.Duration) raft.IndexFuture {
	c, err := r.applied()
	if err != nil {
		return refused{err}
	}
	if !slices.ContainsFunc(c.Servers, func(o raft.Server) bool { return o.ID == id }) {
		return refused{errors.New("the server was removed")}
	}
	return r.Raft.AddVoter(id, address, c.index, timeout) // fails if the configuration has changed
}

// refused is the result of a change that was not proposed.
type refused struct{ err error }

func (r refused) Error() error { return r.err }
func (refused) Index() uint64  { return 0 }

func newPilot(s *Store) *pilot {
	p := &pilot{s: s}
	p.writer.SetLimit(1)
	if s.peers != nil {
		p.auto = autopilot.New(memberRaft{s.raft, s.appliedConfiguration}, p,
			autopilot.WithPromoter(p),
			autopilot.WithLogger(libraryLogger(s.log.Logger)),
			autopilot.WithUpdateInterval(s.cfg.Interval),
			autopilot.WithReconcileInterval(s.cfg.Interval),
		)
	}
	return p
}

func (p *pilot) start() {
	if p.auto != nil && !p.running {
		p.auto.Start(context.Background())
		p.running = true
	}
}

// stop returns after the goroutines of the autopilot have ended.
func (p *pilot) stop() {
	if p.running {
		<-p.auto.Stop()
		p.running = false
		p.s.health.Store(nil)
		p.s.lags.reset()
	}
	_ = p.writer.Wait() // the writes log their errors
}

// AutopilotConfig implements autopilot.ApplicationIntegration.
func (p *pilot) AutopilotConfig() *autopilot.Config {
	return &autopilot.Config{
		CleanupDeadServers:      true,
		LastContactThreshold:    p.s.cfg.HeartbeatTimeout,
		MaxTrailingLogs:         maxBehind,
		MinQuorum:               minVoters,
		ServerStabilizationTime: p.s.cfg.promoteAfter(),
	}
}

// NotifyState implements autopilot.ApplicationIntegration.
func (p *pilot) NotifyState(state *autopilot.State) {
	p.s.health.Store(state)
	p.s.lags.update(time.Now(), state)
}

// KnownServers implements autopilot.ApplicationIntegration. It returns the servers of
// Raft's configuration, because the library removes a server at once if it is missing
// here. The membership only says which of them are alive.
func (p *pilot) KnownServers() map[raft.ServerID]*autopilot.Server {
	view := p.s.view()
	known := make(map[raft.ServerID]*autopilot.Server)
	for _, server := range p.s.servers() {
		k := &autopilot.Server{
			ID: server.ID, Name: view.name(string(server.ID)), Address: server.Address,
			NodeStatus: autopilot.NodeFailed, NodeType: autopilot.NodeVoter, IsLeader: server.ID == p.s.id,
		}
		if view.byID[string(server.ID)].Alive {
			k.NodeStatus = autopilot.NodeAlive
		}
		known[server.ID] = k
	}
	return known
}

// FetchServerStats implements autopilot.ApplicationIntegration. It asks all servers at
// the same time.
func (p *pilot) FetchServerStats(ctx context.Context, servers map[raft.ServerID]*autopilot.Server) map[raft.ServerID]*autopilot.ServerStats {
	var mu sync.Mutex
	var wg sync.WaitGroup
	all := make(map[raft.ServerID]*autopilot.ServerStats)
	for id, server := range servers {
		if server.NodeStatus != autopilot.NodeAlive {
			continue
		}
		wg.Go(func() {
			var stats Stats
			var err error
			if id == p.s.id {
				stats = p.s.Stats()
			} else {
				stats, err = p.s.peers.Stats(ctx, string(id))
			}
			if err != nil {
				stats.LastContact = -1 // never healthy
				p.s.log.Debug("node did not return its raft statistics", "peer", server.Name, "err", err)
			}
			mu.Lock()
			defer mu.Unlock()
			all[id] = &autopilot.ServerStats{LastTerm: stats.Term, LastIndex: stats.LastIndex, LastContact: stats.LastContact}
		})
	}
	wg.Wait()
	return all
}

// RemoveFailedServer implements autopilot.ApplicationIntegration. The library calls it
// for servers that passed FilterFailedServerRemovals. It returns at once.
func (p *pilot) RemoveFailedServer(server *autopilot.Server) {
	p.writer.TryGo(func() error { p.remove(server); return nil })
}

func (p *pilot) remove(server *autopilot.Server) {
	// The library may have counted the servers before the previous removal was complete.
	servers := p.s.servers()
	if len(servers) <= minVoters || !slices.ContainsFunc(servers, func(o raft.Server) bool { return o.ID == server.ID }) {
		return
	}
	p.s.log.Info("removing a dead node from raft", "peer", server.Name, "id", string(server.ID))
	if err := p.s.removeDead(server.ID, server.Name); err != nil {
		problem.Passing(p.s.log, "dead node was not removed from raft",
			"peer", server.Name, "id", string(server.ID), "err", err)
	}
}

// Electorate reports on the votes after the start of this node. awaitsVote is true if the
// node will get a vote but has none yet: it is new, or has lost its vote while it was down.
// deadVoter is true if the node was started without data and a voter is not alive, for example
// the one that it replaces. Both are false while the store is [Store.Stale]: only a leader changes votes.
func (s *Store) Electorate() (awaitsVote, deadVoter bool) {
	if s.Stale() {
		return false, false
	}
	view, alive, votes := s.view(), 0, false
	for _, id := range s.voters() {
		votes = votes || id == s.id
		if view.byID[string(id)].Alive {
			alive++
		} else {
			deadVoter = true
		}
	}
	return !votes && alive < maxVoters, deadVoter && s.blank
}

// GetServerExt implements autopilot.Promoter.
func (p *pilot) GetServerExt(*autopilot.Config, *autopilot.ServerState) any { return nil }

// GetStateExt implements autopilot.Promoter.
func (p *pilot) GetStateExt(*autopilot.Config, *autopilot.State) any { return nil }

// GetNodeTypes implements autopilot.Promoter.
func (p *pilot) GetNodeTypes(_ *autopilot.Config, state *autopilot.State) map[raft.ServerID]autopilot.NodeType {
	types := make(map[raft.ServerID]autopilot.NodeType, len(state.Servers))
	for id := range state.Servers {
		types[id] = autopilot.NodeVoter
	}
	return types
}

// IsPotentialVoter implements autopilot.Promoter.
func (p *pilot) IsPotentialVoter(t autopilot.NodeType) bool { return t == autopilot.NodeVoter }

// CalculatePromotionsAndDemotions implements autopilot.Promoter. A healthy node gets a
// vote while there are fewer than maxVoters; later it gets the vote of a failed voter.
func (p *pilot) CalculatePromotionsAndDemotions(c *autopilot.Config, state *autopilot.State) autopilot.RaftChanges {
	now := time.Now()
	var voters int
	var healthy, failed []*autopilot.ServerState
	for _, server := range state.Servers {
		switch {
		case server.HasVotingRights():
			voters++
			if server.State != autopilot.RaftLeader && !server.Health.Healthy &&
				now.Sub(server.Health.StableSince) >= demotionFactor*p.s.cfg.promoteAfter() {
				failed = append(failed, server)
			}
		case server.State == autopilot.RaftNonVoter && server.Health.IsStable(now, state.ServerStabilizationTime(c)):
			healthy = append(healthy, server)
		}
	}
	for _, list := range [][]*autopilot.ServerState{healthy, failed} {
		slices.SortFunc(list, func(a, b *autopilot.ServerState) int { return cmp.Compare(a.Server.ID, b.Server.ID) })
	}
	var changes autopilot.RaftChanges
	for _, server := range healthy {
		if voters >= maxVoters {
			if len(failed) == 0 {
				break
			}
			changes.Demotions = append(changes.Demotions, failed[0].Server.ID)
			failed = failed[1:]
			voters--
		}
		changes.Promotions = append(changes.Promotions, server.Server.ID)
		voters++
	}
	return changes
}

// FilterFailedServerRemovals implements autopilot.Promoter. It returns the servers that
// were not alive for DeadAfter or have a healthy successor. If the number of voters is even, it
// also returns a dead one: without it, a smaller majority is needed, and another node may fail.
// That is so after another node has taken its place, whatever its name.
func (p *pilot) FilterFailedServerRemovals(_ *autopilot.Config, state *autopilot.State, failed *autopilot.FailedServers) *autopilot.FailedServers {
	if len(p.s.returned()) > 0 { // the library calls this once per Interval
		p.writer.TryGo(func() error { p.s.forgetReturned(); return nil })
	}
	view := p.s.view()
	healthy := func(id string) bool {
		s, ok := state.Servers[raft.ServerID(id)]
		return ok && s.Health.Healthy
	}
	removable := func(servers []*autopilot.Server, limit time.Duration) []*autopilot.Server {
		return slices.DeleteFunc(servers, func(f *autopilot.Server) bool {
			since, away := view.away[string(f.ID)]
			mayReturn := away && time.Since(since) < limit && !view.replaced(string(f.ID), healthy)
			return !away || mayReturn
		})
	}
	limit := p.s.cfg.DeadAfter
	if len(p.s.voters())%2 == 0 {
		limit = min(limit, p.s.cfg.promoteAfter())
	}
	return &autopilot.FailedServers{
		FailedNonVoters: removable(failed.FailedNonVoters, p.s.cfg.DeadAfter),
		FailedVoters:    removable(failed.FailedVoters, limit),
	}
}
