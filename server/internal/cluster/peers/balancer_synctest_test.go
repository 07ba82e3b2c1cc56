package peers

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"rollcall/internal/testing/runtest"

	"github.com/stretchr/testify/require"

	"rollcall/server/internal/service/presence"
)

// crowd are clients that go when they are asked, but for the deaf ones.
type crowd struct {
	present, deaf, going int
	moved                map[string]int // by the IP of the node
	expelled             int
}

func (c *crowd) Present() int { return c.present + c.deaf + c.going }

func (c *crowd) Staying() int { return c.present + c.deaf }

func (c *crowd) Move(n int, to func() (string, int)) int {
	n = min(n, c.present)
	for range n {
		ip, _ := to()
		c.moved[ip]++
	}
	c.present -= n
	if c.present == 0 {
		c.going, c.deaf = c.going+c.deaf, 0
	}
	return n
}

func (c *crowd) MoveTested(n int, to func() (string, int)) int { return c.Move(n, to) }

func (c *crowd) MoveRecovered(n int, to func() (string, int)) int { return c.Move(n, to) }

func (*crowd) Reconnecting() (int, time.Time) { return 0, time.Time{} }

func (c *crowd) Expel(time.Duration) int {
	c.expelled += c.going
	n := c.going
	c.going = 0
	return n
}

// targetList are the nodes that clients may move to.
type targetList []Target

func (l targetList) Targets() []Target { return slices.Clone(l) }

func balance(c *crowd, clients ...int) *Balancer {
	c.moved = make(map[string]int)
	var targets targetList
	for k, n := range clients {
		targets = append(targets, Target{IP: string(rune('a' + k)), Clients: n})
	}
	return NewBalancer(c, targets, nil, 100)
}

func TestBalancer_Surplus(t *testing.T) {
	for name, x := range map[string]struct {
		own    int
		others []int
		want   []int // of the looks, one after the other
	}{
		"even":                 {100, []int{100, 100}, []int{0, 0, 0, 0, 0, 0}},
		"a little more":        {110, []int{100, 100}, []int{0, 0, 0, 0, 0, 0}},
		"few":                  {10, []int{0, 0}, []int{0, 0, 0, 0, 0, 0}},
		"less":                 {0, []int{100, 100}, []int{0, 0, 0, 0, 0, 0}},
		"alone":                {1000, nil, []int{0, 0, 0, 0, 0, 0}},
		"notably more":         {300, []int{300, 0}, []int{0, 0, 0, 0, 100, 0, 0}},
		"far more than a rate": {3000, []int{0, 0}, []int{0, 0, 0, 0, 100, 100, 100}},
	} {
		c := &crowd{present: x.own}
		began := time.Now()
		s := balance(c, x.others...)
		for look, want := range x.want {
			if n := s.surplus(balance(&crowd{}, x.others...).cluster.Targets(), began.Add(time.Duration(look)*time.Second)); want == 0 {
				require.LessOrEqual(t, n, 1, "%s: look %d", name, look)
			} else {
				require.Equal(t, want, n, "%s: look %d", name, look)
				if x.others[0] == x.own { // the others get what goes
					x.others[1] += 2 * n
					x.others[0] -= n
				}
				c.present -= n
				x.own -= n
			}
		}
	}
}

// unknownCrowd has no tested SDK.
type unknownCrowd struct{ *crowd }

func (unknownCrowd) MoveTested(int, func() (string, int)) int { return 0 }

func TestBalancer_MovesUnknownClientsOnlyInADrain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &crowd{present: 300, moved: make(map[string]int)}
		b := NewBalancer(unknownCrowd{c}, make(targetList, 2), new(presence.DrainState), 100)
		stop := runtest.Start(t, b.Run)
		time.Sleep(time.Minute)
		stop()
		require.Empty(t, c.moved)
		require.True(t, b.drain(b.clients.Move, 300))
	})
}

// Clients that know no other node come back, and are left alone then.
func TestBalancer_ReturningClientIsNotMovedAgain(t *testing.T) {
	c := &crowd{present: 300}
	s := balance(c, 0, 0)
	asked := 0
	now := time.Now()
	for second := range 9 * 60 {
		now = now.Add(time.Second)
		n := c.Move(s.surplus(s.cluster.Targets(), now), toFewest(s.cluster.Targets()))
		s.last.asked += n
		asked += n
		if second%3 == 0 {
			c.present = 300
		}
	}
	require.Positive(t, asked)
	require.LessOrEqual(t, asked, 1100)
	s.cluster = make(targetList, 3) // another node is there
	asked = 0
	for range 2 * unevenChecks {
		now = now.Add(time.Second)
		asked += s.surplus(s.cluster.Targets(), now)
	}
	require.Positive(t, asked)
}

