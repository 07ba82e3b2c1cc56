package ephemeral

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

func TestLifecycle_DeregistrationSurvivesTwoMoves(t *testing.T) {
	SimulateStage(t, func(t *testing.T, s *Stage) {
		s.Publish(s.N1, StagePort)
		s.AwaitLists(s.Nodes, StagePort)
		s.N1.Stop(t)
		s.Publish(s.N2, StagePort)
		s.N1.Restart(t)
		s.AwaitMove(s.N2)
		s.N2.Restart(t)
		s.Withdraw(s.Connect(s.N3), StagePort)
		s.RequireLasting()
	})
}

func TestLifecycle_DeregistrationSurvivesASecondRestart(t *testing.T) {
	SimulateStage(t, func(t *testing.T, s *Stage) {
		ports := PortRange(StagePort, 30)
		s.Each(ports, func(port int) error { return s.WriteAll(s.N3, port, http.MethodPost) })
		s.AwaitLists(s.Nodes, ports...)
		s.N2.Stop(t)
		s.N1.Restart(t) // this run of n1 knows the first run of n2 only through n3
		s.N2.Restart(t)
		Pause(t, time.Second)
		s.Each(ports, func(port int) error { return s.WriteAll(s.N3, port, http.MethodDelete) })
		s.AwaitLists(s.Nodes)
		s.N2.Restart(t)
		Always(t, Secs(8), s.Lists(s.Nodes))
	})
}

func TestLifecycle_DeregistrationDuringAShutdownApplies(t *testing.T) {
	SimulateStage(t, func(t *testing.T, s *Stage) {
		conn := s.Publish(s.N3, StagePort)
		// This client does not move, which prolongs the shutdown.
		Connect(t, s.N3.GRPCAddr(), WithSetup(Fields{"clientVersion": "Nacos-Java-Client:v2.5.1"}))
		s.AwaitLists(s.Nodes, StagePort)
		stopped := make(chan error, 1)
		go func() {
			_, err := s.N3.Terminate()
			stopped <- err
		}()
		conn.AwaitEnd(t, StopTimeout)
		s.Withdraw(s.Connect(s.N1), StagePort)
		require.NoError(t, <-stopped)
		s.RequireLasting()
	})
}

func TestLifecycle_StoppedNodeBringsNoDeregisteredInstanceBack(t *testing.T) {
	SimulateStage(t, func(t *testing.T, s *Stage) {
		s.Publish(s.N3, StagePort)
		s.AwaitLists(s.Nodes, StagePort)
		s.N3.Stop(t)
		s.Withdraw(s.Publish(s.N1, StagePort), StagePort)
		s.AwaitLists(s.Running())
		Pause(t, Secs(8)) // longer than the grace period
		for _, n := range s.Running() {
			n.Kill(t)
			n.Restart(t)
			Pause(t, time.Second)
		}
		Pause(t, Secs(5))
		s.N3.Restart(t)
		Always(t, Secs(8), s.Lists(s.Nodes))
	}, WithArgs("--grace=5s"))
}

func TestLifecycle_ExpiredInstancesStayGoneAfterARestartOfAllNodes(t *testing.T) {
	SimulateStage(t, func(t *testing.T, s *Stage) {
		ports := PortRange(StagePort, 30)
		for _, port := range ports {
			Register(t, s.N1, s.Service.At(StageIP, port))
		}
		s.AwaitLists(s.Nodes, ports...)
		s.N3.Stop(t)
		Eventually(t, 4*time.Minute, s.Lists(s.Running()))
		s.N1.Stop(t)
		s.N2.Stop(t)
		s.StartAll(t)
		s.RequireLasting() // n3 lists its file until it has heard from a peer
	})
}

// Nodes do not probe loopback addresses, so this test needs real processes in a network.
func TestLifecycle_RestartedNodeShowsNoDeadInstanceAsHealthy(t *testing.T) {
	t.Parallel()
	network := StartNetwork(t)
	s := StartStage(t, network.On(), WithArgs("--move-rate=0"))
	ip := network.Address(TestHost)
	living := ListenAsApplication(t, ip)
	dead := ListenAsApplication(t, ip)
	for _, port := range []int{living.Number, dead.Number} {
		Connect(t, s.N3.GRPCAddr()).Register(t, s.Service, Instance(ip, port)).OK(t)
	}
	require.Eventually(t, func() bool { return min(living.Accepted.Load(), dead.Accepted.Load()) >= 3 },
		2*time.Minute, 50*time.Millisecond, "each node probes both instances")
	onlyLivingIsHealthy := func(n *Node) func() error {
		return func() error {
			info := List(t, n, s.Service.Params())
			l, _ := info.Host(living.Addr().String())
			if d, _ := info.Host(dead.Addr().String()); d.Healthy || !l.Healthy {
				return fmt.Errorf("healthy at %s: the dead instance %t, the living one %t", n.Name, d.Healthy, l.Healthy)
			}
			return nil
		}
	}

	s.N3.Pause(t)
	defer s.N3.Resume(t)
	require.NoError(t, dead.Close())
	Eventually(t, time.Minute, onlyLivingIsHealthy(s.N1))
	s.N2.Restart(t)
	Eventually(t, Secs(30), onlyLivingIsHealthy(s.N2)) // the removal takes three minutes
}
