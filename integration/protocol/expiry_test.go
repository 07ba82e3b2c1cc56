package protocol

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// The loss of an owner, and heartbeats over HTTP.

const linger = 500 * time.Millisecond

// Deviation: instances of a lost connection stay listed for 500 ms, because SDKs
// that reconnect register again sooner and pushes are immediate here.
//
// Rule L1 of semantics.md.
func TestExpiry_LostConnectionLosesEverything(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		one := NewService(t)
		two := NewService(t)
		subOne := Subscriber(t, n, one, "")
		subTwo := Subscriber(t, n, two, "")
		c := Connect(t, n.GRPCAddr())
		c.Register(t, one, Instance("10.0.0.1", 1)).OK(t)
		c.Batch(t, two, Instance("10.0.0.1", 1), Instance("10.0.0.1", 2)).OK(t)
		c.Subscribe(t, one, "")
		subOne.PushUntil(t, Soon, Has("10.0.0.1:1"))
		subTwo.PushUntil(t, Soon, Has("10.0.0.1:1", "10.0.0.1:2"))
		Register(t, n, two.At("10.0.0.9", 9)) // of another owner
		subTwo.PushUntil(t, Soon, Has("10.0.0.1:1", "10.0.0.1:2", "10.0.0.9:9"))
		require.Len(t, subscribersOf(t, n, one), 1) // one address, several connections

		began := time.Now()
		c.Close()
		info, m := subOne.NextPushMessage(t, Soon)
		require.Empty(t, info.Hosts)
		require.GreaterOrEqual(t, m.At.Sub(began), linger)
		require.Equal(t, []string{"10.0.0.9:9"}, subTwo.NextPush(t, Soon).Addrs())
		subOne.Quiet(t, Secs(1)) // one event per service
		subTwo.Quiet(t, 100*time.Millisecond)
		RequireHosts(t, n, one)
		RequireHosts(t, n, two, "10.0.0.9:9")
	})
}

// Nacos keeps such a connection, although it can never push again.
//
// Rule L1 of semantics.md.
func TestExpiry_EndOfTheStreamClosesTheConnection(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		c := Connect(t, n.GRPCAddr())
		c.Register(t, s, Instance("10.0.0.1", 1)).OK(t)
		require.NoError(t, c.Stream.CloseSend())
		Eventually(t, Secs(20), HostsAre(t, n, s))
		reply, err := c.TryCall("HealthCheckRequest", Fields{})
		require.True(t, err != nil || reply.ErrorCode != 0, "the client learns that it has to connect again")
	})
}

// Rule L2 of semantics.md.
func TestExpiry_SilentConnection(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		answered := NewService(t)
		byGo := NewService(t)
		silent := Connect(t, n.GRPCAddr(), Silent())
		polite := Connect(t, n.GRPCAddr())
		// Go answers with success false and resultCode 200: a success.
		goAck := Connect(t, n.GRPCAddr(), WithAnswer(Fields{"resultCode": 200, "errorCode": 0, "success": false, "message": ""}))
		silent.Register(t, s, Instance("10.0.0.1", 1)).OK(t)
		polite.Register(t, answered, Instance("10.0.0.1", 1)).OK(t)
		goAck.Register(t, byGo, Instance("10.0.0.1", 1)).OK(t)
		sub := Subscriber(t, n, s, "")

		m := silent.Next(t, Secs(30))
		require.Equal(t, "ClientDetectionRequest", m.Type)
		require.NotEmpty(t, m.RequestID)
		RequireHosts(t, n, s, "10.0.0.1:1") // not before it was asked
		silent.AwaitEnd(t, Secs(45))        // its host answers, so the process may only be paused
		sub.PushUntil(t, Soon, Has())
		RequireHosts(t, n, s)
		// Ejecting closes the transport, not just the stream.
		Eventually(t, Soon, func() error {
			if _, err := silent.TryCall("HealthCheckRequest", Fields{}); err == nil {
				return fmt.Errorf("the transport is still open")
			}
			return nil
		})
		require.Equal(t, "ClientDetectionRequest", polite.Next(t, Soon).Type)
		require.Equal(t, "ClientDetectionRequest", goAck.Next(t, Soon).Type)
		Always(t, Secs(8), HostsAre(t, n, answered, "10.0.0.1:1"))
		RequireHosts(t, n, byGo, "10.0.0.1:1")
		require.True(t, polite.Alive())
		require.True(t, goAck.Alive())
	})
}

