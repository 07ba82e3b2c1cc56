package fanout

import (
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// network connects nodes in memory. A node that it lacks never answers.
type network struct {
	others []string
	nodes  map[string]*Nodes
}

func (n network) Names() []string { return n.others }

func (n network) Ask(ctx context.Context, node, name string, question []byte) ([]byte, error) {
	if n.nodes[node] == nil {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return n.nodes[node].Answer(ctx, name, question)
}

func greet(n *Nodes) Question[string, string] {
	return Register(n, "greet", func(_ context.Context, word string) (string, error) { return word + " from " + n.Self(), nil })
}

func TestAskAll_NamesNodesThatAreSilentOrOld(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := New("a", nil)
		greet(a)
		peers := network{[]string{"silent", "old", "a"}, map[string]*Nodes{"a": a, "old": New("old", nil)}}
		start := time.Now()
		answers, missing := greet(New("b", peers)).AskAll(t.Context(), Timeout, "hello")
		require.Equal(t, []Answer[string]{{"a", "hello from a"}, {"b", "hello from b"}}, answers)
		require.Equal(t, []string{"old", "silent"}, missing)
		require.Equal(t, Timeout, time.Since(start))
	})
}

func TestAskAll_Standalone(t *testing.T) {
	answers, missing := greet(New("a", nil)).AskAll(t.Context(), time.Minute, "hello")
	require.Equal(t, []Answer[string]{{"a", "hello from a"}}, answers)
	require.Empty(t, missing)
}

func TestGather_KeepsTheCauses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nodes := New("a", network{[]string{"old", "silent"}, map[string]*Nodes{"old": New("old", nil)}})
		q := Register(nodes, "fail", func(context.Context, string) (string, error) { return "", io.ErrUnexpectedEOF })
		_, failures := q.Gather(t.Context(), Timeout, "")
		require.Equal(t, []string{"a", "old", "silent"}, Names(failures))
		require.EqualError(t, failures[0].Err, "node a: unexpected EOF")
		require.ErrorContains(t, failures[1].Err, "does not know")
		require.ErrorIs(t, failures[2].Err, context.DeadlineExceeded)
	})
}

func TestAskAll_PanicsInTheCaller(t *testing.T) {
	q := Register(New("a", nil), "panic", func(context.Context, string) (string, error) { panic("fault") })
	require.Panics(t, func() { q.AskAll(t.Context(), Timeout, "") })
}
