package distro

import (
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"rollcall/internal/problem"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/consistency/storetest"
	"rollcall/distro/internal/replica"
	"rollcall/naming"
)

// storeNode is one node of a test: members and a store.
type storeNode struct {
	*Store
	node *node
}

// launch returns a node that runs.
func launch(t *testing.T, mc MembersConfig, cfg Config) *storeNode {
	t.Helper()
	return launchWith(t, mc, cfg, func(*storeNode) {})
}

func launchWith(t *testing.T, mc MembersConfig, cfg Config, before func(*storeNode)) *storeNode {
	t.Helper()
	n := open(t, mc)
	cfg.Node, cfg.Boot, cfg.Members = mc.Self.Name, mc.Self.Boot, n.Members
	s, err := New(cfg, problem.NewReporter(nil))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.Close()) })
	r := &storeNode{Store: s, node: n}
	before(r)
	require.NoError(t, n.Start())
	require.NoError(t, s.Start(NoClients{}))
	return r
}

// kill ends a node without a word to the others.
func (r *storeNode) kill(t *testing.T) {
	t.Helper()
	r.node.crash(t)
	require.NoError(t, r.Close())
}

// cluster returns n nodes in a network in memory that see each other and are ready.
func cluster(t *testing.T, n int) (*network, []*storeNode) {
	t.Helper()
	return clusterWith(t, n, func(*Config) {}, func(*storeNode) {})
}

func clusterWith(t *testing.T, n int, change func(*Config), before func(*storeNode)) (*network, []*storeNode) {
	t.Helper()
	net := newNetwork()
	var all []*storeNode
	for i := range n {
		name := "n" + strconv.Itoa(i+1)
		cfg := Config{Node: name}
		change(&cfg)
		all = append(all, launchWith(t, inMemory(name, uint64(i+1), net.add()), cfg, before))
	}
	for _, r := range all {
		eventually(t, func() bool { return len(r.node.Alive()) == n && r.Ready() == nil && len(*r.sharers.Load()) == n })
	}
	return net, all
}

func service(name string) naming.ServiceKey {
	return naming.ServiceKey{Namespace: "public", Group: "g", Name: name}
}

func host(n int) *naming.Registration {
	i := naming.NewRegistration(fmt.Sprintf("10.%d.%d.%d", n>>16&0xff, n>>8&0xff, n&0xff), 8080)
	i.Metadata = naming.MetadataOf(map[string]string{"preserved.register.source": "SPRING_CLOUD", "version": "1.2.3"})
	return &i
}

// register publishes an instance over a connection to the node.
func (r *storeNode) register(t testing.TB, svc, conn string, instances ...*naming.Registration) {
	t.Helper()
	require.NoError(t, r.Publish(t.Context(), consistency.Publication{Service: service(svc), Publisher: conn, Instances: instances}))
}

// list returns the addresses that the node shows of a service.
func (r *storeNode) list(svc string) []string {
	s, _ := r.Service(service(svc))
	var out []string
	for _, i := range s.Instances {
		out = append(out, i.Key().Address())
	}
	return out
}

// same reports whether the stores have the same, and how many instances that are.
func same(all ...*storeNode) (instances int, ok bool) {
	type content struct {
		replica.Origin
		instances int
		digest    uint64
	}
	contents := func(r *storeNode) (out []content) {
		for _, l := range r.State().Logs {
			if l.Instances > 0 {
				out = append(out, content{l.Origin, l.Instances, l.Digest})
			}
		}
		return out
	}
	first := contents(all[0])
	for _, r := range all[1:] {
		if !slices.Equal(first, contents(r)) {
			return 0, false
		}
	}
	for _, c := range first {
		instances += c.instances
	}
	return instances, true
}

// agreeOn waits until all have the same instances, so many, and show them.
func agreeOn(t *testing.T, instances int, all ...*storeNode) {
	t.Helper()
	eventually(t, func() bool {
		n, ok := same(all...)
		return ok && n == instances && !slices.ContainsFunc(all, func(r *storeNode) bool {
			_, shown := r.Counts()
			return shown != instances
		})
	})
}

