package delivery

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/gray"
	"rollcall/server/internal/config/watch"
)

func TestAwait_AListenerOfANodeThatRestartsStaysPendingUntilItIsBack(t *testing.T) {
	pair(t, func(t *testing.T, a, b *node) {
		client := appconfig.Client{Address: "127.0.0.2", Agent: "sdk"}
		b.listen(t, client)
		twin := b.listen(t, client)
		time.Sleep(time.Minute)
		w := new(Wait)
		second := []Version{{Key: shop(), Number: 2}}
		publish(t, "two", a, b)
		b.report(t, twin)
		require.Equal(t, 1, a.Await(t.Context(), w, second, time.Second).Items[0].Pending)

		b = startNode(t, "b")
		a.peer, b.peer = b, a
		b.transit.Restarted("b", true)
		publish(t, "one", b)
		publish(t, "two", b)
		require.Equal(t, api.UnknownReconnecting, a.find(t, Selection{}).Unknown[0].Reason)
		a.listen(t, client)
		p := a.Await(t.Context(), w, second, time.Minute)
		require.False(t, p.Complete, "the twin that is back does not stand in")
		require.Empty(t, p.UnknownNodes)
		require.Len(t, p.Items[0].Listeners, 1)
		require.Equal(t, api.ListenerDisconnected, p.Items[0].Listeners[0].State)

		b.listen(t, client)
		p = b.Await(t.Context(), w, second, 0)
		require.True(t, p.Complete, "at another node")
		require.Equal(t, 2, p.Items[0].Current)
	})
}

// partitioned is a listener at node b, which has no leader.
type partitioned struct {
	t          *testing.T
	a, b       *node
	client     appconfig.Client
	old, moved *watch.Watcher
	wait       Wait
	began      time.Time // of the partition
}

func (p *partitioned) freeze()  { p.old.Close() }
func (p *partitioned) endPoll() { p.old.Pause() }
func (p *partitioned) move()    { p.moved = p.a.listen(p.t, p.client) }
func (p *partitioned) confirm() { p.a.report(p.t, p.moved) }

// pollElsewhere abandons the open poll. The first one at node a returns the change at once.
func (p *partitioned) pollElsewhere() {
	w := p.a.store.Notices().Watch(func() {}, nil)
	w.Identify(p.client)
	require.NotEmpty(p.t, w.Listen(p.t.Context(), []watch.Known{{Key: shop(), MD5: *sumOf("one")}}))
	w.Pause()
	time.Sleep(time.Second)
	p.move()
}

// timeOut ends the connection, of which the node has heard nothing since the partition began.
func (p *partitioned) timeOut() { p.old.Leave(push.Departure{Heard: p.began}) }

func (p *partitioned) publish() { publish(p.t, "two", p.a) }

func TestAwait_AListenerThatLeavesAPartitionedNodeIsPendingUntilItIsBack(t *testing.T) {
	var p partitioned
	for name, c := range map[string]struct {
		steps   []func()
		polls   bool
		pending int
	}{
		"frozen":                        {steps: []func(){p.publish, p.freeze}, pending: 1},
		"frozen in a long poll":         {steps: []func(){p.publish, p.endPoll}, polls: true, pending: 1},
		"frozen beside a twin":          {steps: []func(){p.move, p.publish, p.confirm, p.freeze}, pending: 1},
		"frozen before the change":      {steps: []func(){p.freeze, p.publish}, pending: 1},
		"moved":                         {steps: []func(){p.publish, p.freeze, p.move}},
		"moved before its node noticed": {steps: []func(){p.publish, p.move, p.timeOut}},
		"moved during a long poll":      {steps: []func(){p.publish, p.pollElsewhere, p.endPoll}, polls: true},
		"moved during a pause":          {steps: []func(){p.move, p.publish, p.confirm, p.timeOut}},
	} {
		t.Run(name, func(t *testing.T) {
			pair(t, func(t *testing.T, a, b *node) {
				p = partitioned{t: t, a: a, b: b, client: appconfig.Client{Address: "127.0.0.2", Polls: c.polls}}
				p.old = b.listen(t, p.client)
				time.Sleep(10 * time.Second)
				p.began = time.Now()
				b.noLeader.Store(true)
				for _, step := range c.steps {
					step()
					time.Sleep(10 * time.Second)
				}
				b.noLeader.Store(false)
				publish(t, "two", b)
				second := []Version{{Key: shop(), Number: 2}}
				require.Equal(t, c.pending, a.Await(t.Context(), &p.wait, second, time.Minute).Items[0].Pending)
				p.move()
				require.True(t, a.Await(t.Context(), &p.wait, second, 0).Complete)
			})
		})
	}
}

