package links

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"rollcall/internal/testing/runtest"

	"rollcall/internal/problem"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/consistency/storetest"
	"rollcall/internal/protocol/copies"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/monitor/callers"
)

const interval = time.Second

func service(name string) naming.ServiceKey {
	return naming.ServiceKey{Namespace: "public", Group: "g", Name: name}
}

func own(port int) *naming.Registration { return new(naming.NewRegistration("127.0.0.1", port)) }

func copied(port int) *naming.Registration {
	return own(port).With(func(i *naming.Registration) { i.ID = "id" + naming.CopySuffix })
}

// fixture is a cluster whose nodes share the stores. Links connect to n1, and the callers are at n2.
type fixture struct {
	t      *testing.T
	store  *storetest.Fake
	router *consistency.Router
	engine *push.Engine
	n1, n2 *Tracker

	mu       sync.Mutex
	nodes    map[string]*fanout.Nodes
	sessions []callers.Session
	uncalled bool
}

// peers is the view that one node has of the other.
type peers struct {
	*fixture
	other string
}

func (p peers) Names() []string { return []string{p.other} }

func (p peers) Ask(ctx context.Context, peer, name string, question []byte) ([]byte, error) {
	p.mu.Lock()
	nodes := p.nodes[peer]
	p.mu.Unlock()
	return nodes.Answer(ctx, name, question)
}

func (f *fixture) ServiceInfo(naming.ServiceKey, naming.Filter) *naming.ServiceInfo {
	return new(naming.ServiceInfo)
}

func (*fixture) Idle(naming.ServiceKey) {}

func (*fixture) Populated(naming.ServiceKey) bool { return true }

func (*fixture) Search(naming.Search) []naming.ServiceKey { return nil }

func (f *fixture) start(name, other string) *Tracker {
	sessions := func(yield func(callers.Session) bool) {
		f.mu.Lock()
		all := slices.Clone(f.sessions)
		f.mu.Unlock()
		if name == "n1" {
			slices.Values(all)(yield)
		}
	}
	called := func(naming.ServiceKey) bool {
		f.mu.Lock()
		defer f.mu.Unlock()
		return name == "n2" && !f.uncalled
	}
	nodes := fanout.New(name, peers{f, other})
	tracker := New(f.router, sessions, called, func() {}, nodes)
	f.edit(func() { f.nodes[name] = nodes })
	f.router.Watch(func(c consistency.Change) { tracker.Changed(&c, time.Now()) })
	go func() {
		for {
			select {
			case <-time.After(interval):
				tracker.Step(f.t.Context())
			case <-f.t.Context().Done():
				return
			}
		}
	}()
	return tracker
}

func (f *fixture) edit(change func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	change()
}

func (f *fixture) connect(id, from, subscribes string) {
	client := push.Client{ID: id, App: copies.App}
	s := f.engine.NewSubscriber(client, f.engine.GRPC(), func() {})
	s.Subscribe(service(subscribes), naming.Filter{})
	f.edit(func() {
		f.sessions = append(f.sessions, callers.Session{Client: client, CopiesFrom: from, Since: time.Now(), Subscriber: s})
	})
}

func (f *fixture) publish(id string, cause consistency.Cause, instances ...*naming.Registration) {
	p := consistency.Publication{Service: service("orders"), Publisher: id, Instances: instances, Cause: cause}
	require.NoError(f.t, f.store.Publish(f.t.Context(), p))
}

func (f *fixture) disconnect(id string) {
	f.edit(func() { f.sessions = slices.DeleteFunc(f.sessions, func(s callers.Session) bool { return s.ID == id }) })
	f.publish(id, consistency.CauseConnectionClosed)
}

