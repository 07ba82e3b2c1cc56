package replica

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/distro/internal/lifecycle"
	"rollcall/naming"
)

// life returns the life of host(1), about which all nodes must agree.
func (g *group) life() (life naming.Life) {
	g.t.Helper()
	for n, name := range g.names {
		listed := g.cores[name].table.AtAddress(serviceKey("s"), host(1).IP, host(1).Port)
		require.Len(g.t, listed, 1, name)
		if n > 0 {
			require.Equal(g.t, life, listed[0].Life, name)
		}
		life = listed[0].Life
	}
	return life
}

// registerLate registers host(1) on a connection that was opened some time ago.
func (g *group) registerLate(node, connection string, ago time.Duration) {
	c := g.cores[node]
	c.Publish(g.time(node), consistency.Publication{
		Service: serviceKey("s"), Publisher: connection, Instances: []*naming.Registration{host(1)},
		Opened: c.Stamp(g.time(node), ago),
	})
}

func (g *group) hangUp(node, connection string, stay time.Duration) {
	loss := consistency.Loss{Cause: consistency.CauseConnectionClosed, Stay: stay, ReturnWithin: 500 * time.Millisecond}
	g.cores[node].Lose(g.time(node), serviceKey("s"), connection, loss)
}

func TestLife_EndsOnlyWithItsProcess(t *testing.T) {
	for name, c := range map[string]struct {
		end             func(*group)
		opened          time.Duration // before the next registration, which comes 3 s after the end
		restarted, left bool
	}{
		"reconnect":                {end: func(g *group) { g.hangUp("n1", "first", 0) }, opened: 2900 * time.Millisecond},
		"node lost":                {end: func(g *group) { g.die("n1", Refused) }},
		"restart":                  {end: func(g *group) { g.hangUp("n1", "first", 0) }, restarted: true},
		"restart while listed":     {end: func(g *group) { g.hangUp("n1", "first", grace) }, restarted: true},
		"deregistration":           {end: func(g *group) { g.publish("n1", "first") }, opened: time.Minute, restarted: true, left: true},
		"deregistration, isolated": {end: func(g *group) { g.drop = isolate("n1"); g.publish("n1", "first") }, restarted: true, left: true},
	} {
		t.Run(name, func(t *testing.T) {
			g := groupOf(t, asIs, "n1", "n2", "n3")
			g.publish("n1", "first", host(1))
			g.pass(time.Second)
			first := g.life()
			c.end(g)
			g.pass(3 * time.Second)
			g.registerLate("n2", "second", c.opened)
			g.pass(time.Second)
			g.drop = nil
			g.pass(10 * time.Second)
			second := g.life()
			require.Equal(t, c.restarted, second.Restarted != 0)
			require.Equal(t, c.restarted, second.Born > first.Born)
			require.Equal(t, c.left, second.Left != 0)

			g.mute["second"] = true
			g.publish("n3", "third", host(1))
			g.hangUp("n2", "second", 0)
			g.pass(10 * time.Second)
			require.Equal(t, second, g.life(), "a move changes nothing")
		})
	}
}

func TestLife_ADeregistrationThatArrivesAfterTheSuccessorHasMovedStillCounts(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2", "n3")
	g.publish("n1", "first", host(1))
	g.pass(time.Second)
	g.drop = isolate("n1")
	g.publish("n1", "first")
	g.pass(time.Second)
	g.publish("n2", "second", host(1))
	g.pass(time.Second)
	g.lose("n2", "second")
	g.publish("n3", "third", host(1))
	g.pass(time.Second)
	g.drop = nil
	g.pass(10 * time.Second)
	require.NotZero(t, g.life().Left)
}

func TestLife_GoesOnWhenASecondProcessDeregisters(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2", "n3")
	g.publish("n1", "first", host(1))
	g.pass(time.Second)
	first := g.life()
	g.publish("n2", "other", host(1))
	g.always(2*time.Second, 1, g.names...)
	g.publish("n2", "other")
	g.always(2*time.Second, 1, g.names...)
	previous := [2]string{"n1", "first"}
	for _, next := range [][2]string{{"n3", "second"}, {"n2", "third"}} {
		g.hangUp(previous[0], previous[1], time.Second)
		g.publish(next[0], next[1], host(1))
		g.always(2*time.Second, 1, g.names...)
		require.Equal(t, first, g.life())
		previous = next
	}
}