// A garbage collection can stop a client for many seconds.
//
// Rule L2 of semantics.md.
func TestExpiry_PausedClientStaysListed(t *testing.T) {
	t.Parallel()
	n := SharedNode(t)
	s := NewService(t)
	paused := Connect(t, n.GRPCAddr(), Silent())
	paused.Register(t, s, Instance("10.0.0.1", 1)).OK(t)
	Always(t, Secs(20), HostsAre(t, n, s, "10.0.0.1:1"))
	paused.Answer(t, paused.Next(t, Soon), Fields{"resultCode": 200, "errorCode": 0, "success": true})
	Always(t, Secs(5), HostsAre(t, n, s, "10.0.0.1:1"))
	require.True(t, paused.Alive())
}

// A host without power acknowledges nothing: its clients are not waited for.
//
// Rule L2 of semantics.md.
func TestExpiry_DeadHostIsNotWaitedFor(t *testing.T) {
	Long(t)
	t.Parallel()
	network := StartNetwork(t)
	c := StartCluster(t, 2, network.On())
	s := NewService(t)
	client := Connect(t, c.Nodes[0].GRPCAddr())
	client.Register(t, s, Instance("10.0.0.1", 1)).OK(t)
	Eventually(t, Soon, HostsAre(t, c.Nodes[1], s, "10.0.0.1:1"))
	network.CutTest(t, c.Nodes[0])
	Eventually(t, Secs(20), HostsAre(t, c.Nodes[1], s))
	network.Heal(t)
}

// Rule L3 of semantics.md.
func TestExpiry_NoUnhealthyPhaseForConnections(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		sub := Subscriber(t, n, s, "")
		for _, leave := range []func(*Conn){
			func(c *Conn) { c.Deregister(t, s, Instance("10.0.0.1", 1)).OK(t) },
			func(c *Conn) { c.Close() },
			func(c *Conn) { c.Abort(t) },
		} {
			c := Connect(t, n.GRPCAddr())
			c.Register(t, s, Instance("10.0.0.1", 1)).OK(t)
			require.True(t, OnlyHost(t, sub.NextPush(t, Soon)).Healthy)
			leave(c)
			require.Empty(t, sub.NextPush(t, Soon).Hosts)
		}
	})
}

