package raftstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"rollcall/internal/problem"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

// cluster is several stores in one process. Their transports in memory can be partitioned.
// It implements the membership, and forwards writes like the front end.
type cluster struct {
	t    testing.TB
	tune func(*Config)
	dir  string
	// prepare is called with each store between New and Start.
	prepare func(name string, s *Store)
	// refuse is called before a node sends a request to another one. An error is the
	// answer.
	refuse atomic.Pointer[func(ctx context.Context, to string) error]

	mu    sync.Mutex
	nodes map[string]*node
}

// node is one run of a node. The next run of the same name is another node value with the
// same folder.
type node struct {
	*Store
	name      string
	dir       string
	expect    int
	transport *raft.InmemTransport
	peer      Peer // its last known state
	running   bool
	format    uint32 // the newest one that it claims to read; zero: that of this program
	cut       bool
}

var errUnreachable = errors.New("the node cannot be reached")

// startCluster starts n nodes, named n1 and so on, that create a cluster together.
func startCluster(t testing.TB, n int, tune func(*Config)) *cluster {
	t.Helper()
	c := newCluster(t, tune)
	c.startAll(n)
	return c
}

func (c *cluster) startAll(n int) {
	c.t.Helper()
	for i := range n {
		c.start(fmt.Sprint("n", i+1), n)
	}
	c.awaitReady()
}

func newCluster(t testing.TB, tune func(*Config)) *cluster {
	t.Helper()
	c := &cluster{t: t, tune: tune, dir: t.TempDir(), nodes: make(map[string]*node)}
	t.Cleanup(func() {
		for _, name := range c.names() {
			c.kill(name)
		}
	})
	return c
}

// fast sets timeouts for tests that wait for elections.
func fast(cfg *Config) {
	cfg.HeartbeatTimeout, cfg.Interval = 300*time.Millisecond, 20*time.Millisecond
}

// patient sets timeouts for tests that need a stable leader. The transport in memory sends
// heartbeats after all other messages, so a busy machine delays them.
func patient(cfg *Config) { cfg.HeartbeatTimeout = 2 * time.Second }

// start starts a node, in its old folder if it has one, at a new address.
func (c *cluster) start(name string, expect int) *node {
	c.t.Helper()
	return c.startAt(name, expect, "")
}

func (c *cluster) startAt(name string, expect int, addr raft.ServerAddress) *node {
	c.t.Helper()
	n := &node{name: name, dir: filepath.Join(c.dir, name), expect: expect}
	if old := c.node(name); old != nil {
		n.dir, n.peer = old.dir, old.peer
	}
	cfg := testConfig(n.dir)
	fast(&cfg)
	cfg.Expect = expect
	_, transport := raft.NewInmemTransport(addr)
	cfg.Transport = transport
	var log *slog.Logger
	if os.Getenv("ROLLCALL_TEST_LOG") != "" { // to see what happened in a test that fails
		log = slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug})).With("node", name)
	}
	if c.tune != nil {
		c.tune(&cfg)
	}
	s, err := New(cfg, problem.NewReporter(log))
	require.NoError(c.t, err)
	if c.prepare != nil {
		c.prepare(name, s)
	}
	require.NoError(c.t, s.Start(&peersOf{c, n}))
	c.mu.Lock()
	n.Store, n.transport, n.running = s, transport, true
	c.nodes[name] = n
	c.linkLocked()
	c.mu.Unlock()
	c.changed()
	return n
}

// kill ends a node like a crash: it disconnects the node before it closes the store.
func (c *cluster) kill(name string) {
	c.t.Helper()
	c.stop(name, true)
}

// close stops a node gracefully.
func (c *cluster) close(name string) {
	c.t.Helper()
	c.stop(name, false)
}

func (c *cluster) stop(name string, abrupt bool) {
	c.t.Helper()
	n := c.node(name)
	c.mu.Lock()
	running := n.running
	n.running = running && !abrupt
	c.linkLocked()
	c.mu.Unlock()
	if !running {
		return
	}
	if abrupt { // so that it finds nobody to transfer leadership to
		n.PeersChanged()
		c.eventually(func() bool { return len(n.successors()) == 0 })
	}
	require.NoError(c.t, n.Close())
	c.mu.Lock()
	n.running = false
	c.linkLocked()
	c.mu.Unlock()
	c.changed()
}

