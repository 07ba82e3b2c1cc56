package grpcapi

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"

	"rollcall/internal/wire"
)

const (
	javaSDK   = "Nacos-Java-Client:v2.5.1"
	goSDK     = "Nacos-Go-Client:v2.2.7"
	pythonSDK = "Nacos-Python-Client:v3.2.0"
	rustSDK   = "Nacos-Rust-Client:0.8.3"
	csharpSDK = "Nacos-CSharp-Client:v1.3.10"
)

func (n *node) joinWith(t *testing.T, sdk, module string) *client {
	t.Helper()
	c := n.dial(t)
	c.open(t)
	c.say(t, wire.TypeConnectionSetup, fmt.Sprintf(`{"clientVersion":%q,"labels":{"module":%q}}`, sdk, module))
	pass(0)
	return c
}

func neverIdle(c *Config) { c.Idle = time.Hour }

func moveTime(c *Config) { c.MoveTime = 10 * time.Second }

func to(ip string) func() (string, int) { return func() (string, int) { return ip, 8848 } }

func TestMove_ClientIsAskedOnce(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		c := n.joinWith(t, javaSDK, "naming")
		id := c.id(t)
		c.call(t, "InstanceRequest", named("a")+registerA)
		require.Equal(t, 1, n.Present())
		require.Equal(t, 1, n.Staying())
		require.Equal(t, 1, n.Move(5, to("10.0.0.2")))
		pass(0)
		asked := c.messages()
		require.Len(t, asked, 1)
		require.Equal(t, "ConnectResetRequest", asked[0].Type)
		require.JSONEq(t, `{"headers":{},"requestId":"1","serverIp":"10.0.0.2","serverPort":"8848","connectionId":"`+id+`","module":"internal"}`, string(asked[0].JSON()))
		require.Equal(t, 1, n.Present())
		require.Zero(t, n.Staying())
		require.Zero(t, n.Move(5, to("10.0.0.2")))
		require.True(t, n.Reset(id, "10.0.0.2", 8848), "an operator may ask it again")
		pass(0)
		require.Len(t, c.messages(), 1)

		for range 2 {
			pass(5 * time.Second)
			require.Equal(t, healthy, c.call(t, "HealthCheckRequest", "{}"), "who does not go is served")
		}
		require.Equal(t, 1, n.Staying())
		require.Zero(t, n.Move(5, to("10.0.0.2")), "it stayed, and is not asked again")
		require.True(t, n.Reset(id, "", 0), "unless an operator wants it")
		pass(0)
		require.NoError(t, c.Close())
		pass(0)
		pass(moveGrace - ms)
		require.NotEmpty(t, n.hosts(service("a")), "it may need some time")
		pass(time.Second)
		require.Empty(t, n.hosts(service("a")))
		require.False(t, n.Reset(id, "", 0))
	}, moveTime)
}

func TestMove_CloseLongAfterTheRequestIsNoMove(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		c := n.joinWith(t, javaSDK, "naming")
		c.call(t, "InstanceRequest", named("a")+registerA)
		require.Equal(t, 1, n.Move(1, to("10.0.0.2")))
		for range 3 { // it stays
			pass(5 * time.Second)
			require.Equal(t, healthy, c.call(t, "HealthCheckRequest", "{}"))
		}
		require.NoError(t, c.Close())
		pass(0)
		pass(time.Second)
		require.Empty(t, n.hosts(service("a")))
	}, moveTime)
}

func TestMove_ClientThatLeavesAnUnreadyNodeKeepsItsInstances(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		leaving, staying := n.joinWith(t, javaSDK, "naming"), n.joinWith(t, javaSDK, "naming")
		leaving.call(t, "InstanceRequest", named("a")+registerA)
		staying.call(t, "InstanceRequest", named("b")+registerA)
		n.persistent.Fail(errors.New("behind"))
		for _, c := range []*client{leaving, staying} {
			require.NotEqual(t, healthy, c.call(t, "HealthCheckRequest", "{}"))
		}
		n.persistent.Fail(nil)
		require.NoError(t, leaving.Close())
		pass(0)
		pass(moveGrace - ms)
		require.NotEmpty(t, n.hosts(service("a")))

		pass(10 * time.Second)
		require.Empty(t, n.hosts(service("a")))
		require.NoError(t, staying.Close())
		pass(0)
		pass(time.Second)
		require.Empty(t, n.hosts(service("b")), "a later close is no move")
	}, moveTime, neverIdle)
}

