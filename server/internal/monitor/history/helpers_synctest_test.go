package history

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/consistency/storetest"
	"rollcall/internal/problem"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/testing/runtest"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/cluster/fanout"
)

func named(name string) naming.ServiceKey {
	return naming.ServiceKey{Namespace: "public", Group: "g", Name: name}
}

func orders() naming.ServiceKey { return named("orders") }

// fixture is a cluster whose nodes share the stores.
type fixture struct {
	t                     *testing.T
	dir                   string
	ephemeral, persistent *storetest.Fake
	router                *consistency.Router
	log                   *problem.Reporter
	conditions            problemtest.Status
	stops                 map[*Tracker]func()

	mu      sync.Mutex
	nodes   map[string]*fanout.Nodes // that run
	callers map[string][]string      // of orders, by node; nil: each service has one
	down    string                   // a node that is partitioned
}

func run(t *testing.T, test func(t *testing.T, f *fixture)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{t: t, dir: t.TempDir(), ephemeral: storetest.NewFake(), nodes: make(map[string]*fanout.Nodes)}
		f.persistent, f.stops = storetest.NewFake(), make(map[*Tracker]func())
		f.router = consistency.NewRouter(f.ephemeral, f.persistent)
		f.log, f.conditions = problemtest.Part()
		test(t, f)
	})
}

// peers is the view that one node has of a fixture.
type peers struct {
	*fixture
	self string
}

func (p peers) Names() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.DeleteFunc(slices.Collect(maps.Keys(p.nodes)), func(name string) bool { return name == p.self })
}

func (p peers) Ask(ctx context.Context, peer, name string, question []byte) ([]byte, error) {
	p.mu.Lock()
	nodes, down := p.nodes[peer], p.down
	p.mu.Unlock()
	if peer == down || p.self == down {
		return nil, errors.New("unreachable")
	}
	return nodes.Answer(ctx, name, question)
}

func (p peers) Subscribers(k naming.ServiceKey) (all []push.Subscription) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.callers == nil {
		return []push.Subscription{{}}
	}
	for _, id := range p.callers[p.self] {
		if k == orders() {
			all = append(all, push.Subscription{Client: push.Client{ID: id}})
		}
	}
	return all
}

func (peers) Polls(naming.ServiceKey) ([]push.Poll, bool) { return nil, false }

// start returns a tracker that has loaded its history.
func (f *fixture) start(name string) *Tracker {
	nodes := fanout.New(name, peers{f, name})
	tracker := New(filepath.Join(f.dir, name), f.router, peers{f, name}, nodes, f.log)
	f.router.Watch(tracker.Watch)
	f.mu.Lock()
	f.nodes[name] = nodes
	f.mu.Unlock()
	f.stops[tracker] = runtest.Start(f.t, tracker.Run)
	synctest.Wait()
	return tracker
}

func (f *fixture) stop(name string, tracker *Tracker) {
	f.stops[tracker]()
	tracker.Close(f.t.Context())
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.nodes, name)
}

func at(port int) *naming.Registration { return new(naming.NewRegistration("127.0.0.1", port)) }

func (f *fixture) publish(
	k naming.ServiceKey, publisher string, cause consistency.Cause, instances ...*naming.Registration,
) {
	p := consistency.Publication{Service: k, Publisher: publisher, Instances: instances, Cause: cause}
	if err := f.ephemeral.Publish(context.Background(), p); err != nil {
		f.t.Error(err)
	}
}

// register registers an instance of orders at each port, over a connection that is named after the port.
func (f *fixture) register(ports ...int) {
	for _, port := range ports {
		f.publish(orders(), fmt.Sprint(port), 0, at(port))
	}
	pass(2 * interval)
}

func (f *fixture) end(cause consistency.Cause, ports ...int) {
	for _, port := range ports {
		f.publish(orders(), fmt.Sprint(port), cause)
	}
	pass(2 * interval)
}

func (f *fixture) crash(ports ...int) { f.end(consistency.CauseConnectionClosed, ports...) }

// deploy gives orders the instances 1 to 4, with one rolling restart behind them.
func (f *fixture) deploy() {
	f.register(1, 2, 3, 4)
	for port := 1; port <= 4; port++ {
		f.end(consistency.CauseClient, port)
		f.register(port)
	}
}

// send publishes a version of orders.yaml, and sends it to some instances of orders.
func send(t *Tracker, number int64, ports ...int) Version {
	v := Version{named("orders.yaml"), number}
	t.Published(api.Event{
		Kind: api.EventConfigChanged, Namespace: "public", Group: "g", DataID: "orders.yaml", Version: number, Actor: "dev", Time: time.Now(),
	})
	for _, port := range ports {
		receive(t, v, orders(), port, ByConnection)
	}
	return v
}

func receive(t *Tracker, v Version, k naming.ServiceKey, port int, how Evidence) {
	t.Received(v, 1, Recipients{k: {at(port).Key(): how}})
}

func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// incidents returns the incidents of a tracker in a few words each.
func incidents(t *Tracker) (out []string) {
	for _, found := range t.Incidents() {
		text := fmt.Sprintf("%s %d of %d", found.Code, found.Count, found.InTraffic)
		if found.Code == api.ProblemInstancesLost && !found.Certain {
			text += ", doubtful"
		}
		out = append(out, text)
	}
	return out
}