func TestCluster_Contract(t *testing.T) {
	t.Parallel()
	storetest.Run(t, func(t *testing.T) consistency.Store {
		t.Helper()
		_, all := cluster(t, 2)
		return all[0]
	})
}

func TestCluster_RegisteredOnOneShownOnAll(t *testing.T) {
	simulated(t, func(t *testing.T) {
		_, all := cluster(t, 3)
		for n := range 300 {
			all[n%3].register(t, "s"+strconv.Itoa(n%7), "c"+strconv.Itoa(n), host(n))
		}
		agreeOn(t, 300, all...)
		for n := range 100 {
			all[n%3].register(t, "s"+strconv.Itoa(n%7), "c"+strconv.Itoa(n))
		}
		agreeOn(t, 200, all...)
		require.Equal(t, all[0].list("s1"), all[2].list("s1"))
		s, _ := all[1].Service(service("s3"))
		require.Equal(t, host(101), s.Find(host(101).Key()))
	})
}

func TestCluster_LateJoin(t *testing.T) {
	simulated(t, func(t *testing.T) {
		const count = 10_000
		net, all := cluster(t, 2)
		for n := range count {
			all[n%2].register(t, "s"+strconv.Itoa(n%500), "c"+strconv.Itoa(n), host(n))
		}
		agreeOn(t, count, all...)
		begin := time.Now()
		third := launch(t, inMemory("n3", 3, net.add()), Config{})
		require.ErrorIs(t, third.Ready(), consistency.ErrNotReady)
		eventually(t, func() bool { return third.Ready() == nil })
		_, instances := third.Counts()
		require.Equal(t, count, instances, "all is there by the time that it is ready")
		t.Logf("%d instances after %v", count, time.Since(begin))
		agreeOn(t, count, append(all, third)...)
	})
}

// watcher notes the fewest instances that a node has shown of a service once it has
// shown all.
type watcher struct {
	node *storeNode
	svc  string
	all  int

	mu     sync.Mutex
	seen   bool
	fewest int
}

func (w *watcher) look(c consistency.ServiceChanged) {
	if c.Service != service(w.svc) {
		return
	}
	s, _ := w.node.Service(c.Service)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.seen = w.seen || len(s.Instances) == w.all
	if w.seen {
		w.fewest = min(w.fewest, len(s.Instances))
	}
}

func (w *watcher) saw() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.fewest
}

// watched is a cluster of three with 30 instances of the service s, and a watcher of
// it on each node.
func watched(t *testing.T, change func(*Config)) (*network, []*storeNode, []*watcher) {
	t.Helper()
	const n, instances = 3, 30
	var watchers []*watcher
	net, all := clusterWith(t, n, change, func(r *storeNode) {
		w := &watcher{node: r, svc: "s", all: instances, fewest: instances}
		r.Listen(w.look)
		watchers = append(watchers, w)
	})
	for i := range instances {
		all[i%n].register(t, "s", fmt.Sprint("c", i), host(i))
	}
	agreeOn(t, instances, all...)
	return net, all, watchers
}

func short(cfg *Config) {
	cfg.Grace = 4 * time.Second
	cfg.Refused = func(context.Context, Member) bool { return true }
}

func TestCluster_KilledNodeIsInvisible(t *testing.T) {
	simulated(t, func(t *testing.T) {
		_, all, watchers := watched(t, short)
		all[2].kill(t)
		for n := 2; n < 30; n += 3 { // its clients come back elsewhere
			all[n/3%2].register(t, "s", fmt.Sprint("d", n), host(n))
		}
		eventually(t, func() bool { return len(all[0].node.Alive()) == 2 && len(all[1].node.Alive()) == 2 })
		eventually(t, func() bool { return len(all[0].State().Logs) == 2 && len(all[1].State().Logs) == 2 })
		agreeOn(t, 30, all[:2]...)
		for _, w := range watchers[:2] {
			require.Equal(t, 30, w.saw())
		}
	})
}