func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// run starts with a link that has copied two instances of orders from nacos.
func run(t *testing.T, test func(t *testing.T, f *fixture)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		engine, err := push.New(push.DefaultConfig(), problem.NewReporter(nil), nil)
		require.NoError(t, err)
		f := &fixture{t: t, store: storetest.NewFake(), engine: engine, nodes: make(map[string]*fanout.Nodes)}
		engine.Connect(f)
		runtest.Start(t, engine.Run)
		f.router = consistency.NewRouter(f.store, storetest.NewFake())
		f.n1, f.n2 = f.start("n1", "n2"), f.start("n2", "n1")
		f.connect("link", "nacos", "orders")
		f.publish("link", 0, copied(1), copied(2))
		pass(time.Minute)
		test(t, f)
	})
}

func TestTracker_KnowsTheOriginAtEachNode_AlsoAfterTheConnection(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		f.connect("new", "east", "orders")
		f.publish("new", 0, copied(3))
		require.Equal(t, "east", f.n2.From(t.Context(), "new"))
		f.disconnect("link")
		pass(time.Minute)
		require.Equal(t, "nacos", f.n2.From(t.Context(), "link"))
		require.Empty(t, f.n2.From(t.Context(), "unknown"))
	})
}

func TestTracker_ReportsALinkThatHasGone_UntilItNoLongerMatters(t *testing.T) {
	for name, end := range map[string]func(*fixture){
		"a link is back":              func(f *fixture) { f.connect("next", "nacos", "orders") },
		"it has dropped the service":  func(f *fixture) { f.connect("next", "nacos", "other") },
		"it has another address":      func(f *fixture) { f.publish("next", 0, copied(1), copied(2)) },
		"the instances have moved":    func(f *fixture) { f.publish("app", 0, own(1), own(2)) },
		"new instances replace them":  func(f *fixture) { f.publish("app", 0, own(3), own(4)) },
		"the service has no callers":  func(f *fixture) { f.edit(func() { f.uncalled = true }) },
		"the retention period passes": func(f *fixture) { f.n1.age(); f.n2.age() },
		"an operator dismisses it":    func(f *fixture) { require.True(f.t, f.n1.Dismiss(f.t.Context(), service("orders"))) },
		"a link was back for a while": func(f *fixture) {
			f.connect("next", "nacos", "orders")
			pass(2 * searchInterval)
			f.disconnect("next")
		},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, func(t *testing.T, f *fixture) {
				f.connect("other registry", "east", "orders")
				f.connect("other services", "nacos", "other")
				pass(time.Second)
				f.disconnect("link")
				want := []Gone{{"nacos", time.Now().UTC(), []naming.ServiceKey{service("orders")}, 2}}
				require.Equal(t, want, f.n1.Gone(t.Context(), naming.AllVisible()))
				require.Empty(t, f.n1.Gone(t.Context(), naming.VisibleIf(func(naming.ServiceKey) bool { return false })))
				f.n2 = f.start("n2", "n1")
				pass(time.Minute)
				require.Equal(t, want, f.n1.Gone(t.Context(), naming.AllVisible()), "the node of the callers has restarted")
				end(f)
				require.Empty(t, f.n1.Gone(t.Context(), naming.AllVisible()))
			})
		})
	}
}

// age makes the losses as old as the retention period.
func (t *Tracker) age() {
	t.reviewing.Lock()
	defer t.reviewing.Unlock()
	for k, l := range t.losses {
		l.Since = l.Since.Add(-retention)
		t.losses[k] = l
	}
}

func TestTracker_ReportsNoLinkThatIsNotNeeded(t *testing.T) {
	for name, before := range map[string]func(*fixture){
		"it has withdrawn its copies":  func(f *fixture) { f.publish("link", consistency.CauseClient) },
		"the instances are here too":   func(f *fixture) { f.publish("app", 0, own(1), own(2)) },
		"it has a new connection":      func(f *fixture) { f.connect("next", "nacos", "orders") },
		"a second link has the copies": func(f *fixture) { f.publish("second", 0, copied(1), copied(2)) },
	} {
		t.Run(name, func(t *testing.T) {
			run(t, func(t *testing.T, f *fixture) {
				before(f)
				f.disconnect("link")
				require.Empty(t, f.n1.Gone(t.Context(), naming.AllVisible()))
			})
		})
	}
}

func (*fixture) Withholds(*naming.ServiceInfo) bool { return false }