func TestAwait_EndsForAVersionThatCannotBeConfirmed(t *testing.T) {
	pair(t, func(t *testing.T, a, b *node) {
		publish(t, "two", a, b)
		absent, began := naming.ServiceKey{Namespace: "public", Group: "g", Name: "absent"}, time.Now()
		for v, want := range map[Version]string{
			{shop(), 0, nil}: api.DeliveryConfirmed, {shop(), 1, nil}: api.DeliveryReplaced, {shop(), 2, nil}: api.DeliveryConfirmed,
			{shop(), 3, nil}: api.DeliveryNotFound, {absent, 0, nil}: api.DeliveryNotFound,
			// After the restore of a snapshot, a number can stand for another content.
			{shop(), 2, sumOf("two")}: api.DeliveryConfirmed, {shop(), 2, sumOf("lost")}: api.DeliveryReplaced,
			{shop(), 0, sumOf("two")}: api.DeliveryConfirmed, {shop(), 0, sumOf("lost")}: api.DeliveryReplaced,
			{shop(), 2, new("")}: api.DeliveryReplaced, {shop(), 0, new("")}: api.DeliveryReplaced,
		} {
			p := a.Await(t.Context(), new(Wait), []Version{v}, time.Minute)
			require.Equal(t, want, p.Items[0].State, v)
			require.Equal(t, want == api.DeliveryConfirmed, p.Complete, v)
		}
		require.Zero(t, time.Since(began))
	})
}

func sumOf(content string) *string { return new(gray.SumOf(content).String()) }

func TestAwait_CountsTheListenersOfOtherReleasesApart(t *testing.T) {
	pair(t, func(t *testing.T, a, b *node) {
		blue := appconfig.Write{Rule: appconfig.Rule{Tag: "blue"}}
		for _, n := range []*node{a, b} {
			_, err := n.store.Set(t.Context(), shop(), appconfig.Config{Content: "canary"}, blue)
			require.NoError(t, err)
		}
		canary := b.store.Notices().Watch(func() {}, nil)
		canary.Identify(appconfig.Client{Tag: "blue"})
		require.Empty(t, canary.Listen(t.Context(), []watch.Known{{Key: shop(), MD5: *sumOf("canary")}}))
		await := func(number int64, content string) api.ConfigDelivery {
			return a.Await(t.Context(), new(Wait), []Version{{shop(), number, sumOf(content)}}, 0).Items[0]
		}
		publish(t, "three", a, b)
		d := await(3, "three")
		require.Equal(t, api.DeliveryConfirmed, d.State)
		require.Equal(t, &api.ConfigAudience{}, d.Own, "nobody has version 3")
		require.Equal(t, []api.ConfigAudience{{Release: "tag_blue", Current: 1}}, d.Others)

		a.listen(t, appconfig.Client{})
		d = await(2, "canary")
		require.Equal(t, &api.ConfigAudience{Release: "tag_blue", Current: 1}, d.Own)
		require.Equal(t, []api.ConfigAudience{{Current: 1}}, d.Others)

		for _, n := range []*node{a, b} {
			_, err := n.store.Promote(t.Context(), shop(), "tag_blue", appconfig.Write{Discard: 3})
			require.NoError(t, err)
		}
		d = await(2, "canary")
		require.Equal(t, &api.ConfigAudience{Current: 1, Pending: 1}, d.Own, "the main content has taken it over")
		require.Empty(t, d.Others)
		require.Equal(t, api.DeliveryReplaced, await(2, "lost").State)
	})
}
