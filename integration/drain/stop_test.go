package drain

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	. "rollcall/integration"
)

const exitUnsafe = 4

func stageAddress(port int) string { return fmt.Sprintf("%s:%d", StageIP, port) }

func TestInstanceDrain_LeavesTheLastInstanceInTraffic(t *testing.T) {
	SimulateStage(t, func(t *testing.T, s *Stage) {
		s.Publish(s.N1, 1)
		s.Publish(s.N2, 2)
		s.Call(2, WithSetup(Fields{"clientVersion": "Nacos-Go-Client:v2.3.2"}))

		result, code := s.Drain(s.N1, StageIP)
		require.Equal(t, exitUnsafe, code)
		require.False(t, result.SafeToStop)
		require.Len(t, result.Items, 1)
		require.Len(t, result.Last, 1)
		require.Equal(t, []string{result.Last[0].Address}, s.InTraffic(s.N2))

		result, code = s.Drain(s.N1, StageIP, "--force")
		require.Zero(t, code)
		require.True(t, result.Complete)
		require.False(t, result.SafeToStop)
		require.Len(t, result.Ignoring, 1, "this SDK keeps its last list")
		require.Equal(t, "127.0.0.77", result.Ignoring[0].IP)
		require.Empty(t, s.InTraffic(s.N2))

		Eventually(t, 2*time.Minute, func() error {
			out, _, _ := s.N1.Tool(t, "status")
			if !strings.Contains(out, "rollcall instance undrain "+s.Service.Name) {
				return errors.New(out)
			}
			return nil
		})
	})
}

func TestInstanceDrain_TakesTheLastInstanceOfAServiceWithoutCallers(t *testing.T) {
	SimulateStage(t, func(t *testing.T, s *Stage) {
		s.Publish(s.N1, 1).Subscribe(t, s.Service, "") // as frameworks do
		result, code := s.Drain(s.N1, stageAddress(1))
		require.Zero(t, code)
		require.True(t, result.SafeToStop)
	})
}

func TestInstanceDrain_AScriptAtTheHostOfAnInstanceIsACallerOnlyIfItPolls(t *testing.T) {
	SimulateStage(t, func(t *testing.T, s *Stage) {
		const address = "127.0.0.1:1" // the queries come from this host
		s.Connect(s.N1).Register(t, s.Service, Instance("127.0.0.1", 1)).OK(t)
		query := func(agent string) int {
			s.N1.Query(t, "GET", "/nacos/v1/ns/instance/list", s.Service.Params(), WithHeader("User-Agent", agent))
			_, code := s.Drain(s.N1, address, "--dry-run")
			return code
		}
		require.Zero(t, query("curl/8.0"))
		Pause(t, 5*time.Second)
		require.Equal(t, exitUnsafe, query("curl/8.0"))
		Pause(t, time.Minute)
		require.Zero(t, query("curl/8.0"))
		require.Equal(t, exitUnsafe, query("Nacos-Java-Client:v1.4.7"))

		Pause(t, time.Minute)
		query("curl/8.0")
		result, _ := s.Drain(s.N1, address, "--wait=0")
		require.True(t, result.SafeToStop, "a single query leaves no cache to wait for")
	})
}

func TestInstanceDrain_LeavesTheLastInstanceOfAClusterThatCallersAskFor(t *testing.T) {
	SimulateStage(t, func(t *testing.T, s *Stage) {
		for port, cluster := range []string{"east", "west", "north"} {
			s.Connect(s.N1).Register(t, s.Service, Instance(StageIP, port+1, Fields{"clusterName": cluster})).OK(t)
		}
		s.Call(3).Subscribe(t, s.Service, "east")
		List(t, s.N2, s.Service.Params().With(Params{"clusters": "west,south"}))
		List(t, s.N2, s.Service.Params()) // another application at the same host

		result, code := s.Drain(s.N1, StageIP, "--settle=0s")
		require.Equal(t, exitUnsafe, code)
		require.Len(t, result.Last, 2)
		require.Equal(t, []string{stageAddress(1), stageAddress(2)}, s.InTraffic(s.N2))

		result, code = s.Drain(s.N1, stageAddress(1), "--settle=0s", "--force")
		require.Zero(t, code)
		require.False(t, result.SafeToStop, "the subscriber of east has no instance")
		result, _ = s.Drain(s.N1, stageAddress(3), "--settle=0s")
		require.True(t, result.SafeToStop, "that subscriber has never used north")
	})
}

