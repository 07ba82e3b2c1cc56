package link_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/client"
	"rollcall/client/clienttest"
	"rollcall/cmd/rollcall/internal/move/link"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/protocol/copies"
	"rollcall/internal/wire"
	"rollcall/naming"
)

// site is a node with an application that registers and reads instances.
type site struct {
	*clienttest.Node
	app *client.Client
}

// twoSites returns two nodes, and the configuration of a fast link between them.
func twoSites(t testing.TB) (sites [2]site, cfg link.Config) {
	t.Helper()
	cfg = link.DefaultConfig()
	cfg.Interval = 100 * time.Millisecond
	for side := range sites {
		n := clienttest.Start(t)
		sites[side], cfg.Sides[side].Servers = site{n, dial(t, n.Addr())}, []string{n.Addr()}
	}
	return sites, cfg
}

func dial(t testing.TB, server string) *client.Client {
	t.Helper()
	cfg := client.DefaultConfig()
	cfg.Servers, cfg.CallTimeout, cfg.HealthTimeout, cfg.ConnectWait = []string{server}, time.Minute, time.Minute, time.Minute
	c, err := client.New(t.Context(), cfg)
	require.NoError(t, err)
	t.Cleanup(func() { _ = c.Close() })
	return c
}

func named(name string) naming.ServiceKey { return naming.ServiceKey{Name: name} }

func hosts(ports ...int) (list []naming.Instance) {
	for _, port := range ports {
		list = append(list, naming.NewInstance("127.0.0.1", port))
	}
	return list
}

func (s site) set(t testing.TB, service string, ports ...int) {
	t.Helper()
	require.NoError(t, s.app.RegisterBatch(t.Context(), named(service), hosts(ports...)))
}

// shows returns the ports of a list, with a ' after each copy.
func (s site) shows(service string) string {
	list, err := s.app.Instances(context.Background(), named(service), naming.Filter{})
	if err != nil {
		return err.Error()
	}
	var words []string
	for _, i := range list.Instances {
		words = append(words, fmt.Sprint(i.Port, map[bool]string{true: "'"}[i.IsCopy()]))
	}
	return strings.Join(words, " ")
}

func (s site) await(t testing.TB, service, want string) {
	t.Helper()
	eventually(t, func() bool { return s.shows(service) == want }, "%s: %s", service, want)
}

func (s site) status() (o api.Overview) {
	if admin, err := admin.New(s.Addr(), "", "test"); err == nil {
		o, _ = admin.Call(context.Background(), endpoint.GetOverview, nil, nil) // an empty one counts as no answer
	}
	return o
}

func eventually(t testing.TB, condition func() bool, message ...any) {
	t.Helper()
	require.Eventually(t, condition, 2*time.Minute, 10*time.Millisecond, message...)
}

// running is a link in the background.
type running struct {
	stop   func()
	status atomic.Pointer[link.Status]

	mu  sync.Mutex
	out string
}

func start(t testing.TB, cfg link.Config) *running {
	t.Helper()
	r := new(running)
	r.status.Store(&link.Status{NotReady: link.ErrStarting})
	cfg.Problems = link.DefaultConfig().Problems
	cfg.Observe = func(s link.Status) { r.status.Store(&s) }
	cfg.Print = func(line string) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.out += line + "\n"
	}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error)
	go func() { done <- link.Run(ctx, cfg) }()
	r.stop = sync.OnceFunc(func() {
		cancel()
		require.NoError(t, <-done)
	})
	t.Cleanup(r.stop)
	return r
}

func (r *running) awaitLine(t testing.TB, text string) {
	t.Helper()
	eventually(t, func() bool {
		r.mu.Lock()
		defer r.mu.Unlock()
		return strings.Contains(r.out, text)
	}, text)
}

