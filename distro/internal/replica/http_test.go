package replica

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

// http registers an instance over HTTP.
func (g *group) http(node string, i *naming.Registration) {
	g.cores[node].Publish(g.time(node), consistency.Publication{
		Service: serviceKey("s"), Publisher: i.Key().Address(), Instances: []*naming.Registration{i}, Heartbeats: true,
	})
}

func (g *group) deregister(node string, i *naming.Registration) {
	g.cores[node].Publish(g.time(node), consistency.Publication{
		Service: serviceKey("s"), Publisher: i.Key().Address(), Cause: consistency.CauseClient, Heartbeats: true,
	})
}

// heartbeat returns whether the instance is registered.
func (g *group) heartbeat(node string, i *naming.Registration) bool {
	return g.cores[node].Heartbeat(g.time(node), serviceKey("s"), i.Key().Address()) != nil
}

// silent is what a node does that has got no heartbeat for 15 s.
func (g *group) silent(node string, i *naming.Registration) {
	g.cores[node].MarkUnhealthy(g.time(node), serviceKey("s"), i.Key().Address())
}

// expire is what a node does that has got no heartbeat for 30 s.
func (g *group) expire(node string, i *naming.Registration) {
	g.cores[node].Lose(g.time(node), serviceKey("s"), i.Key().Address(), consistency.Loss{Cause: consistency.CauseHeartbeatExpired})
}

func (g *group) keeps(node string, i *naming.Registration) bool {
	return g.cores[node].OwnsTimer(serviceKey("s"), i.Key().Address())
}

// healthy fails unless a node lists one healthy instance.
func (g *group) healthy(want bool, nodes ...string) {
	g.t.Helper()
	for _, node := range nodes {
		all := g.instances(node)
		require.Len(g.t, all, 1, node)
		require.Equal(g.t, want, all[0].Healthy, node)
	}
}

func TestHTTP_TheNodeThatGetsTheHeartbeatsKeepsTheTimer(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2", "n3")
	i := host(1)
	g.http("n1", i)
	g.pass(time.Second)
	notices := 0
	for _, c := range g.cores {
		c.table.Listen(func(consistency.ServiceChanged) { notices++ })
	}
	for _, node := range []string{"n1", "n2", "n2", "n3", "n1"} {
		require.True(t, g.heartbeat(node, i))
		g.pass(5 * time.Second)
		for _, o := range g.names {
			require.Equal(t, o == node, g.keeps(o, i), "%s after a heartbeat at %s", o, node)
			require.Equal(t, o == node, g.cores[o].own.live == 1, "the former owner removes its entry")
		}
		g.equal()
	}
	require.Zero(t, notices)
	g.deregister("n2", i)
	g.pass(time.Second)
	require.False(t, g.heartbeat("n1", i))
	require.Zero(t, g.shows("n1"))
	g.equal()
}

// Two nodes can disagree about the owner of a client when a third one has just joined.
func TestHTTP_ADeregistrationMayOvertakeTheRegistration(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2", "n3")
	i := host(1)
	g.http("n1", i)
	require.Zero(t, g.shows("n2"))
	g.cores["n2"].Publish(g.time("n2"), consistency.Publication{
		Service: serviceKey("s"), Publisher: i.Key().Address(), Cause: consistency.CauseClient, Heartbeats: true,
		Gone: []*naming.Registration{i},
	})
	g.pass(time.Second)
	for _, name := range g.names {
		require.Zero(t, g.shows(name), name)
	}
	g.equal()
	g.http("n3", i)
	g.pass(time.Second)
	for _, name := range g.names {
		require.Equal(t, 1, g.shows(name), name)
	}
}

