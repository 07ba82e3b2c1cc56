package drain

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	. "rollcall/integration"
)

// soloScene has one node, and a service whose instances differ in their ports.
type soloScene struct {
	*Node
	t       *testing.T
	service Service
}

func simulateSolo(t *testing.T, test func(*testing.T, soloScene)) {
	t.Helper()
	Simulate(t, func(t *testing.T) { test(t, soloScene{StartNode(t), t, Service{Name: "orders"}}) })
}

// provide starts a process with one instance.
func (s soloScene) provide(port int, more ...Fields) *Conn {
	s.t.Helper()
	c := Connect(s.t, s.GRPCAddr())
	c.Register(s.t, s.service, Instance(StageIP, port, more...)).OK(s.t)
	return c
}

func (s soloScene) call(svc Service, options ...GRPCOption) *Conn {
	s.t.Helper()
	c := Connect(s.t, s.GRPCAddr(), append(options, WithClientIP(callerIP))...)
	c.Subscribe(s.t, svc, "")
	return c
}

// drain requires an exit code of the command, and returns its output.
func (s soloScene) drain(want int, args ...string) string {
	s.t.Helper()
	result := runClaim(s.t, s.Node, append([]string{"instance", "drain"}, args...)...)
	require.Equal(s.t, want, result.code, result.text)
	return result.output
}

func (s soloScene) listed(svc Service) []string {
	s.t.Helper()
	return List(s.t, s.Node, svc.Params()).Addrs()
}

func TestInstanceDrain_PermissionsHideNamesAndKeepTheVerdict(t *testing.T) {
	simulateSolo(t, func(t *testing.T, s soloScene) {
		s.provide(1).Register(t, Service{Name: "payments"}, Instance(StageIP, 1)).OK(t)
		s.provide(2)
		s.RequireTool(t, "role", "allow", "deploy", "rw", "public:DEFAULT_GROUP:naming/orders")
		pipeline := WithHeader("Authorization", "Bearer "+s.AddApplication(t, "pipeline", "deploy"))
		drain := func(address string) (result api.DrainResult) {
			answer := s.Query(t, "POST", instancesDrain, Params{"address": address}, pipeline)
			require.NotContains(t, answer.Body, "payments")
			answer.JSON(t, &result)
			return result
		}
		require.True(t, drain(stageAddress(2)).SafeToStop)
		result := drain(stageAddress(1))
		require.False(t, result.SafeToStop)
		require.True(t, result.Has("stop.hidden-services"))

		s.drain(0, stageAddress(1))
		require.True(t, drain(StageIP).SafeToStop, "nothing else at the host gets calls")
	})
}

func TestInstanceDrain_CoversTheOtherPortsOfTheProcess(t *testing.T) {
	simulateSolo(t, func(t *testing.T, s soloScene) {
		overGRPC := Service{Name: "orders-grpc"}
		for _, port := range []int{1, 2} {
			s.provide(port).Register(t, overGRPC, Instance(StageIP, 9000+port)).OK(t)
		}
		s.call(s.service)
		s.call(overGRPC)

		require.Contains(t, s.drain(exitUnsafe, "orders", stageAddress(1)), "still gets calls in orders-grpc")
		out := s.drain(0, stageAddress(1))
		require.Contains(t, out, "drained orders-grpc "+stageAddress(9001))
		require.Contains(t, out, "other clients have registered them: "+stageAddress(2)+", "+stageAddress(9002))
		require.Equal(t, []string{stageAddress(9002)}, s.listed(overGRPC))

		s.RequireTool(t, "instance", "undrain", stageAddress(1), "--wait")
		require.Len(t, s.listed(overGRPC), 2)
	})
}

