package integration

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestLifecycle_DeregistrationSurvivesTwoMoves(t *testing.T) {
	simulateStage(t, func(t *testing.T, s *stage) {
		s.publish(s.n1, stagePort)
		s.awaitLists(s.Nodes, stagePort)
		s.n1.Stop(t)
		s.publish(s.n2, stagePort)
		s.n1.Restart(t)
		s.awaitMove(s.n2)
		s.n2.Restart(t)
		s.withdraw(s.connect(s.n3), stagePort)
		s.requireLasting()
	})
}

func TestLifecycle_DeregistrationSurvivesASecondRestart(t *testing.T) {
	simulateStage(t, func(t *testing.T, s *stage) {
		ports := portRange(stagePort, 30)
		s.each(ports, func(port int) error { return s.writeAll(s.n3, port, http.MethodPost) })
		s.awaitLists(s.Nodes, ports...)
		s.n2.Stop(t)
		s.n1.Restart(t) // this run of n1 knows the first run of n2 only through n3
		s.n2.Restart(t)
		pause(t, time.Second)
		s.each(ports, func(port int) error { return s.writeAll(s.n3, port, http.MethodDelete) })
		s.awaitLists(s.Nodes)
		s.n2.Restart(t)
		always(t, secs(8), s.lists(s.Nodes))
	})
}

func TestLifecycle_DeregistrationDuringAShutdownApplies(t *testing.T) {
	simulateStage(t, func(t *testing.T, s *stage) {
		conn := s.publish(s.n3, stagePort)
		// This client does not move, which prolongs the shutdown.
		Connect(t, s.n3.GRPCAddr(), WithSetup(Fields{"clientVersion": "Nacos-Java-Client:v2.5.1"}))
		s.awaitLists(s.Nodes, stagePort)
		stopped := make(chan error, 1)
		go func() {
			_, err := s.n3.Terminate()
			stopped <- err
		}()
		conn.AwaitEnd(t, stopTimeout)
		s.withdraw(s.connect(s.n1), stagePort)
		require.NoError(t, <-stopped)
		s.requireLasting()
	})
}

func TestLifecycle_StoppedNodeBringsNoDeregisteredInstanceBack(t *testing.T) {
	simulateStage(t, func(t *testing.T, s *stage) {
		s.publish(s.n3, stagePort)
		s.awaitLists(s.Nodes, stagePort)
		s.n3.Stop(t)
		s.withdraw(s.publish(s.n1, stagePort), stagePort)
		s.awaitLists(s.Running())
		pause(t, secs(8)) // longer than the grace period
		for _, n := range s.Running() {
			n.Kill(t)
			n.Restart(t)
			pause(t, time.Second)
		}
		pause(t, secs(5))
		s.n3.Restart(t)
		always(t, secs(8), s.lists(s.Nodes))
	}, WithArgs("--grace=5s"))
}

func TestLifecycle_ExpiredInstancesStayGoneAfterARestartOfAllNodes(t *testing.T) {
	simulateStage(t, func(t *testing.T, s *stage) {
		ports := portRange(stagePort, 30)
		for _, port := range ports {
			register(t, s.n1, s.service.at(stageIP, port))
		}
		s.awaitLists(s.Nodes, ports...)
		s.n3.Stop(t)
		eventually(t, 4*time.Minute, s.lists(s.Running()))
		s.n1.Stop(t)
		s.n2.Stop(t)
		s.StartAll(t)
		s.requireLasting() // n3 lists its file until it has heard from a peer
	})
}

// Nodes do not probe loopback addresses, so this test needs real processes in a network.
func TestLifecycle_RestartedNodeShowsNoDeadInstanceAsHealthy(t *testing.T) {
	t.Parallel()
	network := StartNetwork(t)
	s, ip := startStage(t, network.On(), WithArgs("--move-rate=0")), network.address(testHost)
	living, dead := listenAsApplication(t, ip), listenAsApplication(t, ip)
	for _, port := range []int{living.number, dead.number} {
		Connect(t, s.n3.GRPCAddr()).Register(t, s.service, Instance(ip, port)).OK(t)
	}
	require.Eventually(t, func() bool { return min(living.accepted.Load(), dead.accepted.Load()) >= 3 },
		2*time.Minute, 50*time.Millisecond, "each node probes both instances")
	onlyLivingIsHealthy := func(n *Node) func() error {
		return func() error {
			info := list(t, n, s.service.Params())
			l, _ := info.Host(living.Addr().String())
			if d, _ := info.Host(dead.Addr().String()); d.Healthy || !l.Healthy {
				return fmt.Errorf("healthy at %s: the dead instance %t, the living one %t", n.name, d.Healthy, l.Healthy)
			}
			return nil
		}
	}

	s.n3.Pause(t)
	defer s.n3.Resume(t)
	require.NoError(t, dead.Close())
	eventually(t, time.Minute, onlyLivingIsHealthy(s.n1))
	s.n2.Restart(t)
	eventually(t, secs(30), onlyLivingIsHealthy(s.n2)) // the removal takes three minutes
}