func TestHTTP_ASilentClientIsUnhealthyThenGone(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2", "n3")
	i := host(1)
	g.http("n2", i)
	g.pass(15 * time.Second)
	g.silent("n2", i)
	g.pass(500 * time.Millisecond)
	g.healthy(false, "n1", "n2", "n3")
	require.True(t, g.heartbeat("n2", i))
	g.pass(500 * time.Millisecond)
	g.healthy(true, "n1", "n2", "n3")
	g.pass(30 * time.Second)
	g.silent("n2", i)
	g.expire("n2", i)
	g.pass(time.Second)
	for _, name := range g.names {
		require.Zero(t, g.shows(name), name)
	}
	g.equal()
}

// The heartbeats arrive at another node, and this one does not hear of it.
func TestHTTP_AnExpiredHeartbeatYieldsToALivingClient(t *testing.T) {
	for name, c := range map[string]struct {
		drop func(from, to string, m *Message) bool
		dead bool // n1 and n2 do not see each other
	}{
		"one way":   {drop: cut("n2", "n1")},
		"partition": {drop: isolate("n2"), dead: true},
		"none":      {},
	} {
		t.Run(name, func(t *testing.T) {
			g := groupOf(t, asIs, "n1", "n2", "n3")
			i := host(1)
			g.http("n1", i)
			g.pass(time.Second)
			g.drop = c.drop
			beat := func(d time.Duration) {
				for end := g.now.Add(d); g.now.Before(end); g.pass(5 * time.Second) {
					require.True(t, g.heartbeat("n2", i))
					g.healthy(true, g.names...)
				}
			}
			beat(5 * time.Second)
			if c.dead {
				for _, o := range []string{"n1", "n3"} {
					g.observe("n2", o, false, Silent)
					g.observe(o, "n2", false, Silent)
				}
			}
			beat(10 * time.Second)
			g.silent("n1", i)
			beat(15 * time.Second)
			g.expire("n1", i)
			beat(2 * time.Minute)
			g.drop = nil
			g.join(g.names...)
			beat(time.Minute)
			require.True(t, g.keeps("n2", i))
			g.equal()
		})
	}
}

// The client may send its heartbeats to a node that is partitioned.
func TestHTTP_SilenceIsNotBelievedWhileANodeIsMissing(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2", "n3")
	i := host(1)
	g.http("n1", i)
	g.pass(time.Second)
	g.die("n3", Silent)
	g.silent("n1", i)
	for range 17 {
		g.pass(10 * time.Second)
		g.healthy(true, "n1", "n2")
	}
	g.pass(12 * time.Second)
	g.healthy(false, "n1", "n2")
	g.expire("n1", i)
	g.pass(time.Second)
	require.Zero(t, g.shows("n1"))
	g.equal()
}

func TestHTTP_AStoppedNodeDelaysExpiryByOneGraceFromTheProof(t *testing.T) {
	for _, silence := range []time.Duration{0, time.Minute} {
		g := groupOf(t, func(c *Config) { c.StoppedGrace = 45 * time.Second }, "n1", "n2", "n3")
		i := host(1)
		g.http("n1", i)
		g.pass(time.Second)
		g.die("n3", Silent)
		g.expire("n1", i)
		g.pass(silence)
		g.observe("n1", "n3", false, Refused)
		g.observe("n2", "n3", false, Refused)
		g.always(29*time.Second, 1, "n1", "n2")
		g.pass(3 * time.Second)
		require.Zero(t, g.shows("n1")+g.shows("n2"))
	}
}

// The membership list needs some seconds to notice a crash. A client that expires meanwhile is first in the queue.
func TestHTTP_AnExpiryBeforeACrashIsNoticedWaitsForOneGrace(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2", "n3")
	first, next := host(1), host(2)
	g.http("n1", first)
	g.http("n1", next)
	g.pass(time.Second)
	g.drop = isolate("n3")
	g.expire("n1", first)
	g.pass(3 * time.Second)
	g.die("n3", Refused)
	g.expire("n1", next)
	g.always(29*time.Second, 2, "n1", "n2")
	g.pass(3 * time.Second)
	require.Zero(t, g.shows("n1")+g.shows("n2"))
}

