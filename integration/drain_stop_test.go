package integration

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
)

const exitLastInstance = 4

func stageAddress(port int) string { return fmt.Sprintf("%s:%d", stageIP, port) }

// drain runs the command for addresses of the stage's service, and returns its result and exit code.
func (s *stage) drain(n *Node, args ...string) (result api.DrainResult, code int) {
	s.t.Helper()
	out, stderr, code := n.Tool(s.t, append([]string{"instance", "drain", "-o", "json"}, args...)...)
	require.NoError(s.t, json.Unmarshal([]byte(out), &result), stderr)
	return result, code
}

// call subscribes to the stage's service from another host, once all nodes list a number of instances.
func (s *stage) call(instances int, options ...GRPCOption) *Conn {
	s.t.Helper()
	for _, n := range s.Nodes {
		awaitAddresses(s.t, n, s.service.Name, instances)
	}
	caller := Connect(s.t, s.n3.GRPCAddr(), append(options, WithClientIP("127.0.0.77"))...)
	caller.Subscribe(s.t, s.service, "")
	return caller
}

func (s *stage) inTraffic(n *Node) []string {
	s.t.Helper()
	var listed struct{ Instances []api.Instance }
	require.NoError(s.t, json.Unmarshal([]byte(n.RequireTool(s.t, "instance", "list", s.service.Name, "--consistent", "-o", "json")), &listed))
	var addresses []string
	for _, i := range listed.Instances {
		if i.InTraffic {
			addresses = append(addresses, i.Address)
		}
	}
	return addresses
}

func TestInstanceDrain_LeavesTheLastInstanceInTraffic(t *testing.T) {
	simulateStage(t, func(t *testing.T, s *stage) {
		s.publish(s.n1, 1)
		s.publish(s.n2, 2)
		s.call(2, WithSetup(Fields{"clientVersion": "Nacos-Go-Client:v2.3.2"}))

		result, code := s.drain(s.n1, stageIP)
		require.Equal(t, exitLastInstance, code)
		require.False(t, result.SafeToStop)
		require.Len(t, result.Items, 1)
		require.Len(t, result.Last, 1)
		require.Equal(t, []string{result.Last[0].Address}, s.inTraffic(s.n2))

		result, code = s.drain(s.n1, stageIP, "--force")
		require.Zero(t, code)
		require.True(t, result.Complete)
		require.False(t, result.SafeToStop)
		require.Len(t, result.Ignoring, 1, "this SDK keeps its last list")
		require.Equal(t, "127.0.0.77", result.Ignoring[0].IP)
		require.Empty(t, s.inTraffic(s.n2))

		eventually(t, 2*time.Minute, func() error {
			out, _, _ := s.n1.Tool(t, "status")
			if !strings.Contains(out, "rollcall instance undrain "+s.service.Name) {
				return errors.New(out)
			}
			return nil
		})
	})
}

func TestInstanceDrain_TakesTheLastInstanceOfAServiceWithoutCallers(t *testing.T) {
	simulateStage(t, func(t *testing.T, s *stage) {
		s.publish(s.n1, 1).Subscribe(t, s.service, "") // as frameworks do
		result, code := s.drain(s.n1, stageAddress(1))
		require.Zero(t, code)
		require.True(t, result.SafeToStop)
	})
}

func TestInstanceDrain_AScriptAtTheHostOfAnInstanceIsACallerOnlyIfItPolls(t *testing.T) {
	simulateStage(t, func(t *testing.T, s *stage) {
		const address = "127.0.0.1:1" // the queries come from this host
		s.connect(s.n1).Register(t, s.service, Instance("127.0.0.1", 1)).OK(t)
		query := func(agent string) int {
			s.n1.Query(t, "GET", "/nacos/v1/ns/instance/list", s.service.Params(), WithHeader("User-Agent", agent))
			_, code := s.drain(s.n1, address, "--dry-run")
			return code
		}
		require.Zero(t, query("curl/8.0"))
		pause(t, 5*time.Second)
		require.Equal(t, exitLastInstance, query("curl/8.0"))
		pause(t, time.Minute)
		require.Zero(t, query("curl/8.0"))
		require.Equal(t, exitLastInstance, query("Nacos-Java-Client:v1.4.7"))

		pause(t, time.Minute)
		query("curl/8.0")
		result, _ := s.drain(s.n1, address, "--wait=0")
		require.True(t, result.SafeToStop, "a single query leaves no cache to wait for")
	})
}