// Rule L4 of semantics.md.
func TestExpiry_ReconnectIsNoFlap(t *testing.T) {
	t.Parallel()
	one := Instance("10.0.0.1", 1, Fields{"metadata": Fields{"a": "1"}})
	t.Run("new before old", OnNode(func(t *testing.T, n *Node) {
		s := NewService(t)
		sub := Subscriber(t, n, s, "")
		old := Connect(t, n.GRPCAddr())
		old.Register(t, s, one).OK(t)
		sub.PushUntil(t, Soon, Has("10.0.0.1:1"))
		fresh := Connect(t, n.GRPCAddr())
		fresh.Register(t, s, one).OK(t)
		old.Close()
		sub.Quiet(t, Secs(2))
		RequireHosts(t, n, s, "10.0.0.1:1")
		fresh.Close()
		require.Empty(t, sub.NextPush(t, Soon).Hosts)
	}))
	t.Run("new after old", OnNode(func(t *testing.T, n *Node) {
		// A Go client reconnects after some 100 ms, within the grace period. A busy machine
		// may need more attempts.
		for end := time.Now().Add(time.Minute); time.Now().Before(end); {
			s := NewService(t)
			sub := Subscriber(t, n, s, "")
			old := Connect(t, n.GRPCAddr())
			old.Register(t, s, one).OK(t)
			sub.PushUntil(t, Soon, Has("10.0.0.1:1"))
			began := time.Now()
			old.Abort(t)
			fresh := Connect(t, n.GRPCAddr())
			fresh.Register(t, s, one).OK(t)
			if time.Since(began) > linger/2 {
				continue
			}
			sub.Quiet(t, Secs(2))
			RequireHosts(t, n, s, "10.0.0.1:1")
			return
		}
		t.Fatal("for a minute, no reconnect ended within the grace period")
	}))
	t.Run("changed while away", OnNode(func(t *testing.T, n *Node) {
		s := NewService(t)
		sub := Subscriber(t, n, s, "")
		old := Connect(t, n.GRPCAddr())
		old.Register(t, s, one).OK(t)
		sub.PushUntil(t, Soon, Has("10.0.0.1:1"))
		fresh := Connect(t, n.GRPCAddr())
		fresh.Register(t, s, one.With(Fields{"metadata": Fields{"a": "2"}})).OK(t)
		old.Close()
		info := sub.NextPush(t, Soon)
		require.Equal(t, "2", OnlyHost(t, info).Metadata["a"])
		for _, later := range sub.Collect(t, Secs(2)) {
			require.Equal(t, "2", OnlyHost(t, later).Metadata["a"], "the old one must not come back")
		}
	}))
}

// Rule L6 of semantics.md.
func TestExpiry_HTTPOwnersEndWithTheirInstances(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		a := NewService(t)
		b := NewService(t)
		quick := Params{"metadata": BeatTimes(t, Secs(1), Secs(1), Secs(2))}
		Register(t, n, a.At("10.0.0.1", 1).With(quick))
		Register(t, n, b.At("10.0.0.1", 1)) // the same owner in another service
		Eventually(t, Secs(20), HostsAre(t, n, a))
		RequireHosts(t, n, b, "10.0.0.1:1")
		require.Equal(t, 20404, Beat(t, n, a.At("10.0.0.1", 1)).Code)
		require.Equal(t, 10200, Beat(t, n, b.At("10.0.0.1", 1)).Code)
	})
}

// beatingLife watches an instance without heartbeats: it must become unhealthy and be
// removed at the given times.
func beatingLife(t *testing.T, n *Node, p Params, unhealthy, gone time.Duration) {
	t.Helper()
	Within(t, Secs(2), func() time.Duration {
		s := NewService(t)
		sub := Subscriber(t, n, s, "")
		began := time.Now()
		Register(t, n, s.At("10.0.0.1", 1).With(p))
		require.True(t, OnlyHost(t, sub.NextPush(t, Soon)).Healthy)
		info, m := sub.NextPushMessage(t, unhealthy+Secs(10))
		require.False(t, OnlyHost(t, info).Healthy, "listed as unhealthy first")
		late := m.At.Sub(began) - unhealthy
		require.GreaterOrEqual(t, late, time.Duration(0))
		info, m = sub.NextPushMessage(t, gone-unhealthy+Secs(10))
		require.Empty(t, info.Hosts)
		require.GreaterOrEqual(t, m.At.Sub(began), gone)
		return max(late, m.At.Sub(began)-gone)
	})
}

// Deviation: Nacos looks every 5 s.
//
// Rule H1 of semantics.md.
func TestHeartbeat_DefaultTimes(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		beatingLife(t, StartNode(t), nil, Secs(15), Secs(30))
	})
}

