package nodes

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// What the process itself promises.

func TestNode_StopIsPromptAndClean(t *testing.T) {
	t.Parallel()
	n := StartNode(t)
	s := Service{Name: "svc-a"}
	c := Connect(t, n.GRPCAddr())
	c.Register(t, s, Instance("10.0.0.1", 1)).OK(t)
	c.Subscribe(t, s, "")
	Register(t, n, s.At("10.0.0.2", 2))
	require.Less(t, n.Stop(t), Secs(12), "within the shutdown timeout")
	c.AwaitEnd(t, Soon)
	require.False(t, n.Running())
	n.Restart(t)
	require.Empty(t, n.Trouble())

	// Idle, it ends at once.
	require.Less(t, n.Stop(t), Secs(5))
}

func TestNode_ReadyAndLive(t *testing.T) {
	t.Parallel()
	n := SharedNode(t)
	for _, path := range []string{"/livez", "/readyz"} {
		require.Equal(t, http.StatusOK, n.Do(t, http.MethodGet, path, nil).Status, path)
	}
	var metrics struct {
		Status string `json:"status"`
	}
	n.Do(t, http.MethodGet, "/nacos/v1/ns/operator/metrics", nil).JSON(t, &metrics)
	require.Equal(t, "UP", metrics.Status, "what 1.x SDKs ask for")
}

// A node that was paused must not treat the pause as silence of its clients.
func TestNode_PausedNodeRemovesNothing(t *testing.T) {
	t.Parallel()
	n := StartNode(t)
	overHTTP, overGRPC := Service{Name: "over-http"}, Service{Name: "over-grpc"}
	c := Connect(t, n.GRPCAddr())
	c.Register(t, overGRPC, Instance("10.0.0.2", 2)).OK(t)
	Register(t, n, overHTTP.At("10.0.0.1", 1).With(Params{"metadata": BeatTimes(t, Secs(1), Secs(3), Secs(5))}))
	Beating(t, n, 500*time.Millisecond, overHTTP.At("10.0.0.1", 1))
	subs := []*Conn{Subscriber(t, n, overHTTP, ""), Subscriber(t, n, overGRPC, "")}

	n.Pause(t)
	Pause(t, Secs(15)) // past every timeout: beats, and silent connections
	n.Resume(t)
	for _, sub := range subs {
		for _, info := range sub.Collect(t, Secs(6)) {
			require.True(t, OnlyHost(t, info).Healthy)
		}
		require.True(t, sub.Alive())
	}
	require.True(t, c.Alive())
	RequireHosts(t, n, overHTTP, "10.0.0.1:1")
	RequireHosts(t, n, overGRPC, "10.0.0.2:2")
}