func TestRun_AfterAReconnect_DeregistrationCrossesWithItsList(t *testing.T) {
	t.Parallel()
	sites, cfg := twoSites(t)
	here, there := sites[link.Here], sites[link.There]
	there.set(t, "orders", 1)
	start(t, cfg)
	here.await(t, "orders", "1'")
	there.Drop()
	there.set(t, "orders", 1, 2)
	here.await(t, "orders", "1' 2'")
	there.set(t, "orders", 1)
	there.set(t, "orders", 1, 3)
	eventually(t, func() bool { return strings.HasSuffix(here.shows("orders"), "3'") })
	require.Equal(t, "1' 3'", here.shows("orders"))
}

func TestRun_TwoLinks_StoppedInstancesLeaveBothSides(t *testing.T) {
	t.Parallel()
	sites, cfg := twoSites(t)
	here, there := sites[link.Here], sites[link.There]
	here.set(t, "orders", 1)
	there.set(t, "orders", 2)
	first, second := start(t, cfg), start(t, cfg)
	first.awaitLine(t, "linked 1 service: 1 instance copied here, 1 there")
	second.awaitLine(t, "registered there: 1, here: 1")
	for port := 10; port < 30; port++ {
		there.set(t, "orders", 2, port)
		if port%2 == 0 { // the others stop before their copies arrive
			here.await(t, "orders", fmt.Sprintf("1 2' %d'", port))
		}
		there.set(t, "orders", 2)
		here.set(t, "orders", 1, port)
		if port%2 == 0 {
			there.await(t, "orders", fmt.Sprintf("1' 2 %d'", port))
		}
		here.set(t, "orders", 1)
		here.await(t, "orders", "1 2'")
		there.await(t, "orders", "1' 2")
	}
	first.stop()
	require.Contains(t, here.shows("orders"), "1 2'") // the copy of the last port may still come and go
	require.Contains(t, there.shows("orders"), "1' 2")
	here.await(t, "orders", "1 2'")
	there.await(t, "orders", "1' 2")
	_, err := here.app.Subscribe(t.Context(), named("orders"), naming.Filter{}, func(client.Change) {})
	require.NoError(t, err)
	second.stop()
	here.await(t, "orders", "1")
	there.await(t, "orders", "2")
	problemtest.Await(t, here.status, api.ProblemLinkGone)
	start(t, cfg)
	problemtest.AwaitEnd(t, here.status, api.ProblemLinkGone)
}

func TestRun_Hold_KeepsAMovingInstanceAndEndsAStoppedOne(t *testing.T) {
	t.Parallel()
	sites, cfg := twoSites(t)
	here, there := sites[link.Here], sites[link.There]
	there.set(t, "orders", 1)
	cfg.Hold = time.Hour
	long := start(t, cfg)
	long.awaitLine(t, "holding 1 instance: move the clients now")
	there.set(t, "orders")
	long.awaitLine(t, "registered there: 0, here: 0")
	require.Equal(t, "1' 1'", here.shows("orders")+" "+there.shows("orders"))
	here.set(t, "orders", 1)
	here.await(t, "orders", "1")

	cfg.Hold = 200 * time.Millisecond
	start(t, cfg).awaitLine(t, "holding")
	long.stop()
	here.set(t, "orders")
	here.await(t, "orders", "")
	there.await(t, "orders", "")
}

