package fanout

import (
	"context"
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
