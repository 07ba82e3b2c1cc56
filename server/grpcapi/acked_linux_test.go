package grpcapi

import (
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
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
			require.True(t, acked(c, asked))
		}
		require.False(t, acked(c, asked.Add(time.Minute)), "a later question")
		require.NoError(t, c.Close())
	}
}
