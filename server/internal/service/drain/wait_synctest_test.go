package drain

import (
	"context"
	"fmt"
	"math"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/protocol/applied"
	"rollcall/internal/protocol/copies"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/cluster/confirm"
)

// duo is a wait at n1 for an instance that the subscribers of both nodes have had.
type duo struct {
	t       *testing.T
	n1, n2  *replica
	removed bool // an operator has removed n2
	state   string
	clients int
}

func (d *duo) Names() []string {
	if d.removed {
		return nil
	}
	return []string{"n2"}
}

func (d *duo) Ask(ctx context.Context, node, name string, request []byte) ([]byte, error) {
	return d.n2.Ask(ctx, node, name, request)
}

func withDuo(t *testing.T, run func(*testing.T, *duo)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		d := &duo{t: t, n2: newReplica(t, "n2", nil)}
		d.n1 = newReplica(t, "n1", d)
		run(t, d)
	})
}

func db() naming.ServiceKey { return naming.ServiceKey{Namespace: "public", Group: "g", Name: "db"} }

func leaving() Scope { return Scope{Targets: []Target{{Service: db(), IP: "::1"}}} }

// exit is the departure of a client that closes its connection.
func exit() push.Departure { return push.Departure{Closed: true, ReturnsWithin: 5 * time.Second} }

// subscribe connects a client. All have the same address, and none has acknowledged a list.
func (d *duo) subscribe(at *replica) *push.Subscriber {
	d.clients++
	s := at.engine.NewSubscriber(push.Client{ID: fmt.Sprint(d.clients), IP: "127.0.0.1"}, at.engine.GRPC(), func() {})
	s.Subscribe(db(), naming.Filter{})
	return s
}

func (d *duo) answer(s *push.Subscriber) {
	s.Answered(db(), naming.Filter{}, d.n1.ServiceInfo(db(), naming.Filter{}))
}

// confirm lets a client ask twice. The second request shows that it has the first answer.
func (d *duo) confirm(s *push.Subscriber) {
	d.answer(s)
	d.answer(s)
}

func (d *duo) restart() {
	d.n2 = newReplica(d.t, "n2", nil)
	d.n2.transit.Restarted("n2", true)
}

// await continues the wait as another request would.
func (d *duo) await(timeout time.Duration) api.Holders {
	d.t.Helper()
	var w Wait
	if d.state != "" {
		require.NoError(d.t, confirm.Decode(d.state, &w))
	}
	r := d.n1.await(d.t.Context(), &w, leaving(), timeout)
	r.Complete = r.confirmed(false)
	state, err := confirm.Encode(w)
	require.NoError(d.t, err)
	d.state = state
	return r.Holders
}

func TestAwait_ASubscriberThatItsNodeForgetsStaysPendingUntilItIsBack(t *testing.T) {
	for name, lose := range map[string]func(*duo, *push.Subscriber){
		"restart":             func(d *duo, _ *push.Subscriber) { d.restart() },
		"removal":             func(d *duo, _ *push.Subscriber) { d.removed = true },
		"drop between rounds": func(_ *duo, s *push.Subscriber) { s.Close() },
		"silence, then restart": func(d *duo, _ *push.Subscriber) {
			d.n2.down.Store(true)
			require.Equal(d.t, []api.UnknownNode{{Node: "n2", Reason: api.UnknownSilent, Text: "refused"}}, d.await(time.Second).UnknownNodes)
			d.restart()
		},
	} {
		t.Run(name, func(t *testing.T) {
			withDuo(t, func(t *testing.T, d *duo) {
				frozen, twin := d.subscribe(d.n2), d.subscribe(d.n2)
				d.confirm(twin)
				time.Sleep(time.Minute)
				require.Equal(t, 1, d.await(0).Holding)
				lose(d, frozen)
				twin.Close()
				time.Sleep(time.Second)
				d.confirm(d.subscribe(d.n1))
				h := d.await(time.Minute)
				require.False(t, h.Complete, "the twin that is back does not stand in")
				require.Equal(t, 1, h.Holding)
				require.Len(t, h.Pending, 1)
				require.True(t, h.Pending[0].Disconnected)

				back := d.subscribe(d.n1)
				require.False(t, d.await(time.Second).Complete)
				d.answer(back)
				require.False(t, d.await(time.Second).Complete, "it may not have stored the answer")
				d.confirm(back)
				h = d.await(0)
				require.True(t, h.Complete)
				require.Equal(t, 2, h.Acknowledged)
			})
		})
	}
}

func TestAwait_ASubscriberThatLeavesInTheFirstRoundIsPending(t *testing.T) {
	withDuo(t, func(t *testing.T, d *duo) {
		d.n2.appliesAt = time.Now().Add(200 * time.Millisecond)
		time.AfterFunc(100*time.Millisecond, d.subscribe(d.n2).Close)
		require.Equal(t, 1, d.await(time.Minute).Holding)
	})
}