func TestInstanceDrain_FailsIfTheOtherInstanceEndsDuringTheWait(t *testing.T) {
	SimulateStage(t, func(t *testing.T, s *Stage) {
		s.Publish(s.N1, 1)
		other := s.Publish(s.N2, 2)
		s.Call(2)
		var stderr string
		var code int
		var draining sync.WaitGroup
		draining.Go(func() { _, stderr, code = s.N1.Tool(t, "instance", "drain", stageAddress(1), "--settle=5s") })
		Pause(t, 2*time.Second)
		s.Withdraw(other, 2)
		draining.Wait()
		require.Equal(t, exitUnsafe, code)
		require.Contains(t, stderr, "callers have no working instance in traffic")
	})
}

func TestInstanceDrain_OfAnAddressFailsWhileAnotherNamespaceCallsIt(t *testing.T) {
	SimulateStage(t, func(t *testing.T, s *Stage) {
		s.Publish(s.N1, 1).Register(t, Service{Namespace: "shop", Name: "billing"}, Instance(StageIP, 1)).OK(t)
		result, code := s.Drain(s.N1, stageAddress(1), "--namespace=shop")
		require.Equal(t, exitUnsafe, code)
		require.Len(t, result.OtherServices, 1)
		require.Len(t, s.InTraffic(s.N1), 1)
	})
}

func TestInstanceDrain_SimultaneousDrainsLeaveOneInstance(t *testing.T) {
	SimulateStage(t, func(t *testing.T, s *Stage) {
		for port, n := range s.Nodes {
			s.Publish(n, port+1)
		}
		s.Call(len(s.Nodes))
		for range 10 {
			s.Each(PortRange(1, len(s.Nodes)), func(port int) error {
				_, err := s.Nodes[port-1].TryRaw("POST", instancesDrain, "wait=0s&address="+stageAddress(port), "")
				return err
			})
			require.Len(t, s.InTraffic(s.N1), 1)
			s.N1.RequireTool(t, "instance", "undrain", StageIP, "--wait")
		}
	})
}

func TestInstanceDrain_NamesTheOtherServicesOfAnAddress(t *testing.T) {
	SimulateStage(t, func(t *testing.T, s *Stage) {
		s.Publish(s.N1, 1).Register(t, Service{Name: "billing"}, Instance(StageIP, 1)).OK(t)
		Pause(t, time.Second) // a query would count as a caller

		out, _, code := s.N2.Tool(t, "instance", "drain", s.Service.Name, stageAddress(1))
		require.Equal(t, exitUnsafe, code)
		require.Contains(t, out, "do not stop yet: the address still gets calls in billing")
		require.NotContains(t, out, "safe to stop")
		require.Contains(t, s.N2.RequireTool(t, "instance", "drain", stageAddress(1)), "\nsafe to stop\n")
	})
}

func TestInstanceDrain_WaitsForTheCacheOfSpringCloud(t *testing.T) {
	SimulateStage(t, func(t *testing.T, s *Stage) {
		const cache = 35 * time.Second
		for port := 1; port <= 4; port++ {
			s.Publish(s.N1, port)
		}
		s.Call(4) // a Java caller that registers nothing

		began := time.Now()
		out, stderr, code := s.N1.Tool(t, "instance", "drain", stageAddress(1), "--wait=5s")
		require.Zero(t, code, stderr)
		require.Greater(t, time.Since(began), cache)
		require.Contains(t, stderr, "waiting: 1 caller may have the old list in a cache")
		require.Contains(t, out, "\nsafe to stop\n")

		began = time.Now()
		var result api.DrainResult
		s.N1.Query(t, "POST", instancesDrain, Params{"address": stageAddress(2), "wait": "5s"}).JSON(t, &result)
		require.False(t, result.Complete)
		require.Greater(t, result.CachingMs, (cache - 5*time.Second).Milliseconds())
		result, _ = s.Drain(s.N1, stageAddress(3), "--settle=1s")
		require.True(t, result.SafeToStop)
		require.Less(t, time.Since(began), 10*time.Second, "an explicit wait and an explicit settle time apply")
	})
}

