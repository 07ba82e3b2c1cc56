package replica

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

func (g *group) arrive(node string, i *naming.Registration) {
	g.cores[node].Publish(g.time(node), consistency.Publication{
		Service: serviceKey("s"), Publisher: "link", Gone: []*naming.Registration{i},
		Cause: consistency.CauseRegisteredElsewhere,
	})
}

func TestArrival_EndsTheEarlierRegistrationWithTheCopy(t *testing.T) {
	for name, c := range map[string]struct {
		node          string
		before, after func(*group)
	}{
		"lost at the link's node": {node: "n1", before: func(g *group) { g.loseAfter("n1", "own", grace) }},
		"lost at another node":    {node: "n3", before: func(g *group) { g.loseAfter("n3", "own", grace) }},
		"node is dead":            {node: "n3", before: func(g *group) { g.die("n3", Left) }},
		"node dies unnoticed":     {node: "n3", after: func(g *group) { g.die("n3", Left) }},
	} {
		t.Run(name, func(t *testing.T) {
			g := groupOf(t, asIs, "n1", "n2", "n3")
			g.publish(c.node, "own", host(1))
			g.publish("n2", "hold", copyOf(host(1)))
			g.pass(time.Second)
			if c.before != nil {
				c.before(g)
				g.always(time.Second, 1, g.names...)
			}
			g.publish("n1", "link", copyOf(host(1)))
			g.arrive("n1", host(1))
			if c.after != nil {
				c.after(g)
			}
			g.always(time.Second, 1, g.names...)
			g.lists(copyOf(host(1)))
			g.publish("n1", "link")
			g.publish("n2", "hold")
			g.pass(200 * time.Millisecond)
			g.always(grace, 0, g.names...)
		})
	}
}

// An application can be registered in both registries.
func TestArrival_LeavesAnOpenConnectionItsGracePeriod(t *testing.T) {
	for _, node := range []string{"n1", "n2"} {
		t.Run(node, func(t *testing.T) {
			g := groupOf(t, asIs, "n1", "n2", "n3")
			g.publish(node, "own", host(1))
			g.pass(time.Second)
			notices := g.notices()
			g.publish("n1", "link", copyOf(host(1)))
			g.arrive("n1", host(1))
			g.pass(time.Second)
			g.publish("n1", "link")
			g.pass(time.Second)
			g.loseAfter(node, "own", grace)
			g.always(grace-time.Second, 1, g.names...)
			g.lists(host(1))
			require.Zero(t, *notices)
		})
	}
}

func TestArrival_WithoutACopy_HasNoEffect(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2")
	g.publish("n1", "own", host(1))
	g.pass(time.Second)
	g.loseAfter("n1", "own", grace)
	for _, node := range g.names {
		g.arrive(node, host(1))
		g.arrive(node, host(2))
	}
	g.always(grace-time.Second, 1, g.names...)
}
