package ephemeral

import (
	"errors"
	"net/http"
	"testing"
	"time"

	. "rollcall/integration"
)

func TestLifecycle_DeregistrationEndsRegistrationsOnBothSidesOfAPartition(t *testing.T) {
	SimulateStage(t, func(t *testing.T, s *Stage) {
		s.Network.Isolate(t, s.N2, s.Nodes...)
		s.Publish(s.N3, StagePort)
		s.AwaitLists([]*Node{s.N1}, StagePort)
		s.N3.Kill(t)
		conn := s.Publish(s.N2, StagePort)
		s.Network.Heal(t)
		s.N3.Restart(t)
		s.AwaitMove(s.N2)
		Pause(t, Secs(3))
		s.Withdraw(conn, StagePort)
		s.RequireLasting()
	})
}

func TestLifecycle_DeregistrationAppliesBeforeItsRegistrationArrives(t *testing.T) {
	SimulateStage(t, func(t *testing.T, s *Stage) {
		s.Network.Isolate(t, s.N3, s.Nodes...)
		s.Publish(s.N1, StagePort)
		s.AwaitLists([]*Node{s.N2}, StagePort)
		s.N1.Kill(t)
		s.Withdraw(s.Connect(s.N3), StagePort)
		s.Network.Heal(t)
		s.N1.Restart(t)
		Always(t, Secs(8), s.Lists([]*Node{s.N3}))
		s.RequireLasting()
	})
}

func TestLifecycle_DeregistrationAtAnIsolatedNodeSurvivesItsCrash(t *testing.T) {
	SimulateStage(t, func(t *testing.T, s *Stage) {
		Register(t, s.N1, s.Lasting(StagePort))
		s.AwaitLists(s.Nodes, StagePort)
		s.Network.Isolate(t, s.N3, s.Nodes...)
		Pause(t, Secs(8)) // n3 knows that it is alone, so no message waits in a socket
		Deregister(t, s.N3, s.Lasting(StagePort))
		Always(t, Secs(3), s.Lists([]*Node{s.N3})) // its file is about a second behind
		s.N3.Kill(t)
		s.Network.Heal(t)
		s.N3.Restart(t)
		s.RequireLasting()
	})
}

// The request waits in a socket or for a leader, depending on when it is sent and how long the partition lasts.
func TestLifecycle_LatePersistentDeregistrationSparesTheSuccessor(t *testing.T) {
	SimulateStage(t, func(t *testing.T, s *Stage) {
		ports := PortRange(StagePort, 10)
		persistent := func(port int) Params { return s.Service.At(StageIP, port).With(Params{"ephemeral": "false"}) }
		for _, port := range ports {
			Register(t, s.N1, persistent(port))
		}
		for _, extra := range []time.Duration{0, Secs(0.5), Secs(1), Secs(3)} {
			s.AwaitLists(s.Nodes, ports...)
			leader, isolated := s.LeaderAndFollower()
			s.Network.Isolate(t, isolated, s.Nodes...)
			s.Each(ports, func(port int) error {
				Pause(t, time.Duration(port-StagePort)*100*time.Millisecond)
				if s.Write(isolated, http.MethodDelete, persistent(port), Secs(1)) == nil {
					return errors.New("an isolated node has acknowledged a persistent write")
				}
				return errors.Join(
					s.Write(leader, http.MethodDelete, persistent(port), time.Minute),
					s.Write(leader, http.MethodPost, persistent(port), time.Minute))
			})
			Pause(t, extra)
			s.Network.Heal(t)
			Always(t, Secs(15), s.Lists([]*Node{leader}, ports...))
		}
		s.RequireLasting(ports...)
	})
}
