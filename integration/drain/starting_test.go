package drain

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	. "rollcall/integration"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/system/socket"
	"rollcall/internal/testing/simulation"
)

// releaseScene has three nodes, and a service with an HTTP check whose instances differ in their ports.
type releaseScene struct {
	*Stage
	t  *testing.T
	ip string // of all instances
}

// release is a process of the service.
type release struct {
	*Conn
	address string
	status  atomic.Int32 // of its answers
	close   func()       // its port
}

// simulateReleases begins with two working instances, at the ports 8001 and 8002.
func simulateReleases(t *testing.T, test func(*testing.T, releaseScene, []*release)) {
	t.Helper()
	SimulateStage(t, func(t *testing.T, stage *Stage) {
		s := releaseScene{stage, t, stage.Network.Address(0)}
		s.AwaitLeader(t)
		running := []*release{s.start(s.N1, 8001, http.StatusOK), s.start(s.N2, 8002, http.StatusOK)}
		s.awaitCalled(running...)
		s.N1.RequireTool(t, "checks", "set", s.Service.Name, "--type", "http", "--path", "/health")
		test(t, s, running)
	})
}

// behindFirewall returns the scene for processes that no node reaches.
func (s releaseScene) behindFirewall() releaseScene {
	s.ip = StageIP
	simulation.Current().Drop(simulation.ClientHost, s.ip) // the simulation sends all probes from there
	return s
}

// start starts a process. With the status 0 it opens no port.
func (s releaseScene) start(n *Node, port, status int, more ...Fields) *release {
	s.t.Helper()
	r := &release{address: fmt.Sprint(s.ip, ":", port), close: func() {}}
	if status != 0 {
		s.open(r, status)
	}
	r.Conn = Connect(s.t, n.GRPCAddr())
	r.Register(s.t, s.Service, Instance(s.ip, port, more...)).OK(s.t)
	return r
}

func (s releaseScene) open(r *release, status int) {
	s.t.Helper()
	r.status.Store(int32(status))
	listener, err := socket.Listen(r.address)
	require.NoError(s.t, err)
	answer := func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(int(r.status.Load())) }
	server := &http.Server{Handler: http.HandlerFunc(answer), ReadHeaderTimeout: time.Minute}
	go func() { _ = server.Serve(listener) }()
	r.close = func() { _ = server.Close() }
	s.t.Cleanup(r.close)
}

func (r *release) crash() {
	r.close()
	r.Close()
}

// called returns a check that some nodes give callers these instances, all as healthy.
func (s releaseScene) called(nodes []*Node, want ...*release) func() error {
	var addresses []string
	for _, r := range want {
		addresses = append(addresses, r.address)
	}
	return func() error {
		for _, n := range nodes {
			list := List(s.t, n, s.Service.Params())
			unhealthy := slices.ContainsFunc(list.Hosts, func(h Host) bool { return !h.Healthy })
			if !slices.Equal(list.Addrs(), addresses) || unhealthy {
				return fmt.Errorf("%s lists %+v, want %v", n.Name, list.Hosts, addresses)
			}
		}
		return nil
	}
}

func (s releaseScene) awaitCalled(want ...*release) {
	s.t.Helper()
	Eventually(s.t, time.Minute, s.called(s.Nodes, want...))
}

func (s releaseScene) instance(n *Node, r *release) api.Instance {
	s.t.Helper()
	var listed struct{ Instances []api.Instance }
	out := n.RequireTool(s.t, "instance", "list", s.Service.Name, "-o", "json")
	require.NoError(s.t, json.Unmarshal([]byte(out), &listed))
	at := slices.IndexFunc(listed.Instances, func(i api.Instance) bool { return i.Address == r.address })
	require.NotEqual(s.t, -1, at, out)
	return listed.Instances[at]
}

func (s releaseScene) undrain(want int, r *release, flags ...string) claim {
	s.t.Helper()
	result := runClaim(s.t, s.N1, append([]string{"instance", "undrain", r.address}, flags...)...)
	require.Equal(s.t, want, result.code, result.text)
	return result
}

