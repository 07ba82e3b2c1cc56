package peers

import (
	"cmp"
	"fmt"
	"runtime"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/distro"
	"rollcall/raftstore"
	"rollcall/server/internal/cluster/peers/internal/peerpb"
	"rollcall/server/internal/service/checks"
	"rollcall/server/internal/service/presence"
	"rollcall/server/internal/service/registry"
)

// Operator serves the calls of operators that concern nodes.
type Operator struct {
	Version     string
	Address     string // host:port of this node's HTTP
	GRPCAddress string // the same for gRPC clients
	Persistent  *raftstore.Store
	Ephemeral   *distro.Store
	DrainState  *presence.DrainState
	Registry    *registry.Registry
	Clients     Clients
	Checker     *checks.Checker
	Secrets     Secrets
	Providers   interface{ Fingerprints() []string } // the identity providers; nil: none
	Cluster     *Cluster                             // nil on a standalone node
	Balancer    *Balancer                            // the same

	Certificate interface{ Name() string } // for api.NodeState.CertificateName; nil: none
}

// Secrets describe the secrets of this node, and what they do not open.
type Secrets interface {
	Fingerprints() []string
	Undecryptable() error // clients are affected
	Warnings() []string   // they are not
}

// State returns the state that this node reports to the others.
func (n *Operator) State() *peerpb.StateReply {
	s := n.Persistent.State()
	logs := n.Ephemeral.State().Logs
	holdings := make([]*peerpb.Holding, len(logs))
	for k, l := range logs {
		holdings[k] = &peerpb.Holding{
			Node: l.Node, Boot: l.Boot, Instances: int64(l.Instances), Length: l.Length, Digest: l.Digest, Gone: l.Death.String(),
		}
	}
	_, listed := n.Ephemeral.Counts()
	load, _ := Machine()
	notReady := n.Registry.AcceptsClients()
	var providers []string
	if n.Providers != nil {
		providers = n.Providers.Fingerprints()
	}
	var certificateName string
	if n.Certificate != nil {
		certificateName = n.Certificate.Name()
	}
	staying := n.Clients.Staying()
	moving := max(0, n.Clients.Present()-staying)
	if n.DrainState.Draining() {
		mayReturn, _ := n.Clients.Reconnecting()
		moving += mayReturn
	}
	return &peerpb.StateReply{
		Holdings: holdings, Ready: notReady == nil, NotReady: errorText(notReady), Connections: int32(staying), Moving: int32(moving),
		Maintenance: n.DrainState.Draining() && !n.DrainState.Stopping(),
		Node:        s.Node, RaftId: s.ID, Cluster: s.Cluster, Expect: int32(s.Expect), HasState: s.HasState, Format: s.Format,
		Role: string(s.Role), Voter: s.Voter, Term: s.Term, LastIndex: s.LastIndex, AppliedIndex: s.AppliedIndex,
		Leader: s.LeaderName, Version: n.Version, Stale: s.Stale, ReadOnly: errorText(s.ReadOnly),
		NoLeader: n.noLeader(s), Undecryptable: errorText(n.Secrets.Undecryptable()), Warnings: n.Secrets.Warnings(), Secrets: n.Secrets.Fingerprints(),
		DataLost: n.Persistent.DataLost(), Load: load, Cpu: min(load/float64(runtime.NumCPU()), 1), Providers: providers,
		CertificateName: certificateName, Instances: new(int64(listed)),
	}
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return validText(err.Error())
}

// noLeader returns why this node has no leader, or "".
func (n *Operator) noLeader(s raftstore.State) string {
	return leaderless(s, func(server raftstore.Server) bool {
		return n.Cluster != nil && n.Cluster.states.Fresh(server.Name).GetRaftId() == server.ID
	})
}

// Self returns the state of this node.
func (n *Operator) Self() api.NodeState { return nodeState(n.State()) }

// Nodes returns the state of all nodes as far as this one knows them, sorted by name. The state of
// another node can be some seconds old.
func (n *Operator) Nodes() []api.NodeState {
	return n.nodesWith(n.State(), func(node string) *peerpb.StateReply { return n.Cluster.states.Fresh(node) })
}

// nodesWith returns all nodes, sorted by name. stateOf returns nil for a peer that does not answer.
func (n *Operator) nodesWith(own *peerpb.StateReply, stateOf func(node string) *peerpb.StateReply) []api.NodeState {
	s := n.Persistent.State()
	self := nodeState(own)
	self.Address, self.GRPCAddress, self.RaftAddress = n.Address, n.GRPCAddress, s.Addr
	self.Self, self.Alive, self.Draining = true, true, n.DrainState.Draining()
	out := []api.NodeState{self}
	if n.Cluster != nil {
		out = append(out, n.Cluster.list(stateOf)...)
		for _, server := range s.Servers {
			k := slices.IndexFunc(out, func(o api.NodeState) bool { return o.Name == server.Name })
			switch {
			case server.ID == s.ID:
			case k >= 0 && out[k].Role == "unknown":
				out[k].Voter = out[k].Voter || server.Voter
			case k < 0 && server.Name != "": // in Raft, but not alive
				out = append(out, api.NodeState{Name: server.Name, Role: "unknown", Voter: server.Voter})
			case server.Voter && !server.Alive:
				out[0].FormerVoters = append(out[0].FormerVoters, cmp.Or(server.Name, server.ID))
			}
		}
		for _, name := range n.Persistent.Removed() {
			if !slices.ContainsFunc(out, func(o api.NodeState) bool { return o.Name == name }) {
				out = append(out, api.NodeState{Name: name, Role: "unknown", Removed: true})
			}
		}
	}
	if n.Cluster != nil {
		unreachable := n.Cluster.states.unreachable()
		for k := range out {
			out[k].Unreachable = unreachable[out[k].Name]
			if m, seen := n.Cluster.members.Get(out[k].Name); seen && !out[k].Alive {
				out[k].LastAddress = hostPort(m.IP, m.HTTPPort)
			}
		}
	}
	var last uint64
	for _, o := range out {
		if o.Role == string(raftstore.RoleLeader) {
			last = max(last, o.LastIndex)
		}
	}
	for k, o := range out {
		if o.Role != "unknown" {
			out[k].Lag = max(last, o.AppliedIndex) - o.AppliedIndex
		}
	}
	if n.Cluster != nil {
		checkStops(out)
	}
	slices.SortFunc(out, func(a, b api.NodeState) int { return strings.Compare(a.Name, b.Name) })
	return out
}

