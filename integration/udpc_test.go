package integration

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// A server identifies subscribers by their address, so a socket may receive datagrams for a
// former owner of its port.
func TestUDP_PassesOverWhatItDidNotAskFor(t *testing.T) {
	t.Parallel()
	n := SharedNode(t)
	former := ListenUDP(t, true)
	s := NewService(t)
	former.Subscribe(t, n, s.Params())
	former.Next(t, Soon)
	socket := &UDP{Socket: former.Socket, AutoAck: true, asked: make(map[string]bool)}
	other := NewService(t)
	socket.Subscribe(t, n, other.Params())
	socket.Next(t, Soon)
	Register(t, n, s.At("10.0.0.1", 1))
	socket.Quiet(t, Secs(1))
	Register(t, n, other.At("10.0.0.1", 1))
	require.Equal(t, "DEFAULT_GROUP@@"+other.Name, socket.Next(t, Soon).Info.Name)
}
