package drain

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"rollcall/internal/testing/runtest"

	"rollcall/internal/problem"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/cluster/confirm"
	"rollcall/server/internal/cluster/fanout"
)

// replica is a node. It applies the log at one time, and lists the instance until it is told not to.
type replica struct {
	push.Source
	*Waiter
	nodes      *fanout.Nodes
	notify     func(naming.ServiceKey)
	appliesAt  time.Time
	changedAt  time.Time
	resumedAt  time.Time
	publishers []naming.Published
	conns      []confirm.Connection
	listed     atomic.Bool
	down       atomic.Bool
}

func newReplica(t *testing.T, name string, peers fanout.Peers) *replica {
	t.Helper()
	engine, err := push.New(push.DefaultConfig(), problem.NewReporter(nil), nil)
	require.NoError(t, err)
	r := &replica{nodes: fanout.New(name, peers)}
	node := confirm.Undisturbed(name)
	node.Resumed = func() time.Time { return r.resumedAt }
	node.Connections = func(yield func(confirm.Connection) bool) { slices.Values(r.conns)(yield) }
	r.Waiter = NewWaiter(r.nodes, engine, r, r, confirm.NewTransit(node))
	engine.Connect(r)
	runtest.Start(t, engine.Run)
	return r
}

func (r *replica) ServiceInfo(naming.ServiceKey, naming.Filter) *naming.ServiceInfo {
	if r.listed.Load() {
		return &naming.ServiceInfo{Hosts: []*naming.Registration{{IP: "[0::1]", Port: 80}}, ChangedMs: 1}
	}
	return &naming.ServiceInfo{ChangedMs: 2}
}

func (r *replica) Listen(fn func(naming.ServiceKey)) { r.notify = fn }

func (r *replica) LastChange(naming.ServiceKey) time.Time { return r.changedAt }

func (r *replica) Publishers(naming.ServiceKey) []naming.Published { return r.publishers }

func (*replica) Idle(naming.ServiceKey) {}

func (*replica) AppliedIndex() uint64 { return 1 }

func (r *replica) WaitApplied(ctx context.Context, _ uint64) error {
	if !r.appliesAt.After(time.Now()) {
		return nil
	}
	select {
	case <-time.After(time.Until(r.appliesAt)):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (r *replica) Names() []string { return []string{r.node} }

func (r *replica) Ask(ctx context.Context, _, name string, request []byte) ([]byte, error) {
	if r.down.Load() {
		return nil, errors.New("refused")
	}
	return r.nodes.Answer(ctx, name, request)
}

func TestAwait_WaitsForANodeThatLagsAndNamesIt(t *testing.T) {
	const lag = 5 * time.Second
	leaving := Target{Service: naming.ServiceKey{Namespace: "public", Group: "g", Name: "s"}, IP: "::1"}
	for name, delay := range map[string]func(*replica){
		"log": func(r *replica) { r.appliesAt = time.Now().Add(lag) },
		"list": func(r *replica) {
			r.listed.Store(true)
			time.AfterFunc(lag, func() {
				r.listed.Store(false)
				r.notify(leaving.Service)
			})
		},
		"down": func(r *replica) {
			r.down.Store(true)
			time.AfterFunc(lag-time.Millisecond, func() { r.down.Store(false) })
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n2, began := newReplica(t, "n2", nil), time.Now()
				n1 := newReplica(t, "n1", n2)
				delay(n2)
				for _, timeout := range []time.Duration{0, time.Second} {
					h := n1.await(t.Context(), new(Wait), Scope{Targets: []Target{leaving}}, timeout)
					require.False(t, h.confirmed(true))
					require.Equal(t, []string{"n2"}, append(h.ListingNodes, h.SilentNodes...))
				}
				h := n1.await(t.Context(), new(Wait), Scope{Targets: []Target{leaving}}, time.Minute)
				require.True(t, h.confirmed(false))
				require.InDelta(t, lag, time.Since(began), float64(fanout.Timeout/4))
			})
		})
	}
}
