package console

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

func TestOverview_NamesAProblemAndLeadsToIt(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	b := open(t, n, "")
	b.sees("Everything is all right", "1 node", "No services yet", "instance register")
	b.check("overview-empty")
	register(t, n, "orders", 8080, nil)
	register(t, n, "orders", 8081, integration.Params{"healthy": "false"})
	b.sees("1 problem needs attention", "Unhealthy instances", "1 of 2 instances are unhealthy: registered as unhealthy", "127.0.0.1:8081")
	b.check("overview")
	b.click("css=.problem .subject a")
	b.until("the service is open", func() bool { return eval[bool](b, "location.hash.includes('name=orders')") })

	b.visit("overview")
	b.sees("1 / 1")
	n.Stop(t)
	b.sees("The present state is unknown", "? / 1")
	b.visit("nodes")
	b.sees("Unknown")
}

func TestNodes_DrainSilenceAndRemoval(t *testing.T) {
	t.Parallel()
	c := integration.StartCluster(t, 3)
	own, other := c.Running()[0], c.Running()[2]
	register(t, own, "orders", 8080, nil)
	b := openAs(t, own, "ROLE_ADMIN", "nodes")
	b.sees("3 nodes agree", "Persistent writes continue if 1 node fails")
	b.lacks("Does each node have the data of the others?")
	b.click("Drain")
	b.until("the node drains", func() bool { return !own.Ready() })
	b.click("Undo")
	b.until("the node is ready", own.Ready)
	b.until("the page shows that", func() bool { return !b.offers("Accept clients") })
	b.click("css=tbody tr:last-child .button.small")
	b.until("the other node drains", func() bool { return !other.Ready() })
	require.True(t, own.Ready())
	b.sees("Safe to stop", "3 nodes agree")
	b.shoot("nodes-safe")
	b.visit("overview")
	b.sees("No problems, but 1 notice", "A node is in maintenance")
	b.shoot("overview-maintenance")
	b.visit("nodes")
	b.click("Accept clients")
	b.until("the other node is ready", other.Ready)

	other.Kill(t)
	b.sees("1 node does not answer", "A voting node is down", "No answer", c.Name(other)+" is down", other.Addr(), "writes stop if a voting node fails")
	b.check("nodes")
	b.click("css=tbody tr:has(.bad) [popovertarget]")
	b.click("Remove…")
	b.sees("2 of the 2 remaining voters answer")
	require.False(t, b.offers("Remove"), "the name is not typed")
	b.fill("Type "+c.Name(other)+" to confirm", c.Name(other))
	b.click("Remove")
	b.sees("2 nodes agree")

	c.Running()[1].Kill(t)
	b.sees("Persistent writes have stopped", "No quorum", "1 node does not answer · writes have stopped")
	b.shoot("nodes-no-quorum")

	// The last ready node is drained only after a question.
	b.click("Drain")
	b.sees("No other node is ready")
	b.shoot("nodes-last-drain")
	require.True(t, own.Ready())
	b.click("Drain anyway")
	b.until("the last node drains", func() bool { return !own.Ready() })
	b.click("Accept clients")

	// A page says once which nodes its lists lack.
	for place, last := range map[string]string{"overview": "Latest events", "host?ip=127.0.0.1": "Removed in the last hour"} {
		b.visit(place)
		b.sees(last, "No answer from")
		b.lacks("Loading…")
		require.Equal(t, 1, strings.Count(b.text(), "No answer from"), place)
	}
}

func TestNodes_PartitionShowsOnBothSidesAndHeals(t *testing.T) {
	integration.Alone(t) // Chromium aborts the requests of all tabs when the machine gets another interface
	network := integration.StartNetwork(t)
	c := integration.StartCluster(t, 3, network.On())
	nodes := c.Running()
	majority, alone := openAs(t, nodes[0], "monitor", "nodes"), openAs(t, nodes[2], "monitor", "nodes")
	majority.sees("3 nodes agree")
	alone.sees("3 nodes agree")
	require.False(t, majority.offers("css=[data-writes]"))

	network.Isolate(t, nodes[2], nodes[0], nodes[1])
	begun := time.Now()
	register(t, nodes[0], "orders", 8080, nil)
	majority.sees("1 node does not answer", "No answer")
	alone.sees("2 nodes do not answer", "No answer")
	t.Log("shown on both sides after", time.Since(begun))

	network.Heal(t)
	begun = time.Now()
	majority.sees("3 nodes agree")
	alone.sees("3 nodes agree")
	t.Log("healed on both sides after", time.Since(begun))
}
