package delivery

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/appconfig"
)

func TestAwait_AListenerOfANodeThatRestartsStaysPendingUntilItIsBack(t *testing.T) {
	pair(t, func(t *testing.T, a, b *node) {
		client := appconfig.Client{Address: "127.0.0.2", Agent: "sdk"}
		b.listen(t, client)
		twin := b.listen(t, client)
		w, second := &Wait{Began: time.Now()}, []Version{{shop(), 2}}
		publish(t, "two", a, b)
		b.report(t, twin)
		require.Equal(t, 1, a.Await(t.Context(), w, second, time.Second).Items[0].Pending)

		b = startNode(t, "b")
		a.peer, b.peer = b, a
		b.transit.Restarted("b")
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

func TestAwait_EndsForAVersionThatCannotBeConfirmed(t *testing.T) {
	pair(t, func(t *testing.T, a, b *node) {
		publish(t, "two", a, b)
		absent, began := naming.ServiceKey{Namespace: "public", Group: "g", Name: "absent"}, time.Now()
		for v, want := range map[Version]string{
			{shop(), 0}: api.DeliveryConfirmed, {shop(), 1}: api.DeliveryReplaced, {shop(), 2}: api.DeliveryConfirmed,
			{shop(), 3}: api.DeliveryNotFound, {absent, 0}: api.DeliveryNotFound,
		} {
			p := a.Await(t.Context(), &Wait{Began: began}, []Version{v}, time.Minute)
			require.Equal(t, want, p.Items[0].State, v)
			require.Equal(t, want == api.DeliveryConfirmed, p.Complete, v)
		}
		require.Zero(t, time.Since(began))
	})
}