func TestMove_RefusalBeforeTheRegistrationIsNoMove(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		c := n.joinWith(t, javaSDK, "naming")
		n.persistent.Fail(errors.New("starting"))
		require.NotEqual(t, healthy, c.call(t, "HealthCheckRequest", "{}"))
		n.persistent.Fail(nil)
		c.call(t, "InstanceRequest", named("a")+registerA)
		require.NotEmpty(t, n.hosts(service("a")))

		require.NoError(t, c.Close())
		pass(0)
		pass(time.Second)
		require.Empty(t, n.hosts(service("a")))
	}, moveTime, neverIdle)
}

func TestMove_SomeOfMany(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		for range 5 {
			n.joinWith(t, javaSDK, "naming")
		}
		n.dial(t).call(t, "ServerCheckRequest", "{}") // not set up
		server := n.dial(t)
		server.open(t)
		server.say(t, "ConnectionSetupRequest", `{"labels":{"module":"naming","source":"cluster"}}`)
		pass(0)
		require.Equal(t, 5, n.Present())
		require.Equal(t, 2, n.Move(2, to("10.0.0.2")))
		require.Equal(t, 3, n.Move(9, to("10.0.0.3")))
		require.Zero(t, n.Staying())
	}, moveTime)
}

func TestExpel_ClosesClientsThatIgnoreTheRequest(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		c := n.joinWith(t, javaSDK, "naming")
		c.call(t, "InstanceRequest", named("a")+registerA)
		require.Zero(t, n.Expel(0), "it was not asked")
		n.Move(1, to("10.0.0.2"))
		pass(2 * time.Second)
		require.Zero(t, n.Expel(3*time.Second))
		pass(time.Second)
		require.Equal(t, 1, n.Expel(3*time.Second))
		require.Zero(t, n.Expel(3*time.Second))
		pass(time.Second)
		require.Error(t, c.ended())
		pass(moveGrace - time.Second)
		require.NotEmpty(t, n.hosts(service("a")), "it may need some time")
		pass(time.Second)
		require.Empty(t, n.hosts(service("a")))
	}, moveTime)
}

func TestMove_SendsEachSDKAwayInItsOwnWay(t *testing.T) {
	for sdk, want := range map[string]string{
		javaSDK: "target", "Rollcall-Go-Client:v1.0.0": "target", "Nacos-Java-Client:v4.0.0": "request",
		csharpSDK: "request", goSDK: "closed", pythonSDK: "closed", rustSDK: "closed",
	} {
		for _, byID := range []bool{false, true} {
			bubble(t, func(t *testing.T, n *node) {
				c := n.joinWith(t, sdk, "naming")
				c.call(t, "InstanceRequest", named("a")+registerA)
				if byID {
					require.True(t, n.Reset(c.id(t), "10.0.0.2", 8848))
				} else {
					require.Equal(t, 1, n.Move(1, to("10.0.0.2")))
				}
				pass(2 * time.Second)
				require.NotEmpty(t, n.hosts(service("a")), sdk)
				got := c.messages()
				switch want {
				case "target":
					require.Contains(t, string(got[0].JSON()), "10.0.0.2", sdk)
				case "request":
					require.NotContains(t, string(got[0].JSON()), "10.0.0.2", sdk)
				default:
					require.Empty(t, got, sdk)
				}
				require.Equal(t, want == "closed", !c.alive(), sdk)
			}, moveTime)
		}
	}
}

func TestMoveTested_MovesOnlyQuietClientsThatLoseNothing(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		for _, sdk := range []string{goSDK, pythonSDK, rustSDK, csharpSDK, "Nacos-Java-Client:v4.0.0"} {
			n.joinWith(t, sdk, "naming")
		}
		c := n.joinWith(t, javaSDK, "naming")
		require.Zero(t, n.MoveTested(9, to("10.0.0.2")), "it has just connected")
		for typ, body := range map[string]string{
			wire.TypeInstance:         named("a") + registerA,
			wire.TypeSubscribeService: named("a") + `,"subscribe":true}`,
			wire.TypeConfigListen:     listenTo("a"),
		} {
			pass(time.Minute)
			c.call(t, typ, body)
			pass(4 * time.Second)
			require.Zero(t, n.MoveTested(9, to("10.0.0.2")), typ)
		}
		pass(time.Second)
		require.Equal(t, 1, n.MoveTested(9, to("10.0.0.2")))
	}, moveTime, neverIdle)
}