func TestInstanceDrain_OfAFailingInstanceIsAllowedInAnOutage(t *testing.T) {
	t.Parallel()
	for name, threshold := range map[string]string{"without protection": "off", "with protection": "0"} {
		t.Run(name, func(t *testing.T) {
			simulateSolo(t, func(t *testing.T, s soloScene) {
				s.provide(1, Fields{"healthy": false})
				s.provide(2, Fields{"healthy": false})
				s.RequireTool(t, "service", "set", "orders", "--protect-threshold", threshold)
				s.call(s.service)
				require.Contains(t, s.drain(0, stageAddress(1)), "\nsafe to stop\n")
				s.drain(0, stageAddress(2))
			})
		})
	}
}

func TestInstanceDrain_DoesNotPutAFailingInstanceBackIntoTraffic(t *testing.T) {
	simulateSolo(t, func(t *testing.T, s soloScene) {
		s.provide(1)
		s.provide(2)
		s.provide(3, Fields{"healthy": false})
		s.RequireTool(t, "service", "set", "orders", "--protect-threshold", "0.5")
		s.call(s.service)

		require.Contains(t, s.drain(exitUnsafe, stageAddress(1)), "protection threshold")
		require.Len(t, s.listed(s.service), 3)
		require.Contains(t, s.drain(0, stageAddress(1), "--force"),
			"accepted by --force: the protection threshold is reached")
		s.drain(exitUnsafe, stageAddress(1))
		s.drain(0, stageAddress(3))
		s.drain(0, stageAddress(1))
	})
}

func TestInstanceDrain_OfADepartedAddressSucceeds(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(soloScene, *Conn){
		"crashed":      func(_ soloScene, c *Conn) { c.Close() },
		"deregistered": func(s soloScene, c *Conn) { c.Deregister(s.t, s.service, Instance(StageIP, 1)).OK(s.t) },
		"drained, and then stopped": func(s soloScene, c *Conn) {
			s.drain(0, stageAddress(1), "--force")
			c.Close()
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulateSolo(t, func(t *testing.T, s soloScene) {
				process := s.provide(1)
				s.call(s.service)
				Pause(t, 5*time.Second)
				end(s, process)
				Pause(t, 10*time.Minute)
				require.Contains(t, s.drain(0, stageAddress(1)), "already gone: orders "+stageAddress(1))
				s.drain(0, "orders", stageAddress(1))
				s.drain(1, stageAddress(2))
			})
		})
	}
}

func TestInstanceDrain_ALostCallerFailsAChosenWaitUnlessItIsForced(t *testing.T) {
	simulateSolo(t, func(t *testing.T, s soloScene) {
		s.provide(1)
		s.provide(2)
		s.call(s.service, Silent()).AwaitEnd(t, time.Minute)
		Pause(t, time.Minute)

		require.Regexp(t, callerIP+` .* disconnected, pending for 1m5\ds`, s.drain(1, stageAddress(1), "--wait=3s"))
		out := s.drain(0, stageAddress(1), "--force")
		require.Contains(t, out, "accepted by --force: subscribers lost their connection")
		require.Contains(t, out, callerIP)
		require.Equal(t, "drained orders "+stageAddress(1)+"\n", s.drain(0, stageAddress(1), "--wait=0"))
	})
}

func TestList_OfDubboHasOnlyTheInstancesInTraffic(t *testing.T) {
	t.Parallel()
	for name, metadata := range map[string]Fields{
		"providers:shop.Orders::": {}, "shop": {"dubbo.metadata.revision": "1"},
	} {
		t.Run(name, func(t *testing.T) {
			simulateSolo(t, func(t *testing.T, s soloScene) {
				s.service.Name = name
				s.provide(1, Fields{"metadata": metadata})
				s.provide(2, Fields{"metadata": metadata, "healthy": false})
				s.provide(3, Fields{"metadata": metadata})
				s.RequireTool(t, "instance", "set", name, stageAddress(3), "--weight", "0")
				require.Equal(t, []string{stageAddress(1)}, s.listed(s.service))
				require.Contains(t, s.RequireTool(t, "instance", "list", name), stageAddress(2))
			})
		})
	}
}