func TestInstanceDrain_LeavesTheLastInstanceOfAClusterThatCallersAskFor(t *testing.T) {
	simulateStage(t, func(t *testing.T, s *stage) {
		for port, cluster := range []string{"east", "west", "north"} {
			s.connect(s.n1).Register(t, s.service, Instance(stageIP, port+1, Fields{"clusterName": cluster})).OK(t)
		}
		s.call(3).Subscribe(t, s.service, "east")
		list(t, s.n2, s.service.Params().With(Params{"clusters": "west,south"}))
		list(t, s.n2, s.service.Params()) // another application at the same host

		result, code := s.drain(s.n1, stageIP, "--settle=0s")
		require.Equal(t, exitLastInstance, code)
		require.Len(t, result.Last, 2)
		require.Equal(t, []string{stageAddress(1), stageAddress(2)}, s.inTraffic(s.n2))

		result, code = s.drain(s.n1, stageAddress(1), "--settle=0s", "--force")
		require.Zero(t, code)
		require.False(t, result.SafeToStop, "the subscriber of east has no instance")
		result, _ = s.drain(s.n1, stageAddress(3), "--settle=0s")
		require.True(t, result.SafeToStop, "that subscriber has never used north")
	})
}

func TestInstanceDrain_FailsIfTheOtherInstanceEndsDuringTheWait(t *testing.T) {
	simulateStage(t, func(t *testing.T, s *stage) {
		s.publish(s.n1, 1)
		other := s.publish(s.n2, 2)
		s.call(2)
		var stderr string
		var code int
		var draining sync.WaitGroup
		draining.Go(func() { _, stderr, code = s.n1.Tool(t, "instance", "drain", stageAddress(1), "--settle=5s") })
		pause(t, 2*time.Second)
		s.withdraw(other, 2)
		draining.Wait()
		require.Equal(t, 1, code)
		require.Contains(t, stderr, "callers have no instance in traffic")
	})
}

func TestInstanceDrain_OfAnAddressFailsWhileAnotherNamespaceCallsIt(t *testing.T) {
	simulateStage(t, func(t *testing.T, s *stage) {
		s.publish(s.n1, 1).Register(t, Service{Namespace: "shop", Name: "billing"}, Instance(stageIP, 1)).OK(t)
		result, code := s.drain(s.n1, stageAddress(1), "--namespace=shop")
		require.Equal(t, 1, code)
		require.Len(t, result.OtherServices, 1)
		require.Len(t, s.inTraffic(s.n1), 1)
	})
}

func TestInstanceDrain_SimultaneousDrainsLeaveOneInstance(t *testing.T) {
	simulateStage(t, func(t *testing.T, s *stage) {
		for port, n := range s.Nodes {
			s.publish(n, port+1)
		}
		s.call(len(s.Nodes))
		for range 10 {
			s.each(portRange(1, len(s.Nodes)), func(port int) error {
				_, err := s.Nodes[port-1].TryRaw("POST", instancesDrain, "wait=0s&address="+stageAddress(port), "")
				return err
			})
			require.Len(t, s.inTraffic(s.n1), 1)
			s.n1.RequireTool(t, "instance", "undrain", stageIP, "--wait")
		}
	})
}

func TestInstanceDrain_NamesTheOtherServicesOfAnAddress(t *testing.T) {
	simulateStage(t, func(t *testing.T, s *stage) {
		s.publish(s.n1, 1).Register(t, Service{Name: "billing"}, Instance(stageIP, 1)).OK(t)
		pause(t, time.Second) // a query would count as a caller

		out := s.n2.RequireTool(t, "instance", "drain", s.service.Name, stageAddress(1))
		require.Contains(t, out, "do not stop yet: the address still gets calls in billing")
		require.NotContains(t, out, "safe to stop")
		require.Contains(t, s.n2.RequireTool(t, "instance", "drain", stageAddress(1)), "\nsafe to stop\n")
	})
}

func TestInstanceDrain_WaitsForTheCacheOfSpringCloud(t *testing.T) {
	simulateStage(t, func(t *testing.T, s *stage) {
		const cache = 35 * time.Second
		for port := 1; port <= 4; port++ {
			s.publish(s.n1, port)
		}
		spring := Fields{"metadata": Fields{"preserved.register.source": "SPRING_CLOUD"}}
		s.call(4).Register(t, Service{Name: "front"}, Instance("127.0.0.77", 80, spring)).OK(t)
		awaitAddresses(t, s.n1, "front", 1)

		began := time.Now()
		out, stderr, code := s.n1.Tool(t, "instance", "drain", stageAddress(1), "--wait=5s")
		require.Zero(t, code, stderr)
		require.Greater(t, time.Since(began), cache)
		require.Contains(t, stderr, "waiting: 1 Spring Cloud caller")
		require.Contains(t, out, "\nsafe to stop\n")

		began = time.Now()
		var result api.DrainResult
		s.n1.Query(t, "POST", instancesDrain, Params{"address": stageAddress(2), "wait": "5s"}).JSON(t, &result)
		require.False(t, result.Complete)
		require.Greater(t, result.CachingMs, (cache - 5*time.Second).Milliseconds())
		result, _ = s.drain(s.n1, stageAddress(3), "--settle=1s")
		require.True(t, result.SafeToStop)
		require.Less(t, time.Since(began), 10*time.Second, "an explicit wait and an explicit settle time apply")
	})
}