func TestRun_SideStops_ItsCopiesStayForKeep(t *testing.T) {
	t.Parallel()
	sites, cfg := twoSites(t)
	here, there := sites[link.Here], sites[link.There]
	here.set(t, "orders", 1, 2)
	there.set(t, "orders", 3, 4)
	patient := start(t, cfg)
	cfg.Keep = 300 * time.Millisecond
	brief := start(t, cfg)
	patient.awaitLine(t, "linked")
	brief.awaitLine(t, "linked")
	there.Stop(t)
	patient.awaitLine(t, there.Addr()+" does not answer; its 2 copies stay until")
	brief.awaitLine(t, "its copies are removed")
	require.Equal(t, "1 2 3' 4'", here.shows("orders"))
	eventually(t, func() bool { return patient.status.Load().NotConnected != nil })
	require.Error(t, patient.status.Load().NotReady)
	require.Contains(t, problemtest.Await(t, here.status, "link-failing").Text, "does not answer the link at 127.0.0.1")
	patient.stop()
	here.await(t, "orders", "1 2")

	here.set(t, "orders", 1)
	require.NoError(t, there.app.Close())
	there.Restart(t)
	there.app = dial(t, there.Addr())
	there.set(t, "orders", 5)
	brief.awaitLine(t, "linked again")
	problemtest.AwaitEnd(t, here.status, "link-failing")
	here.await(t, "orders", "1 5'")
	there.await(t, "orders", "1' 5")
}

func TestRun_ManyServices_ShareConnectionsAndSendOnlyBatches(t *testing.T) {
	t.Parallel()
	sites, cfg := twoSites(t)
	here, there := sites[link.Here], sites[link.There]
	for n := range 251 {
		there.set(t, fmt.Sprint("s", n), 1)
	}
	cfg.Interval = time.Second
	r := start(t, cfg)
	r.awaitLine(t, "linked 251 services: 251 instances copied here, 0 there")
	require.Equal(t, 6, here.Connections(), "the application, the names, two readers and two writers")
	require.Equal(t, 251, here.Calls(wire.TypeBatchInstance))
	require.Zero(t, here.Calls(wire.TypeInstance)+there.Calls(wire.TypeBatchInstance))

	late := naming.ServiceKey{Group: "NEW", Name: "late"}
	require.NoError(t, here.app.Register(t.Context(), late, hosts(1)[0]))
	eventually(t, func() bool {
		list, _ := there.app.Instances(t.Context(), late, naming.Filter{})
		return len(list.Instances) == 1
	})
}

func TestRun_RefusedInstance_IsLeftOutOfItsBatch(t *testing.T) {
	t.Parallel()
	sites, cfg := twoSites(t)
	here, there := sites[link.Here], sites[link.There]
	var large atomic.Bool
	large.Store(true)
	there.Rewrite(func(typ string, body []byte) (string, []byte) { // a registry with a higher limit
		if large.Load() {
			body = bytes.ReplaceAll(body, []byte("LARGE"), bytes.Repeat([]byte("x"), 1<<16))
		}
		return typ, body
	})
	list := hosts(1, 2, 3, 4, 5)
	list[2].Metadata = map[string]string{"text": "LARGE"}
	require.NoError(t, there.app.RegisterBatch(t.Context(), named("orders"), list))
	r := start(t, cfg)
	r.awaitLine(t, "left out: orders 127.0.0.1:3 (refused here: ")
	r.awaitLine(t, "--metadata-limit 65540")
	here.await(t, "orders", "1' 2' 4' 5'")
	require.Equal(t, "orders", problemtest.Await(t, there.status, "link-incomplete").Service)
	eventually(t, func() bool { return r.status.Load().NotConnected == nil })
	require.ErrorContains(t, r.status.Load().NotReady, "orders: the link cannot copy 127.0.0.1:3")
	start(t, cfg)
	eventually(t, func() bool { return problemtest.Await(t, here.status, "link-incomplete").Count == 2 }, "one row")
	large.Store(false)
	there.set(t, "orders", 1, 3)
	here.await(t, "orders", "1' 3'")
	eventually(t, func() bool { return r.status.Load().LeftOut == 0 && r.status.Load().NotReady == nil })
	problemtest.AwaitEnd(t, here.status, "link-incomplete")
}

