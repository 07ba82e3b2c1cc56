package events

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/naming"
	"rollcall/push"
)

func TestPushFailed_MessageIsStored_SentAndHidden(t *testing.T) {
	dir := t.TempDir()
	first := cluster{}.start(t, "n1", dir)
	first.PushFailed(push.Failure{Service: key("a"), Client: push.Client{Agent: strings.Repeat("x", 1000)}})
	first.all(t, api.EventQuery{})
	first.stop()

	c := cluster{}
	c.start(t, "n1", dir).all(t, api.EventQuery{})
	page, err := c.start(t, "n2", t.TempDir()).Newest(t.Context(), api.EventQuery{}, naming.AllVisible(), 10)
	require.NoError(t, err)
	require.Len(t, page.Items, 1)
	e := &page.Items[0]
	require.Len(t, e.Text, maxText)
	require.Equal(t, e.Text, message.Text(e.TextMessage.Decode()))

	HideClient(e, naming.VisibleIf(func(naming.ServiceKey) bool { return false }))
	require.Equal(t, map[string]string{"agent": api.Hidden}, e.TextMessage.Decode().Params)
	require.Equal(t, e.Text, message.Text(e.TextMessage.Decode()))
}

func TestQuery_EventWithOnlyAText_GetsItsMessage(t *testing.T) {
	for text, want := range map[string]*api.Message{
		"the UDP subscriber stopped querying; its agent is sdk: 1": {
			Code: "event.subscriber-dropped", Params: map[string]string{"agent": "sdk: 1"},
		},
		"an instance was never reached; it is shown as registered: dial: no answer": {
			Code: "event.check-unreachable", Params: map[string]string{"detail": "dial: no answer"},
		},
		"an instance cannot be checked with these settings": {Code: "event.check-misconfigured"},
	} {
		n := alone(t)
		e := About(api.EventKind(strings.TrimPrefix(want.Code, "event.")), key("a"))
		e.Text = text
		n.Record(e)
		shown := n.all(t, api.EventQuery{})[0]
		require.Equal(t, text, shown.Text)
		require.Equal(t, want, shown.TextMessage.Decode())
	}
}