func TestStarting_FailingReleaseGetsNoCallAndStopsTheDeployment(t *testing.T) {
	simulateReleases(t, func(t *testing.T, s releaseScene, running []*release) {
		caller := Connect(t, s.N2.GRPCAddr())
		caller.Subscribe(t, s.Service, "")
		s.N1.RequireTool(t, "instance", "drain", running[0].address)
		running[0].crash()
		caller.Collect(t, 3*time.Second)
		bad := s.start(s.N3, 8001, http.StatusInternalServerError)

		require.Regexp(t, `has not passed its health check: .*8001 \(.*500`, s.undrain(1, bad, "--wait=90s").output)
		for _, pushed := range caller.Collect(t, time.Second) {
			require.Equal(t, []string{running[1].address}, pushed.Addrs())
		}
		i := s.instance(s.N1, bad)
		require.Equal(t, api.InstanceStarting, i.State)
		require.Contains(t, i.Reason, "500")
		explained, _, _ := s.N1.Tool(t, "explain", s.Service.Name, bad.address)
		require.Regexp(t, `is starting: .*500`, explained)
		require.Regexp(t, `check-starting .*500`, s.N1.RequireTool(t, "events", s.Service.Name))
		problemtest.Await(t, s.N1.Status(t), api.ProblemCheckStarting)
		require.Equal(t, exitUnsafe, runClaim(t, s.N1, "instance", "drain", running[1].address).code, "it is no spare")

		s.N1.RequireTool(t, "instance", "drain", bad.address)
		bad.crash()
		Pause(t, 3*time.Second)
		good := s.start(s.N3, 8001, http.StatusOK)
		require.Contains(t, s.undrain(0, good, "--wait").output, "verified: it passes its health check")
		s.awaitCalled(good, running[1])
		problemtest.AwaitEnd(t, s.N1.Status(t), api.ProblemCheckStarting)
	})
}

func TestStarting_GetsTrafficWithinASecondOfItsFirstPossiblePass(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		fault  func(releaseScene)
		status int // at first
	}{
		"port opens late":  {fault: func(releaseScene) {}},
		"warms up":         {fault: func(releaseScene) {}, status: http.StatusServiceUnavailable},
		"without a quorum": {fault: func(s releaseScene) { s.Network.Isolate(s.t, s.N3, s.N1, s.N2) }},
	} {
		t.Run(name, func(t *testing.T) {
			simulateReleases(t, func(t *testing.T, s releaseScene, running []*release) {
				Pause(t, time.Second) // all nodes have the check
				slow := s.start(s.N3, 8003, c.status)
				c.fault(s)
				Always(t, 15*time.Second, s.called([]*Node{s.N3}, running...))
				if c.status == 0 {
					s.open(slow, http.StatusOK)
				}
				slow.status.Store(http.StatusOK)
				Pause(t, time.Second)
				require.NoError(t, s.called([]*Node{s.N3}, running[0], running[1], slow)())
			})
		})
	}
}

func TestStarting_RunningProcessesSurviveRestartsOfTheNodes(t *testing.T) {
	t.Parallel()
	for name, restarted := range map[string]int{"one node": 1, "blackout": 3} {
		t.Run(name, func(t *testing.T) {
			simulateReleases(t, func(t *testing.T, s releaseScene, running []*release) {
				late := s.start(s.N1, 8003, http.StatusOK)
				bad := s.start(s.N1, 8004, http.StatusInternalServerError)
				running = append(running, late)
				s.awaitCalled(running...)
				Pause(t, 5*time.Second)
				for _, n := range s.Nodes[:restarted] {
					n.Kill(t)
				}
				for _, n := range s.Nodes[:restarted] {
					require.NoError(t, n.Launch())
				}
				for _, n := range s.Nodes[:restarted] {
					require.NoError(t, n.AwaitReady())
				}

				// A process that had to pass again would stay out of the lists.
				late.status.Store(http.StatusInternalServerError)
				for _, port := range []int{8001, 8003, 8004} {
					Connect(t, s.N3.GRPCAddr()).Register(t, s.Service, Instance(s.ip, port)).OK(t)
					require.NoError(t, s.called(s.Nodes, running...)())
				}
				late.status.Store(http.StatusOK)
				Always(t, 20*time.Second, s.called(s.Nodes, running...))
				require.Equal(t, api.InstanceStarting, s.instance(s.N2, bad).State)
			})
		})
	}
}

