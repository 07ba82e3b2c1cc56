package replica

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

// group is some cores with a network that loses nothing, unless drop says so.
type group struct {
	t       *testing.T
	now     time.Time
	cores   map[string]*Core
	names   []string                 // the nodes that run
	ahead   map[string]time.Duration // of their clocks
	drop    func(from, to string, m *Message) bool
	adopted map[string][]string // publishers whose timers a node has to start
	mute    map[string]bool     // connections whose clients answer no question
}

// groupOf returns cores that see each other and have loaded. Their boot ids are 1, 2 and so on.
func groupOf(t *testing.T, change func(*Config), names ...string) *group {
	t.Helper()
	g := &group{
		t: t, now: time.UnixMilli(simStart), cores: make(map[string]*Core),
		ahead: make(map[string]time.Duration), adopted: make(map[string][]string), mute: make(map[string]bool),
	}
	for n, name := range names {
		g.start(name, uint64(n+1), change)
	}
	g.join(names...)
	g.pass(time.Second)
	for _, name := range names {
		require.True(t, g.cores[name].Loaded())
	}
	return g
}

func asIs(*Config) {}

// start runs a node. No other one knows it yet.
func (g *group) start(name string, boot uint64, change func(*Config)) *Core {
	cfg := DefaultConfig()
	cfg.Origin = Origin{name, boot}
	var c *Core
	cfg.Owns = ownsIn(func() *Core { return c })
	cfg.Adopt = func(_ naming.ServiceKey, publisher string, _ *naming.Registration) {
		g.adopted[name] = append(g.adopted[name], publisher)
	}
	change(&cfg)
	c = New(cfg, consistency.NewDataStore(), g.time(name))
	g.cores[name] = c
	g.names = append(slices.DeleteFunc(g.names, func(o string) bool { return o == name }), name)
	return c
}

// time returns what a node's clock shows.
func (g *group) time(name string) time.Time { return g.now.Add(g.ahead[name]) }

// observe updates a node's membership state of another node.
func (g *group) observe(node, about string, alive bool, why Death) {
	if node != about {
		g.cores[node].Observe(g.time(node), Node{Origin: g.cores[about].own.Origin, Alive: alive, Death: why})
	}
}

// join makes nodes see each other.
func (g *group) join(names ...string) {
	for _, a := range names {
		for _, b := range names {
			g.observe(a, b, true, Alive)
		}
	}
}

// awaitLoaded lets time pass until a node may serve clients.
func (g *group) awaitLoaded(name string) {
	for !g.cores[name].Loaded() {
		g.pass(10 * time.Millisecond)
	}
}

// stop ends or pauses the process of a node. Membership does not notice it.
func (g *group) stop(name string) {
	g.names = slices.DeleteFunc(g.names, func(o string) bool { return o == name })
}

// resume ends a pause.
func (g *group) resume(name string) { g.names = append(g.names, name) }

// die stops a node, and the others notice it.
func (g *group) die(name string, why Death) {
	g.stop(name)
	for _, o := range g.names {
		g.observe(o, name, false, why)
	}
}

// pass lets time pass and messages arrive. A message takes up to 10 ms.
func (g *group) pass(d time.Duration) {
	for end := g.now.Add(d); g.now.Before(end); {
		g.now = g.now.Add(10 * time.Millisecond)
		for _, name := range slices.Clone(g.names) {
			c := g.cores[name]
			for _, q := range c.Questions() {
				if !g.mute[q.Connection] {
					c.Confirm(g.time(name), q)
				}
			}
			if g.now.UnixMilli()%Tick.Milliseconds() == 0 {
				for c.Tick(g.time(name)) {
				}
			}
			for _, p := range slices.Clone(c.alive) {
				g.send(name, p.name)
			}
		}
	}
}

func (g *group) send(from, to string) {
	for range 50 {
		b, _ := g.cores[from].Next(g.time(from), to)
		if b == nil {
			return
		}
		m, err := Decode(b)
		require.NoError(g.t, err)
		if slices.Contains(g.names, to) && (g.drop == nil || !g.drop(from, to, m)) {
			g.cores[to].Handle(g.time(to), from, m)
		}
	}
}