func TestInstanceUndrain_WaitsForTheNewProcess(t *testing.T) {
	SimulateStage(t, func(t *testing.T, s *Stage) {
		process := s.Service.At(StageIP, 1)
		s.Publish(s.N1, 2)
		Register(t, s.N1, process)
		s.Call(2)
		s.N1.RequireTool(t, "instance", "drain", stageAddress(1), noCaches)

		_, stderr, code := s.N2.Tool(t, "instance", "undrain", stageAddress(1), "--wait=3s")
		require.Equal(t, 1, code, "the stopped process is still registered")
		require.Contains(t, stderr, "has not shown that it runs")
		require.Equal(t, []string{stageAddress(2)}, s.InTraffic(s.N1))

		var out string
		var undraining sync.WaitGroup
		undraining.Go(func() {
			out, stderr, code = s.N2.Tool(t, "instance", "undrain", stageAddress(1), "--wait", "--min-healthy=0s")
		})
		Pause(t, time.Second)
		Register(t, s.N1, process)
		Beat(t, s.N1, process)
		undraining.Wait()
		require.Zero(t, code, stderr)
		require.Contains(t, out, "in traffic at all subscribers")
		require.Len(t, s.InTraffic(s.N3), 2)
	})
}

func TestInstanceUndrain_WaitsForRegistrationAndSubscribers(t *testing.T) {
	SimulateStage(t, func(t *testing.T, s *Stage) {
		s.Publish(s.N1, 2)
		frozen := s.Call(1, WithoutAck())
		undrain := []string{"instance", "undrain", stageAddress(1), "--wait=3s"}
		_, stderr, code := s.N2.Tool(t, undrain...)
		require.Equal(t, 1, code)
		require.Contains(t, stderr, "is not registered")

		s.Publish(s.N1, 1)
		_, stderr, code = s.N2.Tool(t, undrain...)
		require.Equal(t, 1, code)
		require.Contains(t, stderr, "subscribers have not acknowledged")

		frozen.Close()
		require.Contains(t, s.N2.RequireTool(t, undrain...), "in traffic at all subscribers")
	})
}

func TestInstanceUndrain_NamesTheMissingAddressAndRestoresTheOthers(t *testing.T) {
	SimulateStage(t, func(t *testing.T, s *Stage) {
		s.Publish(s.N1, 1)
		s.N1.RequireTool(t, "instance", "drain", stageAddress(1))
		out, stderr, code := s.N1.Tool(t, "instance", "undrain", stageAddress(1), stageAddress(8), stageAddress(9),
			"--wait=3s")
		require.Equal(t, 1, code)
		require.Contains(t, stderr, "is not registered: "+stageAddress(8)+", "+stageAddress(9))
		require.Contains(t, out, "undrained")
		require.Len(t, s.InTraffic(s.N1), 1)
	})
}

func TestInstanceDrain_AStoppedInstanceIsNoProblem(t *testing.T) {
	SimulateStage(t, func(t *testing.T, s *Stage) {
		s.Publish(s.N1, 2)
		Register(t, s.N1, s.Service.At(StageIP, 1))
		s.Call(2)
		s.N1.RequireTool(t, "instance", "drain", stageAddress(1))
		for range 60 { // it becomes unhealthy, and expires
			Pause(t, 2*time.Second)
			require.Empty(t, StatusReportOf(t, s.N2, 0).Problems)
		}
	})
}

func TestNodeDrain_IsSafeToStopWhileTheOthersKeepAQuorum(t *testing.T) {
	SimulateStage(t, func(t *testing.T, s *Stage) {
		s.AwaitLeader(t)
		operator := WithHeader("Authorization", "Bearer "+s.N1.AddApplication(t, "anna", "operator"))
		answer := s.N1.Query(t, "POST", "/rollcall/v1/node/drain", Params{"node": "n2"}, operator)
		require.Equal(t, http.StatusNoContent, answer.Status, answer.Body)
		require.Equal(t, "n2 drained, and safe to stop\n", s.N2.RequireTool(t, "node", "drain", "n2", "--wait"))
		require.Contains(t, s.N1.RequireTool(t, "status", "-o", "json"), api.ProblemNodeDraining)
		require.Regexp(t, `\nn2 .* draining `, s.N1.RequireTool(t, "status"))
		require.Contains(t, s.N1.RequireTool(t, "node", "list"), "all nodes that are not drained are ready")

		_, stderr, code := s.N3.Tool(t, "node", "drain", "n3", "--wait=5s")
		require.Equal(t, 1, code)
		require.Contains(t, stderr, "1 of 3 voters are available")
		require.Contains(t, StatusReportOf(t, s.N1, 1).Codes(), string(api.ProblemNodeNotReady))
	})
}