// Rule H2 of semantics.md.
func TestHeartbeat_TimesFromMetadataAreExact(t *testing.T) {
	t.Parallel()
	t.Run("registered", OnNode(func(t *testing.T, n *Node) {
		beatingLife(t, n, Params{"metadata": BeatTimes(t, Secs(1), Secs(2), Secs(4))}, Secs(2), Secs(4))
	}))
	t.Run("overridden", OnNode(func(t *testing.T, n *Node) {
		// Metadata set by an operator takes precedence over registered metadata.
		s := NewService(t)
		Register(t, n, s.At("10.0.0.1", 1))
		Update(t, n, s.At("10.0.0.1", 1).With(Params{"metadata": BeatTimes(t, Secs(1), Secs(1), Secs(3))}))
		Eventually(t, Secs(8), HostsAre(t, n, s))
	}))
	t.Run("a beat restarts both clocks", OnNode(func(t *testing.T, n *Node) {
		s := NewService(t)
		p := s.At("10.0.0.1", 1).With(Params{"metadata": BeatTimes(t, Secs(1), Secs(3), Secs(5))})
		Register(t, n, p)
		for range 4 {
			Pause(t, Secs(1))
			require.Equal(t, 10200, Beat(t, n, s.At("10.0.0.1", 1)).Code)
		}
		last := time.Now()
		require.True(t, OnlyHost(t, List(t, n, s.Params())).Healthy)
		Eventually(t, Secs(10), HostsAre(t, n, s))
		require.GreaterOrEqual(t, time.Since(last), Secs(5))
		// Registering again restarts them, too.
		Register(t, n, p)
		Pause(t, Secs(2))
		Register(t, n, p)
		Pause(t, Secs(2))
		require.True(t, OnlyHost(t, List(t, n, s.Params())).Healthy)
	}))
}

// Rule H3 of semantics.md.
func TestHeartbeat_UnhealthyIsListedAndABeatHeals(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		sub := Subscriber(t, n, s, "")
		socket := ListenUDP(t, true)
		socket.Subscribe(t, n, s.Params())
		socket.Next(t, Soon)
		health := func(want bool) func(ServiceInfo) bool {
			return func(i ServiceInfo) bool { return len(i.Hosts) == 1 && i.Hosts[0].Healthy == want }
		}
		p := s.At("10.0.0.1", 1)
		Register(t, n, p.With(Params{"metadata": BeatTimes(t, Secs(1), Secs(1), time.Hour)}))
		for range 2 {
			sub.PushUntil(t, Secs(10), health(false))
			socket.Until(t, Secs(10), health(false))
			h := OnlyHost(t, readEverywhere(t, n, s))
			require.False(t, h.Healthy)
			require.Empty(t, List(t, n, s.Params().With(Params{"healthyOnly": "true"})).Hosts)
			require.Equal(t, 10200, Beat(t, n, p).Code)
			require.True(t, OnlyHost(t, List(t, n, s.Params())).Healthy, "healed at once")
			sub.PushUntil(t, Soon, health(true))
			socket.Until(t, Soon, health(true))
			socket.Subscribe(t, n, s.Params())
		}
	})
}

// Rule H4 of semantics.md.
func TestHeartbeat_BeatForUnknownInstance(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		require.Equal(t, 20404, Beat(t, n, s.At("10.0.0.1", 1)).Code)
		RequireHosts(t, n, s)
		text := FullBeat(t, Fields{"ip": "10.0.0.1", "port": 1, "serviceName": "DEFAULT_GROUP@@" + s.Name})
		sub := Subscriber(t, n, s, "")
		require.Equal(t, 10200, Beat(t, n, s.Params().With(Params{"beat": text})).Code)
		sub.PushUntil(t, Soon, Has("10.0.0.1:1"))
		// Deviation: a missing weight is 1, not 0.
		require.InDelta(t, 1, OnlyHost(t, List(t, n, s.Params())).Weight, 0)

		// The cluster is not compared; namespace, group and service are.
		inCluster := NewService(t)
		Register(t, n, inCluster.At("10.0.0.1", 1).With(Params{"clusterName": "c1"}))
		require.Equal(t, 10200, Beat(t, n, inCluster.At("10.0.0.1", 1)).Code)
		require.Equal(t, 10200, Beat(t, n, inCluster.At("10.0.0.1", 1).With(Params{"clusterName": "c2"})).Code)
		require.Equal(t, 20404, Beat(t, n, inCluster.At("10.0.0.1", 1).With(Params{"namespaceId": "other"})).Code)
		require.Equal(t, 20404, Beat(t, n, inCluster.At("10.0.0.1", 1).With(Params{"groupName": "other"})).Code)

		// Deviation: malformed beats are 400, not 500, and store nothing.
		bad := NewService(t)
		for _, text := range []string{"{bad", "[]", "null", `"x"`, "{}", `{"ip":"10.0.0.1","port":"x"}`, `{"ip":"","port":1}`, `{"ip":"10.0.0.1","port":1,"ephemeral":false}`} {
			resp := n.Do(t, "PUT", V1Beat, bad.Params().With(Params{"beat": text}))
			require.Equal(t, 400, resp.Status, "%s: %s", text, resp.Body)
		}
		RequireHosts(t, n, bad)
	})
}

