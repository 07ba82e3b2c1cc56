package grpcapi

import (
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"rollcall/internal/system/socket"
	"rollcall/internal/wire"
)

// On a fast network the acknowledgement arrives within one tick of the kernel's clock, and can
// appear to be older than the question.
func TestAcked_CountsAnImmediateAcknowledgement(t *testing.T) {
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer func() { _ = l.Close() }()
	for range 10 {
		asked := time.Now()
		c, err := new(net.Dialer).DialContext(t.Context(), "tcp", l.Addr().String())
		require.NoError(t, err)
		_, err = c.Write([]byte("?"))
		require.NoError(t, err)
		for time.Since(asked) < 10*time.Millisecond {
			require.True(t, socket.Acked(c, asked))
		}
		require.False(t, socket.Acked(c, asked.Add(time.Minute)), "a later question")
		require.NoError(t, c.Close())
	}
}

// A node without CPU time may have queued its request for seconds. The host cannot acknowledge what was never sent.
func TestConn_OutlastsARequestThatTheNodeHasNotSent(t *testing.T) {
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	n := serve(t, Config{IP: "127.0.0.1", Idle: time.Hour, Detect: time.Hour, SetupWait: time.Hour}, l)
	conn, err := grpc.NewClient(l.Addr().String(), grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDefaultCallOptions(grpc.ForceCodecV2(wire.Codec{})))
	require.NoError(t, err)
	defer func() { require.NoError(t, conn.Close()) }()
	c := &client{ClientConn: conn, n: n}
	c.open(t)
	c.say(t, "ConnectionSetupRequest", namingSetup)
	require.Equal(t, healthy, c.call(t, "HealthCheckRequest", "{}"))

	x := n.conn(t)
	require.Eventually(t, func() bool { return !socket.Acked(x.raw, time.Now().Add(-time.Second)) }, time.Minute, 10*time.Millisecond)
	x.mu.Lock()
	x.askedAt = time.Since(n.started)
	x.mu.Unlock()
	x.checkSilence()
	x.mu.Lock()
	defer x.mu.Unlock()
	require.Empty(t, x.reason)
}
