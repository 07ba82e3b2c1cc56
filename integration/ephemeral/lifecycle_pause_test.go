package ephemeral

import (
	"errors"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// These tests need real processes, because a simulated node cannot notice that it was paused.

// endOrReplace returns the requests that leave an address deregistered, or registered by a successor.
func endOrReplace(port int, ended []int) []string {
	if slices.Contains(ended, port) {
		return []string{http.MethodPost, http.MethodDelete}
	}
	return []string{http.MethodDelete, http.MethodPost}
}

func TestLifecycle_AbandonedRequestsUndoNothingWhenTheirNodeResumes(t *testing.T) {
	t.Parallel()
	s := StartStage(t)
	ended := PortRange(StagePort, 10)
	replaced := PortRange(StagePort+100, 10)
	s.Each(replaced, func(port int) error { return s.WriteAll(s.N1, port, http.MethodPost) })
	s.AwaitLists(s.Nodes, replaced...)
	s.N3.Pause(t)
	Pause(t, Secs(6)) // the others no longer forward to n3
	s.Each(slices.Concat(ended, replaced), func(port int) error {
		methods := endOrReplace(port, ended)
		if s.Write(s.N3, methods[0], s.Lasting(port), Secs(3)) == nil {
			return errors.New("a paused node has answered")
		}
		return s.WriteAll(s.N1, port, methods...)
	})
	s.AwaitLists(s.Nodes[:2], replaced...)
	s.N3.Resume(t)
	Always(t, Secs(5), s.Lists(s.Nodes[:2], replaced...))
	s.AwaitLists(s.Nodes, replaced...)
}

func TestLifecycle_RequestFromTheEndOfAPauseUndoesNothing(t *testing.T) {
	t.Parallel()
	s := StartStage(t, WithArgs("--move-rate=0"))
	conn := s.Publish(s.N3, StagePort)
	s.AwaitLists(s.Nodes, StagePort)
	s.N3.Pause(t)
	Pause(t, Secs(5))
	failed := make(chan error, 1)
	go func() {
		_, err := conn.TryRegister(s.Service, Instance(StageIP, StagePort, Fields{"weight": 2}))
		failed <- err
	}()
	Pause(t, 100*time.Millisecond)
	conn.Close()
	s.Withdraw(s.Connect(s.N2), StagePort)
	s.N3.Resume(t)
	require.Error(t, <-failed)
	Always(t, Secs(3), s.Lists(s.Nodes[1:2]))
	s.AwaitLists(s.Nodes)
}

func TestLifecycle_ForwardedRequestsUndoNothingWhenTheirNodeResumes(t *testing.T) {
	t.Parallel()
	s := StartStage(t)
	var living []int
	for round := range 6 { // whether the paused node sees the cancellation first is a race
		ended := PortRange(StagePort+100*round, 45)
		replaced := PortRange(StagePort+100*round+50, 45)
		living = append(living, replaced...)
		s.Each(replaced, func(port int) error { return s.WriteAll(s.N1, port, http.MethodPost) })
		s.AwaitLists(s.Nodes, living...)
		s.N3.Pause(t)
		s.Each(slices.Concat(ended, replaced), func(port int) error {
			return s.WriteAll(s.N1, port, endOrReplace(port, ended)...)
		})
		s.AwaitLists(s.Nodes[:2], living...)
		s.N3.Resume(t)
		Always(t, Secs(3), s.Lists(s.Nodes[:2], living...))
	}
	s.AwaitLists(s.Nodes, living...)
}

func TestLifecycle_ResumedNodeBringsNoDeregisteredInstanceBack(t *testing.T) {
	t.Parallel()
	s := StartStage(t, WithArgs("--move-rate=0"))
	for round := range 3 { // whether the node syncs before it sees its connections closed is a race
		ports := PortRange(StagePort+100*round, 30)
		conns := map[int]*Conn{}
		for _, port := range ports {
			conns[port] = s.Publish(s.N3, port)
		}
		s.AwaitLists(s.Nodes, ports...)
		s.N3.Pause(t)
		Pause(t, Secs(5))
		for port, conn := range conns {
			conn.Close()
			s.Withdraw(s.Publish(s.N2, port), port)
		}
		s.AwaitLists(s.Nodes[:2])
		Pause(t, Secs(3))
		s.N3.Resume(t)
		for end := time.Now().Add(Secs(5)); time.Now().Before(end); Pause(t, 5*time.Millisecond) { // a return is brief
			require.NoError(t, s.Lists(s.Nodes[:2])())
		}
		s.AwaitLists(s.Nodes)
	}
}
