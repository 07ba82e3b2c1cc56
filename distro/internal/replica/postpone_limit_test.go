package replica

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// crashAndReturn restarts a node from its journal before its peers have noticed anything.
func (g *group) crashAndReturn(name string, boot uint64) {
	g.t.Helper()
	g.restart(name, boot)
	g.join(g.names...)
}

func TestHTTP_ACrashLoopDelaysExpiryByLessThanOneGrace(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2", "n3")
	i := host(1)
	g.http("n1", i)
	g.pass(time.Second)
	g.crashAndReturn("n3", 10)
	g.pass(5 * time.Second)
	g.expire("n1", i)
	lost := g.now
	for boot := uint64(11); g.shows("n1")+g.shows("n2") > 0; boot++ {
		require.Less(t, g.now.Sub(lost), DefaultGrace)
		g.crashAndReturn("n3", boot)
		g.pass(time.Second)
	}
	require.Greater(t, g.now.Sub(lost), DefaultGrace/2, "the client may have tried the node that restarts")
}

func TestHTTP_AFlappingPartitionDelaysExpiryForABoundedTime(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2", "n3")
	i := host(1)
	g.http("n1", i)
	g.pass(time.Second)
	g.die("n3", Silent)
	g.expire("n1", i)
	for lost := g.now; g.shows("n1") > 0; g.die("n3", Silent) {
		require.Less(t, g.now.Sub(lost), silentGrace+DefaultGrace)
		g.pass(10 * time.Second)
		g.resume("n3")
		g.join(g.names...)
		g.pass(2 * time.Second)
	}
}

func TestHTTP_AfterALongAbsenceOfANodeClientsGetAFullPeriod(t *testing.T) {
	for name, back := range map[string]func(*group){
		"partition": func(g *group) { g.resume("n3") },
		"reboot":    func(g *group) { g.start("n3", 10, asIs) },
	} {
		t.Run(name, func(t *testing.T) {
			g := groupOf(t, asIs, "n1", "n2", "n3")
			i := host(1)
			g.http("n1", i)
			g.pass(time.Second)
			g.die("n3", Silent)
			g.expire("n1", i)
			g.pass(2 * time.Minute)
			back(g)
			g.join(g.names...)
			g.always(i.BeatTimeout()-time.Second, 1, "n1", "n2")
			require.True(t, g.heartbeat("n1", i))
			g.always(2*DefaultGrace, 1, "n1", "n2")
		})
	}
}

func TestHTTP_ClientsOfNodesInACrashLoopReachANodeThatStays(t *testing.T) {
	const clients = 20
	g := groupOf(t, asIs, "n1", "n2", "n3")
	for n := range clients {
		g.http("n3", host(n))
	}
	g.pass(time.Second)
	for boot := uint64(10); boot < 18; boot += 2 {
		g.crashAndReturn("n3", boot)
		g.pass(3 * time.Second)
		g.crashAndReturn("n2", boot+1)
		g.pass(3 * time.Second)
	}
	for n := range clients {
		require.True(t, g.keeps("n1", host(n)), n)
	}
	require.Len(t, g.adopted["n1"], clients, "each timer is started once")
}

func TestCore_AQuorumThatComesAndGoesSuspendsRemovalsForABoundedTime(t *testing.T) {
	contact := true
	g := groupOf(t, func(c *Config) { c.Contact = func() bool { return contact } }, "n1")
	i := host(1)
	g.http("n1", i)
	contact = false
	g.pass(2 * missed)
	g.expire("n1", i)
	lost := g.now
	for g.shows("n1") > 0 {
		require.Less(t, g.now.Sub(lost), (isolationGraces+1)*DefaultGrace)
		contact = true
		g.pass(time.Second)
		contact = false
		g.pass(2 * missed)
	}
	require.Greater(t, g.now.Sub(lost), (isolationGraces-1)*DefaultGrace)
}

// The node runs for a moment every 300 ms. Its client gives up on it, and needs some attempts to reach another one.
func TestCore_ANodeThatMissesTicksKeepsItsLostClients(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2")
	g.publish("n1", "c1", host(1))
	g.pass(10 * time.Second)
	g.lose("n1", "c1")
	for range 10 {
		g.stop("n1")
		g.pass(3 * Tick)
		g.resume("n1")
		g.always(2*Tick, 1, "n1", "n2")
	}
	g.pass(time.Second)
	require.Zero(t, g.shows("n2"), "the node runs steadily again")
}

// The partition is long enough for n1 to declare n2 dead. Its leader is back before its membership list is.
func TestCore_AShortPartitionKeepsAClientThatHasMoved(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2")
	contact := true
	g.cores["n1"].cfg.Contact = func() bool { return contact }
	g.publish("n1", "c1", host(1))
	g.pass(10 * time.Second)

	g.drop = isolate("n1")
	g.pass(time.Second)
	contact = false
	g.pass(2 * time.Second)
	g.observe("n1", "n2", false, Silent)
	g.observe("n2", "n1", false, Silent)
	g.publish("n2", "c2", host(1))
	g.pass(Tick)
	g.lose("n1", "c1")
	g.always(7*Tick, 1, "n1")
	contact = true
	g.always(2*time.Second, 1, "n1")

	g.drop = nil
	g.join("n1", "n2")
	g.always(10*time.Second, 1, "n1", "n2")
	g.lose("n2", "c2")
	g.pass(time.Second)
	require.Zero(t, g.shows("n1"), "removals are no longer suspended")
}
