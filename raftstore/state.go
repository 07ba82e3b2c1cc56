package raftstore

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/raft"
)

// Role is the Raft role of a store.
type Role string

// The roles.
const (
	RoleStopped   Role = "stopped"
	RoleFollower  Role = "follower"
	RoleCandidate Role = "candidate"
	RoleLeader    Role = "leader"
)

// State describes a store and the other servers at one moment.
type State struct {
	Node, ID, Addr string
	Cluster        string // cluster id; empty if unknown
	Expect         int    // see [Config]
	HasState       bool   // Raft's log or snapshots contain data
	Role           Role
	Voter          bool
	Term           uint64
	LastIndex      uint64
	CommitIndex    uint64
	AppliedIndex   uint64
	Leader         string        // server id; empty if unknown
	LeaderName     string        // node name; empty if unknown
	FirstElected   time.Time     // when this node was elected, if it has known no leader before in this run; otherwise zero
	LastContact    time.Duration // since the last message from the leader; 0 on the leader, negative: never
	Stale          bool          // see [Store.Stale]
	ReadOnly       error         // why the disk accepts no writes, or nil
	Format         uint32        // newest format of operations that this program reads
	Servers        []Server      // Raft's configuration, sorted by name, then by id
}

// Server is one node in Raft's configuration.
type Server struct {
	ID, Name string
	Voter    bool
	Alive    bool          // according to the membership
	Healthy  bool          // alive and up to date; known only on the leader
	LagKnown bool          // Lag is valid
	Lag      uint64        // missing log entries; known only on the leader
	Delay    time.Duration // age of the oldest missing entry, in steps of Config.Interval; known only on the leader
}

// State returns the present state. It does not block. Before Start only the identity of
// the node is set.
func (s *Store) State() State {
	st := State{
		Node: s.cfg.Node, ID: string(s.id), Addr: s.Addr(), Expect: s.cfg.Expect, Role: RoleStopped, Cluster: s.clusterID(),
		Format: newestFormat,
	}
	node := s.node()
	if node == nil {
		return st
	}
	l, _ := s.currentLeader()
	st.Term, st.LastIndex, st.CommitIndex, st.AppliedIndex = node.CurrentTerm(), node.LastIndex(), node.CommitIndex(), max(node.AppliedIndex(), s.fsm.index.load())
	st.HasState = st.LastIndex > 0
	st.Leader, st.LeaderName = string(l.id), l.node
	s.mu.Lock()
	st.FirstElected = s.firstElected
	s.mu.Unlock()
	st.LastContact = lastContact(node)
	st.Stale, st.ReadOnly = s.Stale(), s.diskFault()
	switch node.State() {
	case raft.Follower:
		st.Role = RoleFollower
	case raft.Candidate:
		st.Role = RoleCandidate
	case raft.Leader:
		st.Role = RoleLeader
	case raft.Shutdown:
	}
	view, health := s.view(), s.health.Load()
	for _, server := range s.servers() {
		o := Server{
			ID: string(server.ID), Name: view.name(string(server.ID)),
			Voter: server.Suffrage == raft.Voter, Alive: view.byID[string(server.ID)].Alive,
		}
		if server.ID == s.id {
			st.Voter = o.Voter
		}
		if health != nil {
			if h := health.Servers[server.ID]; h != nil {
				o.Healthy = h.Health.Healthy
				o.Delay = s.lags.delay(server.ID)
				o.LagKnown = h.Stats.LastIndex > 0 || o.Delay > 0
				o.Lag = max(st.LastIndex, h.Stats.LastIndex) - h.Stats.LastIndex
			}
		}
		st.Servers = append(st.Servers, o)
	}
	slices.SortFunc(st.Servers, func(a, b Server) int {
		return strings.Compare(a.Name+"\x00"+a.ID, b.Name+"\x00"+b.ID)
	})
	return st
}

// Stats is what a node tells the others about its log; see [Peers].
type Stats struct {
	Term, LastIndex uint64        // of the last entry
	LastContact     time.Duration // since the last message from the leader; 0 on the leader, negative: never
	LostTerm        uint64        // whose leader has just closed its connections and its port; 0: none
}

// Stats returns those of this node.
func (s *Store) Stats() Stats {
	node := s.node()
	if node == nil {
		return Stats{LastContact: -1}
	}
	library := node.Stats()
	number := func(key string) uint64 {
		n, _ := strconv.ParseUint(library[key], 10, 64)
		return n
	}
	last := "last_log"
	if number("last_snapshot_index") > number("last_log_index") { // the log ends before a snapshot from the leader
		last = "last_snapshot"
	}
	return Stats{
		Term: number(last + "_term"), LastIndex: number(last + "_index"),
		LastContact: lastContact(node), LostTerm: s.lostTerm.Load(),
	}
}

func lastContact(node *raft.Raft) time.Duration {
	if node.State() == raft.Leader {
		return 0
	}
	last := node.LastContact()
	if last.IsZero() {
		return -1
	}
	return time.Since(last)
}
