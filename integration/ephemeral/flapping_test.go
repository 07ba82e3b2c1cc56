package ephemeral

import (
	"net"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
	"rollcall/internal/system/socket"
)

func TestFlapping_NodeInACrashLoop_DeadHTTPInstancesExpire(t *testing.T) {
	SimulateStage(t, func(t *testing.T, s *Stage) {
		const timeout = 8 * time.Second
		times := Params{"metadata": BeatTimes(t, Secs(2), timeout, timeout)}
		ports := PortRange(StagePort, 12)
		s.Each(ports, func(port int) error {
			return s.Write(s.N1, http.MethodPost, s.Service.At(StageIP, port).With(times), Secs(3))
		})
		s.AwaitLists(s.Nodes, ports...)
		for began := time.Now(); s.Lists(s.Nodes[:2])() != nil; {
			require.Less(t, time.Since(began), timeout+Secs(30), "the longest delay in limits.md")
			s.N3.Kill(t)
			require.NoError(t, s.N3.Launch())
			Pause(t, Secs(3))
		}
	})
}

func TestFlapping_RejectingFirewall_IsAPartition(t *testing.T) {
	SimulateStage(t, func(t *testing.T, s *Stage) {
		s.Publish(s.N3, StagePort)
		s.AwaitLists(s.Nodes, StagePort)
		s.Network.Reject(t, s.N3, s.N1)
		s.Network.Reject(t, s.N3, s.N2)
		Pause(t, 170*time.Second)
		require.NoError(t, s.Lists(s.Nodes, StagePort)())
	})
}

func TestFlapping_KilledNode_HasTheShortGracePeriod(t *testing.T) {
	SimulateStage(t, func(t *testing.T, s *Stage) {
		s.Publish(s.N3, StagePort)
		s.AwaitLists(s.Nodes, StagePort)
		s.N3.Kill(t)
		Pause(t, Secs(40))
		require.NoError(t, s.Lists(s.Nodes[:2], StagePort)())
		Pause(t, Secs(15))
		require.NoError(t, s.Lists(s.Nodes[:2])())
	})
}

func TestFlapping_NodeThatResumesSlowly_KeepsSuccessors(t *testing.T) {
	SimulateStage(t, func(t *testing.T, s *Stage) {
		ports := PortRange(StagePort, 10)
		s.N3.Pause(t)
		Pause(t, Secs(6)) // the others no longer forward to n3
		s.Each(ports, func(port int) error {
			c, err := socket.Dial(t.Context(), "tcp", s.N3.Addr())
			if err != nil {
				return err
			}
			return abandon(c, "DELETE "+V1Instance+"?"+s.Lasting(port).Encode())
		})
		s.Each(ports, func(port int) error { return s.WriteAll(s.N1, port, http.MethodDelete, http.MethodPost) })
		Pause(t, Secs(1))
		for range 12 {
			s.N3.Resume(t)
			Pause(t, 2*time.Millisecond)
			s.N3.Pause(t)
			Pause(t, 300*time.Millisecond)
		}
		s.N3.Resume(t)
		Always(t, Secs(10), s.Lists(s.Nodes[:2], ports...))
	})
}

// abandon sends a request, and closes its connection without waiting for the answer.
func abandon(c net.Conn, request string) error {
	if _, err := c.Write([]byte(request + " HTTP/1.1\r\nHost: node\r\n\r\n")); err != nil {
		return err
	}
	return c.Close()
}