func TestAwait_ASubscriberThatLeftJustBeforeGetsTheTimeToReconnect(t *testing.T) {
	for name, returns := range map[string]bool{"it returns": true, "it has stopped": false} {
		t.Run(name, func(t *testing.T) {
			withDuo(t, func(t *testing.T, d *duo) {
				d.subscribe(d.n2).Leave(exit())
				time.Sleep(time.Second)
				require.Empty(t, New(nil, nil, nil, d.n1.Waiter).callerGroups(t.Context(), []naming.ServiceKey{db()}))
				require.False(t, d.await(3*time.Second).Complete)
				if returns {
					d.subscribe(d.n1)
				}
				require.Equal(t, !returns, d.await(2*time.Second).Complete)
			})
		})
	}
}

// partition makes n2 miss the rounds of the wait before and after an event.
func (d *duo) partition(event func()) {
	d.t.Helper()
	time.Sleep(time.Second)
	d.n2.down.Store(true)
	require.False(d.t, d.await(time.Second).Complete)
	event()
	require.False(d.t, d.await(time.Second).Complete)
	d.n2.down.Store(false)
}

func TestAwait_ASubscriberThatLeavesAPartitionedNodeIsPending(t *testing.T) {
	for name, leave := range map[string]func(*duo){
		"before the first answer": func(d *duo) { d.partition(d.subscribe(d.n2).Close) },
		"beside a twin": func(d *duo) {
			d.confirm(d.subscribe(d.n1))
			time.Sleep(time.Second)
			d.partition(d.subscribe(d.n2).Close)
		},
		"already pending": func(d *duo) {
			s := d.subscribe(d.n2)
			d.await(0)
			d.partition(s.Close)
		},
		"arrived meanwhile": func(d *duo) {
			d.await(0)
			d.partition(func() { d.subscribe(d.n2).Close() })
		},
	} {
		t.Run(name, func(t *testing.T) {
			withDuo(t, func(t *testing.T, d *duo) {
				leave(d)
				h := d.await(time.Minute)
				require.Equal(t, 1, h.Holding)
				require.True(t, h.Pending[0].Disconnected)
				d.confirm(d.subscribe(d.n1))
				require.True(t, d.await(0).Complete)
			})
		})
	}
}

func TestAwait_ASubscriberCanReturnDuringThePartition(t *testing.T) {
	withDuo(t, func(t *testing.T, d *duo) {
		s := d.subscribe(d.n2)
		d.partition(func() {
			s.Close()
			d.subscribe(d.n2).Close()
			time.Sleep(time.Millisecond)
			s = d.subscribe(d.n1)
			d.answer(s)
		})
		require.Equal(t, 1, d.await(time.Second).Holding, "it may not have stored the answer")
		d.confirm(s)
		require.True(t, d.await(0).Complete)
	})
}

func TestAwait_ASubscriberThatLeftAPausedNodeBeforeTheWaitCountsOnce(t *testing.T) {
	withDuo(t, func(t *testing.T, d *duo) {
		old := d.subscribe(d.n2)
		paused := time.Now()
		time.Sleep(10 * time.Second)
		d.confirm(d.subscribe(d.n1))
		d.partition(func() {
			d.n2.resumedAt = time.Now()
			old.Leave(push.Departure{Heard: paused})
		})
		require.True(t, d.await(time.Minute).Complete)
	})
}

func TestAwait_ALostSubscriberDelaysOnlyAnUnforcedDrain(t *testing.T) {
	for name, c := range map[string]struct {
		forced, plusLost, allows bool
		took                     time.Duration
	}{
		"default timeout": {plusLost: true, allows: true, took: 3 * time.Minute},
		"chosen timeout":  {took: time.Minute},
		"forced":          {forced: true, allows: true},
	} {
		t.Run(name, func(t *testing.T) {
			withDuo(t, func(t *testing.T, d *duo) {
				d.subscribe(d.n2).Close()
				m := new(machine)
				began := time.Now()
				scope := leaving()
				scope.Forced = c.forced
				limits := Limits{Timeout: time.Minute, PlusLost: c.plusLost}
				h := New(m, m, m, d.n1.Waiter).Continue(t.Context(), &Wait{Drain: &scope}, naming.AllVisible(), limits)
				require.Equal(t, c.allows, h.Allows())
				require.Equal(t, c.plusLost, h.SafeToStop)
				require.InDelta(t, c.took, time.Since(began), float64(time.Second))
			})
		})
	}
}

func TestAwait_AnArrivingSubscriberCountsOnlyIfItPrecedesTheWait(t *testing.T) {
	withDuo(t, func(t *testing.T, d *duo) {
		early := d.subscribe(d.n2)
		d.answer(early)
		require.Equal(t, 1, d.await(time.Minute).Holding, "it may have reconnected with an old list")

		late := d.n1.engine.NewSubscriber(push.Client{ID: "late", IP: "127.0.0.2"}, d.n1.engine.GRPC(), func() {})
		late.Subscribe(db(), naming.Filter{})
		d.answer(late)
		d.confirm(early)
		require.True(t, d.await(0).Complete)
	})
}

