package watch

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"rollcall/internal/problem"
	"rollcall/naming"
	"rollcall/server/internal/config/gray"
)

// node is a table with its source.
type node struct {
	*Table
	away  atomic.Bool  // there is no leader
	asked atomic.Int64 // calls of Certain
	live  sync.Map     // of gray.Set, by key
}

func newNode(t testing.TB) *node {
	t.Helper()
	n := new(node)
	n.Table = New(n, grace, problem.NewReporter(nil), nil)
	t.Cleanup(n.Close)
	return n
}

func bubble(t *testing.T, run func(t *testing.T, s *node)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { run(t, newNode(t)) })
}

func (n *node) Live(k naming.ServiceKey) (gray.Set, bool) {
	value, stored := n.live.Load(k)
	live, _ := value.(gray.Set)
	return live, stored
}

func (*node) Unknown(context.Context, naming.ServiceKey) error { return nil }

func (n *node) Certain(context.Context) error {
	n.asked.Add(1)
	if n.away.Load() {
		return errors.New("no leader")
	}
	return nil
}

// set publishes a content, or removes the configuration if that is empty.
func (n *node) set(k naming.ServiceKey, content string) {
	var live gray.Set
	if content != "" {
		live = gray.Set{{Number: 1, Sum: gray.SumOf(content)}}
	}
	n.live.Store(k, live)
	n.Changed(k)
}

func id(name string) naming.ServiceKey {
	return naming.ServiceKey{Namespace: "public", Group: "g", Name: name}
}

// listener is a client that listens.
type listener struct {
	*Watcher
	seq uint64
}

func (n *node) listener() *listener { return &listener{Watcher: n.Watch(func() {}, nil)} }

func (l *listener) has(t *testing.T, k naming.ServiceKey, content string) bool {
	t.Helper()
	known := Known{Key: k}
	if content != "" {
		known.MD5 = gray.SumOf(content).String()
	}
	return len(l.Listen(t.Context(), []Known{known})) > 0
}

// told returns how many notices wait for the connection.
func (l *listener) told() (n int) {
	for {
		if _, _, ok := l.Next(func() uint64 { l.seq++; return l.seq }); !ok {
			return n
		}
		n++
	}
}
