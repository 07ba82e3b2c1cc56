package ephemeral

import (
	"errors"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

func TestLifecycle_OverrideEndsWithADeregistrationRightAfterIt(t *testing.T) {
	SimulateStage(t, func(t *testing.T, s *Stage) {
		ports := PortRange(StagePort, 30)
		registerAll := func() { s.Each(ports, func(port int) error { return s.WriteAll(s.N1, port, http.MethodPost) }) }
		registerAll()
		s.AwaitLists(s.Nodes, ports...)
		// A real follower lags a little by itself. A simulated one needs a closed Raft port for that.
		leader, follower := s.LeaderAndFollower()
		s.Network.ClosePort(t, "tcp", follower, follower.Port-1000, leader)
		s.Each(ports, func(port int) error {
			disable := s.Service.At(StageIP, port).With(Params{"enabled": "false"})
			err := s.Write(leader, http.MethodPut, disable, time.Minute)
			return errors.Join(err, s.WriteAll(leader, port, http.MethodDelete))
		})
		s.Network.Heal(t)
		Pause(t, Secs(2))
		registerAll()
		s.RequireLasting(ports...)
	})
}

func TestLifecycle_OverrideEndsWithADeregistrationAfterAMove(t *testing.T) {
	SimulateStage(t, func(t *testing.T, s *Stage) {
		s.Publish(s.N3, StagePort)
		s.AwaitLists(s.Nodes, StagePort)
		Update(t, s.N1, s.Service.At(StageIP, StagePort).With(Params{"enabled": "false"}))
		s.AwaitLists(s.Nodes)
		s.N3.Restart(t)
		s.AwaitLeader(t)
		s.Withdraw(s.Connect(s.N2), StagePort)
		Pause(t, Secs(2))
		s.Publish(s.N2, StagePort)
		s.RequireLasting(StagePort)
	})
}

func TestLifecycle_DrainedInstanceStaysOutWhileItsDeregistrationIsDelayed(t *testing.T) {
	SimulateStage(t, func(t *testing.T, s *Stage) {
		conn := s.Publish(s.N1, StagePort)
		s.AwaitLists(s.Nodes, StagePort)
		s.N1.RequireTool(t, "instance", "drain", s.Service.Name, fmt.Sprint(StageIP, ":", StagePort), "--force")
		s.AwaitLists(s.Nodes)
		for _, peer := range []*Node{s.N1, s.N2} { // Raft still reaches n3, but gossip over TCP does not
			s.Network.ClosePort(t, "tcp", s.N3, s.N3.Port-1001, peer)
			s.Network.ClosePort(t, "tcp", peer, peer.Port-1001, s.N3)
		}
		s.Withdraw(conn, StagePort)
		Always(t, Secs(2), s.Lists(s.Nodes))
		s.Network.Heal(t)
		Always(t, Secs(8), s.Lists(s.Nodes))
	})
}

func TestLifecycle_DrainSurvivesAReconnect_AndEndsWithItsProcess(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		publish := func(port int) *Conn {
			conn := Connect(t, n.GRPCAddr(), WithSetup(Fields{"clientVersion": "Nacos-Java-Client:v2.5.1"}))
			conn.Register(t, s, Instance(StageIP, port)).OK(t)
			return conn
		}
		const drained = StageIP + ":7001"
		const other = StageIP + ":7002"
		publish(7002)
		first := publish(7001)
		n.RequireTool(t, "instance", "drain", s.Name, drained)

		second := publish(7001)
		first.Close()
		require.NoError(t, Throughout(t, Secs(2), HostsAre(t, n, s, other)), "a reconnect keeps the drain")

		second.Close()
		Pause(t, Secs(3))
		publish(7001)
		Eventually(t, Secs(12), HostsAre(t, n, s, drained, other))
	})
}