func TestAwait_ASubscriberThatMovesAndLeavesAgainHasNotConfirmed(t *testing.T) {
	withDuo(t, func(t *testing.T, d *duo) {
		first := d.subscribe(d.n1)
		require.False(t, d.await(0).Complete)
		first.Close()
		second := d.subscribe(d.n2)
		d.answer(second)
		h := d.await(time.Second)
		require.Equal(t, []int{1, 0}, []int{h.Holding, h.Acknowledged})

		d.n2.appliesAt = time.Now().Add(200 * time.Millisecond)
		time.AfterFunc(100*time.Millisecond, second.Close)
		h = d.await(time.Minute)
		require.Equal(t, []int{1, 0}, []int{h.Holding, h.Acknowledged})
		d.confirm(d.subscribe(d.n1))
		require.True(t, d.await(0).Complete)
	})
}

func TestAwait_ASubscriberMayLeaveAfterItHasConfirmed(t *testing.T) {
	withDuo(t, func(t *testing.T, d *duo) {
		s := d.subscribe(d.n2)
		time.AfterFunc(1500*time.Millisecond, func() {
			d.confirm(s)
			s.Close()
		})
		require.True(t, d.await(time.Minute).Complete)
	})
}

func TestAwait_GivesTheClientsOfANodeTheTimeToReconnect(t *testing.T) {
	for name, c := range map[string]struct {
		lose func(*duo)
		want time.Duration
	}{
		"restarted":   {(*duo).restart, 15 * time.Second},
		"stopped":     {func(d *duo) { d.n1.transit.Stopped("n2", true); d.removed = true }, 15 * time.Second},
		"been paused": {func(d *duo) { d.n2.resumedAt = time.Now() }, 5 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			withDuo(t, func(t *testing.T, d *duo) {
				began := time.Now()
				c.lose(d)
				h := d.await(time.Second)
				require.False(t, h.Complete)
				require.Len(t, h.UnknownNodes, 1)
				require.Contains(t, h.UnknownNodes[0].Text, "node n2 has "+name)
				require.True(t, d.await(time.Minute).Complete)
				require.InDelta(t, c.want, time.Since(began), float64(time.Second/4))
			})
		})
	}
}

func TestAwait_WaitsForASlowSDKThatHasReconnected(t *testing.T) {
	withDuo(t, func(t *testing.T, d *duo) {
		d.n1.conns = []confirm.Connection{{Agent: "Nacos-Python-Client:v3.2.0", Since: time.Now()}}
		require.True(t, d.await(0).Complete, "no node has lost clients")
		d.n1.transit.Stopped("n2", true)
		require.False(t, d.await(10*time.Second).Complete)
		d.n1.conns[0].Since = time.Now()
		require.True(t, d.await(time.Minute).Complete)
		require.InDelta(t, 45*time.Second, time.Since(d.n1.conns[0].Since), float64(time.Second/4))
	})
}

func TestAwait_AShutdownBlamesNoOtherNode(t *testing.T) {
	withDuo(t, func(t *testing.T, d *duo) {
		d.subscribe(d.n2)
		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(1500*time.Millisecond, cancel)
		h := d.n1.await(ctx, new(Wait), leaving(), time.Minute)
		require.Equal(t, 1, h.Holding)
		require.Equal(t, []api.UnknownNode{confirm.Interrupted("n1")}, h.UnknownNodes)
	})
}

func TestTargets_Match(t *testing.T) {
	i := &naming.Registration{IP: "[0::1]", Port: 80, Cluster: "a"}
	for target, want := range map[Target]bool{
		{IP: "::1"}: true, {IP: "0:0::1", Port: 80}: true, {IP: "::1", Cluster: "a"}: true, {IP: "::1", Port: 80, Cluster: "a"}: true,
		{IP: "::2"}: false, {IP: "::1", Port: 81}: false, {IP: "::1", Port: 80, Cluster: "b"}: false,
	} {
		require.Equal(t, want, byService([]Target{target})[naming.ServiceKey{}].match(i), target)
	}
}

func TestAwait_EndsWithTheReportOfALink(t *testing.T) {
	withDuo(t, func(t *testing.T, d *duo) {
		link := d.n2.engine.NewSubscriber(push.Client{ID: "link", App: copies.App}, d.n2.engine.GRPC(), func() {})
		link.Subscribe(db(), naming.Filter{})
		link.ExpectReports(true)
		d.confirm(link)
		link.Report(applied.Report{Service: db(), ListMs: math.MaxInt64}.Encode(applied.StreamBytes))
		began := time.Now()
		h := d.await(time.Second)
		require.True(t, h.Complete)
		require.True(t, h.ViaLink)
		require.Zero(t, time.Since(began))
	})
}