// cut is a drop for what one node sends to another one.
func cut(a, b string) func(from, to string, m *Message) bool {
	return func(from, to string, _ *Message) bool { return from == a && to == b }
}

// isolate is a drop for everything that a node sends or gets.
func isolate(name string) func(from, to string, m *Message) bool {
	return func(from, to string, _ *Message) bool { return from == name || to == name }
}

// publish is a client's publication over a connection. Without instances it deregisters.
func (g *group) publish(node, publisher string, instances ...*naming.Registration) {
	g.cores[node].Publish(g.time(node), consistency.Publication{
		Service: serviceKey("s"), Publisher: publisher, Instances: instances, Cause: consistency.CauseClient,
	})
}

// fill registers clients, each with a connection and an instance of its number.
func (g *group) fill(node string, from, count int) {
	for n := from; n < from+count; n++ {
		g.publish(node, "c"+strconv.Itoa(n), host(n))
	}
}

// lose is what a node does when a connection is closed.
func (g *group) lose(node, publisher string) {
	g.loseAfter(node, publisher, 500*time.Millisecond)
}

func (g *group) loseAfter(node, publisher string, stay time.Duration) {
	g.cores[node].Lose(g.time(node), serviceKey("s"), publisher, consistency.Loss{Cause: consistency.CauseConnectionClosed, Stay: stay})
}

// shows returns how many instances a node lists.
func (g *group) shows(node string) int { return len(g.instances(node)) }

func (g *group) instances(node string) []*naming.Registration {
	s, _ := g.cores[node].table.Service(serviceKey("s"))
	return s.Instances
}

// always fails unless nodes list that many instances all the time.
func (g *group) always(d time.Duration, count int, nodes ...string) {
	g.t.Helper()
	for begin := g.now; g.now.Sub(begin) < d; g.pass(100 * time.Millisecond) {
		for _, node := range nodes {
			require.Equal(g.t, count, g.shows(node), "%s after %v", node, g.now.Sub(begin))
		}
	}
}

// equal fails unless all nodes have the same logs and list the same instances.
func (g *group) equal() {
	g.t.Helper()
	first := g.names[0]
	for _, name := range g.names {
		require.Equal(g.t, g.cores[first].State(g.now).Logs, g.cores[name].State(g.now).Logs, "%s and %s", first, name)
		require.Equal(g.t, g.instances(first), g.instances(name), "%s and %s", first, name)
		for _, p := range g.cores[name].State(g.now).Peers {
			require.Zero(g.t, p.Behind, "%s of %s", p.Node, name)
		}
	}
}

func TestCore_InstancesOfADeadNodeStayForTheGracePeriod(t *testing.T) {
	for name, c := range map[string]struct {
		why     Death
		refused time.Duration // after this time its port refuses connections
		stays   time.Duration
	}{
		"shut down":        {why: Left, stays: grace},
		"refused":          {why: Refused, stays: grace},
		"silent":           {why: Silent, stays: silentGrace},
		"refused later":    {why: Silent, refused: time.Minute, stays: time.Minute + grace},
		"refused too late": {why: Silent, refused: silentGrace - time.Second, stays: silentGrace},
	} {
		t.Run(name, func(t *testing.T) {
			g := groupOf(t, asIs, "n1", "n2", "n3")
			g.fill("n3", 0, 40)
			g.fill("n1", 100, 80)
			g.pass(time.Second)
			g.die("n3", c.why)
			g.always(c.refused, 120, "n1", "n2")
			if c.refused > 0 {
				g.observe("n1", "n3", false, Refused)
				g.observe("n2", "n3", false, Refused)
			}
			g.always(c.stays-c.refused, 120, "n1", "n2")
			g.pass(time.Second)
			require.Equal(t, 80, g.shows("n1"))
			g.equal()
		})
	}
}