func TestRun_RefusedCalls_AreReportedAndRepeated(t *testing.T) {
	t.Parallel()
	sites, cfg := twoSites(t)
	here, there := sites[link.Here], sites[link.There]
	here.set(t, "orders", 1)
	there.Answer(wire.TypeBatchInstance, 1<<30, http.StatusForbidden)
	r := start(t, cfg)
	r.awaitLine(t, "name a user with --username")
	require.Zero(t, r.status.Load().LeftOut)
	there.Answer(wire.TypeBatchInstance, 0, 0)
	r.awaitLine(t, "linked 1 service")

	calls := there.Calls(wire.TypeBatchInstance)
	there.Hide(t, naming.ServiceKey{Namespace: "public", Group: naming.DefaultGroup, Name: "orders"}, hosts(1)[0].Key())
	eventually(t, func() bool { return there.Calls(wire.TypeBatchInstance) > calls }, "a list lacks the copy")
}

func TestRun_NodeWithoutCopies_IsRefused(t *testing.T) {
	t.Parallel()
	sites, cfg := twoSites(t)
	for _, s := range sites {
		s.Rewrite(func(typ string, body []byte) (string, []byte) {
			return typ, bytes.ReplaceAll(body, []byte(copies.Ability), []byte("other"))
		})
		err := link.Run(t.Context(), cfg)
		require.ErrorContains(t, err, s.Addr())
		require.ErrorContains(t, err, "does not accept copies")
		s.Rewrite(nil)
	}
	cfg.Sides[link.There].Nacos = true
	require.ErrorContains(t, link.Run(t.Context(), cfg), "the address now leads to Rollcall")
}

func TestRun_OneWayFromLegacyNacos_WritesNothingThere(t *testing.T) {
	t.Parallel()
	sites, cfg := twoSites(t)
	here, there := sites[link.Here], sites[link.There]
	cfg.OneWay, cfg.Services = true, []string{"ord*"}
	cfg.Sides[link.There].Nacos, cfg.Sides[link.There].Legacy = true, true
	here.set(t, "orders", 1)
	there.set(t, "orders", 2)
	there.set(t, "stock", 3)
	start(t, cfg).awaitLine(t, "linked 1 service: 1 instance copied here, 0 there")
	here.await(t, "orders", "1 2'")
	require.Equal(t, "2", there.shows("orders"))
	require.Zero(t, there.Calls(wire.TypeSubscribeService)+there.Calls(copies.ReportRequest))
}

// slowTask delays the copies of the service "slow".
type slowTask struct {
	fail chan error

	mu   sync.Mutex
	seen []string
}

func (k *slowTask) Ready() error { return nil }

func (k *slowTask) Unpublished(svc naming.ServiceKey) bool { return svc.Name == "draft" }

func (k *slowTask) Run(ctx context.Context) error {
	select {
	case err := <-k.fail:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (k *slowTask) BeforeCopy(ctx context.Context, svc naming.ServiceKey, list []*naming.Instance, to link.Side) {
	if svc.Name == "slow" {
		<-ctx.Done()
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, i := range list {
		k.seen = append(k.seen, fmt.Sprint(svc.Name, " ", i.Port, " ", to))
	}
}

func (k *slowTask) calls() []string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return slices.Sorted(slices.Values(k.seen))
}

func TestRun_Task_SeesEachCopyFirstAndCanStopTheLink(t *testing.T) {
	t.Parallel()
	sites, cfg := twoSites(t)
	here, there := sites[link.Here], sites[link.There]
	task := &slowTask{fail: make(chan error, 1)}
	cfg.NewTask, cfg.Print = func(string) link.Task { return task }, func(string) {}
	there.set(t, "slow", 1)
	here.set(t, "orders", 2)
	done := make(chan error, 1)
	go func() { done <- link.Run(t.Context(), cfg) }()
	there.await(t, "orders", "2'")
	here.set(t, "orders", 2, 3)
	there.await(t, "orders", "2' 3'")
	here.await(t, "slow", "1'")
	require.Equal(t, []string{"orders 2 there", "orders 3 there", "slow 1 here"}, task.calls())
	task.fail <- errors.New("lost")
	require.EqualError(t, <-done, "namespace public: lost")
}
