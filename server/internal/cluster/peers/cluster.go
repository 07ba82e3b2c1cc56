package peers

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"rollcall/consistency"
	"rollcall/consistency/peernet"
	"rollcall/distro"
	"rollcall/internal/problem"
	"rollcall/raftstore"
	"rollcall/server/internal/cluster/peers/internal/peerpb"
	"rollcall/server/internal/service/registry"
)

// Cluster connects this node's parts to the other nodes. It implements registry.Cluster
// and raftstore.Peers. Safe for concurrent use.
type Cluster struct {
	members    Members
	caller     Caller
	client     *client // the same; nil in tests
	states     *states
	persistent persistentStore
	ephemeral  ephemeralStore
	outbox     *outbox
	renewals   renewals
	begin      time.Time
	ready      atomic.Bool // Ready has returned nil
	voting     atomic.Bool // Voting has returned nil

	mu          sync.Mutex
	votingAsked time.Time // when Voting was first called
}

// persistentStore is the part of raftstore.Store that Cluster uses.
type persistentStore interface {
	raftMembership
	leadership
	Electorate() (awaitsVote, lacksVoter bool)
	Leads() (term uint64, complete bool)
	Members() []string
	Removed() []string
}

// ephemeralStore is the part of distro.Store that Cluster uses.
type ephemeralStore interface {
	Owner(publisher string) (node string, self bool)
	Await(ctx context.Context, m distro.Mark) error
	Has(m distro.Mark) bool
	registry.Clock
}

// NewCluster returns a Cluster that is not started.
func NewCluster(network *peernet.Network, members *distro.Members, persistent *raftstore.Store,
	ephemeral *distro.Store, log *problem.Reporter, reg prometheus.Registerer,
) *Cluster {
	client := newClient(members, network)
	c := newCluster(members, client, persistent, ephemeral, log)
	c.client = client
	reg.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "rollcall_nodes_unreachable", Help: "Peers that this node has not reached for a minute, by RPC or by gossip.",
	}, func() float64 { return float64(len(c.states.unreachable())) }))
	members.Listen(func(e distro.Event) {
		if !e.Member.Alive {
			client.drop(e.Member.Name)
		}
		c.states.Poll()
		persistent.PeersChanged()
	})
	return c
}

func newCluster(members Members, caller Caller, persistent persistentStore, ephemeral ephemeralStore, log *problem.Reporter) *Cluster {
	c := &Cluster{members: members, caller: caller, persistent: persistent, ephemeral: ephemeral, begin: time.Now()}
	c.states = newStates(members, caller, persistent, log)
	c.outbox = newOutbox(caller, persistent)
	c.renewals.init(c)
	return c
}

// Run polls the other nodes and forwards heartbeats until ctx ends. It then closes the connections to them, so that
// calls under way fail.
func (c *Cluster) Run(ctx context.Context) error {
	c.states.wg.Go(func() { c.states.run(ctx) })
	c.renewals.wg.Go(c.renewals.run)
	<-ctx.Done()
	c.renewals.cancel()
	err := c.client.close()
	c.renewals.wg.Wait()
	c.states.wg.Wait()
	c.outbox.wg.Wait()
	return err
}

// Forward returns the store with writes on this node forwarded to the leader.
func (c *Cluster) Forward(store *raftstore.Store) consistency.Persistent {
	return &forwarding{replicated: store, leader: c.outbox, node: c.members.Self().Name}
}

// Owner implements registry.Cluster.
func (c *Cluster) Owner(publisher string) registry.Owner {
	node, self := c.ephemeral.Owner(publisher)
	if self {
		return nil
	}
	return owner{c, node}
}

// contactTimeout is how long a follower counts as in contact with a leader that does not
// reach it.
const contactTimeout = 2 * time.Second

// HasLeader reports whether the store is in contact with a leader.
func HasLeader(persistent interface{ State() raftstore.State }) bool {
	st := persistent.State()
	return st.LeaderName != "" && st.LastContact >= 0 && st.LastContact < contactTimeout
}

// readyTimeout is how long a starting node waits for the others. They may be gone: then it
// serves the data that it has.
const readyTimeout = 20 * time.Second

// Ready implements registry.Cluster. After a start it returns an error until a leader is
// known or a majority of the nodes has answered.
func (c *Cluster) Ready() error {
	if c.ready.Load() {
		return nil
	}
	st := c.persistent.State()
	nodes := max(st.Expect, len(st.Servers), 2)
	answered := 1 // this node
	for _, name := range others(c.members) {
		if c.states.Fresh(name) != nil {
			answered++
		}
	}
	if st.Leader == "" && answered <= nodes/2 && time.Since(c.begin) < readyTimeout {
		err := fmt.Errorf("%w: %d of %d nodes reached, and no leader is known", consistency.ErrNotReady, answered, nodes)
		return errors.Join(err, c.members.Ready())
	}
	c.ready.Store(true)
	return nil
}

