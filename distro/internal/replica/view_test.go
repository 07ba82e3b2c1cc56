package replica

import (
	"runtime"
	"strconv"
	"testing"
	"time"
	"weak"

	"github.com/stretchr/testify/require"
)

func TestCore_ADroppedReplicaIsGarbage(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2", "n3")
	g.publish("n3", "before", host(0))
	g.fill("n1", 100, 80)
	g.pass(time.Second)
	c := g.cores["n1"]
	dead := weak.Make(c.logs[g.cores["n3"].own.Origin])
	require.NotNil(t, dead.Value())
	g.start("n3", 33, asIs)
	g.join("n1", "n2", "n3")
	g.publish("n3", "after", host(0))
	g.pass(2*grace + c.cfg.Memory)
	g.publish("n1", "later", host(1))
	g.pass(time.Second)
	require.Len(t, c.logs, 3)

	runtime.GC()
	require.Zero(t, dead.Value(), "something still points to the replica, which holds all its tombstones")
	runtime.KeepAlive(c)
}

func TestCore_AnEndedLogKeepsOnlyTheClientsThatHaveNotReturned(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2", "n3")
	g.fill("n3", 0, 50)
	g.pass(time.Second)
	g.die("n3", Left)
	g.fill("n1", 1, 49)
	g.pass(2 * grace)
	require.Equal(t, 49, g.shows("n2"))
	require.Len(t, g.cores["n2"].entries, 50)
	require.EqualValues(t, 1, g.cores["n2"].logs[g.cores["n3"].own.Origin].live)
}

func TestCore_AClientThatReconnectsAllTheTimeLeavesFewEntriesAtItsAddress(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2")
	for n := range 200 {
		node, connection := g.names[n%2], "c"+strconv.Itoa(n)
		g.publish(node, connection, host(1))
		g.pass(200 * time.Millisecond)
		g.lists(host(1))
		if n%3 == 0 {
			g.publish(node, connection)
		} else {
			g.lose(node, connection)
		}
	}
	for name, c := range g.cores {
		require.Less(t, len(c.at(c.addressOf(serviceKey("s"), host(1).Key()))), 2*keptHistory, name)
	}
	g.pass(time.Second + g.cores["n1"].cfg.Memory + time.Second)
	for name, c := range g.cores {
		require.Empty(t, c.entries, name)
	}
}

// Clients deregister at new addresses, 100 a second, for twice the time that tombstones are kept.
func TestCore_MemoryStopsGrowingUnderChurn(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIP: it takes some seconds")
	}
	g := groupOf(t, asIs, "n1", "n2")
	next := 0
	churn := func(d time.Duration) (heap uint64) {
		for end := g.now.Add(d); g.now.Before(end); g.pass(Tick) {
			for range 10 {
				next++
				g.fill("n1", next, 1)
				g.publish("n1", "c"+strconv.Itoa(next))
			}
		}
		runtime.GC()
		var stats runtime.MemStats
		runtime.ReadMemStats(&stats)
		return stats.HeapAlloc
	}
	memory := g.cores["n1"].cfg.Memory
	first := churn(memory)
	second := churn(memory)
	t.Logf("two nodes have %d MB after %v, and %d MB after twice that", first>>20, memory, second>>20)
	require.Less(t, second, first+first/10)
	require.InDelta(t, 100*memory.Seconds(), len(g.cores["n2"].entries), 100)
}
