package peers

import (
	"net"
	"sync/atomic"
	"testing"
	"time"

	"rollcall/internal/problem"

	"github.com/stretchr/testify/require"

	"rollcall/consistency/peernet"
	"rollcall/distro"
	"rollcall/server/internal/cluster/peers/internal/peerpb"
)

// refusing returns a port that closes each connection, and the number of connections.
func refusing(t *testing.T) (port int, dialed *atomic.Int64) {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	dialed = new(atomic.Int64)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			dialed.Add(1)
			_ = conn.Close()
		}
	}()
	t.Cleanup(func() {
		_ = l.Close()
		<-done
	})
	return l.Addr().(*net.TCPAddr).Port, dialed
}

// The library dials an address again and again, as long as the connection is not closed.
func TestClient_DialsNoFormerAddress(t *testing.T) {
	former, dialedFormer := refusing(t)
	present, dialed := refusing(t)
	members := nodes{}
	c := newClient(members, peernet.New("c", problem.NewReporter(nil)))
	t.Cleanup(func() { require.NoError(t, c.close()) })
	call := func() {
		require.Error(t, c.Call(t.Context(), "n2", "State", &peerpb.StateRequest{}, new(peerpb.StateReply)))
	}
	again := func(dialed *atomic.Int64) {
		before := dialed.Load()
		require.Eventually(t, func() bool { return dialed.Load() >= before+3 }, 20*time.Second, ms)
	}
	members["n2"] = distro.Member{Name: "n2", IP: "127.0.0.1", PeerPort: former, Alive: true}
	call()
	again(dialedFormer)
	members["n2"] = distro.Member{Name: "n2", IP: "127.0.0.1", PeerPort: present, Alive: true}
	call()
	again(dialed)
	before := dialedFormer.Load() // a connection that was under way has arrived
	again(dialed)
	require.Equal(t, before, dialedFormer.Load(), "the node has another address")
	c.drop("n2")
	members["n3"] = distro.Member{Name: "n3", IP: "127.0.0.1", PeerPort: former, Alive: true}
	_ = c.Call(t.Context(), "n3", "State", &peerpb.StateRequest{}, new(peerpb.StateReply))
	again(dialedFormer)
	before = dialed.Load()
	again(dialedFormer)
	require.Equal(t, before, dialed.Load(), "the node is dead")
}
