//go:build unix

package sdk

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
	"rollcall/integration/internal/external"
)

// firstListScene is a node with a program of clients/first-list, which prints a list as its ports.
type firstListScene struct {
	node    *Node
	program *external.ConfigProcess
}

func startFirstListScene(t *testing.T, language, version string) firstListScene {
	t.Helper()
	folder, err := filepath.Abs(filepath.Join("clients", "first-list", language))
	require.NoError(t, err)
	program := external.ConfigProgram{
		Path: filepath.Join(folder, "run"),
		Env:  external.InstallClient(t, folder, version),
	}
	n := StartNode(t)
	return firstListScene{node: n, program: program.Start(t, &Cluster{Nodes: []*Node{n}}, t.TempDir())}
}

// change registers (POST) or deregisters (DELETE) instances that need no heartbeat. Port 1 is in the cluster c1.
func (s firstListScene) change(t *testing.T, method, service string, ports ...int) {
	t.Helper()
	for _, port := range ports {
		RequireOK(t, s.node.Query(t, method, "/nacos/v1/ns/instance", Params{
			"serviceName": service, "ip": "127.0.0.9", "port": fmt.Sprint(port), "clusterName": fmt.Sprint("c", port),
			"metadata": `{"preserved.heart.beat.timeout":"3600000","preserved.ip.delete.timeout":"3600000"}`,
		}))
	}
}

// answers requires a result at the first attempt.
func (s firstListScene) answers(t *testing.T, command, want string) {
	t.Helper()
	require.Equal(t, want, s.program.Result(t, command), command)
}

// awaitEvent waits until the last event of a service's listener has the ports.
func (s firstListScene) awaitEvent(t *testing.T, service, want string) {
	t.Helper()
	Eventually(t, Secs(20), func() error {
		if got := s.program.Result(t, "event "+service); got != want {
			return fmt.Errorf("the last event of %s is %s, want %s", service, got, want)
		}
		return nil
	})
}

func TestRuntimes_FirstListInJava(t *testing.T) {
	ParallelWithRuntimes(t)
	for _, version := range []string{"2.0.4", "2.2.3", "2.3.2", "2.5.1", "3.1.1", "3.2.1"} {
		t.Run(version, func(t *testing.T) {
			s := startFirstListScene(t, "java", version)
			s.program.Do(t, "query absent", "[]") // it is connected
			t.Run("a stalled caller does not replace a newer list", s.stalledCaller)
			t.Run("a first call returns instances", s.firstCalls)
			t.Run("a listener gets its clusters", s.clusters)
			t.Run("an empty service gets an instance", s.emptyService)
			t.Run("the first event needs no push", s.withoutPushes)
		})
	}
}

func (s firstListScene) stalledCaller(t *testing.T) {
	s.change(t, http.MethodPost, "stalled", 1, 2)
	s.node.Pause(t)
	sent := s.program.Result(t, "stall stalled")
	s.node.Resume(t)
	require.Equal(t, "sent", sent)
	require.Equal(t, "received", external.NextLine(t, s.program.Results))
	s.change(t, http.MethodDelete, "stalled", 1)
	s.awaitEvent(t, "stalled", "[2]")
	s.answers(t, "release", "done")
	s.answers(t, "list stalled", "[2]")
	s.answers(t, "event stalled", "[2]")
}

// firstCalls makes the calls that subscribe and use the response.
func (s firstListScene) firstCalls(t *testing.T) {
	for k, call := range []struct{ command, want string }{
		{"list %s", "[1 2]"}, {"list %s c1", "[1]"}, {"select %s c2", "[2]"},
	} {
		service := fmt.Sprint("called", k)
		s.change(t, http.MethodPost, service, 1, 2)
		s.answers(t, fmt.Sprintf(call.command, service), call.want)
	}
}

func (s firstListScene) clusters(t *testing.T) {
	s.change(t, http.MethodPost, "zoned", 1, 2, 3)
	s.answers(t, "subscribe zoned c2 c1", "done")
	s.awaitEvent(t, "zoned", "[1 2]")
	s.answers(t, "unsubscribe zoned c2 c1", "done")
	s.change(t, http.MethodDelete, "zoned", 1)
	s.answers(t, "subscribe zoned c2 c1", "done")
	s.awaitEvent(t, "zoned", "[2]")
	s.answers(t, "list zoned c2 c1", "[2]")
}

func (s firstListScene) emptyService(t *testing.T) {
	s.answers(t, "list empty", "[]")
	s.answers(t, "subscribe empty", "done")
	s.change(t, http.MethodPost, "empty", 1)
	s.awaitEvent(t, "empty", "[1]")
	s.answers(t, "select empty", "[1]")
}

func (s firstListScene) withoutPushes(t *testing.T) {
	s.node.RequireTool(t, "switch", "set", "pushEnabled", "false")
	s.change(t, http.MethodPost, "unpushed", 1, 2)
	s.answers(t, "subscribe unpushed", "done")
	s.awaitEvent(t, "unpushed", "[1 2]")
}

// The SDK calls a listener from the goroutine that has stored the list. If the caller of Subscribe stores the first one,
// the callback of a push can overtake it.
func TestRuntimes_FirstListInGo(t *testing.T) {
	Long(t)
	Alone(t)
	for _, version := range []string{"2.2.7", "2.3.2"} {
		t.Run(version, func(t *testing.T) {
			s := startFirstListScene(t, "go", version)
			t.Run("a slow first callback", func(t *testing.T) {
				for round := range 10 { // the last ones outlast the node's wait for the acknowledgement
					service := fmt.Sprint("slow", round)
					s.slowCallback(t, time.Duration(round+1)*100*time.Millisecond, service)
				}
			})
			t.Run("a subscription from a callback", func(t *testing.T) {
				for round := range 5 {
					s.slowCallback(t, 100*time.Millisecond, fmt.Sprint("outer", round), fmt.Sprint("inner", round))
				}
			})
		})
	}
}

// slowCallback changes the services during the first callback of the first one, which subscribes to the others.
func (s firstListScene) slowCallback(t *testing.T, takes time.Duration, services ...string) {
	t.Helper()
	for _, service := range services {
		s.change(t, http.MethodPost, service, 1, 2)
	}
	s.answers(t, "subscribe "+strings.Join(services, " "), "called")
	for _, service := range services {
		s.change(t, http.MethodDelete, service, 1)
	}
	Pause(t, takes)
	s.answers(t, "release", "done")
	for _, service := range services {
		s.awaitEvent(t, service, "[2]")
	}
}