// The next owner's copy has the time of the orphan, and the names of the nodes must not decide between them.
func TestHTTP_AnExpiredClientDoesNotReturnAsTheOrphanOfAStoppedNode(t *testing.T) {
	for _, stopped := range []string{"n1", "n3"} {
		g := groupOf(t, adoptAtN2, "n1", "n2", "n3")
		i := host(1)
		g.http(stopped, i)
		g.pass(time.Second)
		g.die(stopped, Refused)
		g.always(29*time.Second, 1, g.names...)
		g.expire("n2", i)
		g.pass(3 * time.Second)
		g.always(grace, 0, g.names...)
		g.equal()
	}
}

// Heartbeats are not published, so the tombstone from the partition is as new as the entry of the living client.
func TestHTTP_AnExpiryBehindAPartitionDoesNotEndALaterOrphan(t *testing.T) {
	g := groupOf(t, adoptAtN2, "n1", "n2")
	i := host(1)
	g.http("n1", i)
	g.pass(time.Second)
	g.drop = isolate("n1")
	g.observe("n2", "n1", false, Silent)
	g.pass(grace)
	g.expire("n2", i)
	g.pass(7 * grace)
	require.Zero(t, g.shows("n2"))
	require.True(t, g.heartbeat("n1", i))
	g.drop = nil
	g.join(g.names...)
	g.pass(5 * time.Second)
	g.die("n1", Refused)
	g.always(2*grace, 1, "n2")
}

func adoptAtN2(c *Config) {
	node := c.Node
	c.StoppedGrace = 45 * time.Second
	c.Owns = func(string, func(string) bool) bool { return node == "n2" }
}

// The client sends its heartbeats to a node that was dropped and has come back. Not all nodes
// know that yet.
func TestHTTP_ANodeThatComesBackMayHaveTheClient(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2", "n3")
	i := host(1)
	g.http("n3", i)
	g.pass(time.Second)
	g.die("n2", Silent)
	g.always(silentGrace+time.Minute, 1, "n1", "n3")
	g.resume("n2")
	g.join("n2", "n3")
	g.pass(500 * time.Millisecond)
	require.True(t, g.heartbeat("n2", i))
	g.always(3*time.Second, 1, g.names...)
	g.join(g.names...)
	g.always(time.Minute, 1, g.names...)
	require.True(t, g.keeps("n2", i))
	g.equal()
}

func TestHTTP_ClientsOfADeadNodeGetANewOne(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2", "n3")
	for n := range 300 {
		g.http("n3", host(n))
	}
	g.pass(time.Second)
	notices := 0
	g.cores["n1"].table.Listen(func(consistency.ServiceChanged) { notices++ })
	g.die("n3", Left)
	g.pass(time.Second)
	for n := range 300 {
		owner := ownerOf(g.cores["n1"], host(n).Key().Address())
		require.Equal(t, owner, ownerOf(g.cores["n2"], host(n).Key().Address()))
		for _, node := range g.names {
			require.Equal(t, node == owner, g.keeps(node, host(n)))
			require.Equal(t, node == owner, slices.Contains(g.adopted[node], host(n).Key().Address()))
		}
	}
	require.Len(t, g.adopted["n1"], 300-len(g.adopted["n2"]), "each once")
	g.always(10*time.Minute, 300, "n1", "n2")
	require.Zero(t, notices)
	g.equal()

	g.expire(ownerOf(g.cores["n1"], host(7).Key().Address()), host(7))
	g.pass(time.Second)
	require.Equal(t, 299, g.shows("n1"))
}

// The grace period of the dead node ends before the next heartbeat.
func TestHTTP_AHeartbeatIntervalMayBeLongerThanTheGracePeriod(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2", "n3")
	i := host(1)
	g.http("n3", i)
	g.pass(time.Second)
	g.die("n3", Refused)
	g.always(time.Minute, 1, "n1", "n2")
	require.True(t, g.heartbeat("n1", i))
	g.pass(time.Second)
	owner := g.names[0]
	require.True(t, g.keeps(owner, i))
	g.always(time.Minute, 1, "n1", "n2")
	g.die(owner, Left)
	g.always(time.Minute, 1, g.names...)
	require.True(t, g.heartbeat(g.names[0], i))
}