// A node that was partitioned has dropped what the others have had of a node all the time. When
// that node freezes, its clients still have the whole grace period.
func TestCore_WhatAPartitionedNodeDroppedStaysElsewhere(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2", "n3")
	g.fill("n1", 0, 5)
	g.pass(time.Second)
	g.drop = isolate("n3")
	for _, o := range []string{"n1", "n2"} {
		g.observe(o, "n3", false, Silent)
		g.observe("n3", o, false, Silent)
	}
	g.pass(silentGrace + 10*time.Second)
	require.Zero(t, g.shows("n3"))
	g.stop("n1")
	g.observe("n2", "n1", false, Silent)
	g.drop = nil
	g.join("n2", "n3")
	g.always(silentGrace-time.Second, 5, "n2")
	g.pass(2 * time.Second)
	require.Zero(t, g.shows("n2"))
}

func TestCore_InstancesOfARestartedNodeStayForTheGracePeriod(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2", "n3")
	g.fill("n3", 0, 40)
	g.fill("n1", 100, 80)
	g.pass(time.Second)
	g.start("n3", 33, asIs)
	g.join("n1", "n2", "n3")
	g.pass(200 * time.Millisecond)
	require.True(t, g.cores["n3"].Loaded())
	g.always(grace-200*time.Millisecond, 120, "n1", "n2", "n3")
	g.pass(time.Second)
	require.Equal(t, 80, g.shows("n1"))
	g.equal()
}

func TestCore_ANodeWithoutALeaderRemovesNothing(t *testing.T) {
	for name, c := range map[string]struct {
		without time.Duration
		stays   time.Duration // after the grace period of the dead node and without
	}{
		"leader elected": {isolation - time.Minute, 2 * missed},
		"no leader":      {isolation, 0},
	} {
		t.Run(name, func(t *testing.T) {
			contact := true
			g := groupOf(t, func(cfg *Config) { cfg.Contact = func() bool { return contact } }, "n1", "n2", "n3")
			g.fill("n3", 0, 5)
			g.fill("n1", 100, 95)
			g.fill("n2", 200, 1)
			g.pass(time.Second)
			g.die("n3", Left)
			contact = false
			g.always(missed, 101, "n1", "n2")
			g.lose("n2", "c200")
			g.publish("n1", "c100") // a deregistration is not delayed
			g.pass(100 * time.Millisecond)
			g.always(c.without-missed-200*time.Millisecond, 100, "n1", "n2")
			contact = c.without < isolation
			g.always(c.stays, 100, "n1", "n2")
			g.pass(grace + 2*time.Second)
			require.Equal(t, 94, g.shows("n1"))
			g.equal()
		})
	}
}

func TestCore_AClientThatRegistersElsewhereTakesItsInstanceOver(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2", "n3")
	g.fill("n3", 0, 4)
	g.fill("n1", 100, 16)
	g.pass(time.Second)
	g.mute["c0"] = true
	g.publish("n2", "early", host(0)) // before the death is known
	g.pass(time.Second)
	notices := 0
	g.cores["n1"].table.Listen(func(consistency.ServiceChanged) { notices++ })
	g.die("n3", Silent)
	g.publish("n2", "d1", host(1))
	changed := host(2)
	changed.Weight = 7
	g.publish("n2", "d2", changed)
	g.pass(time.Second)
	require.Equal(t, 1, notices, "only one instance looks different")
	require.Equal(t, 20, g.shows("n1"))
	g.publish("n2", "d1")
	g.publish("n2", "early")
	g.pass(time.Second)
	require.Equal(t, 18, g.shows("n1"), "the entries of the dead node do not show again")
	g.always(silentGrace-3*time.Second, 18, "n1", "n2")
	g.pass(3 * time.Second)
	require.Equal(t, 17, g.shows("n1"), "one client did not come back")
	g.equal()
}