func TestChecks_NeverEmptyAList(t *testing.T) {
	simulateReleases(t, func(t *testing.T, s releaseScene, running []*release) {
		for _, r := range running {
			r.status.Store(http.StatusInternalServerError)
		}
		bad := s.start(s.N3, 8003, http.StatusInternalServerError)
		problemtest.Await(t, s.N1.Status(t), api.ProblemProtected)
		s.awaitCalled(running...)
		s.undrain(1, running[0], "--wait=3s")

		running[0].crash()
		running[1].crash()
		s.awaitCalled(bad)
		s.undrain(1, bad, "--wait=3s")
		s.N1.RequireTool(t, "service", "set", s.Service.Name, "--protect-threshold", "off")
		s.awaitCalled()
	})
}

func TestStarting_EndsWithTheCheck(t *testing.T) {
	t.Parallel()
	for name, command := range map[string][]string{
		"type none": {"checks", "set", "SERVICE", "--type", "none"},
		"switch":    {"switch", "set", "check", "false"},
	} {
		t.Run(name, func(t *testing.T) {
			simulateReleases(t, func(t *testing.T, s releaseScene, running []*release) {
				bad := s.start(s.N1, 8003, http.StatusInternalServerError)
				Always(t, 3*time.Second, s.called(s.Nodes, running...))
				if n := slices.Index(command, "SERVICE"); n >= 0 {
					command[n] = s.Service.Name
				}
				s.N1.RequireTool(t, command...)
				s.awaitCalled(running[0], running[1], bad)
			})
		})
	}
}

func TestStarting_CheckThatCanJudgeNothingCountsAsNotSet(t *testing.T) {
	SimulateStage(t, func(t *testing.T, stage *Stage) {
		s := releaseScene{Stage: stage, t: t}.behindFirewall()
		first := s.start(s.N1, 8001, 0)
		s.awaitCalled(first)
		_, warnings, code := s.N1.Tool(t, "checks", "set", s.Service.Name, "--type", "http")
		require.Zero(t, code, warnings)
		require.Contains(t, warnings, first.address+" has not passed this check")

		second := s.start(s.N1, 8002, 0)
		require.Contains(t, s.undrain(0, second, "--wait=30s").output, "its health check cannot run")
		s.awaitCalled(first, second)
		problemtest.Await(t, s.N1.Status(t), api.ProblemCheckUnreachable)
	})
}

func TestStarting_UnreachableProcessStaysOutBesideReachableOnes(t *testing.T) {
	simulateReleases(t, func(t *testing.T, s releaseScene, running []*release) {
		hidden := s.behindFirewall().start(s.N1, 8003, 0)
		s.undrain(1, hidden, "--wait=30s")
		require.NoError(t, s.called(s.Nodes, running...)())
	})
}

func TestDrain_InstanceThatHasBegunToFailIsNoSpare(t *testing.T) {
	simulateReleases(t, func(t *testing.T, s releaseScene, running []*release) {
		Connect(t, s.N2.GRPCAddr()).Subscribe(t, s.Service, "")
		s.N1.RequireTool(t, "checks", "set", s.Service.Name, "--fall", "10")
		running[0].status.Store(http.StatusInternalServerError)

		require.Equal(t, exitUnsafe, runClaim(t, s.N1, "instance", "drain", running[1].address).code)
		require.NoError(t, s.called(s.Nodes, running...)())

		running[0].status.Store(http.StatusOK)
		s.N1.RequireTool(t, "instance", "drain", running[1].address)
	})
}