// list returns the other live nodes.
func (c *Cluster) list(stateOf func(node string) *peerpb.StateReply) []api.NodeState {
	var out []api.NodeState
	for _, m := range c.members.Alive() {
		if m.Name == c.members.Self().Name {
			continue
		}
		o := api.NodeState{Name: m.Name, Role: "unknown", Version: m.Version}
		if state := stateOf(m.Name); state != nil { // gossip notices a death only seconds later
			o = nodeState(state)
		}
		o.Address, o.RaftAddress, o.Alive, o.Draining = hostPort(m.IP, m.HTTPPort), hostPort(m.IP, m.RaftPort), true, m.Draining
		o.GRPCAddress = hostPort(m.IP, m.GRPCPort)
		out = append(out, o)
	}
	return out
}

func nodeState(s *peerpb.StateReply) api.NodeState {
	o := api.NodeState{
		Name: s.GetNode(), Role: s.GetRole(), Voter: s.GetVoter(), Term: s.GetTerm(),
		LastIndex: s.GetLastIndex(), AppliedIndex: s.GetAppliedIndex(), Version: s.GetVersion(), Cluster: s.GetCluster(), Ready: s.GetReady(),
		Stale: s.GetStale(), ReadOnly: s.GetReadOnly(), NotReady: s.GetNotReady(),
		NoLeader: s.GetNoLeader(), Undecryptable: s.GetUndecryptable(), Warnings: s.GetWarnings(), Secrets: s.GetSecrets(),
		Leader: s.GetLeader(), Connections: int(s.GetConnections()), Load: s.GetLoad(), CPU: s.GetCpu(),
		Format: s.GetFormat(), DataLost: s.GetDataLost(), Providers: s.GetProviders(),
		CertificateName: s.GetCertificateName(), Moving: int(s.GetMoving()), Maintenance: s.GetMaintenance(),
	}
	o.Instances = listedInstances(s)
	return o
}

// listedInstances returns how many ephemeral instances a node lists. A node of release 0.7.0 reports only its replicas.
// Their sum counts an instance twice while that of a lost node still has it, and its client has registered elsewhere.
func listedInstances(s *peerpb.StateReply) (n int) {
	if s != nil && s.Instances != nil {
		return int(s.GetInstances())
	}
	for _, h := range s.GetHoldings() {
		n += int(h.GetInstances())
	}
	return n
}

// CompareNodes adds to the nodes whether they agree about ephemeral instances.
func (n *Operator) CompareNodes(nodes []api.NodeState) {
	states := []*peerpb.StateReply{n.State()}
	if n.Cluster != nil {
		for _, node := range others(n.Cluster.members) {
			if s := n.Cluster.states.Last(node); s != nil {
				states = append(states, s)
			}
		}
	}
	addReplicas(nodes, states)
}

// addReplicas adds to the nodes their replicas, and how many of those differ from the originals.
func addReplicas(nodes []api.NodeState, states []*peerpb.StateReply) {
	differs := differing(states)
	byNode := make(map[string]*peerpb.StateReply)
	for _, s := range states {
		byNode[s.GetNode()] = s
	}
	for k := range nodes {
		o := &nodes[k]
		o.Differs = differs[o.Name]
		for _, h := range byNode[o.Name].GetHoldings() {
			o.Replicas = append(o.Replicas, api.Replica{
				Node: h.GetNode(), Instances: int(h.GetInstances()), Digest: fmt.Sprintf("%016x", h.GetDigest()), Gone: h.GetGone(),
			})
		}
	}
}

// Targets returns the nodes that clients may move to.
func (c *Cluster) Targets() []Target {
	nodesAt := make(map[string]int)
	for _, m := range c.members.Alive() {
		nodesAt[m.IP]++
	}
	var out []Target
	for _, m := range c.members.Alive() {
		if m.Name == c.members.Self().Name || m.Draining || m.Leaving {
			continue
		}
		if nodesAt[m.IP] > 1 {
			m.IP = ""
		}
		if state := c.states.Fresh(m.Name); state.GetReady() {
			out = append(out, Target{m.IP, m.HTTPPort, int(state.GetConnections())})
		}
	}
	return out
}
