package integration

import (
	"errors"
	"net/http"
	"testing"
	"time"
)

func TestLifecycle_DeregistrationEndsRegistrationsOnBothSidesOfAPartition(t *testing.T) {
	simulateStage(t, func(t *testing.T, s *stage) {
		s.network.Isolate(t, s.n2, s.Nodes...)
		s.publish(s.n3, stagePort)
		s.awaitLists([]*Node{s.n1}, stagePort)
		s.n3.Kill(t)
		conn := s.publish(s.n2, stagePort)
		s.network.Heal(t)
		s.n3.Restart(t)
		s.awaitMove(s.n2)
		pause(t, secs(3))
		s.withdraw(conn, stagePort)
		s.requireLasting()
	})
}

func TestLifecycle_DeregistrationAppliesBeforeItsRegistrationArrives(t *testing.T) {
	simulateStage(t, func(t *testing.T, s *stage) {
		s.network.Isolate(t, s.n3, s.Nodes...)
		s.publish(s.n1, stagePort)
		s.awaitLists([]*Node{s.n2}, stagePort)
		s.n1.Kill(t)
		s.withdraw(s.connect(s.n3), stagePort)
		s.network.Heal(t)
		s.n1.Restart(t)
		always(t, secs(8), s.lists([]*Node{s.n3}))
		s.requireLasting()
	})
}

func TestLifecycle_DeregistrationAtAnIsolatedNodeSurvivesItsCrash(t *testing.T) {
	simulateStage(t, func(t *testing.T, s *stage) {
		register(t, s.n1, s.lasting(stagePort))
		s.awaitLists(s.Nodes, stagePort)
		s.network.Isolate(t, s.n3, s.Nodes...)
		pause(t, secs(8)) // n3 knows that it is alone, so no message waits in a socket
		deregister(t, s.n3, s.lasting(stagePort))
		always(t, secs(3), s.lists([]*Node{s.n3})) // its file is about a second behind
		s.n3.Kill(t)
		s.network.Heal(t)
		s.n3.Restart(t)
		s.requireLasting()
	})
}

// The request waits in a socket or for a leader, depending on when it is sent and how long the partition lasts.
func TestLifecycle_LatePersistentDeregistrationSparesTheSuccessor(t *testing.T) {
	simulateStage(t, func(t *testing.T, s *stage) {
		ports := portRange(stagePort, 10)
		persistent := func(port int) Params { return s.service.at(stageIP, port).With(Params{"ephemeral": "false"}) }
		for _, port := range ports {
			register(t, s.n1, persistent(port))
		}
		for _, extra := range []time.Duration{0, secs(0.5), secs(1), secs(3)} {
			s.awaitLists(s.Nodes, ports...)
			leader, isolated := s.leaderAndFollower()
			s.network.Isolate(t, isolated, s.Nodes...)
			s.each(ports, func(port int) error {
				pause(t, time.Duration(port-stagePort)*100*time.Millisecond)
				if s.write(isolated, http.MethodDelete, persistent(port), secs(1)) == nil {
					return errors.New("an isolated node has acknowledged a persistent write")
				}
				return errors.Join(
					s.write(leader, http.MethodDelete, persistent(port), time.Minute),
					s.write(leader, http.MethodPost, persistent(port), time.Minute))
			})
			pause(t, extra)
			s.network.Heal(t)
			always(t, secs(15), s.lists([]*Node{leader}, ports...))
		}
		s.requireLasting(ports...)
	})
}