// wipe empties the folder of a node that is stopped.
func (c *cluster) wipe(name string) {
	c.t.Helper()
	require.NoError(c.t, os.RemoveAll(c.node(name).dir))
}

// cut disconnects a node from all others, or connects it again.
func (c *cluster) cut(name string, cut bool) {
	n := c.node(name)
	c.mu.Lock()
	n.cut = cut
	c.linkLocked()
	c.mu.Unlock()
	c.changed()
}

// linkLocked connects the transports of nodes that can reach each other.
func (c *cluster) linkLocked() {
	for _, a := range c.nodes {
		if a.transport == nil {
			continue
		}
		for _, b := range c.nodes {
			switch {
			case a == b || b.transport == nil:
			case a.running && b.running && !a.cut && !b.cut:
				a.transport.Connect(b.transport.LocalAddr(), b.transport)
			default:
				a.transport.Disconnect(b.transport.LocalAddr())
			}
		}
	}
}

func (c *cluster) linked(a, b *node) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return a == b || a.running && b.running && !a.cut && !b.cut
}

func (c *cluster) changed() {
	for _, n := range c.running() {
		n.PeersChanged()
	}
}

// peersOf is the cluster as a node sees it.
type peersOf struct {
	c *cluster
	n *node
}

func (p *peersOf) Stats(_ context.Context, id string) (Stats, error) {
	for _, o := range p.c.running() {
		if o.ID() == id && p.c.linked(p.n, o) && p.c.refusal(context.Background(), o.name) == nil {
			return o.Stats(), nil
		}
	}
	return Stats{}, errUnreachable
}

func (p *peersOf) ReadIndex(ctx context.Context, leader string) (uint64, error) {
	if err := p.c.refusal(ctx, leader); err != nil {
		return 0, err
	}
	o := p.c.node(leader)
	if !p.c.linked(p.n, o) {
		return 0, errUnreachable
	}
	index, err := o.ReadIndex(ctx)
	if redirect := new(consistency.RedirectError); errors.As(err, &redirect) { // as nodes tell each other
		err = fmt.Errorf("%w: %s", consistency.ErrNoLeader, err.Error())
	}
	return index, err
}

func (c *cluster) refusal(ctx context.Context, to string) error {
	if refuse := c.refuse.Load(); refuse != nil {
		return (*refuse)(ctx, to)
	}
	return nil
}

func (p *peersOf) Peers() []Peer {
	c, n := p.c, p.n
	c.mu.Lock()
	defer c.mu.Unlock()
	var peers []Peer
	for _, o := range c.nodes {
		if o.running {
			st := o.State()
			if st.Cluster != "" && n.Store != nil { // what connections of the real transport do
				_ = n.cfg.Network.Join(st.Cluster)
			}
			o.peer = Peer{
				Name: o.name, ID: st.ID, Addr: st.Addr, Expect: o.expect, HasState: st.HasState,
				ReadOnly: st.ReadOnly != nil, Format: cmp.Or(o.format, st.Format), DataLost: o.DataLost(),
			}
		}
		if o.peer.ID != "" {
			p := o.peer
			p.Alive = o == n || o.running && n.running && !o.cut && !n.cut
			peers = append(peers, p)
		}
	}
	return peers
}

func (c *cluster) node(name string) *node {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.nodes[name]
}

func (c *cluster) names() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Sorted(maps.Keys(c.nodes))
}

