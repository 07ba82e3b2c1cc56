package server

import (
	"net"
	"testing"

	"github.com/stretchr/testify/require"
)

// About one in a hundred of the ports that the system chooses is taken. The address is one that no other test uses.
func TestOpenMainPort_PortZero_AvoidsTakenUDPPorts(t *testing.T) {
	for range 200 {
		taken, err := new(net.ListenConfig).ListenPacket(t.Context(), "udp", "127.0.0.77:0")
		require.NoError(t, err)
		t.Cleanup(func() { _ = taken.Close() })
	}
	for range 2000 {
		n := &Node{cfg: Config{Bind: "127.0.0.77"}}
		require.NoError(t, n.openMainPort())
		require.Equal(t, n.http.Addr().String(), n.udp.LocalAddr().String())
		require.NoError(t, n.http.Close())
		require.NoError(t, n.udp.Close())
	}
}
