package distro

import (
	"io"
	"reflect"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestOutgoing_ClosedBeforeItIsAcceptedLeavesNothingBehind(t *testing.T) {
	t.Parallel()
	const messages, text = 10, "hello"
	a, b := listening(t), listening(t)
	for range messages {
		out, err := a.DialTimeout(addressOf(t, b), soon)
		require.NoError(t, err)
		_, err = io.WriteString(out, text)
		require.NoError(t, err)
		require.NoError(t, out.Close())
	}
	session, err := a.session(addressOf(t, b), soon)
	require.NoError(t, err)
	_, err = session.Ping() // b has now read all that was sent, and has accepted one stream at most
	require.NoError(t, err)

	for range messages {
		in, got := <-b.StreamCh(), make([]byte, len(text))
		_, err := io.ReadFull(in, got)
		require.NoError(t, err)
		require.Equal(t, text, string(got))
		require.NoError(t, in.Close())
	}
	require.Eventually(t, func() bool { return session.NumStreams() == 0 }, soon, time.Millisecond)
	require.Zero(t, reflect.ValueOf(session).Elem().FieldByName("inflight").Len(), "ids of streams that yamux still holds")
}

func TestOutgoing_ShutdownEndsAStreamThatThePeerKeepsOpen(t *testing.T) {
	t.Parallel()
	a, b := listening(t), listening(t)
	out, err := a.DialTimeout(addressOf(t, b), soon)
	require.NoError(t, err)
	<-b.StreamCh() // accepted, so no timeout ends it
	require.NoError(t, out.Close())

	ended := make(chan error, 1)
	go func() { ended <- a.Shutdown() }()
	require.Eventually(t, func() bool { return len(ended) > 0 }, soon, time.Millisecond)
	require.NoError(t, <-ended)
	require.NoError(t, out.Close(), "after Shutdown")
}