// The client is at another node before its first node is known to be dead.
func TestCore_AClientThatMovedBeforeTheDeathOfItsNodeLeavesNoOrphan(t *testing.T) {
	for name, c := range map[string]struct {
		before, after func(g *group)
		shows         int // 5 s after the death
		later         int // after the grace period
	}{
		"deregistered before": {before: func(g *group) { g.publish("n2", "d1") }, shows: 19, later: 16},
		"deregistered after":  {after: func(g *group) { g.publish("n2", "d1") }, shows: 19, later: 16},
		"lost after":          {after: func(g *group) { g.lose("n2", "d1") }, shows: 19, later: 16},
		"lost before":         {before: func(g *group) { g.lose("n2", "d1") }, shows: 20, later: 16}, // perhaps it went to n3
		"still there":         {shows: 20, later: 17},
	} {
		t.Run(name, func(t *testing.T) {
			g := groupOf(t, asIs, "n1", "n2", "n3")
			g.fill("n3", 0, 4)
			g.fill("n1", 100, 16)
			g.pass(time.Second)
			g.mute["c1"] = true
			g.publish("n2", "d1", host(1))
			g.pass(200 * time.Millisecond)
			if c.before != nil {
				c.before(g)
			}
			g.pass(200 * time.Millisecond)
			g.die("n3", Silent)
			g.pass(time.Second)
			if c.after != nil {
				c.after(g)
			}
			g.pass(4 * time.Second)
			require.Equal(t, c.shows, g.shows("n1"))
			require.Equal(t, c.shows, g.shows("n2"))
			g.pass(silentGrace)
			require.Equal(t, c.later, g.shows("n1"))
			g.equal()
		})
	}
}

// The client moves from one node to another, from which a third one gets no messages.
func TestCore_AClientThatMovesStaysListedAtANodeThatDoesNotHearOfIt(t *testing.T) {
	for name, before := range map[string]func(g *group){
		"at rest": func(*group) {},
		"after a pause": func(g *group) {
			g.stop("a")
			g.pass(5 * time.Second)
			g.resume("a")
		},
		"after a partition": func(g *group) {
			g.drop = isolate("a")
			g.pass(5 * time.Second)
		},
	} {
		t.Run(name, func(t *testing.T) {
			g := groupOf(t, asIs, "a", "b", "c")
			g.publish("a", "conn-a", host(1))
			g.pass(time.Second)
			before(g)
			g.drop = cut("b", "c")
			g.publish("b", "conn-b", host(1))
			g.pass(10 * time.Millisecond)
			g.lose("a", "conn-a")
			g.always(time.Minute, 1, "a", "b", "c")
			g.drop = nil
			g.pass(time.Second)
			require.Equal(t, 1, g.shows("c"))
			g.equal()
		})
	}
}

func TestCore_AnOriginThatWasDroppedComesBack(t *testing.T) {
	contact := true
	g := groupOf(t, asIs, "n1", "n2")
	g.start("n3", 3, func(cfg *Config) { cfg.Contact = func() bool { return contact } })
	g.join("n1", "n2", "n3")
	g.fill("n3", 0, 5)
	g.fill("n1", 100, 95)
	g.pass(time.Second)
	g.drop, contact = isolate("n3"), false
	for _, name := range []string{"n1", "n2"} {
		g.observe(name, "n3", false, Silent)
		g.observe("n3", name, false, Silent)
	}
	g.fill("n3", 50, 1)
	g.publish("n3", "c0")
	g.pass(4 * time.Minute)
	require.Equal(t, 95, g.shows("n1"), "the grace period is over")
	require.Equal(t, 100, g.shows("n3"), "a minority keeps the instances of the majority")
	g.drop, contact = nil, true
	g.join("n1", "n2", "n3")
	g.pass(time.Second)
	for _, name := range g.names {
		require.Equal(t, 100, g.shows(name), name)
	}
	g.equal()
}

func TestCore_ADeadNodesLogIsCompletedByAPeer(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2", "n3")
	g.fill("n3", 0, 5)
	g.pass(time.Second)
	g.drop = cut("n3", "n2")
	g.fill("n3", 5, 5)
	g.publish("n3", "c0")
	g.pass(50 * time.Millisecond)
	g.drop = nil
	g.die("n3", Silent)
	require.Equal(t, 9, g.shows("n1"))
	require.Equal(t, 5, g.shows("n2"))
	g.pass(2 * time.Second)
	require.Equal(t, 9, g.shows("n2"))
	g.equal()
}