// running returns the running nodes, sorted by name.
func (c *cluster) running() []*node {
	c.mu.Lock()
	defer c.mu.Unlock()
	var nodes []*node
	for _, name := range slices.Sorted(maps.Keys(c.nodes)) {
		if n := c.nodes[name]; n.running {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

func (c *cluster) eventually(condition func() bool, says ...any) {
	c.t.Helper()
	require.Eventually(c.t, condition, wait, tick, says...)
}

func (c *cluster) awaitReady() {
	c.t.Helper()
	for _, n := range c.running() {
		c.eventually(func() bool { return n.Ready() == nil && !n.Stale() && n.State().Cluster != "" }, n.name)
	}
}

// leader waits until all connected nodes agree on a leader, and returns it.
func (c *cluster) leader() *node {
	c.t.Helper()
	var leader *node
	c.eventually(func() bool {
		leader = nil
		for _, n := range c.running() {
			if l, _ := n.currentLeader(); l.self && !n.cut {
				leader = n
			}
		}
		if leader == nil {
			return false
		}
		for _, n := range c.running() {
			if l, _ := n.currentLeader(); !n.cut && l.node != leader.name {
				return false
			}
		}
		return true
	}, "no leader")
	return leader
}

// follower returns a connected node that does not lead.
func (c *cluster) follower() *node {
	c.t.Helper()
	lead := c.leader()
	for _, n := range c.running() {
		if n != lead && !n.cut {
			return n
		}
	}
	c.t.Fatal("no follower")
	return nil
}

// must returns an encoded operation.
func must(operation []byte, err error) []byte {
	if err != nil {
		panic(err)
	}
	return operation
}

// forward runs a write on a node and follows one redirect, like the front end. If nothing
// was written or the outcome is unknown, it tries again with the same request id until ctx
// ends.
func (c *cluster) forward(ctx context.Context, n *node, operation []byte) error {
	request := newUUID()
	unknown := false
	for {
		index, err := n.Write(ctx, operation, request)
		if redirect, ok := errors.AsType[*consistency.RedirectError](err); ok {
			err = errUnreachable
			if to := c.node(redirect.Node); to != nil && c.linked(n, to) {
				if index, err = to.Write(ctx, operation, request); !c.linked(n, to) {
					err = consistency.ErrUnknownOutcome // the answer is lost
				}
			}
		}
		if err == nil {
			if err = n.WaitApplied(ctx, index); err != nil {
				err = fmt.Errorf("%w: %w", consistency.ErrUnknownOutcome, err)
			}
			return err
		}
		unknown = unknown || errors.Is(err, consistency.ErrUnknownOutcome)
		if errors.Is(err, consistency.ErrClosed) || ctx.Err() != nil {
			if unknown {
				return fmt.Errorf("%w: %w", consistency.ErrUnknownOutcome, err)
			}
			return err
		}
		select {
		case <-time.After(5 * time.Millisecond):
		case <-ctx.Done():
		}
	}
}

func (c *cluster) publish(n *node, p consistency.Publication) error {
	ctx, cancel := context.WithTimeout(c.t.Context(), wait)
	defer cancel()
	return c.forward(ctx, n, must(EncodePublish(p)))
}

// writeAll writes the same data as the function writeAll, through one node.
func (c *cluster) writeAll(through *node, from, n int) {
	c.t.Helper()
	for i := from; i < from+n; i++ {
		require.NoError(c.t, c.publish(through, publication(service(i), host(i), host(i+1))))
		if i%3 != 0 {
			continue
		}
		for _, d := range []consistency.Update{settings(service(i), 0.5), override(service(i), host(i), 7)} {
			require.NoError(c.t, c.forward(c.t.Context(), through, must(EncodeUpdate(d))))
		}
	}
}

// same waits until all running nodes have the same content.
func (c *cluster) same() {
	c.t.Helper()
	nodes := c.running()
	var states [][]string
	equal := func() bool {
		states = nil
		for _, n := range nodes {
			all := content(n.table)
			slices.Sort(all)
			states = append(states, all)
		}
		for _, s := range states[1:] {
			if !slices.Equal(s, states[0]) {
				return false
			}
		}
		return true
	}
	deadline := time.Now().Add(wait)
	for !equal() && time.Now().Before(deadline) {
		<-time.After(10 * tick)
	}
	for n := range states[1:] {
		require.Equal(c.t, states[0], states[n+1], "%s and %s", nodes[0].name, nodes[n+1].name)
	}
}

// leaderDo runs fn on the leader, and again if the leader changes.
func (c *cluster) leaderDo(fn func(lead *node) error) error {
	c.t.Helper()
	for {
		err := fn(c.leader())
		var redirect *consistency.RedirectError
		if !errors.As(err, &redirect) && !errors.Is(err, consistency.ErrNoLeader) {
			return err
		}
	}
}

func ips(instances []*naming.Registration) []string {
	var out []string
	for _, i := range instances {
		out = append(out, i.IP)
	}
	return out
}
