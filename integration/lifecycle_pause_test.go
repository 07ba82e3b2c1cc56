package integration

import (
	"errors"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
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
	s := startStage(t)
	ended, replaced := portRange(stagePort, 10), portRange(stagePort+100, 10)
	s.each(replaced, func(port int) error { return s.writeAll(s.n1, port, http.MethodPost) })
	s.awaitLists(s.Nodes, replaced...)
	s.n3.Pause(t)
	pause(t, secs(6)) // the others no longer forward to n3
	s.each(slices.Concat(ended, replaced), func(port int) error {
		methods := endOrReplace(port, ended)
		if s.write(s.n3, methods[0], s.lasting(port), secs(3)) == nil {
			return errors.New("a paused node has answered")
		}
		return s.writeAll(s.n1, port, methods...)
	})
	s.awaitLists(s.Nodes[:2], replaced...)
	s.n3.Resume(t)
	always(t, secs(5), s.lists(s.Nodes[:2], replaced...))
	s.awaitLists(s.Nodes, replaced...)
}

func TestLifecycle_RequestFromTheEndOfAPauseUndoesNothing(t *testing.T) {
	t.Parallel()
	s := startStage(t, WithArgs("--move-rate=0"))
	conn := s.publish(s.n3, stagePort)
	s.awaitLists(s.Nodes, stagePort)
	s.n3.Pause(t)
	pause(t, secs(5))
	failed := make(chan error, 1)
	go func() {
		_, err := conn.TryRegister(s.service, Instance(stageIP, stagePort, Fields{"weight": 2}))
		failed <- err
	}()
	pause(t, 100*time.Millisecond)
	conn.Close()
	s.withdraw(s.connect(s.n2), stagePort)
	s.n3.Resume(t)
	require.Error(t, <-failed)
	always(t, secs(3), s.lists(s.Nodes[1:2]))
	s.awaitLists(s.Nodes)
}

func TestLifecycle_ForwardedRequestsUndoNothingWhenTheirNodeResumes(t *testing.T) {
	t.Parallel()
	s := startStage(t)
	var living []int
	for round := range 6 { // whether the paused node sees the cancellation first is a race
		ended, replaced := portRange(stagePort+100*round, 45), portRange(stagePort+100*round+50, 45)
		living = append(living, replaced...)
		s.each(replaced, func(port int) error { return s.writeAll(s.n1, port, http.MethodPost) })
		s.awaitLists(s.Nodes, living...)
		s.n3.Pause(t)
		s.each(slices.Concat(ended, replaced), func(port int) error {
			return s.writeAll(s.n1, port, endOrReplace(port, ended)...)
		})
		s.awaitLists(s.Nodes[:2], living...)
		s.n3.Resume(t)
		always(t, secs(3), s.lists(s.Nodes[:2], living...))
	}
	s.awaitLists(s.Nodes, living...)
}

func TestLifecycle_ResumedNodeBringsNoDeregisteredInstanceBack(t *testing.T) {
	t.Parallel()
	s := startStage(t, WithArgs("--move-rate=0"))
	for round := range 3 { // whether the node syncs before it sees its connections closed is a race
		ports, conns := portRange(stagePort+100*round, 30), map[int]*Conn{}
		for _, port := range ports {
			conns[port] = s.publish(s.n3, port)
		}
		s.awaitLists(s.Nodes, ports...)
		s.n3.Pause(t)
		pause(t, secs(5))
		for port, conn := range conns {
			conn.Close()
			s.withdraw(s.publish(s.n2, port), port)
		}
		s.awaitLists(s.Nodes[:2])
		pause(t, secs(3))
		s.n3.Resume(t)
		for end := time.Now().Add(secs(5)); time.Now().Before(end); pause(t, 5*time.Millisecond) { // a return is brief
			require.NoError(t, s.lists(s.Nodes[:2])())
		}
		s.awaitLists(s.Nodes)
	}
}