// Clients on their way are counted by no node. They must not make the share look small:
// then too many would be asked, and some of them again.
func TestBalancer_AllowsForClientsInTransit(t *testing.T) {
	const way = 3 // looks
	for name, x := range map[string]struct{ nodes, each int }{"third node": {3, 90}, "ninth node": {9, 1000}} {
		connections, arriving := make([]int, x.nodes), make([][way]int, x.nodes) // the last node has just come
		all := 0
		balancers := make([]*Balancer, x.nodes)
		for self := range balancers {
			balancers[self] = NewBalancer(nil, nil, nil, 100)
			if self < x.nodes-1 {
				connections[self] = x.each + self
				all += connections[self]
			}
		}
		asked := 0
		began := time.Now()
		for look := range 60 {
			for self, s := range balancers {
				var targets []Target
				for other, n := range connections {
					if other != self {
						targets = append(targets, Target{Port: other, Clients: n})
					}
				}
				s.clients = &crowd{present: connections[self]}
				n := s.surplus(targets, began.Add(time.Duration(look)*balanceInterval))
				s.last.asked += n
				asked += n
				connections[self] -= n
				for to := toFewest(targets); n > 0; n-- {
					_, node := to()
					arriving[node][look%way]++
				}
			}
			for node := range arriving {
				at := &arriving[node][(look+1)%way] // who was asked the longest ago
				connections[node] += *at
				*at = 0
			}
		}
		share := all / x.nodes
		require.LessOrEqual(t, asked, share*11/10, "%s: %v", name, connections)
		for _, n := range connections {
			require.InDelta(t, share, n, float64(share)/5+unevenMargin, "%s: %v", name, connections)
		}
	}
}

func TestBalancer_MovesToNodeWithFewestClients(t *testing.T) {
	c := &crowd{present: 90}
	s := balance(c, 40, 10)
	require.Equal(t, 90, c.Move(90, toFewest(s.cluster.Targets())))
	require.Equal(t, map[string]int{"a": 30, "b": 60}, c.moved)
}

func TestBalancer_RebalanceMovesTheSurplusAtOnce(t *testing.T) {
	c := &crowd{present: 30}
	b := balance(c, 0, 3)
	b.rebalance(2)
	require.Empty(t, c.moved, "30 is less than three times the share of 11")
	b.rebalance(0.1)
	require.Equal(t, map[string]int{"a": 11, "b": 8}, c.moved)
	alone := &crowd{present: 30}
	balance(alone).rebalance(0)
	require.Empty(t, alone.moved)
}

func TestBalancer_EmptiesInSlices(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &crowd{present: 2000, deaf: 3}
		s := balance(c, 0, 0)
		began := time.Now()
		s.moveAll(context.Background(), 2*time.Second)
		require.InDelta(t, 2*time.Second, time.Since(began), float64(200*ms))
		require.Zero(t, c.Present())
		require.Equal(t, 3, c.expelled)
		require.Equal(t, map[string]int{"a": 1000, "b": 1000}, c.moved)
	})
}

func TestBalancer_NobodyTakesThem(t *testing.T) {
	c := &crowd{present: 2000}
	s := balance(c)
	s.moveAll(t.Context(), 2*time.Second)
	require.Equal(t, 2000, c.Present())
}

func TestBalancer_NewClientsAreNotTakenForReturningOnes(t *testing.T) {
	for name, arrivals := range map[string]func(second int) bool{
		"during a move": func(second int) bool { return second < 20 },
		"after a move":  func(second int) bool { return second >= 30 && second < 50 },
	} {
		c := &crowd{present: 300}
		s := balance(c, 0, 0)
		now := time.Now()
		for second := range 90 {
			if arrivals(second) {
				c.present += 150
			}
			now = now.Add(time.Second)
			s.last.asked += c.Move(s.surplus(s.cluster.Targets(), now), toFewest(s.cluster.Targets()))
			s.cluster = targetList{{IP: "a", Clients: c.moved["a"]}, {IP: "b", Clients: c.moved["b"]}}
		}
		require.InDelta(t, 1100, c.present, 100, name)
	}
}