// Rule H5 of semantics.md.
func TestHeartbeat_BeatAnswer(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		Register(t, n, s.At("10.0.0.1", 1))
		Register(t, n, s.At("10.0.0.1", 2).With(Params{"metadata": MetadataJSON(t, "preserved.heart.beat.interval", "1234")}))
		require.Equal(t, BeatAnswer{Code: 10200, Interval: 5000, Light: true}, Beat(t, n, s.At("10.0.0.1", 1)))
		require.Equal(t, BeatAnswer{Code: 10200, Interval: 1234, Light: true}, Beat(t, n, s.At("10.0.0.1", 2)))
		unknown := Beat(t, n, s.At("10.0.0.1", 3))
		require.Equal(t, 20404, unknown.Code)
		require.Equal(t, int64(5000), unknown.Interval)
	})
}

// Rule H6 of semantics.md.
func TestHeartbeat_ClientBeatMetadataSkipsTheCheck(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		Register(t, n, s.At("10.0.0.1", 1).With(Params{"metadata": MetadataJSON(t, "enableClientBeat", "true",
			"preserved.heart.beat.interval", "1000", "preserved.heart.beat.timeout", "1000", "preserved.ip.delete.timeout", "2000")}))
		Register(t, n, s.At("10.0.0.1", 2).With(Params{"metadata": BeatTimes(t, Secs(1), Secs(1), Secs(2))}))
		Eventually(t, Secs(10), HostsAre(t, n, s, "10.0.0.1:1"))
		Always(t, Secs(3), func() error {
			info := List(t, n, s.Params())
			if len(info.Hosts) != 1 || !info.Hosts[0].Healthy {
				return fmt.Errorf("hosts %+v", info.Hosts)
			}
			return nil
		})
		// In the metadata of the service it counts for all its instances.
		whole := NewService(t)
		CreateService(t, n, whole, Params{"metadata": MetadataJSON(t, "enableClientBeat", "true")})
		Register(t, n, whole.At("10.0.0.1", 1).With(Params{"metadata": BeatTimes(t, Secs(1), Secs(1), Secs(2))}))
		Always(t, Secs(5), func() error {
			info := List(t, n, whole.Params())
			if len(info.Hosts) != 1 || !info.Hosts[0].Healthy {
				return fmt.Errorf("hosts %+v", info.Hosts)
			}
			return nil
		})
	})
}

// Rule H7 of semantics.md.
func TestHeartbeat_PersistentInstancesDoNotBeat(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		p := s.At("127.0.0.1", 1).With(Params{"ephemeral": "false"})
		Register(t, n, p.With(Params{"metadata": BeatTimes(t, Secs(1), Secs(1), Secs(2))}))
		require.Equal(t, 20404, Beat(t, n, s.At("127.0.0.1", 1)).Code, "a beat knows no persistent instance")
		Always(t, Secs(6), HostsAre(t, n, s, "127.0.0.1:1"))
		Deregister(t, n, p)
	})
}