// votingTimeout is how long a node waits for its vote: some seconds, or half a minute if
// it replaces a node that failed.
const votingTimeout = time.Minute

// These do not wrap [consistency.ErrNotReady], because the node has all data and serves its clients.
var (
	errNoVote    = errors.New("this node has no vote yet; the cluster may lose its majority if another node stops")
	errDeadVoter = errors.New("a voting node is dead; the cluster may lose its majority if another node stops")
)

// Voting implements registry.Cluster. It concerns nodes that started without a vote: when nodes
// are restarted or replaced one after the other, the next one has to wait for it. It also returns
// an error for a node that does not belong to the nodes that it was told to join.
func (c *Cluster) Voting() error {
	if err := c.members.Ready(); err != nil {
		return fmt.Errorf("%w: %w", consistency.ErrNotReady, err)
	}
	if c.voting.Load() {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.votingAsked.IsZero() {
		c.votingAsked = time.Now()
	}
	if time.Since(c.votingAsked) < votingTimeout {
		switch awaitsVote, lacksVoter := c.persistent.Electorate(); {
		case awaitsVote:
			return errNoVote
		case lacksVoter:
			return errDeadVoter
		}
	}
	c.voting.Store(true)
	return nil
}

// TimeMs implements registry.Cluster.
func (c *Cluster) TimeMs() int64 { return c.ephemeral.TimeMs() }

// Leads implements registry.Cluster.
func (c *Cluster) Leads() uint64 {
	term, complete := c.persistent.Leads()
	if !complete || slices.ContainsFunc(others(c.members), func(node string) bool { return !c.knows(node) }) {
		return 0
	}
	return term
}

// IsLeader implements registry.Cluster.
func (c *Cluster) IsLeader() bool {
	term, _ := c.persistent.Leads()
	return term != 0
}

// knows reports whether this node has the instances that another node has lately said that its
// clients have. A firewall may close the port for gossip only.
func (c *Cluster) knows(node string) bool {
	state := c.states.Fresh(node)
	return state != nil && !slices.ContainsFunc(state.GetHoldings(), func(h *peerpb.Holding) bool {
		mark := distro.Mark{Origin: distro.Origin{Node: h.GetNode(), Boot: h.GetBoot()}, Length: h.GetLength()}
		return mark.Node == node && mark.Length > 0 && !c.ephemeral.Has(mark)
	})
}

// Peers implements raftstore.Peers.
func (c *Cluster) Peers() []raftstore.Peer {
	var out []raftstore.Peer
	self := c.members.Self().Name
	for _, m := range c.members.Alive() {
		state := c.states.Last(m.Name)
		if m.Name == self || state == nil {
			continue
		}
		p := raftPeer(state)
		p.Name, p.Addr, p.Alive = m.Name, hostPort(m.IP, m.RaftPort), !m.Leaving
		out = append(out, p)
	}
	return out
}

// raftPeer returns the part of a node's state that Raft needs.
func raftPeer(s *peerpb.StateReply) raftstore.Peer {
	return raftstore.Peer{
		ID: s.GetRaftId(), Expect: int(s.GetExpect()), HasState: s.GetHasState(),
		ReadOnly: s.GetReadOnly() != "", Format: s.GetFormat(), DataLost: s.GetDataLost(),
	}
}

// Stats implements raftstore.Peers.
func (c *Cluster) Stats(ctx context.Context, id string) (raftstore.Stats, error) {
	m, ok := c.members.ByID(id)
	if !ok {
		return raftstore.Stats{}, fmt.Errorf("%w: no live node has the id %s", consistency.ErrUnreachable, id)
	}
	reply := new(peerpb.StatsReply)
	err := c.caller.Call(ctx, m.Name, "Stats", &peerpb.StatsRequest{}, reply)
	return raftstore.Stats{
		Term: reply.GetTerm(), LastIndex: reply.GetLastIndex(), LostTerm: reply.GetLostTerm(),
		LastContact: time.Duration(reply.GetContactMs()) * time.Millisecond,
	}, err
}

// ReadIndex implements raftstore.Peers.
func (c *Cluster) ReadIndex(ctx context.Context, node string) (uint64, error) {
	reply := new(peerpb.ReadIndexReply)
	err := c.caller.Call(ctx, node, "ReadIndex", &peerpb.ReadIndexRequest{}, reply)
	return reply.GetIndex(), err
}

func hostPort(ip string, port int) string { return net.JoinHostPort(ip, strconv.Itoa(port)) }
