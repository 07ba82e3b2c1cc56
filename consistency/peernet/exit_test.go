package peernet

import (
	"io"
	"net"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNetwork_HasExited_OnlyAfterTheKernelHasClosedAConnection(t *testing.T) {
	for name, c := range map[string]struct {
		end    func(*conn, *net.TCPConn) error
		exited bool
	}{
		"the process ends":         {func(_ *conn, raw *net.TCPConn) error { return raw.Close() }, true},
		"it closes one connection": {func(c *conn, _ *net.TCPConn) error { return c.Close() }, false},
		"a firewall resets it": {func(_ *conn, raw *net.TCPConn) error {
			_ = raw.SetLinger(0)
			return raw.Close()
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			secret := NewSecret()
			watcher := with(t, here, secret)
			peer := with(t, there, secret)
			l, err := watcher.Listen("127.0.0.1:0")
			require.NoError(t, err)
			defer func() { require.NoError(t, l.Close()) }()
			read := make(chan struct{})
			go func() {
				defer close(read)
				if accepted, err := l.Accept(); err == nil {
					_, _ = io.ReadAll(accepted)
					_ = accepted.Close()
				}
			}()
			dialed, err := peer.Dial(t.Context(), l.Addr().String(), here)
			require.NoError(t, err)

			theirs := dialed.(*conn)
			require.NoError(t, c.end(theirs, theirs.wire.Conn.(*net.TCPConn)))
			<-read
			require.Equal(t, c.exited, watcher.HasExited(there))

			_, dialErr, _ := exchange(t, peer, watcher, here)
			require.NoError(t, dialErr)
			require.False(t, watcher.HasExited(there), "it runs again")
		})
	}
}
