package push

import (
	"cmp"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

// TestSimulate runs the engine against one client of each kind, under random faults. Progress must never clear an
// instance that a client can still use, and after the faults every client must have the current list.
// It runs ROLLCALL_SIM_SEEDS seeds from ROLLCALL_SIM_FIRST on; the name of a subtest is its seed.
func TestSimulate(t *testing.T) {
	first, err := strconv.Atoi(cmp.Or(os.Getenv("ROLLCALL_SIM_FIRST"), "1"))
	require.NoError(t, err)
	seeds, err := strconv.Atoi(cmp.Or(os.Getenv("ROLLCALL_SIM_SEEDS"), "30"))
	require.NoError(t, err)
	for seed := first; seed < first+seeds && !t.Failed(); seed++ {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			bubble(t, func(t *testing.T, e *Engine, r *registry, reg *prometheus.Registry) {
				s := &simulation{Rand: rand.New(rand.NewPCG(uint64(seed), 0)), t: t, engine: e, registry: r}
				s.run(seed%4 != 0)
				grpc := func(name string) int { return counters(t, reg, "rollcall_push_"+name+"_total")["grpc"] }
				require.GreaterOrEqual(t, grpc("sent"), grpc("acked")+grpc("failed"))
			})
		})
	}
}

type simulation struct {
	*rand.Rand
	t        *testing.T
	engine   *Engine
	registry *registry
	clients  []*simClient
}

// run alternates faults and calm. Some runs are not inspected during the faults, because Progress reads lists and so
// could hide a missing read.
func (s *simulation) run(inspected bool) {
	for _, kind := range []sdk{javaSDK, goSDK, rustSDK, ownSDK, udpSDK} {
		s.clients = append(s.clients, newSimClient(s.t, s.engine, kind))
	}
	for range 4 {
		n := 0
		for range 150 {
			if s.oneIn(10) {
				n = s.IntN(len(s.clients))
			}
			s.step(n)
			synctest.Wait()
			c := s.clients[n]
			require.LessOrEqual(s.t, queued(c.Subscriber), len(c.caches), "one entry for each subscription")
			requireCountsMatchTopics(s.t, s.engine)
			if inspected {
				s.requireSoundProgress(c)
			}
		}
		s.calm()
		for _, c := range s.clients {
			s.requireConverged(c)
		}
	}
	for _, c := range s.clients {
		c.Close()
		requireCountsMatchTopics(s.t, s.engine)
	}
	require.Zero(s.t, s.engine.Subscriptions())
}

func (s *simulation) oneIn(n int) bool { return s.IntN(n) == 0 }

func (s *simulation) pick(from ...string) string { return from[s.IntN(len(from))] }

// step makes one random event for client n.
func (s *simulation) step(n int) {
	c, k := s.clients[n], subscriptionKey{service: service(s.pick("a", "a", "b"))}
	if c.sdk != ownSDK {
		k.filter = clusters(s.pick("", "", "c1", "c2"))
	}
	switch event := s.IntN(100); {
	case event < 17:
		s.change(k.service)
	case event < 28:
		c.subscribe(k, !s.oneIn(10))
	case event < 32:
		c.unsubscribe(k)
	case event < 50:
		c.send(!s.oneIn(8))
	case event < 64:
		s.movePush(c)
	case event < 76:
		s.moveAck(c)
	case event < 80:
		c.flush()
	case event < 85:
		if x := c.cache(k); x != nil {
			c.storeAnswer(x)
			c.apply(x)
		}
	case event < 95:
		s.pass(time.Duration(s.IntN(200)) * ms)
	case event < 97:
		s.pass(time.Duration(s.IntN(12_000)) * ms)
	case event < 98:
		s.engine.Enable(!s.oneIn(4))
	case event < 99:
		c.Close()
		s.clients[n] = newSimClient(s.t, s.engine, c.sdk)
		for _, x := range c.caches {
			s.clients[n].subscribe(x.key, true)
		}
	case s.oneIn(5): // the client freezes during a deployment
		for range 3 * maxUnconfirmed {
			s.change(k.service)
			s.pass(maxRest / 2)
			c.send(true)
		}
	}
}