func TestCore_LostMessagesAreSentAgain(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2")
	lost := 0
	g.drop = func(_, _ string, m *Message) bool {
		if len(m.parts) > 0 && lost < 3 {
			lost++
			return true
		}
		return false
	}
	g.fill("n1", 0, 1)
	g.pass(2 * time.Second)
	require.Equal(t, 3, lost)
	require.Equal(t, 1, g.shows("n2"))
	g.equal()
	require.Zero(t, g.cores["n2"].State(g.now).Repairs)
}

// A log that its origin cannot deliver arrives through another node (rule 10).
func TestCore_AOneWayPartitionIsBridged(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2", "n3")
	g.drop = cut("n1", "n2")
	g.fill("n1", 0, 5)
	g.pass(6 * time.Second)
	require.Equal(t, 5, g.shows("n2"))
	g.fill("n1", 5, 5)
	g.publish("n1", "c0")
	g.pass(6 * time.Second)
	require.Equal(t, 9, g.shows("n2"))
}

// A client that was lost may have registered at a node whose messages do not arrive.
func TestCore_ALossWaitsForNewsOfTheClient(t *testing.T) {
	for name, c := range map[string]struct {
		pause, stay time.Duration
	}{
		"at rest":                       {0, 500 * time.Millisecond},
		"after a pause":                 {12 * time.Second, 500 * time.Millisecond},
		"asked to move, after a pause":  {12 * time.Second, 10 * time.Second},
		"asked to move, after a moment": {2 * time.Second, 10 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			g := groupOf(t, asIs, "n1", "n2", "n3")
			g.fill("n2", 0, 1)
			g.pass(time.Second)
			if c.pause > 0 {
				g.stop("n2")
				g.pass(c.pause)
			}
			g.publish("n1", "other", host(0))
			if c.pause > 0 {
				g.resume("n2")
			}
			g.drop = cut("n1", "n2")
			g.pass(100 * time.Millisecond)
			g.loseAfter("n2", "c0", c.stay)
			g.always(time.Minute, 1, "n1", "n2", "n3")
			g.drop = nil
			g.always(10*time.Second, 1, "n1", "n2", "n3")
			g.publish("n1", "other")
			g.pass(time.Second)
			require.Zero(t, g.shows("n2"))
			g.equal()
		})
	}
}

func TestCore_ALossWaitsNoLongerThanTheGracePeriod(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2", "n3")
	g.fill("n2", 0, 2)
	g.pass(time.Second)
	g.lose("n2", "c0")
	g.always(500*time.Millisecond, 2, "n1", "n2", "n3")
	g.pass(300 * time.Millisecond)
	for _, name := range g.names {
		require.Equal(t, 1, g.shows(name), name)
	}
	g.drop = cut("n1", "n2")
	g.lose("n2", "c1")
	g.always(grace, 1, "n1", "n2", "n3")
	g.pass(time.Second)
	require.Zero(t, g.shows("n2"))
	require.Zero(t, g.shows("n3"))
	g.drop = nil
	g.pass(grace)
	g.equal()
}

// A node resumes and is told that a client was lost, but not yet where it is now.
func TestCore_APauseDelaysNoDeregistration(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2", "n3")
	g.fill("n1", 0, 2)
	g.pass(time.Second)
	g.stop("n2")
	g.pass(2 * time.Second)
	g.resume("n2")
	g.drop = cut("n3", "n2")
	g.publish("n3", "other", host(0))
	g.pass(20 * time.Millisecond)
	g.lose("n1", "c0")
	g.publish("n1", "c1")
	g.pass(200 * time.Millisecond)
	g.always(30*time.Second, 1, "n1", "n2", "n3")
	g.drop = nil
	g.always(10*time.Second, 1, "n1", "n2", "n3")
	g.publish("n3", "other")
	g.pass(100 * time.Millisecond)
	require.Zero(t, g.shows("n2"))
	g.pass(time.Second)
	g.equal()
}

