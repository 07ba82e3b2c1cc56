package delivery

import (
	"context"
	"fmt"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"rollcall/internal/testing/runtest"

	"rollcall/internal/problem"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/consistency/peernet"
	"rollcall/consistency/storetest"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/access"
	"rollcall/server/internal/cluster/confirm"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/watch"
)

// node has records of its own, so that a test decides when it applies a write.
type node struct {
	*Directory
	nodes    *fanout.Nodes
	peer     *node
	noLeader atomic.Bool
}

// replicated are records that depend on the leader of a node.
type replicated struct {
	*consistency.Router
	node *node
}

func (r replicated) WaitConsistent(ctx context.Context) error { return r.node.WaitConsistent(ctx) }

func (n *node) Names() []string { return []string{n.peer.nodes.Self()} }

func (n *node) Ask(ctx context.Context, _, name string, question []byte) ([]byte, error) {
	return n.peer.nodes.Answer(ctx, name, question)
}

func (n *node) WaitConsistent(context.Context) error {
	if n.noLeader.Load() {
		return consistency.ErrNoLeader
	}
	return nil
}

func startNode(t testing.TB, name string) *node {
	t.Helper()
	log, records := slog.New(slog.DiscardHandler), storetest.NewFake()
	router := consistency.NewRouter(storetest.NewFake(), records)
	guard := access.New(access.Config{Observe: true, TokenTTL: time.Hour}, router, peernet.New("", problem.NewReporter(log)), problem.NewReporter(log), nil)
	n := new(node)
	store := appconfig.New(replicated{router, n}, guard, appconfig.DefaultLimits(), problem.NewReporter(log), nil)
	records.Listen(store.Changed)
	runtest.Start(t, store.Run)
	n.nodes = fanout.New(name, n)
	n.Directory = New(n.nodes, store, n, confirm.NewTransit(confirm.Undisturbed(name)))
	return n
}

// pair runs a test with two nodes that have the content "one".
func pair(t *testing.T, run func(t *testing.T, a, b *node)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		a, b := startNode(t, "a"), startNode(t, "b")
		a.peer, b.peer = b, a
		publish(t, "one", a, b)
		run(t, a, b)
	})
}

// exit is the departure of a client that closes its connection.
func exit() push.Departure { return push.Departure{Closed: true, ReturnsWithin: 5 * time.Second} }

func shop() naming.ServiceKey {
	return naming.ServiceKey{Namespace: "public", Group: "g", Name: "shop"}
}

func publish(t testing.TB, content string, nodes ...*node) {
	t.Helper()
	for _, n := range nodes {
		_, err := n.store.Set(t.Context(), shop(), appconfig.Config{Content: content}, appconfig.Write{})
		require.NoError(t, err)
	}
}

// report makes a watcher listen with the present content of its node.
func (n *node) report(t testing.TB, w *watch.Watcher) {
	t.Helper()
	v, err := n.store.Get(t.Context(), shop())
	require.NoError(t, err)
	require.Empty(t, w.Listen(t.Context(), []watch.Known{{Key: shop(), MD5: v.MD5()}}))
}

func (n *node) listen(t testing.TB, c appconfig.Client) *watch.Watcher {
	t.Helper()
	w := n.store.Notices().Watch(func() {}, func(naming.ServiceKey) bool { return false })
	w.Identify(c)
	n.report(t, w)
	return w
}

func (n *node) find(t testing.TB, sel Selection) Found {
	t.Helper()
	return n.Find(t.Context(), []naming.ServiceKey{shop()}, sel)
}

// states returns the state and the version of each listener.
func (n *node) states(t *testing.T) (out []string) {
	t.Helper()
	for _, l := range n.find(t, Selection{Size: 10}).Items {
		out = append(out, fmt.Sprint(l.State, " ", l.Number))
	}
	return out
}

func TestFind_NamesNodesThatCannotBeJudged(t *testing.T) {
	pair(t, func(t *testing.T, a, b *node) {
		b.listen(t, appconfig.Client{Address: "127.0.0.2"})
		require.Empty(t, a.find(t, Selection{}).Uncertain)
		publish(t, "two", a)
		require.Equal(t, []string{"b"}, a.find(t, Selection{}).Uncertain, "its listener looks current with the old content")
		publish(t, "two", b)
		b.noLeader.Store(true)
		require.Equal(t, []string{"b"}, a.find(t, Selection{}).Uncertain)
		b.nodes = fanout.New("b", b) // an earlier release, which lacks the question
		require.Equal(t, []string{"b"}, a.find(t, Selection{}).Missing)
	})
}

