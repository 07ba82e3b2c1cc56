package server

import (
	"net"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNotifySystemd_SendsReady(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s")
	t.Setenv("NOTIFY_SOCKET", path)
	require.Error(t, notifySystemd(t.Context()))

	socket, err := new(net.ListenConfig).ListenPacket(t.Context(), "unixgram", path)
	require.NoError(t, err)
	defer func() { require.NoError(t, socket.Close()) }()
	require.NoError(t, notifySystemd(t.Context()))
	message := make([]byte, 64)
	size, _, err := socket.ReadFrom(message)
	require.NoError(t, err)
	require.Equal(t, "READY=1", string(message[:size]))
}