// A partitioned node has no contact to a leader, so it cannot know where its clients are. It
// shows them as unhealthy.
func TestCore_APartitionedNodeKeepsItsLostClients(t *testing.T) {
	contact := true
	g := groupOf(t, asIs, "n1", "n3")
	g.start("n2", 2, func(cfg *Config) { cfg.Contact = func() bool { return contact } })
	g.join("n1", "n2", "n3")
	g.publish("n2", "c0", host(0))
	g.pass(time.Second)
	contact = false
	g.drop = isolate("n2")
	g.lose("n2", "c0")
	g.publish("n1", "again", host(0))
	g.always(5*time.Minute, 1, "n1", "n2", "n3")
	g.healthy(true, "n1", "n3")
	g.healthy(false, "n2") // only there
	g.drop, contact = nil, true
	g.always(20*time.Second, 1, "n1", "n2", "n3")
	g.healthy(true, "n1", "n2", "n3")
	g.equal()
}

// A node resumes, and its clients register at another one that is partitioned a moment later.
func TestCore_ALossWaitsForANodeThatDiedAfterIt(t *testing.T) {
	for name, back := range map[string]bool{"client alive": true, "client dead": false} {
		t.Run(name, func(t *testing.T) {
			g := groupOf(t, asIs, "n1", "n2", "n3")
			g.publish("n3", "c0", host(0))
			g.pass(time.Second)
			g.stop("n3")
			g.pass(5 * time.Second)
			g.resume("n3")
			g.pass(100 * time.Millisecond)
			g.lose("n3", "c0")
			g.pass(2 * time.Second)
			g.drop = isolate("n2")
			if back {
				g.publish("n2", "again", host(0))
			}
			g.pass(3 * time.Second)
			for _, node := range []string{"n1", "n3"} {
				g.observe(node, "n2", false, Silent)
				g.observe("n2", node, false, Silent)
			}
			g.always(grace-6*time.Second, 1, "n1", "n3")
			g.drop = nil
			g.join("n1", "n2", "n3")
			g.pass(20 * time.Second)
			for _, node := range g.names {
				require.Equal(t, back, g.shows(node) == 1, node)
			}
			g.equal()
		})
	}
}

// The clients of a node that died are on their way to others.
func TestCore_ALossWaitsWhileAPeerFails(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2", "n3")
	g.publish("n2", "c0", host(0))
	g.pass(time.Second)
	g.stop("n1")
	g.lose("n2", "c0")
	g.always(5*time.Second, 1, "n2", "n3")
	g.die("n1", Refused)
	g.always(grace-5*time.Second, 1, "n2", "n3")
	g.pass(2 * time.Second)
	require.Zero(t, g.shows("n2"))
	require.Zero(t, g.shows("n3"))
}

// A sync round ends although a peer always has something new.
func TestCore_ALossDoesNotWaitForAPeerThatChangesAllTheTime(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2")
	g.fill("n2", 0, 1)
	g.pass(time.Second)
	g.lose("n2", "c0")
	for end := g.now.Add(time.Second); g.now.Before(end); g.pass(10 * time.Millisecond) {
		busy := host(1)
		busy.Port = int(g.now.UnixMilli()%1000) + 1
		g.publish("n1", "busy", busy)
	}
	require.Equal(t, 1, g.shows("n2"))
	require.Equal(t, 1, g.shows("n1"))
}

// A client moves twice. No clock may say that it went back to its first node.
func TestCore_AClientThatMovesTwiceStaysListed(t *testing.T) {
	for name, ahead := range map[string]time.Duration{"clock ahead": time.Hour, "clock behind": -time.Hour} {
		t.Run(name, func(t *testing.T) {
			g := groupOf(t, asIs, "n1", "n2")
			g.ahead["n3"] = ahead
			g.start("n3", 3, asIs)
			g.join("n1", "n2", "n3")
			g.publish("n3", "first", host(0))
			g.pass(time.Second)
			listed := func(d time.Duration) {
				for end := g.now.Add(d); g.now.Before(end); g.pass(10 * time.Millisecond) {
					for _, node := range g.names {
						require.Equal(t, 1, g.shows(node), node)
					}
				}
			}
			g.drop = isolate("n3") // for a moment, so that the clocks stay apart
			g.publish("n3", "first", host(0))
			g.lose("n3", "first")
			listed(100 * time.Millisecond)
			g.publish("n2", "second", host(0))
			listed(100 * time.Millisecond)
			g.drop = nil
			listed(290 * time.Millisecond)
			g.lose("n2", "second")
			listed(200 * time.Millisecond)
			g.publish("n1", "third", host(0))
			listed(5 * time.Second)
			g.equal()
		})
	}
}

