package replica

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
)

// registerChecked registers host(1) in a cluster with a check.
func (g *group) registerChecked(node, connection string) {
	g.publish(node, connection, host(1).With(starting))
}

func (g *group) admit(node string) {
	g.t.Helper()
	c := g.cores[node]
	i, life := c.Starting(serviceKey("s"), host(1).Key())
	require.NotNil(g.t, i, "%s has nothing to probe", node)
	c.Admit(g.time(node), serviceKey("s"), i.Key(), life.Began(), consistency.CauseCheckPassed)
}

func (g *group) showsStarting(node string) bool {
	g.t.Helper()
	s, _ := g.cores[node].table.Service(serviceKey("s"))
	require.Len(g.t, s.Instances, 1, node)
	return s.Instances[0].Starting
}

func TestStarting_StateContinuesWithTheProcess(t *testing.T) {
	for name, c := range map[string]struct {
		end        func(*group)
		newProcess bool
	}{
		"move":      {end: func(*group) {}},
		"reconnect": {end: func(g *group) { g.hangUp("n1", "first", 0) }},
		"node lost": {end: func(g *group) { g.die("n1", Refused) }},
		"restart": {newProcess: true, end: func(g *group) {
			g.hangUp("n1", "first", grace)
			g.pass(3 * time.Second)
		}},
		"deregistration": {newProcess: true, end: func(g *group) { g.publish("n1", "first") }},
		"deregistration that arrives late": {newProcess: true, end: func(g *group) {
			g.drop = isolate("n1")
			g.publish("n1", "first")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			for _, passed := range []bool{false, true} {
				g := groupOf(t, asIs, "n1", "n2", "n3")
				g.registerChecked("n1", "first")
				if passed {
					g.admit("n1")
				}
				g.pass(time.Second)
				require.Equal(t, !passed, g.showsStarting("n3"))

				c.end(g)
				g.pass(200 * time.Millisecond)
				g.registerChecked("n2", "second")
				g.pass(time.Second)
				g.drop = nil
				g.pass(5 * time.Second)
				require.Equal(t, c.newProcess || !passed, g.showsStarting("n3"), "passed before: %t", passed)
			}
		})
	}
}

func TestStarting_ProcessOlderThanItsCheckNeverStarts(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2")
	g.publish("n1", "first", host(1))
	g.pass(time.Second)
	g.registerChecked("n1", "first")
	require.False(t, g.showsStarting("n1"))
	g.registerChecked("n2", "second")
	require.False(t, g.showsStarting("n2"))
}

func TestAdmit_IgnoresTheResultOfAnEarlierProcess(t *testing.T) {
	g := groupOf(t, asIs, "n1")
	g.registerChecked("n1", "first")
	_, first := g.cores["n1"].Starting(serviceKey("s"), host(1).Key())
	g.publish("n1", "first")
	g.pass(time.Second)
	g.registerChecked("n1", "second")
	g.cores["n1"].Admit(g.time("n1"), serviceKey("s"), host(1).Key(), first.Began(), consistency.CauseCheckPassed)
	require.True(t, g.showsStarting("n1"))
	g.admit("n1")
	require.False(t, g.showsStarting("n1"))
}