// A deregistration counts, although a node on the other side of a partition has copied the
// instance or waits for heartbeats.
func TestHTTP_ADeregistrationOnTheOtherSideOfAPartitionCounts(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2", "n3")
	for n := range 20 {
		g.http("n3", host(n))
	}
	g.pass(time.Second)
	g.drop = isolate("n3")
	for _, o := range []string{"n1", "n2"} {
		g.observe("n3", o, false, Silent)
		g.observe(o, "n3", false, Silent)
	}
	g.pass(time.Second)
	for n := range 20 {
		g.deregister("n3", host(n))
	}
	g.pass(time.Minute)
	require.Equal(t, 20, g.shows("n1"))
	g.drop = nil
	g.join(g.names...)
	g.pass(time.Second)
	for _, node := range g.names {
		require.Zero(t, g.shows(node), node)
	}
	g.always(time.Minute, 0, g.names...)
	g.equal()
}

// The heartbeats of a client expire after a restart as usual, although the instances of the
// last run stay listed for longer.
func TestHTTP_AClientThatDiedDuringARestart(t *testing.T) {
	for name, others := range map[string][]string{"standalone": nil, "cluster": {"n2", "n3"}} {
		t.Run(name, func(t *testing.T) {
			names := append([]string{"n1"}, others...)
			owned := func(cfg *Config) {
				node := cfg.Node
				cfg.Owns = func(string, func(string) bool) bool { return node == "n1" }
			}
			g := groupOf(t, owned, names...)
			dead, alive := host(1), host(2)
			g.http("n1", dead)
			g.http("n1", alive)
			g.pass(time.Second)
			saved := g.cores["n1"].save()
			g.stop("n1")
			require.NoError(t, g.start("n1", 11, owned).Load(g.now, saved))
			g.join(names...)
			g.pass(time.Second)
			g.always(dead.BeatTimeout(), 2, names...)
			require.True(t, g.heartbeat("n1", alive))
			g.silent("n1", dead)
			g.pass(time.Second)
			for _, node := range names {
				require.Equal(t, []bool{false, true}, []bool{g.instances(node)[0].Healthy, g.instances(node)[1].Healthy}, node)
			}
			g.expire("n1", dead)
			g.pass(time.Second)
			g.always(2*grace, 1, names...)
			g.equal()
		})
	}
}

// A node receives entries of another node's new run before the membership list shows that run.
func TestHTTP_ARunThatMembershipDoesNotKnowYetIsNoEarlierOne(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2", "n3")
	i := host(1)
	g.http("n3", i)
	g.deregister("n3", i)
	g.pass(time.Second)
	g.die("n3", Silent)
	g.http("n1", i)
	g.pass(time.Second)
	g.start("n3", 33, asIs)
	g.join("n1", "n3")
	g.pass(time.Second)
	require.True(t, g.heartbeat("n3", i))
	g.always(10*time.Second, 1, "n1", "n2", "n3")
	g.join("n2", "n3")
	g.always(time.Second, 1, "n1", "n2", "n3")
}

// n1 gets the entry of the returning node from n3, while its log is still ended there.
func TestHTTP_AClientThatMovesToANodeWhoseLogHasEndedStaysListed(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2", "n3")
	i := host(1)
	g.http("n3", i)
	g.pass(time.Second)
	g.die("n2", Silent)
	g.always(silentGrace+time.Minute, 1, "n1", "n3")
	g.resume("n2")
	g.join("n2", "n3")
	g.drop = isolate("n1")
	g.pass(time.Second)
	g.drop = func(from, to string, m *Message) bool {
		require.Equal(t, 1, g.shows("n1"), "before a message of %s", from)
		return cut("n2", "n1")(from, to, m)
	}
	require.True(t, g.heartbeat("n2", i))
	g.always(3*time.Second, 1, g.names...)
}