func TestCluster_WhoDiesWithItsNodeIsRemovedAfterTheGrace(t *testing.T) {
	simulated(t, func(t *testing.T) {
		var contact atomic.Bool
		_, all, _ := watched(t, func(cfg *Config) {
			short(cfg)
			cfg.Contact = contact.Load
		})
		all[2].kill(t)
		eventually(t, func() bool {
			for _, r := range all[:2] {
				if l := r.State().Logs[2]; l.Death != replica.Refused || time.Now().Before(l.Deadline.Add(time.Second)) {
					return false
				}
			}
			return true
		})
		require.Len(t, all[0].list("s"), 30, "not without contact with a leader")
		contact.Store(true)
		agreeOn(t, 20, all[:2]...)
	})
}

func TestCluster_MetricsNameThePeers(t *testing.T) {
	simulated(t, func(t *testing.T) {
		reg := prometheus.NewRegistry()
		_, all, _ := watched(t, func(cfg *Config) {
			if cfg.Node == "n1" {
				cfg.Metrics = reg
			}
		})
		families, err := reg.Gather()
		require.NoError(t, err)
		peers := make(map[string][]string)
		for _, f := range families {
			for _, m := range f.GetMetric() {
				for _, l := range m.GetLabel() {
					peers[f.GetName()] = append(peers[f.GetName()], l.GetName()+"="+l.GetValue())
				}
			}
		}
		require.Equal(t, map[string][]string{"rollcall_distro_unconfirmed": {"peer=n2", "peer=n3"}}, peers)
		require.NoError(t, all[0].Close())
		left, err := reg.Gather()
		require.NoError(t, err)
		require.Empty(t, left)
	})
}

func TestCluster_RestartIsInvisible(t *testing.T) {
	simulated(t, func(t *testing.T) {
		net, all, watchers := watched(t, short)
		require.NoError(t, all[2].Close())
		require.NoError(t, all[2].node.Close())
		for n := 2; n < 18; n += 3 {
			all[n/3%2].register(t, "s", fmt.Sprint("d", n), host(n))
		}
		cfg := Config{}
		short(&cfg)
		again := launch(t, inMemory("n3", 33, net.addAt(all[2].node.wire.addr)), cfg)
		eventually(t, func() bool { return again.Ready() == nil })
		require.Len(t, again.list("s"), 30, "it shows the orphans of its run before")
		for n := 20; n < 30; n += 3 {
			again.register(t, "s", fmt.Sprint("d", n), host(n))
		}
		agreeOn(t, 30, all[0], all[1], again)
		for _, w := range watchers[:2] {
			require.Equal(t, 30, w.saw())
		}
	})
}

func TestCluster_PartitionHeals(t *testing.T) {
	simulated(t, func(t *testing.T) {
		net, all, watchers := watched(t, short)
		net.cut(all[0].node.wire, all[2].node.wire)
		net.cut(all[1].node.wire, all[2].node.wire)
		eventually(t, func() bool { return len(all[0].node.Alive()) == 2 && len(all[2].node.Alive()) == 1 })
		for n := 30; n < 40; n++ { // both sides go on
			all[n%3].register(t, "more", fmt.Sprint("c", n), host(n))
		}
		all[0].register(t, "other", "o0", host(100))
		all[2].register(t, "other", "o2", host(102))
		all[2].register(t, "s", "d29", host(29)) // a client moves to another node of its side
		for _, r := range all {
			require.Len(t, r.list("s"), 30)
		}
		net.heal()
		healed := time.Now()
		agreeOn(t, 43, all...)
		require.Less(t, time.Since(healed), 10*time.Second)
		require.Len(t, all[1].list("other"), 2)
		for _, w := range watchers {
			require.Equal(t, 30, w.saw())
		}
		all[2].register(t, "s", "c29")
		agreeOn(t, 42, all...)
	})
}