func TestCore_ACoveredInstanceReturnsWhenItsClientAnswers(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2")
	g.publish("n1", "first", host(1))
	g.pass(time.Second)
	g.mute["first"] = true
	g.publish("n2", "other", host(1))
	g.publish("n2", "other")
	g.pass(time.Second)
	g.always(time.Minute, 0, g.names...)
	n1 := g.cores["n1"]
	require.Len(t, n1.Registered(serviceKey("s"), "first"), 1)
	n1.Confirm(g.now, Question{"first", n1.Stamp(g.now, 0)})
	g.pass(time.Second)
	g.lists(host(1))
}

func TestCore_AnAnswerJustBeforeTheEndOfAConnectionDoesNotKeepItsInstance(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2")
	g.publish("n1", "first", host(1))
	g.pass(time.Second)
	g.publish("n2", "second", host(1))
	g.pass(200 * time.Millisecond)
	g.loseAfter("n1", "first", grace)
	g.publish("n2", "second")
	g.pass(time.Second)
	g.always(grace, 0, g.names...)
}

func TestHTTP_ALateRequestUndoesNoLaterOne(t *testing.T) {
	for _, registers := range []bool{true, false} {
		g := groupOf(t, asIs, "n1", "n2")
		i := host(1)
		late := consistency.Publication{
			Service: serviceKey("s"), Publisher: i.Key().Address(), Heartbeats: true, Stamp: g.cores["n1"].Stamp(g.now, 0),
		}
		g.http("n1", i)
		want := 1
		if registers {
			late.Instances = []*naming.Registration{i}
			want = 0
			g.deregister("n1", i)
		} else {
			late.Gone = []*naming.Registration{i}
			late.Cause = consistency.CauseClient
		}
		g.pass(time.Second)
		for _, c := range g.cores {
			c.Publish(g.now, late)
			g.always(time.Second, want, g.names...)
		}
	}
}

func TestLife_BeginsWithASuccessorThatRegistersBeforeTheDeregistration(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2", "n3")
	g.publish("n1", "first", host(1))
	g.pass(time.Second)
	first := g.life()
	g.publish("n2", "second", host(1))
	g.pass(5 * time.Second)
	g.publish("n1", "first")
	g.pass(time.Second)
	second := g.life()
	require.Greater(t, second.Left, first.Born)
	require.Greater(t, second.Born, second.Left)
}

func TestLife_EndsWhenABatchOmitsItsInstance(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2")
	batch := func(instances ...*naming.Registration) {
		g.cores["n1"].Publish(g.time("n1"), consistency.Publication{
			Service: serviceKey("s"), Publisher: "first", Instances: instances, Cause: consistency.CauseRegistered,
		})
		g.pass(time.Second)
	}
	batch(host(1), host(2))
	batch(host(2))
	batch(host(1), host(2))
	require.NotZero(t, g.life().Left)
}

func TestLife_BeginsWithANewStartMarker(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2")
	born := func(start string) naming.Stamp {
		g.publish("n1", "first", host(1).With(func(i *naming.Registration) {
			i.Metadata = naming.MetadataOf(map[string]string{naming.MetaStart: start})
		}))
		g.pass(time.Second)
		return g.life().Born
	}
	first := born("a")
	require.Equal(t, first, born("a"))
	require.Greater(t, born("b"), first)
}

func TestCore_APendingRemovalDoesNotRenewDeregisteredContent(t *testing.T) {
	e := entry{state: pending, touched: 10, log: new(log), seq: 1}
	e.Statement = lifecycle.Statement{Kind: lifecycle.Heartbeat, Time: 30, Heard: 30, Since: 30}
	deregistration := lifecycle.Statement{Kind: lifecycle.Heartbeat, Time: 20, Heard: 20, Since: 20, Ends: 20}
	all := []lifecycle.Entry{e.view(), {Statement: deregistration, Liveness: lifecycle.Ended}}
	lifecycle.Resolve(all)
	require.False(t, all[0].Listed)
}
