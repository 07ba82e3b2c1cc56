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