// change replaces one instance of a service, or removes all.
func (s *simulation) change(svc naming.ServiceKey) {
	if s.oneIn(10) {
		s.registry.register(false, svc)
	} else {
		s.registry.set(svc, s.pick("c1", "c2"))
	}
	s.engine.Notify(svc)
}

func (s *simulation) movePush(c *simClient) {
	switch {
	case len(c.pushes) == 0:
	case c.sdk != udpSDK:
		c.receive(0, !s.oneIn(5))
	case s.oneIn(3):
		c.pushes = c.pushes[1:]
	default:
		c.receive(s.IntN(len(c.pushes)), !s.oneIn(5))
	}
}

// moveAck delivers, loses or duplicates any acknowledgement.
func (s *simulation) moveAck(c *simClient) {
	if len(c.acks) == 0 {
		return
	}
	n := s.IntN(len(c.acks))
	if !s.oneIn(5) {
		c.Ack(c.acks[n].seq, c.acks[n].ok)
	}
	if !s.oneIn(5) {
		c.acks = slices.Delete(c.acks, n, n+1)
	}
}

// pass lets time pass. It keeps the only assumption of the engine about time; see storeTime.
func (s *simulation) pass(d time.Duration) {
	for _, c := range s.clients {
		for _, x := range c.caches {
			if (c.sdk == rustSDK || c.sdk == udpSDK) && time.Since(x.answeredAt)+d >= storeTime {
				c.storeAnswer(x)
			}
		}
	}
	pass(d)
}

// calm delivers every message until all timers have expired. It changes nothing, which would hide a lost change.
func (s *simulation) calm() {
	s.engine.Enable(true)
	for range 10 {
		s.pass(2 * time.Second)
		for _, c := range s.clients {
			c.flush()
			for _, x := range c.caches {
				c.storeAnswer(x)
				c.apply(x)
			}
		}
	}
}

func (s *simulation) requireSoundProgress(c *simClient) {
	for _, x := range c.caches {
		for _, i := range c.usable(x) {
			p := c.progress(x, func(other *naming.Registration) bool { return other == i })
			require.True(s.t, p.Holds, "%s can use instance %v of %v", c.sdk, i.Weight, x.key)
		}
		p := c.progress(x, func(*naming.Registration) bool { return false })
		require.True(s.t, x.list != nil || p.Holds || p.Arriving, "%s may have %v from another node", c.sdk, x.key)
		if p.Current && c.pushedFirst() {
			require.Same(s.t, s.registry.ServiceInfo(x.key.service, x.key.filter), x.list, "%s is not current", c.sdk)
		}
	}
}

func (s *simulation) requireConverged(c *simClient) {
	for _, x := range c.caches {
		want := s.registry.ServiceInfo(x.key.service, x.key.filter)
		require.Same(s.t, want, x.sent, "%s was not sent %v", c.sdk, x.key)
		if c.sdk == udpSDK { // repeats end, so it also polls
			c.subscribe(x.key, true)
			c.subscribe(x.key, true)
		}
		require.Same(s.t, want, x.list, "%s has an old list of %v", c.sdk, x.key)
		p := c.progress(x, func(i *naming.Registration) bool { return !slices.Contains(want.Hosts, i) })
		require.True(s.t, p.Current && !p.Holds && !p.Arriving && !p.Denied, "a drain would not end: %+v", p)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	require.Empty(s.t, c.sent)
	require.Empty(s.t, c.answers)
}

// requireCountsMatchTopics compares the numbers of subscriptions with a scan of all topics.
func requireCountsMatchTopics(t *testing.T, e *Engine) {
	t.Helper()
	scanned := make(map[string]int)
	e.mu.RLock()
	for _, topic := range e.topics {
		for _, x := range topic.subscriptions {
			scanned[x.subscriber.policy.Transport]++
		}
	}
	e.mu.RUnlock()
	require.Equal(t, scanned["udp"], e.SubscriptionsBy("udp"))
	require.Equal(t, scanned["grpc"], e.SubscriptionsBy("grpc"))
	require.Equal(t, scanned["udp"]+scanned["grpc"], e.Subscriptions())
}