func TestUndrain_FailsOnEvidenceDuringMinHealthy(t *testing.T) {
	t.Parallel()
	for want, harm := range map[string]func(releaseScene, *release){
		"has ended":            func(_ releaseScene, r *release) { r.Close() },
		"has become unhealthy": func(_ releaseScene, r *release) { r.status.Store(http.StatusInternalServerError) },
		"taken out of traffic": func(s releaseScene, r *release) { s.N2.Tool(s.t, "instance", "drain", r.address) },
	} {
		for _, after := range []time.Duration{5 * time.Second, 9900 * time.Millisecond} {
			t.Run(fmt.Sprint(want, " after ", after), func(t *testing.T) {
				simulateReleases(t, func(t *testing.T, s releaseScene, _ []*release) {
					r := s.start(s.N1, 8003, http.StatusOK)
					harmed := make(chan struct{})
					time.AfterFunc(after, func() {
						defer close(harmed)
						harm(s, r)
					})
					result := s.undrain(1, r, "--wait")
					<-harmed
					require.Less(t, result.ended.Sub(result.began), 30*time.Second, "it does not wait for a repair")
					if after < 9*time.Second { // later, the last probe may fail first
						require.Contains(t, result.output, want)
					}
				})
			})
		}
	}
}

func TestUndrain_KeepsTheDrainUntilAPassSinceItBegan(t *testing.T) {
	simulateReleases(t, func(t *testing.T, s releaseScene, running []*release) {
		s.N1.RequireTool(t, "checks", "set", s.Service.Name, "--interval", "10m")
		s.N1.RequireTool(t, "instance", "drain", running[0].address, "--for", "1h")
		Pause(t, 5*time.Second)
		running[0].status.Store(http.StatusInternalServerError) // as after a restart that looks like a reconnect
		s.undrain(1, running[0], "--wait=5s")
		require.Equal(t, api.InstanceDrained, s.instance(s.N1, running[0]).State)
	})
}

func TestUndrain_WithoutACheck(t *testing.T) {
	simulateSolo(t, func(t *testing.T, s soloScene) {
		s.provide(1)
		result := runClaim(t, s.Node, "instance", "undrain", stageAddress(1), "--wait=1s", "--min-healthy=20s")
		require.Zero(t, result.code, result.text)
		require.Contains(t, result.output, "verified: it runs after 20s; no health check is set")
		require.GreaterOrEqual(t, result.ended.Sub(result.began), 20*time.Second)

		// This client sends no heartbeat after its registration, like one that crashes at once.
		Register(t, s.Node, s.service.At(StageIP, 2))
		result = runClaim(t, s.Node, "instance", "undrain", stageAddress(2), "--wait")
		require.Equal(t, 1, result.code, result.text)
		require.Contains(t, result.output, "no heartbeat")
	})
}

func TestChecksSet_RefusesSettingsThatEveryInstanceFails(t *testing.T) {
	simulateReleases(t, func(t *testing.T, s releaseScene, running []*release) {
		for _, r := range running {
			r.crash()
		}
		spring := Fields{"metadata": map[string]string{"management.port": "9090"}}
		running = []*release{s.start(s.N1, 8003, http.StatusOK, spring), s.start(s.N2, 8004, http.StatusOK, spring)}
		s.awaitCalled(running...)
		set := func(flags ...string) claim {
			return runClaim(t, s.N3, append([]string{"checks", "set", s.Service.Name}, flags...)...)
		}

		zoned := Instance(s.ip, 8005, Fields{"clusterName": "a"})
		Connect(t, s.N1.GRPCAddr()).Register(t, Service{Name: "zoned"}, zoned).OK(t)
		require.Contains(t, runClaim(t, s.N1, "checks", "set", "zoned", "--type", "tcp").output, "--cluster a")

		refused := set("--expected-code", "204")
		require.Equal(t, 1, refused.code, refused.text)
		require.Regexp(t, `8003: .*200.*8004: .*--port 9090.*--force`, refused.output)
		require.Contains(t, s.N1.RequireTool(t, "checks", "get", s.Service.Name), "expected-code=200")

		running[0].status.Store(http.StatusNoContent)
		stored := set("--expected-code", "204")
		require.Zero(t, stored.code, stored.text)
		require.Contains(t, stored.output, "warning: "+running[1].address+" has not passed")
		require.Zero(t, set("--port", "9090", "--force").code)
	})
}