// A deregistration ends the earlier connections of its client, and no later one, whatever the clocks of the machines say.
func TestCore_ADeregistrationEndsOnlyWhatPrecedesItsConnection(t *testing.T) {
	for name, ahead := range map[string]time.Duration{"clock ahead": time.Hour, "clock behind": -time.Hour} {
		t.Run(name, func(t *testing.T) {
			g := groupOf(t, asIs, "n3")
			g.ahead["n1"], g.ahead["n2"] = ahead, -ahead
			g.start("n1", 1, asIs)
			g.start("n2", 2, asIs)
			g.join("n1", "n2", "n3")
			g.pass(time.Second)

			g.publish("n1", "moved", host(0)) // it moves to n2, and deregisters there
			g.pass(time.Second)
			g.mute["moved"] = true
			g.publish("n2", "new", host(0))
			g.pass(time.Second)
			g.publish("n2", "new")
			g.pass(time.Second)

			g.publish("n2", "predecessor", host(1)) // n2 has not heard of the successor when it deregisters
			g.pass(time.Second)
			g.drop, g.mute["successor"] = cut("n1", "n2"), true
			g.publish("n1", "successor", host(1))
			g.pass(time.Second)
			g.publish("n2", "predecessor")
			g.pass(time.Second)
			g.drop = nil
			g.pass(maxResend)
			g.lists(host(1))

			g.die("n1", Left)
			g.always(grace-200*time.Millisecond, 1, "n2", "n3")
			g.pass(time.Second)
			require.Zero(t, g.shows("n3"))
			g.equal()
		})
	}
}

// A node that starts takes the time of its peers, although its own clock is far behind.
func TestCore_ARestartedNodesEntriesAreTheNewest(t *testing.T) {
	g := groupOf(t, asIs, "n2", "n3")
	g.ahead["n1"] = time.Hour
	g.start("n1", 5, asIs)
	g.join("n1", "n2", "n3")
	old := host(0)
	old.Weight = 7
	g.http("n1", old)
	g.http("n1", host(1))
	g.pass(time.Second)

	g.stop("n1")
	g.ahead["n1"] = -time.Hour
	g.start("n1", 4, asIs) // on a new machine, whose clock is behind
	g.join("n1", "n2", "n3")
	g.awaitLoaded("n1")
	g.http("n1", host(0))
	g.http("n1", host(1))
	g.deregister("n1", host(1))
	g.pass(time.Second)
	for _, node := range g.names {
		all := g.instances(node)
		require.Len(t, all, 1, node)
		require.InDelta(t, 1, all[0].Weight, 0, node)
	}
	g.always(2*grace, 1, "n1", "n2", "n3")
	g.equal()
}

// A machine is replaced by one with an empty disk and a clock that is behind, so its boot id
// is smaller than the one before.
func TestCore_AReplacedNodeMayHaveASmallerBootID(t *testing.T) {
	for name, heard := range map[string]bool{"messages first": true, "membership first": false} {
		t.Run(name, func(t *testing.T) {
			g := groupOf(t, asIs, "n2", "n3")
			g.start("n1", 100, asIs)
			g.join("n1", "n2", "n3")
			g.fill("n1", 5, 5)
			g.pass(time.Second)
			g.die("n1", Refused)

			n1 := g.start("n1", 50, asIs)
			g.observe("n1", "n2", true, Alive)
			g.observe("n1", "n3", true, Alive)
			g.observe("n3", "n1", true, Alive)
			if heard {
				g.fill("n1", 0, 5)
				g.pass(100 * time.Millisecond)
			}
			g.observe("n2", "n1", true, Alive)
			if !heard {
				g.pass(100 * time.Millisecond)
				g.fill("n1", 0, 5)
			}
			g.pass(time.Second)
			require.True(t, n1.Loaded())
			require.Equal(t, 10, g.shows("n2"))
			g.pass(grace)
			g.always(5*time.Minute, 5, "n1", "n2", "n3")
			g.observe("n2", "n1", true, Alive) // once more
			g.pass(time.Second)
			require.Equal(t, 5, g.shows("n2"))
			g.equal()
		})
	}
}

