package events

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/consistency/storetest"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/testing/runtest"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func key(name string) naming.ServiceKey {
	return naming.ServiceKey{Namespace: naming.DefaultNamespace, Group: naming.DefaultGroup, Name: name}
}

func ipOf(n int) string { return fmt.Sprintf("127.%d.%d.%d", 1+n>>16, n>>8&255, n&255) }

// node is a log over fake stores.
type node struct {
	*Log
	stop       func()
	status     problemtest.Status
	router     *consistency.Router
	persistent *storetest.Fake
	nodes      *fanout.Nodes
	heartbeat  time.Time
}

func (n *node) LastHeartbeat(naming.ServiceKey, string) time.Time { return n.heartbeat }

func (*node) Effective(_ naming.ServiceKey, i *naming.Registration) *naming.Registration { return i }

// cluster has nodes by name; nil: the node is down.
type cluster map[string]*node

type peers struct {
	all  cluster
	self string
}

func (p peers) Names() []string {
	return slices.DeleteFunc(slices.Collect(maps.Keys(p.all)), func(name string) bool { return name == p.self })
}

func (p peers) Ask(ctx context.Context, node, name string, question []byte) ([]byte, error) {
	if p.all[node] == nil {
		return nil, errors.New("down")
	}
	return p.all[node].nodes.Answer(ctx, name, question)
}

func (c cluster) start(tb testing.TB, name, dir string) *node {
	tb.Helper()
	n := &node{persistent: storetest.NewFake(), nodes: fanout.New(name, peers{c, name})}
	n.router = consistency.NewRouter(storetest.NewFake(), n.persistent)
	log, status := problemtest.Part()
	n.Log, n.status = New(dir, n.router, n, n.nodes, log), status
	n.router.Watch(n.Watch)
	n.stop = runtest.Start(tb, n.Run)
	require.NoError(tb, n.lock(tb.Context()))
	n.mu.Unlock()
	c[name] = n
	return n
}

func alone(tb testing.TB) *node {
	tb.Helper()
	return cluster{}.start(tb, "n1", tb.TempDir())
}

// all returns the events of all pages.
func (n *node) all(t *testing.T, q api.EventQuery) (events []api.Event) {
	t.Helper()
	for {
		page, err := n.Query(t.Context(), q, naming.AllVisible())
		require.NoError(t, err)
		events = append(events, page.Items...)
		if q.After = page.Next; q.After == "" {
			return events
		}
	}
}

// addAt records an event with a given time.
func (n *node) addAt(at time.Time, e api.Event) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.addLocked(&e, at.UnixNano())
}

func event(kind api.EventKind, service string, n int) api.Event {
	e := About(kind, key(service))
	e.ID, e.Address = idOf(kind, service, n), naming.Address(ipOf(n), 80)
	return e
}

// change returns the registration of an instance, or with another cause its removal.
func change(service string, n int, cause consistency.Cause) consistency.Change {
	i := naming.NewRegistration(ipOf(n), 80)
	c := consistency.Change{Key: consistency.Key{Service: key(service), Publisher: "c1", Instance: i.Key()}, Cause: cause, Before: &i}
	c.Version.Version = consistency.Version{Time: uint64(cause), Node: "n9"}
	if cause == consistency.CauseRegistered {
		c.Before, c.After = nil, &i
	}
	return c
}