func TestMove_GoSDKIsClosedWhenItWouldListenToAllConfigurationsAgain(t *testing.T) {
	for name, leave := range map[string]func(*node){
		"move":                          func(n *node) { n.Move(1, to("10.0.0.2")) },
		"shutdown without another node": func(n *node) { go func() { _ = n.Close() }() },
	} {
		bubble(t, func(t *testing.T, n *node) {
			c := n.joinWith(t, goSDK, "config")
			c.call(t, wire.TypeConfigListen, listenTo("a", "b"))
			leave(n)
			pass(0)
			notices := c.messages()
			require.Len(t, notices, 2, name)
			for _, p := range notices {
				require.Equal(t, wire.TypeConfigNotify, p.Type)
				c.say(t, "NotifySubscriberResponse", string(p.JSON()))
			}
			pass(0)

			// The SDK would repeat this request at the next node after an ErrorResponse, and then forget b.
			refusal := c.call(t, wire.TypeConfigListen, listenTo("a"))
			require.Regexp(t, `^ConfigChangeBatchListenResponse .*"success":false`, refusal)
			pass(0)
			require.NoError(t, c.ended())
			require.Contains(t, string(c.messages()[0].JSON()), `"b"`)

			all := &wire.Payload{Type: wire.TypeConfigListen, Body: [][]byte{[]byte(listenTo("a", "b"))}}
			_ = c.Invoke(t.Context(), "/Request/request", all, new(wire.Payload)) // the connection may close first
			pass(0)
			require.Error(t, c.ended())
		}, moveTime)
	}
}

// The SDK erases the notices that arrive while it handles the response to an earlier listen request.
func TestMove_GoSDKIsNotifiedAgainUntilItListens(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		c := n.joinWith(t, goSDK, "config")
		c.call(t, wire.TypeConfigListen, listenTo("a"))
		n.Move(1, to("10.0.0.2"))
		pass(ms)
		for range 3 {
			notices := c.messages()
			require.Len(t, notices, 1)
			c.say(t, "NotifySubscriberResponse", string(notices[0].JSON()))
			pass(dismissTimeout / 5)
		}
	}, moveTime)
}

func TestMove_GoSDKThatDoesNotListenIsClosedAnyway(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		c := n.joinWith(t, goSDK, "config")
		c.call(t, wire.TypeConfigListen, listenTo("a"))
		n.Move(1, to("10.0.0.2"))
		pass(time.Second)
		require.Error(t, c.ended())
	}, moveTime)
}

func TestStream_EndClosesTheTransport(t *testing.T) {
	for _, living := range []bool{true, false} { // a proxy keeps the transport of a killed application open
		bubble(t, func(t *testing.T, n *node) {
			c := n.joinWith(t, pythonSDK, "naming")
			c.call(t, "InstanceRequest", named("a")+registerA)
			require.NoError(t, c.stream.CloseSend())
			pass(500 * ms)
			if living {
				c.call(t, "HealthCheckRequest", "{}")
			}
			pass(2 * time.Second)
			require.Zero(t, n.Connections())
			require.Equal(t, living, len(n.hosts(service("a"))) == 1)
			pass(moveGrace)
			require.Empty(t, n.hosts(service("a")))
		}, moveTime)
	}
}

func TestMoveRecovered_WaitsUntilTheSDKHasRestoredItsState(t *testing.T) {
	for _, c := range []struct {
		sdk, module string
		age         time.Duration
	}{
		{javaSDK, "naming", 5 * time.Second},
		{pythonSDK, "naming", 45 * time.Second},
		{pythonSDK, "config", 15 * time.Second},
		{rustSDK, "config", 70 * time.Second},
	} {
		bubble(t, func(t *testing.T, n *node) {
			n.joinWith(t, c.sdk, c.module)
			pass(c.age - ms)
			require.Zero(t, n.MoveRecovered(1, to("10.0.0.2")), c)
			pass(ms)
			require.Equal(t, 1, n.MoveRecovered(1, to("10.0.0.2")), c)
		}, moveTime, neverIdle)
	}
}

