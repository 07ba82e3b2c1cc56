package replica

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
)

// changesOf collects the changes that a node emits from now on.
func (g *group) changesOf(node string) *[]consistency.Change {
	got := new([]consistency.Change)
	g.cores[node].table.Watch(func(c consistency.Change) { *got = append(*got, c) })
	return got
}

func TestChanges_TheFirstCopyOfALogIsNotLive(t *testing.T) {
	g := groupOf(t, asIs, "n1")
	g.http("n1", host(1))
	g.start("n2", 1, asIs)
	at1, at2 := g.changesOf("n1"), g.changesOf("n2")
	g.join("n1", "n2")
	g.pass(time.Second)
	g.http("n2", host(2))
	g.pass(time.Second)
	require.Len(t, *at2, 2)
	require.Equal(t, consistency.SourceCatchUp, (*at2)[0].Source)
	require.Equal(t, consistency.SourceLive, (*at2)[1].Source)
	require.Equal(t, (*at2)[1:], *at1, "the first change of a new node is live")
}

func TestChanges_AnHTTPClientAtSeveralNodes(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2", "n3")
	i := host(1)
	g.http("n1", i)
	g.pass(time.Second)
	at1, at2, at3 := g.changesOf("n1"), g.changesOf("n2"), g.changesOf("n3")
	require.True(t, g.heartbeat("n2", i))
	g.pass(time.Second)
	require.Empty(t, *at1, "a takeover is no change")

	g.cores["n3"].Publish(g.time("n3"), consistency.Publication{
		Service: serviceKey("s"), Publisher: i.Key().Address(), Heartbeats: true, Cause: consistency.CauseOperator, Actor: "ann@host",
	})
	g.pass(time.Second)
	require.Len(t, *at1, 1)
	require.Equal(t, consistency.CauseOperator, (*at1)[0].Cause)
	require.Equal(t, "ann@host", (*at1)[0].Actor)
	require.Equal(t, *at1, *at2)
	require.Equal(t, *at1, *at3)
}

// requireRemoved fails unless the last change that each node emits during an action is a removal with a cause.
func (g *group) requireRemoved(cause consistency.Cause, action func(), nodes ...string) {
	g.t.Helper()
	last := make(map[string]consistency.Change)
	for _, node := range nodes {
		g.cores[node].table.Watch(func(c consistency.Change) { last[node] = c })
	}
	action()
	for _, node := range nodes {
		require.Zero(g.t, g.shows(node), node)
		require.Equal(g.t, cause.String(), last[node].Cause.String(), node)
		require.Equal(g.t, last[nodes[0]].Version, last[node].Version, node)
	}
}

func TestChanges_AnEarlierConnectionEndsWithTheCauseOfTheLastOne(t *testing.T) {
	for cause, end := range map[consistency.Cause]func(*group){
		consistency.CauseConnectionClosed: func(g *group) { g.lose("n2", "second") },
		consistency.CauseClient:           func(g *group) { g.publish("n2", "second") },
	} {
		g := groupOf(t, asIs, "n1", "n2", "n3")
		g.publish("n1", "first", host(1))
		g.pass(time.Second)
		g.stop("n1")
		g.publish("n2", "second", host(1))
		g.pass(time.Second)
		g.requireRemoved(cause, func() {
			end(g)
			g.pass(2 * grace)
			g.die("n1", Left)
			g.pass(2 * grace)
		}, "n2", "n3")
	}
}

func TestChanges_AnAdoptedHTTPClientExpiresAtAllNodes(t *testing.T) {
	g := groupOf(t, func(c *Config) {
		c.StoppedGrace = 3 * grace
		c.Owns = func(string, func(string) bool) bool { return c.Node == "n2" }
	}, "n1", "n2", "n3", "n4")
	g.http("n4", host(1))
	g.pass(time.Second)
	g.die("n4", Left)
	g.pass(grace + time.Second)
	g.requireRemoved(consistency.CauseNodeLost, func() {
		g.cores["n2"].Lose(g.now, serviceKey("s"), host(1).Key().Address(), consistency.Loss{Cause: consistency.CauseNodeLost})
		g.pass(time.Second)
	}, "n1", "n2", "n3")
}

func TestChanges_AStartingNodeListsNoOrphanThatHasEnded(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2")
	g.publish("n1", "first", host(1))
	g.pass(time.Second)
	g.die("n1", Left)
	g.publish("n2", "second", host(1))
	g.lose("n2", "second")
	g.pass(10 * time.Second)
	require.Zero(t, g.shows("n2"))

	n3 := g.start("n3", 3, asIs)
	g.join("n2", "n3")
	n3.Tick(g.now)
	g.send("n3", "n2") // its first round begins before the tombstone arrives

	g.drop = func(_, _ string, m *Message) bool { return m.question }
	g.pass(time.Second)
	require.True(t, n3.Loaded())
	require.Zero(t, g.shows("n3"))
}