func TestCluster_FrozenPeerDelaysNobody(t *testing.T) {
	simulated(t, func(t *testing.T) {
		var arrived atomic.Int32
		net, all := clusterWith(t, 2, func(*Config) {}, func(r *storeNode) {
			if r.cfg.Node == "n2" {
				r.Listen(func(consistency.ServiceChanged) { arrived.Add(1) })
			}
		})
		all[0].node.setAlive(net.frozen("n3"))
		eventually(t, func() bool { return len(all[0].State().Peers) == 2 })
		for n := range 2000 {
			all[0].register(t, "fill", "f"+strconv.Itoa(n), host(n))
		}
		eventually(t, func() bool { _, n := all[1].Counts(); return n == 2000 })
		for n := range 200 {
			before, begin := arrived.Load(), time.Now()
			all[0].register(t, "s", "c"+strconv.Itoa(n), host(n))
			eventually(t, func() bool { return arrived.Load() > before })
			require.Less(t, time.Since(begin), 50*time.Millisecond)
		}
		for _, p := range all[0].State().Peers {
			if p.Node == "n3" {
				require.EqualValues(t, 2200, p.Behind)
			}
		}
	})
}

func TestCluster_Storm(t *testing.T) {
	simulated(t, func(t *testing.T) {
		_, all := cluster(t, 3)
		var writers sync.WaitGroup
		for n, r := range all {
			writers.Go(func() {
				random := rand.New(rand.NewPCG(uint64(n), 1))
				for range 5_000 {
					i := host(n*1000 + random.IntN(500))
					i.Weight = float64(random.IntN(100))
					p := consistency.Publication{Service: service("s" + strconv.Itoa(random.IntN(5))), Publisher: fmt.Sprint("c", n, random.IntN(20))}
					if random.IntN(4) > 0 {
						p.Instances = append(p.Instances, i)
					}
					if err := r.Publish(t.Context(), p); err != nil {
						t.Error(err)
					}
				}
			})
		}
		writers.Wait()
		eventually(t, func() bool { _, ok := same(all...); return ok })
		n, _ := same(all...)
		agreeOn(t, n, all...)
		for _, r := range all {
			for _, k := range all[0].Services("") {
				require.Equal(t, all[0].list(k.Name), r.list(k.Name))
			}
		}
	})
}

func TestCluster_NodesAgreeOnOwners(t *testing.T) {
	simulated(t, func(t *testing.T) {
		_, all := cluster(t, 2)
		owned := 0
		for n := range 50 {
			publisher := host(n).Key().Address()
			owner, self := all[0].Owner(publisher)
			other, otherSelf := all[1].Owner(publisher)
			require.Equal(t, owner, other)
			require.NotEqual(t, self, otherSelf)
			if self {
				owned++
			}
		}
		require.InDelta(t, 25, owned, 10)
		all[0].Drain(true)
		_, self := all[0].Owner("10.0.0.1:80")
		require.False(t, self)
	})
}

func TestStore_KeepsItsInstancesOverARestart(t *testing.T) {
	simulated(t, func(t *testing.T) {
		cfg := Config{Node: "n1", Boot: 1, File: filepath.Join(t.TempDir(), "instances"), Grace: 10 * time.Second}
		run := func() *storeNode {
			s, err := New(cfg, problem.NewReporter(nil))
			require.NoError(t, err)
			require.NoError(t, s.Start(NoClients{}))
			cfg.Boot++
			return &storeNode{Store: s}
		}
		r := run()
		for n := range 20 {
			r.register(t, "s", "c"+strconv.Itoa(n), host(n))
		}
		for range 2 { // the second one begins while the first one's instances are still expected back
			require.NoError(t, r.Close())
			r = run()
			require.Len(t, r.list("s"), 20)
			r.register(t, "s", "d", host(1))
		}
		eventually(t, func() bool { return slices.Equal([]string{host(1).Key().Address()}, r.list("s")) })
		require.NoError(t, r.Close())
	})
}
