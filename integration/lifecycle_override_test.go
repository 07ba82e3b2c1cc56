package integration

import (
	"errors"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestLifecycle_OverrideEndsWithADeregistrationRightAfterIt(t *testing.T) {
	simulateStage(t, func(t *testing.T, s *stage) {
		ports := portRange(stagePort, 30)
		registerAll := func() { s.each(ports, func(port int) error { return s.writeAll(s.n1, port, http.MethodPost) }) }
		registerAll()
		s.awaitLists(s.Nodes, ports...)
		// A real follower lags a little by itself. A simulated one needs a closed Raft port for that.
		leader, follower := s.leaderAndFollower()
		s.network.ClosePort(t, "tcp", follower, follower.port-1000, leader)
		s.each(ports, func(port int) error {
			disable := s.service.at(stageIP, port).With(Params{"enabled": "false"})
			err := s.write(leader, http.MethodPut, disable, time.Minute)
			return errors.Join(err, s.writeAll(leader, port, http.MethodDelete))
		})
		s.network.Heal(t)
		pause(t, secs(2))
		registerAll()
		s.requireLasting(ports...)
	})
}

func TestLifecycle_OverrideEndsWithADeregistrationAfterAMove(t *testing.T) {
	simulateStage(t, func(t *testing.T, s *stage) {
		s.publish(s.n3, stagePort)
		s.awaitLists(s.Nodes, stagePort)
		update(t, s.n1, s.service.at(stageIP, stagePort).With(Params{"enabled": "false"}))
		s.awaitLists(s.Nodes)
		s.n3.Restart(t)
		s.await(t)
		s.withdraw(s.connect(s.n2), stagePort)
		pause(t, secs(2))
		s.publish(s.n2, stagePort)
		s.requireLasting(stagePort)
	})
}

func TestLifecycle_DrainedInstanceStaysOutWhileItsDeregistrationIsDelayed(t *testing.T) {
	simulateStage(t, func(t *testing.T, s *stage) {
		conn := s.publish(s.n1, stagePort)
		s.awaitLists(s.Nodes, stagePort)
		s.n1.RequireTool(t, "instance", "drain", s.service.Name, fmt.Sprint(stageIP, ":", stagePort), "--force")
		s.awaitLists(s.Nodes)
		for _, peer := range []*Node{s.n1, s.n2} { // Raft still reaches n3, but gossip over TCP does not
			s.network.ClosePort(t, "tcp", s.n3, s.n3.port-1001, peer)
			s.network.ClosePort(t, "tcp", peer, peer.port-1001, s.n3)
		}
		s.withdraw(conn, stagePort)
		always(t, secs(2), s.lists(s.Nodes))
		s.network.Heal(t)
		always(t, secs(8), s.lists(s.Nodes))
	})
}

func TestLifecycle_DrainSurvivesAReconnect_AndEndsWithItsProcess(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n, s := StartNode(t), newService(t)
		publish := func(port int) *Conn {
			conn := Connect(t, n.GRPCAddr(), WithSetup(Fields{"clientVersion": "Nacos-Java-Client:v2.5.1"}))
			conn.Register(t, s, Instance(stageIP, port)).OK(t)
			return conn
		}
		const drained, other = stageIP + ":7001", stageIP + ":7002"
		publish(7002)
		first := publish(7001)
		n.RequireTool(t, "instance", "drain", s.Name, drained)

		second := publish(7001)
		first.Close()
		require.NoError(t, throughout(t, secs(2), hostsAre(t, n, s, other)), "a reconnect keeps the drain")

		second.Close()
		pause(t, secs(3))
		publish(7001)
		eventually(t, secs(12), hostsAre(t, n, s, drained, other))
	})
}
