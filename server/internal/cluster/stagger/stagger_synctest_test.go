package stagger

import (
	"context"
	"net/netip"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/server/internal/cluster/fanout"
)

// network connects nodes in memory. A node that it lacks never answers.
type network map[string]*fanout.Nodes

func (network) Names() []string { return nil }

func (n network) Ask(ctx context.Context, node, name string, question []byte) ([]byte, error) {
	if n[node] == nil {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return n[node].Answer(ctx, name, question)
}

func (n network) start(name, leader string) *Schedule {
	n[name] = fanout.New(name, n)
	var elected time.Time
	if name == leader {
		elected = time.Now()
	}
	return New(n[name], func() (string, time.Time) { return leader, elected })
}

// turns opens a connection of one host at each of the nodes at once, and returns the sorted waiting times.
func turns(ctx context.Context, nodes ...*Schedule) []time.Duration {
	waited, start := make([]time.Duration, len(nodes)), time.Now()
	var all sync.WaitGroup
	for k, s := range nodes {
		all.Go(func() {
			s.Wait(ctx, netip.IPv6Loopback())
			waited[k] = time.Since(start)
		})
	}
	all.Wait()
	slices.Sort(waited)
	return waited
}

func TestWait_SpacesTheConnectionsOfAHostAcrossNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := network{}
		a, b, c := n.start("a", "b"), n.start("b", "b"), n.start("c", "b")
		require.Equal(t, []time.Duration{0, spacing, 2 * spacing}, turns(t.Context(), a, b, c))
		require.Equal(t, []time.Duration{spacing}, turns(t.Context(), a), "just after the last one")

		start := time.Now()
		a.Wait(t.Context(), netip.MustParseAddr("127.0.0.2"))
		require.Zero(t, time.Since(start), "another host")

		<-time.After(spacing)
		synctest.Wait()
		require.Empty(t, b.free)
	})
}

func TestWait_DelaysNobodyUnlessAllNodesWereDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := network{}
		first := n.start("a", "a")
		successor := New(fanout.New("b", n), func() (string, time.Time) { return "b", time.Time{} })
		require.Equal(t, []time.Duration{0, 0}, turns(t.Context(), successor, successor))

		<-time.After(recoveryTime + time.Second)
		restarted := n.start("c", "a")
		require.Equal(t, []time.Duration{0, 0, 0}, turns(t.Context(), first, restarted, restarted))
	})
}

func TestWait_GoesOnWithoutTheLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := network{"old": fanout.New("old", nil)}
		a, b := n.start("a", "old"), n.start("b", "silent")
		require.Equal(t, []time.Duration{0, 0}, turns(t.Context(), a, a))
		require.Equal(t, []time.Duration{spacing, spacing}, turns(t.Context(), b, b))
	})
}

func TestWait_SpreadsACrowdWithinItsTimeout(t *testing.T) {
	for timeout, limit := range map[time.Duration]time.Duration{time.Minute: maxWait, 900 * time.Millisecond: 600 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), timeout)
			defer cancel()
			waited := turns(ctx, slices.Repeat([]*Schedule{network{}.start("a", "a")}, 100)...)
			require.LessOrEqual(t, slices.Max(waited), limit)
			require.Greater(t, len(slices.Compact(waited)), 90, "different times")
		})
	}
}