func TestCore_TombstonesAreForgotten(t *testing.T) {
	g := groupOf(t, func(cfg *Config) { cfg.Memory = 0 }, "n1", "n2", "n3")
	for n, name := range g.names {
		g.fill(name, 100*n, 100)
		g.http(name, host(1000+n))
	}
	g.publish("n1", "moved", host(150))
	g.pass(time.Second)
	for n, name := range g.names {
		for k := range 50 {
			g.publish(name, "c"+strconv.Itoa(100*n+k))
			g.lose(name, "c"+strconv.Itoa(100*n+50+k))
		}
		g.deregister(name, host(1000+n))
	}
	g.publish("n1", "moved")
	g.pass(10 * time.Second)
	for name, c := range g.cores {
		require.Empty(t, c.entries, name)
		require.Empty(t, c.services, name)
		require.Empty(t, c.own.tombstones, name)
		require.Zero(t, c.State(g.now).Waiting, name)
	}
	g.equal()
}

// Readers see everything that a client published at once, or nothing of it.
func TestCore_APublicationIsNotSplit(t *testing.T) {
	g := groupOf(t, func(cfg *Config) { cfg.PartSize = 1000 }, "n1", "n2")
	var all []*naming.Registration
	for n := range 200 {
		all = append(all, host(n))
	}
	seen := make(map[int]bool)
	g.cores["n2"].table.Listen(func(consistency.ServiceChanged) { seen[g.shows("n2")] = true })
	g.publish("n1", "c", all...)
	g.pass(time.Second)
	g.publish("n1", "c", all[:50]...)
	g.pass(time.Second)
	require.Equal(t, map[int]bool{200: true, 50: true}, seen)
}

// Clients drop a list whose time is not larger than that of the one they have.
func TestCore_Ahead_TimeDoesNotGoBackOnAnotherNode(t *testing.T) {
	for name, ahead := range map[string]time.Duration{"clock ahead": time.Hour, "clock behind": -time.Hour} {
		t.Run(name, func(t *testing.T) {
			g := groupOf(t, asIs, "n1", "n2")
			g.ahead["n3"] = ahead
			g.start("n3", 3, asIs)
			g.join("n1", "n2", "n3")
			g.pass(time.Second)
			last := time.Time{}
			for range 1000 {
				for _, node := range g.names {
					g.pass(20 * time.Millisecond) // a client needs longer than a message
					now := g.time(node).Add(g.cores[node].Ahead())
					require.True(t, now.After(last), "%s: %v after %v", node, now, last)
					last = now
				}
			}
		})
	}
}

func TestCore_Ahead_AStartingNodeDoesNotMoveTheClockOfRunningOnes(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2")
	n3 := g.start("n3", 3, func(cfg *Config) { cfg.Ahead = time.Hour })
	require.Equal(t, time.Hour, n3.Ahead(), "the offset of its last run")
	g.pass(time.Second) // alone
	g.join(g.names...)
	g.pass(time.Second)
	for name, c := range g.cores {
		require.Less(t, c.Ahead().Abs(), time.Millisecond, name)
	}
}

func TestClock_AGuessIsNotTurnedBackByADelayedMessage(t *testing.T) {
	now, c := time.UnixMilli(simStart), clock{guessed: true}
	c.follow(now, naming.StampOf(now.Add(-4*time.Second)), false, 5*time.Second)
	require.Equal(t, naming.StampOf(now), c.read(now))
}