func TestInstanceUndrain_WaitsForTheNewProcess(t *testing.T) {
	simulateStage(t, func(t *testing.T, s *stage) {
		process := s.service.at(stageIP, 1)
		s.publish(s.n1, 2)
		register(t, s.n1, process)
		s.call(2)
		s.n1.RequireTool(t, "instance", "drain", stageAddress(1))

		_, stderr, code := s.n2.Tool(t, "instance", "undrain", stageAddress(1), "--wait=3s")
		require.Equal(t, 1, code, "the stopped process is still registered")
		require.Contains(t, stderr, "has not shown that it runs")
		require.Equal(t, []string{stageAddress(2)}, s.inTraffic(s.n1))

		var out string
		var undraining sync.WaitGroup
		undraining.Go(func() { out, stderr, code = s.n2.Tool(t, "instance", "undrain", stageAddress(1), "--wait") })
		pause(t, time.Second)
		register(t, s.n1, process)
		beat(t, s.n1, process)
		undraining.Wait()
		require.Zero(t, code, stderr)
		require.Contains(t, out, "in traffic at all subscribers")
		require.Len(t, s.inTraffic(s.n3), 2)
	})
}

func TestInstanceUndrain_WaitsForRegistrationAndSubscribers(t *testing.T) {
	simulateStage(t, func(t *testing.T, s *stage) {
		s.publish(s.n1, 2)
		frozen := s.call(1, WithoutAck())
		undrain := []string{"instance", "undrain", stageAddress(1), "--wait=3s"}
		_, stderr, code := s.n2.Tool(t, undrain...)
		require.Equal(t, 1, code)
		require.Contains(t, stderr, "is not registered")

		s.publish(s.n1, 1)
		_, stderr, code = s.n2.Tool(t, undrain...)
		require.Equal(t, 1, code)
		require.Contains(t, stderr, "subscribers have not acknowledged")

		frozen.Close()
		require.Contains(t, s.n2.RequireTool(t, undrain...), "in traffic at all subscribers")
	})
}

func TestInstanceUndrain_NamesTheMissingAddressAndRestoresTheOthers(t *testing.T) {
	simulateStage(t, func(t *testing.T, s *stage) {
		s.publish(s.n1, 1)
		s.n1.RequireTool(t, "instance", "drain", stageAddress(1))
		out, stderr, code := s.n1.Tool(t, "instance", "undrain", stageAddress(1), stageAddress(8), stageAddress(9), "--wait=3s")
		require.Equal(t, 1, code)
		require.Contains(t, stderr, "is not registered: "+stageAddress(8)+", "+stageAddress(9))
		require.Contains(t, out, "undrained")
		require.Len(t, s.inTraffic(s.n1), 1)
	})
}

func TestInstanceDrain_AStoppedInstanceIsNoProblem(t *testing.T) {
	simulateStage(t, func(t *testing.T, s *stage) {
		s.publish(s.n1, 2)
		register(t, s.n1, s.service.at(stageIP, 1))
		s.call(2)
		s.n1.RequireTool(t, "instance", "drain", stageAddress(1))
		for range 60 { // it becomes unhealthy, and expires
			pause(t, 2*time.Second)
			require.Empty(t, statusReportOf(t, s.n2, 0).Problems)
		}
	})
}

func TestNodeDrain_IsSafeToStopWhileTheOthersKeepAQuorum(t *testing.T) {
	simulateStage(t, func(t *testing.T, s *stage) {
		s.await(t)
		operator := WithHeader("Authorization", "Bearer "+s.n1.AddApplication(t, "anna", "operator"))
		answer := s.n1.Query(t, "POST", "/rollcall/v1/node/drain", Params{"node": "n2"}, operator)
		require.Equal(t, http.StatusNoContent, answer.Status, answer.Body)
		require.Equal(t, "n2 drained, and safe to stop\n", s.n2.RequireTool(t, "node", "drain", "n2", "--wait"))
		require.Contains(t, s.n1.RequireTool(t, "status", "-o", "json"), api.ProblemNodeDraining)
		require.Regexp(t, `\nn2 .* draining `, s.n1.RequireTool(t, "status"))
		require.Contains(t, s.n1.RequireTool(t, "node", "list"), "all nodes that are not drained are ready")

		_, stderr, code := s.n3.Tool(t, "node", "drain", "n3", "--wait=5s")
		require.Equal(t, 1, code)
		require.Contains(t, stderr, "1 of 3 voters are available")
		require.Contains(t, statusReportOf(t, s.n1, 1).codes(), string(api.ProblemNodeNotReady))
	})
}
