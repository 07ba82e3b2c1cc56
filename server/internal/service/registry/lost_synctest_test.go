package registry

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
	"rollcall/server/internal/service/presence"
)

func TestConnectionLost_InstancesStayListedForAWhile(t *testing.T) {
	for name, c := range map[string]struct {
		grace time.Duration
		want  []string
	}{
		"protocol's time": {500 * ms, []string{"500ms"}},
		"none":            {0, []string{"0s"}},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, f *fixture) {
				require.NoError(t, f.Register(t.Context(), service("a"), "conn", host("10.0.0.1")))
				s := tell(f, service("a"))
				f.ConnectionLost("conn", []naming.ServiceKey{service("a"), service("never published")}, presence.Disconnect{})
				f.ConnectionLost("conn", nil, presence.Disconnect{})
				pass(time.Minute)
				require.Equal(t, c.want, s.since())
			}, func(x *config) { x.presence.Grace = c.grace })
		})
	}
}

func TestConnectionLost_BatchIsRemovedTogether(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		require.NoError(t, f.RegisterBatch(t.Context(), service("a"), "conn", []*naming.Registration{
			host("10.0.0.1"), host("10.0.0.2"),
		}))
		s := tell(f, service("a"))
		f.ConnectionLost("conn", []naming.ServiceKey{service("a")}, presence.Disconnect{})
		pass(time.Minute)
		require.Equal(t, []string{"500ms"}, s.since())
	})
}

// Subscribers do not notice a client that reconnects, and its former connection shows nothing
// once the client deregisters.
func TestConnectionLost_ReconnectInTimeIsInvisible(t *testing.T) {
	for name, c := range map[string]struct {
		moved bool
		after time.Duration
	}{
		"by itself":     {false, 400 * ms},
		"asked to move": {true, 9 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, f *fixture) {
				require.NoError(t, f.Register(t.Context(), service("a"), "conn1", host("10.0.0.1")))
				before := f.ServiceInfo(service("a"), naming.Filter{})
				f.ConnectionLost("conn1", []naming.ServiceKey{service("a")}, presence.Disconnect{Moved: c.moved})
				pass(c.after)
				require.NoError(t, f.Register(t.Context(), service("a"), "conn2", host("10.0.0.1")))
				require.Same(t, before, f.ServiceInfo(service("a"), naming.Filter{}))
				pass(time.Minute)
				require.Same(t, before, f.ServiceInfo(service("a"), naming.Filter{}))
				require.Len(t, f.Publishers(service("a")), 1)
				require.NoError(t, f.Deregister(t.Context(), service("a"), "conn2", naming.InstanceKey{IP: "10.0.0.1", Port: 80}))
				require.Empty(t, f.hosts(service("a")))
			})
		})
	}
}

func TestMoving_StaysUntilItsTimeIsOver(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		require.NoError(t, f.Register(t.Context(), service("a"), "conn1", host("10.0.0.1")))
		f.ConnectionLost("conn1", []naming.ServiceKey{service("a")}, presence.Disconnect{Moved: true})
		pass(9900 * ms)
		require.Equal(t, []string{"10.0.0.1"}, f.hosts(service("a")))
		pass(400 * ms)
		require.Empty(t, f.hosts(service("a")))
	})
}

func TestMoving_BatchReturnsOneByOne(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		batch := []*naming.Registration{host("10.0.0.1"), host("10.0.0.2"), host("10.0.0.3")}
		require.NoError(t, f.RegisterBatch(t.Context(), service("a"), "conn1", batch))
		s := tell(f, service("a"))
		f.ConnectionLost("conn1", []naming.ServiceKey{service("a")}, presence.Disconnect{Moved: true})
		for n := range 2 {
			pass(time.Second)
			require.NoError(t, f.RegisterBatch(t.Context(), service("a"), "conn2", batch[:n+1]))
		}
		pass(time.Minute)
		require.Equal(t, []string{"10s 10.0.0.1 10.0.0.2"}, s.since())
	})
}

// While a node is drained, every connection that ends counts as one that moves.
func TestMoving_DrainedNode(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		require.NoError(t, f.AcceptsClients())
		f.drain.Set(true)
		require.Error(t, f.AcceptsClients())
		require.NoError(t, f.Ready(), "the clients that it has are served")
		require.NoError(t, f.Register(t.Context(), service("a"), "conn1", host("10.0.0.1")))
		f.ConnectionLost("conn1", []naming.ServiceKey{service("a")}, presence.Disconnect{})
		pass(9 * time.Second)
		require.Equal(t, []string{"10.0.0.1"}, f.hosts(service("a")))
		pass(2 * time.Second)
		require.Empty(t, f.hosts(service("a")))
	})
}

// A node that stops closes connections, which says nothing about the clients: the other nodes
// wait for them.
func TestMoving_StoppingNode(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		require.NoError(t, f.Register(t.Context(), service("a"), "conn1", host("10.0.0.1")))
		f.drain.Stop()
		f.ConnectionLost("conn1", []naming.ServiceKey{service("a")}, presence.Disconnect{})
		pass(time.Hour)
		require.Equal(t, []string{"10.0.0.1"}, f.hosts(service("a")))
	})
}