func TestReconnecting_CountsAClosedClientUntilItCanBeBack(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		n.joinWith(t, pythonSDK, "naming")
		n.joinWith(t, goSDK, "naming")
		n.Move(2, to("10.0.0.2"))
		last := time.Now().Add(15 * time.Second)
		for _, want := range []int{2, 1, 0} {
			clients, by := n.Reconnecting()
			require.Equal(t, want, clients)
			require.Equal(t, last, by)
			pass(10 * time.Second)
		}
	}, moveTime)
}

func TestMove_JavaSDKIsAskedOnlyBetweenTwoListenRequests(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		c := n.joinWith(t, javaSDK, "config")
		c.call(t, wire.TypeConfigListen, listenTo("a"))
		n.Move(1, to("10.0.0.2"))
		pass(0)
		require.Equal(t, wire.TypeConfigNotify, c.messages()[0].Type)
		for range 2 {
			require.Contains(t, c.call(t, wire.TypeConfigListen, listenTo("a")), `"success":false`)
		}
		pass(0)
		require.Equal(t, "ConnectResetRequest", c.messages()[0].Type)
		pass(10 * time.Second)
		require.Contains(t, c.call(t, wire.TypeConfigListen, listenTo("a")), `"success":true`, "it has stayed")
	}, moveTime, neverIdle)
}

func TestConfigQuery_PythonSDKIsNotifiedOfWhatItReadsBeforeItListens(t *testing.T) {
	for sdk, notices := range map[string]int{pythonSDK: 1, javaSDK: 0} {
		bubble(t, func(t *testing.T, n *node) {
			c := n.joinWith(t, sdk, "config")
			for range 2 {
				c.call(t, wire.TypeConfigQuery, `{"dataId":"a","group":"g"}`)
			}
			pass(time.Second)
			require.Len(t, c.messages(), notices, sdk)
			c.call(t, wire.TypeConfigListen, listenTo("a"))
			pass(time.Minute)
			require.Empty(t, c.messages(), sdk)
		}, neverIdle)
	}
}

func TestSilence_EndsTheListenersOfAConnectionThatRustHasAbandoned(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		c := n.joinWith(t, rustSDK, "config")
		listensAfter := func(d time.Duration) bool {
			c.call(t, wire.TypeConfigListen, listenTo("a"))
			for range d / time.Second {
				pass(time.Second)
				require.Equal(t, healthy, c.call(t, "HealthCheckRequest", "{}"))
			}
			conn := n.all()[0]
			conn.mu.Lock()
			defer conn.mu.Unlock()
			return conn.configs != nil
		}
		require.False(t, listensAfter(2*time.Minute))
		require.True(t, listensAfter(65*time.Second))
	})
}

func TestMove_AConnectionThatIsAboutToCloseGetsNoListener(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		slow, back := n.joinWith(t, goSDK, "config"), n.joinWith(t, javaSDK, "config")
		slow.call(t, wire.TypeConfigListen, listenTo("a"))
		require.True(t, n.Reset(back.id(t), "", 0))
		require.NotContains(t, back.call(t, wire.TypeConfigListen, listenTo("a")), `"success":true`)

		late := n.joinWith(t, goSDK, "config")
		go func() { _ = n.Close() }()
		pass(0)
		require.NotContains(t, late.call(t, wire.TypeConfigListen, listenTo("a")), `"success":true`)
		pass(time.Minute)
	}, moveTime)
}

func TestUnary_PythonSDKIsNotToldToSwitchOnAReplacedTransport(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		for library, code := range map[string]string{"grpc-python-asyncio/1.66.1": "500", "grpc-java-netty/1.64.2": "301"} {
			c := n.dial(t, grpc.WithUserAgent(library))
			require.Contains(t, c.call(t, wire.TypeConfigListen, listenTo("a")), `"errorCode":`+code)
		}
	})
}
