package replica

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

func selfRegistered(n int) *naming.Registration {
	return host(n).With(func(i *naming.Registration) { i.SelfRegistered = true })
}

// probe gives nodes one verdict about all their targets.
func (g *group) probe(reachable bool, nodes ...string) {
	g.pass(time.Second)
	for _, name := range nodes {
		c := g.cores[name]
		for _, t := range append(c.NewTargets(), c.Unconfirmed()...) {
			c.Probed(g.now, t, reachable)
		}
	}
	g.pass(time.Second)
}

// reachedAtN3 returns a group whose node n3 has an instance, which n1 has reached and n2 has not.
func reachedAtN3(t *testing.T) *group {
	t.Helper()
	g := groupOf(t, asIs, "n1", "n2", "n3")
	g.publish("n3", "c", selfRegistered(1))
	g.probe(true, "n1")
	g.probe(false, "n2")
	return g
}

func TestReach_MarksAnOrphanThatAPeerHadReached_UntilSomethingVouchesForIt(t *testing.T) {
	for name, vouch := range map[string]func(*group){
		"probe":        func(g *group) { g.probe(true, "n1") },
		"first probe":  func(g *group) { g.probe(true, "n2", "n1") },
		"registration": func(g *group) { g.publish("n2", "moved", selfRegistered(1)) },
		"origin":       func(g *group) { g.resume("n3"); g.join(g.names...) },
	} {
		t.Run(name, func(t *testing.T) {
			g := reachedAtN3(t)
			g.die("n3", Silent)
			g.pass(missed)
			g.probe(false, "n2")
			g.healthy(true, "n1", "n2")
			g.probe(false, "n1")
			g.healthy(false, "n1", "n2")
			vouch(g)
			g.pass(time.Second)
			g.healthy(true, g.names...)
		})
	}
}

func TestReach_AStartingNodeShowsTheMarksOfItsPeers(t *testing.T) {
	g := reachedAtN3(t)
	g.die("n3", Silent)
	g.pass(missed)
	g.probe(false, "n1")
	for boot, name := range []string{"n2", "n1"} {
		g.start(name, uint64(10+boot), asIs)
		g.join(g.names...)
		g.awaitLoaded(name)
		g.healthy(false, g.names...)
	}
}

func TestReach_MarksNothingInDoubt(t *testing.T) {
	for name, event := range map[string]func(*group){
		"the origin is alive":     func(*group) {},
		"a peer sees it":          func(g *group) { g.drop = cut("n3", "n1"); g.observe("n1", "n3", false, Silent) },
		"this node has no leader": func(g *group) { g.die("n3", Silent); g.cores["n1"].cfg.Contact = func() bool { return false } },
		"this node was paused":    func(g *group) { g.die("n3", Silent); g.stop("n1"); g.pass(missed); g.resume("n1") },
		"another has claimed":     func(g *group) { g.publish("n3", "c", host(1)); g.pass(time.Second); g.die("n3", Silent) },
	} {
		t.Run(name, func(t *testing.T) {
			g := reachedAtN3(t)
			event(g)
			g.pass(missed)
			g.probe(false, "n1")
			g.healthy(true, "n1")
		})
	}
}

func TestReach_NeitherRemovesNorProlongs(t *testing.T) {
	for _, reachable := range []bool{true, false} {
		g := reachedAtN3(t)
		g.die("n3", Refused)
		for end := g.now.Add(grace - 3*time.Second); g.now.Before(end); {
			g.probe(reachable, "n1")
			require.Equal(t, 1, g.shows("n1"))
		}
		g.pass(4 * time.Second)
		require.Zero(t, g.shows("n1"))
	}
}

func TestReach_MarksASilentHTTPClientAtAllNodes_WithoutTheLostOne(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2", "n3")
	g.http("n1", selfRegistered(1))
	g.probe(true, "n1")
	g.die("n3", Silent)
	g.probe(false, "n1")
	g.healthy(true, "n1", "n2")
	for _, vouch := range []func(){func() { g.probe(true, "n1") }, func() { g.heartbeat("n1", host(1)) }} {
		g.silent("n1", host(1))
		g.probe(false, "n1")
		g.healthy(false, "n1", "n2")
		require.True(t, g.instances("n2")[0].Unreachable)
		vouch()
		g.pass(time.Second)
		g.healthy(true, "n1", "n2")
		require.False(t, g.instances("n2")[0].Unreachable)
	}
}