func TestFind_OnlyAReportedChecksumConfirms(t *testing.T) {
	pair(t, func(t *testing.T, a, b *node) {
		w := b.listen(t, appconfig.Client{Address: "127.0.0.2"})
		require.Equal(t, []string{"current 1"}, a.states(t))
		publish(t, "two", a, b)
		require.Equal(t, []string{"outdated 1"}, a.states(t))
		_, seq, _ := w.Next(func() uint64 { return 7 })
		require.True(t, w.Ack(seq))
		require.Equal(t, []string{"notified 1"}, a.states(t))
		publish(t, "one", a, b)
		require.Equal(t, []string{"notified 3"}, a.states(t), "it may have read the content in between")
		b.report(t, w)
		require.Equal(t, []string{"current 3"}, a.states(t))
		publish(t, "four", a, b)
		w.Withhold(shop())
		require.Equal(t, []string{"denied 3"}, a.states(t))
	})
}

func TestFind_KeepsListenersThatLeftWithoutConfirming(t *testing.T) {
	pair(t, func(t *testing.T, a, b *node) {
		client := appconfig.Client{Address: "127.0.0.2"}
		frozen, ended := b.listen(t, client), b.listen(t, appconfig.Client{Address: "127.0.0.3"})
		ended.Leave(exit())
		publish(t, "two", a, b)
		time.Sleep(time.Second)
		frozen.Close()
		require.Len(t, a.states(t), 2, "the other one may be on its way to another node")
		time.Sleep(2 * time.Minute)
		require.Equal(t, []string{"disconnected 1"}, a.states(t))
		a.listen(t, client)
		require.Equal(t, []string{"current 2"}, a.states(t))
	})
}

func TestFind_ExpectsAPollThatEndedJustBeforeTheChange(t *testing.T) {
	pair(t, func(t *testing.T, a, b *node) {
		client := appconfig.Client{Address: "127.0.0.2", Polls: true}
		w := b.listen(t, client)
		time.Sleep(30 * time.Second)
		w.Pause()
		require.Equal(t, []string{"current 1"}, a.states(t))
		publish(t, "two", a, b)
		time.Sleep(10 * time.Second)
		require.Equal(t, []string{"away 1"}, a.states(t))
		w = a.listen(t, client)
		require.Equal(t, []string{"current 2"}, a.states(t))
		time.Sleep(time.Second)
		w.Leave(exit())
		time.Sleep(5 * time.Second)
		require.Empty(t, a.states(t), "it came back before it ended")
	})
}

func TestFind_PagesHaveEachListenerOnce(t *testing.T) {
	pair(t, func(t *testing.T, a, b *node) {
		var want, got []string
		for n := range 60 {
			want = append(want, fmt.Sprint(n))
			[]*node{a, b}[n%2].listen(t, appconfig.Client{Address: fmt.Sprint("127.0.0.", n*7%11), ID: want[n]})
		}
		for sel := (Selection{Size: 4}); ; {
			f := a.find(t, sel)
			require.Equal(t, Count{Current: 60}, f.Summaries[shop()].Count)
			for _, l := range f.Items {
				got = append(got, l.Client)
			}
			if f.Next == nil {
				break
			}
			sel.After = *f.Next
		}
		require.ElementsMatch(t, want, got)
		require.Equal(t, []api.ConfigListener{}, a.find(t, Selection{Size: 4, Pending: true}).Items)
	})
}

// BenchmarkFind measures one page among the listeners of one configuration.
func BenchmarkFind(b *testing.B) {
	const listeners = 100_000
	n, other := startNode(b, "a"), startNode(b, "b")
	n.peer = other
	publish(b, "one", n, other)
	for k := range listeners {
		n.listen(b, appconfig.Client{Address: fmt.Sprintf("127.%d.%d.%d", k>>16, k>>8&255, k&255)})
	}
	for b.Loop() {
		n.find(b, Selection{Size: api.DefaultPageSize, Present: true})
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*listeners), "ns/listener")
}
