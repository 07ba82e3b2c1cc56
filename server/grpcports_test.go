package server

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"rollcall/internal/system/socket"
	"rollcall/internal/testing/simulation"
	"rollcall/internal/wire"
)

// Peers and load balancers test the gRPC port with such connections.
func TestFirstUser_IsRefusedForClients_NotForTCPChecks(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		addFirstUser := func(connect func(*Node)) error {
			cfg := nodeConfig(t)
			cfg.Auth = DefaultConfig().Auth
			n := runNode(t, cfg)
			connect(n)
			synctest.Wait()
			return adminOf(t, n).AddUser(t.Context(), "anna", "correct horse battery", "", nil, false)
		}
		require.NoError(t, addFirstUser(func(n *Node) {
			conn, err := socket.DialTCP(t.Context(), n.GRPCAddr())
			require.NoError(t, err)
			t.Cleanup(func() { _ = conn.Close() })
		}))
		require.ErrorContains(t, addFirstUser(func(n *Node) {
			connectAndCall(t, n, wire.TypeInstance, registration("orders", 1))
		}), "clients without credentials")
	})
}
