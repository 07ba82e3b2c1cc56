package replica

import (
	"math/rand/v2"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

func copyOf(i *naming.Registration) *naming.Registration {
	return i.With(func(i *naming.Registration) { i.ID = i.Key().Address() + naming.CopySuffix })
}

// lists fails unless all nodes list exactly this instance, also in a lookup of its address.
func (g *group) lists(want *naming.Registration) {
	g.t.Helper()
	for _, name := range g.names {
		require.Equal(g.t, []*naming.Registration{want}, g.instances(name), name)
		s, _ := g.cores[name].table.ServiceAt(serviceKey("s"), want.Key())
		require.Equal(g.t, []*naming.Registration{want}, s.Instances, name)
	}
}

// notices returns the number of notices to subscribers, from now on.
func (g *group) notices() *int {
	count := new(int)
	for _, c := range g.cores {
		c.table.Listen(func(consistency.ServiceChanged) { *count++ })
	}
	return count
}

func TestCopy_DoesNotHideALivingRegistration(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2")
	g.publish("n1", "own", host(1))
	g.pass(time.Second)
	notices := g.notices()
	g.publish("n2", "link", copyOf(host(1)))
	g.pass(time.Second)
	g.lists(host(1))
	require.Zero(t, *notices)

	g.publish("n1", "own")
	g.pass(time.Second)
	g.lists(copyOf(host(1)))
	require.Equal(t, 2, *notices, "one at each node")
}

func TestCopy_IsListedOnlyAfterTheGracePeriodOfAnOrphan(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2", "n3")
	g.publish("n3", "own", host(1))
	g.pass(time.Second)
	g.die("n3", Left)
	g.publish("n1", "link", copyOf(host(1)))
	g.always(grace-time.Second, 1, "n1", "n2")
	g.lists(host(1))
	g.always(3*time.Second, 1, "n1", "n2")
	g.lists(copyOf(host(1)))
}

// A link keeps its connection while an instance moves here and back.
func TestCopy_KeepsItsGracePeriodAfterAnEarlierRegistration(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2")
	for _, step := range []func(){
		func() { g.publish("n2", "link", copyOf(host(1))) },
		func() { g.publish("n1", "own", host(1)) },
		func() { g.publish("n2", "link") },
		func() { g.publish("n1", "own") },
		func() { g.publish("n2", "link", copyOf(host(1))) },
	} {
		step()
		g.pass(time.Second)
	}
	g.die("n2", Left)
	g.always(grace-time.Second, 1, "n1")
}

func TestCopy_KeepsItsGracePeriodAfterTheEndOfASecondLink(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2")
	g.publish("n1", "first", copyOf(host(1)))
	g.pass(time.Second)
	g.publish("n2", "second", copyOf(host(1)))
	g.lose("n2", "second")
	g.pass(2 * time.Second)
	g.loseAfter("n1", "first", 10*time.Second)
	g.always(10*time.Second, 1, "n1", "n2")
}

func TestCopy_ThatIsWithdrawnAfterAReconnectDoesNotReturn(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2", "n3")
	g.publish("n3", "before", copyOf(host(1)))
	g.pass(time.Second)
	g.die("n3", Left)
	g.publish("n1", "after", copyOf(host(1)))
	g.publish("n1", "after")
	g.pass(time.Second)
	g.always(grace, 0, "n1", "n2")
}

// The link is back before its new node can know that the earlier connection has ended.
func TestCopy_ThatIsWithdrawnAfterAQuickReconnectDoesNotReturn(t *testing.T) {
	register := func(g *group) { g.publish("n1", "after", copyOf(host(1))) }
	disconnect := func(g *group) { g.loseAfter("n3", "before", grace) }
	for name, steps := range map[string][]func(*group){
		"node lost":            {register, func(g *group) { g.die("n3", Left) }},
		"moved":                {disconnect, register},
		"moved before closing": {register, disconnect},
	} {
		t.Run(name, func(t *testing.T) {
			g := groupOf(t, asIs, "n1", "n2", "n3")
			g.publish("n3", "before", copyOf(host(1)))
			g.pass(time.Second)
			g.mute["before"] = true
			for _, step := range steps {
				step(g)
				g.always(time.Second, 1, g.names...)
			}
			g.publish("n1", "after")
			g.pass(time.Second)
			g.always(grace, 0, g.names...)
		})
	}
}

func TestCopy_OfTwoLinksKeepsAGracePeriod(t *testing.T) {
	for name, end := range map[string]func(*group){
		"the second is lost too":   func(g *group) { g.loseAfter("n2", "second", grace) },
		"the second has withdrawn": func(g *group) { g.publish("n2", "second"); g.pass(time.Second) },
	} {
		t.Run(name, func(t *testing.T) {
			g := groupOf(t, asIs, "n1", "n2")
			g.publish("n1", "first", copyOf(host(1)))
			g.pass(time.Second)
			g.publish("n2", "second", copyOf(host(1)))
			g.pass(time.Second)
			end(g)
			g.loseAfter("n1", "first", grace)
			g.always(grace-time.Second, 1, g.names...)
		})
	}
}

func TestCopy_OfASecondLinkHidesTheEndOfTheFirst(t *testing.T) {
	for _, link := range []string{"n1", "n2"} {
		for name, end := range map[string]func(*group){
			"withdrawn": func(g *group) { g.publish(link, "link "+link) },
			"closed":    func(g *group) { g.lose(link, "link "+link) },
			"node lost": func(g *group) { g.die(link, Left) },
		} {
			t.Run(link+" "+name, func(t *testing.T) {
				g := groupOf(t, asIs, "n1", "n2", "n3")
				for _, node := range []string{"n1", "n2"} {
					g.publish(node, "link "+node, copyOf(host(1)))
					g.pass(time.Second)
				}
				notices := g.notices()
				for _, c := range g.cores {
					c.table.Watch(func(c consistency.Change) { require.Equal(t, consistency.CauseRegisteredElsewhere, c.Cause) })
				}
				end(g)
				g.pass(grace + 2*time.Second)
				g.lists(copyOf(host(1)))
				require.Zero(t, *notices)
			})
		}
	}
}

// Two links register, withdraw and lose copies at random nodes, while the client registers, loses its
// connection and returns. The clocks of the nodes differ.
func TestCopy_Simulation(t *testing.T) {
	const stay, step = 2 * time.Second, 100 * time.Millisecond
	for seed := range uint64(20) {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 4))
			g := groupOf(t, asIs, "n1", "n2", "n3")
			type connection struct{ node, id string }
			connections := 0
			connect := func() connection {
				connections++
				return connection{g.names[random.IntN(3)], "c" + strconv.Itoa(connections)}
			}
			g.ahead[g.names[random.IntN(3)]] = time.Duration(random.IntN(900)) * time.Millisecond
			links := []connection{connect(), connect()}
			var own connection // zero: lost
			var lostAt time.Time
			for range 400 {
				switch link, x := &links[random.IntN(2)], random.IntN(20); {
				case x < 6:
					g.publish(link.node, link.id, copyOf(host(1)))
				case x < 12:
					g.publish(link.node, link.id)
				case x < 14:
					g.lose(link.node, link.id)
					*link = connect()
				case x == 14 && own.id == "":
					own = connect()
					g.publish(own.node, own.id, host(1))
				case x == 15 && own.id != "":
					g.loseAfter(own.node, own.id, stay)
					own, lostAt = connection{}, g.now
				}
				g.pass(step)
				if own.id != "" {
					g.lists(host(1))
				}
				for _, name := range g.names {
					require.True(t, g.shows(name) == 1 || g.now.Sub(lostAt) >= stay, "%s lists nothing %v after the loss", name, g.now.Sub(lostAt))
				}
			}
			for _, c := range append(links, own) {
				if c.id != "" {
					g.lose(c.node, c.id)
				}
			}
			g.pass(2 * stay)
			require.Zero(t, g.shows("n1"))
			g.equal()
		})
	}
}

// A link withdraws its copies in the name of its earlier connection. Those of another link stay.
func TestCopy_WithdrawnForAnEarlierConnection_EndsOnlyThatCopy(t *testing.T) {
	for name, lose := range map[string]func(*group){"unnoticed": func(*group) {}, "node lost": func(g *group) { g.die("n3", Left) }} {
		t.Run(name, func(t *testing.T) {
			g := groupOf(t, asIs, "n1", "n2", "n3")
			for _, link := range []string{"first", "second"} {
				g.publish("n3", link, copyOf(host(1)))
				g.pass(2 * time.Second)
			}
			g.mute["first"], g.mute["second"] = true, true
			lose(g)
			g.pass(time.Second)
			g.publish("n1", "first")
			g.always(time.Second, 1, g.names...)
			g.publish("n1", "second")
			g.pass(time.Second)
			g.always(grace, 0, g.names...)
		})
	}
}
