package protocol

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// Heartbeats over HTTP.

func TestHeartbeat_BeatNamingAnotherService(t *testing.T) {
	t.Parallel()
	n := SharedNode(t)
	for name, inner := range map[string]Fields{
		"other service and cluster": {"serviceName": "other", "cluster": "c1"},
		"other grouped service":     {"serviceName": "DEFAULT_GROUP@@other"},
		"other group":               {"serviceName": "OTHER_GROUP@@svc"},
		"other cluster":             {"cluster": "c1"},
		"nothing":                   {},
		"plain name":                {"serviceName": "svc"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := NewService(t)
			if name == "plain name" {
				inner["serviceName"] = s.Name
			}
			Register(t, n, s.At("10.0.0.1", 8080).With(Params{"metadata": BeatTimes(t, Secs(1), Secs(2), Secs(4))}))
			text := FullBeat(t, Fields{"ip": "10.0.0.1", "port": 8080}.With(inner))
			p := s.Params().With(Params{"beat": text})
			resp := n.Do(t, http.MethodPut, V1Beat, p)
			if resp.Status == http.StatusBadRequest {
				return // refusing is the other right answer
			}
			require.Equal(t, 10200, resp.Result(t).Code, resp.Body)
			Beating(t, n, 400*time.Millisecond, p)
			Always(t, Secs(6), func() error {
				info := List(t, n, s.Params())
				if len(info.Hosts) != 1 || !info.Hosts[0].Healthy {
					return fmt.Errorf("hosts %+v", info.Hosts)
				}
				return nil
			})
			require.Equal(t, "DEFAULT", OnlyHost(t, List(t, n, s.Params())).ClusterName)
		})
	}
}

func TestHeartbeat_BeatForAnUnknownInstance(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewNamespace(t)
		p := s.At("10.0.0.1", 8080)
		answer := Beat(t, n, p)
		require.Equal(t, 20404, answer.Code)
		require.Positive(t, answer.Interval)
		requireNothing(t, n, s)

		text := FullBeat(t, Fields{
			"ip": "10.0.0.1", "port": 8080, "weight": 3, "serviceName": "DEFAULT_GROUP@@svc-a", "cluster": "c1",
			"metadata": Fields{"zone": "east"}, "scheduled": false, "period": 5000, "stopped": false,
		})
		require.Equal(t, 10200, Beat(t, n, s.Params().With(Params{"beat": text})).Code)
		h := OnlyHost(t, readEverywhere(t, n, s))
		require.True(t, h.Ephemeral)
		require.True(t, h.Healthy)
		require.InDelta(t, 3, h.Weight, 0)
		require.Equal(t, "c1", h.ClusterName)
		require.Equal(t, map[string]string{"zone": "east"}, h.Metadata)
		require.Equal(t, 10200, Beat(t, n, p.With(Params{"clusterName": "c1"})).Code)

		// Other addresses, groups and namespaces are unknown, as before.
		for _, other := range []Params{
			s.At("10.0.0.1", 8081), s.At("10.0.0.2", 8080), p.With(Params{"groupName": "g"}), NewService(t).At("10.0.0.1", 8080),
		} {
			require.Equal(t, 20404, Beat(t, n, other).Code, "%v", other)
		}
		// An instance over gRPC sends no heartbeats: HTTP does not know its address.
		viaGRPC := NewService(t)
		Connect(t, n.GRPCAddr()).Register(t, viaGRPC, Instance("10.0.0.1", 8080)).OK(t)
		require.Equal(t, 20404, Beat(t, n, viaGRPC.At("10.0.0.1", 8080)).Code)
		RequireHosts(t, n, viaGRPC, "10.0.0.1:8080")
	})
}

func TestHeartbeat_IntervalInTheBeatAnswer(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t) // its switches are changed
		own := NewService(t)
		plain := NewService(t)
		odd := NewService(t)
		Register(t, n, own.At("10.0.0.1",
			1).With(Params{"metadata": MetadataJSON(t, "preserved.heart.beat.interval", "2000")}))
		Register(t, n, plain.At("10.0.0.1", 1))
		Register(t, n, odd.At("10.0.0.1",
			1).With(Params{"metadata": MetadataJSON(t, "preserved.heart.beat.interval", "abc")}))
		intervals := func(wantOwn, wantDefault int64) {
			t.Helper()
			require.Equal(t, wantOwn, Beat(t, n, own.At("10.0.0.1", 1)).Interval)
			require.Equal(t, wantDefault, Beat(t, n, plain.At("10.0.0.1", 1)).Interval)
			require.Equal(t, wantDefault, Beat(t, n, odd.At("10.0.0.1", 1)).Interval, "what is no number counts as not given")
			require.Equal(t, wantDefault, Beat(t, n, NewService(t).At("10.0.0.1", 1)).Interval, "unknown instance")
		}
		intervals(2000, 5000)
		RequireOK(t, n.Query(t, http.MethodPut, V1Switches, Params{"entry": "clientBeatInterval", "value": "7000"}))
		Eventually(t, Soon, func() error {
			if got := Beat(t, n, plain.At("10.0.0.1", 1)).Interval; got != 7000 {
				return fmt.Errorf("interval %d", got)
			}
			return nil
		})
		intervals(2000, 7000)

		// A full beat that registers gets its own interval at once.
		text := FullBeat(t, Fields{"ip": "10.0.0.2", "port": 1, "metadata": Fields{"preserved.heart.beat.interval": "3000"}})
		require.Equal(t, int64(3000), Beat(t, n, own.Params().With(Params{"beat": text})).Interval)
		// Metadata set by an operator takes precedence over registered metadata.
		Update(t, n, own.At("10.0.0.1", 1).With(Params{"metadata": MetadataJSON(t, "preserved.heart.beat.interval", "4000")}))
		intervals(4000, 7000)
	})
}

func TestHeartbeat_UnitsAreMilliseconds(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		times := func(interval, timeout, remove string) string {
			return MetadataJSON(t, "preserved.heart.beat.interval", interval,
				"preserved.heart.beat.timeout", timeout, "preserved.ip.delete.timeout", remove)
		}
		// Times below 500 ms count as 500 ms. A client that meant seconds sees its instance
		// removed within 2 s, and not flapping.
		Within(t, Secs(2), func() time.Duration {
			s := NewService(t)
			sub := Subscriber(t, n, s, "")
			began := time.Now()
			Register(t, n, s.At("10.0.0.1", 8080).With(Params{"metadata": times("30", "120", "180")}))
			sub.PushUntil(t, Soon, Has("10.0.0.1:8080"))
			last := sub.PushUntil(t, Soon, Has())
			took := time.Since(began)
			require.GreaterOrEqual(t, took, 500*time.Millisecond)
			require.Empty(t, last.Hosts)
			sub.Quiet(t, Secs(2))
			return took
		})

		// Contradictions are refused, whatever the unit.
		for _, bad := range []string{times("3000", "1000", "9000"), times("3000", "9000", "1000"), times("20000", "15000", "30000")} {
			resp := n.Do(t, http.MethodPost, V1Instance, NewService(t).At("10.0.0.1", 8080).With(Params{"metadata": bad}))
			require.Equal(t, http.StatusBadRequest, resp.Status, resp.Body)
		}

		// A client that keeps the interval of the answer stays registered.
		for again := 9; ; again-- {
			alive := NewService(t)
			address := alive.At("10.0.0.1", 8080)
			began := time.Now()
			Register(t, n, address.With(Params{"metadata": times("30", "120", "180")}))
			longest := Beating(t, n, 30*time.Millisecond, address)
			registering := time.Since(began)
			err := Throughout(t, Secs(3), HostsAre(t, n, alive, "10.0.0.1:8080"))
			if err == nil {
				return
			}
			if again == 0 || registering+longest() < 400*time.Millisecond { // else a busy machine has delayed a heartbeat
				require.NoError(t, err)
			}
		}
	})
}

func TestHeartbeat_BeatTimesDoNotApplyToGRPC(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		batch := NewService(t)
		metadata := Fields{"metadata": Fields{
			"preserved.heart.beat.interval": "500", "preserved.heart.beat.timeout": "1000", "preserved.ip.delete.timeout": "2000",
		}}
		c, d := Connect(t, n.GRPCAddr()), Connect(t, n.GRPCAddr())
		sub := Subscriber(t, n, s, "")
		c.Register(t, s, Instance("10.0.0.1", 8080, metadata)).OK(t)
		sub.PushUntil(t, Soon, Has("10.0.0.1:8080"))
		d.Batch(t, batch, Instance("10.0.0.1", 1, metadata), Instance("10.0.0.1", 2, metadata)).OK(t)
		Always(t, Secs(6), func() error {
			for _, info := range []ServiceInfo{List(t, n, s.Params()), List(t, n, batch.Params())} {
				if len(info.Hosts) == 0 {
					return fmt.Errorf("no hosts in %s", info.Name)
				}
				for _, h := range info.Hosts {
					if !h.Healthy {
						return fmt.Errorf("%s is unhealthy", h.Addr())
					}
				}
			}
			return nil
		})
		sub.Quiet(t, 100*time.Millisecond)
		c.Close()
		d.Close()
		Eventually(t, Soon, HostsAre(t, n, s))
		Eventually(t, Soon, HostsAre(t, n, batch))
	})
}

func TestHeartbeat_ClientDiedWhileTheServerWasDown(t *testing.T) {
	t.Parallel()
	for name, down := range map[string]func(*testing.T, *Node){
		"stopped": func(t *testing.T, n *Node) { t.Helper(); n.Stop(t) },
		"killed":  func(t *testing.T, n *Node) { t.Helper(); n.Kill(t) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			// The node lists it again, until its heartbeats have expired.
			Within(t, Secs(4+3), func() time.Duration {
				n := StartNode(t)
				dead := NewService(t)
				alive := NewService(t)
				metadata := Params{"metadata": BeatTimes(t, Secs(1), Secs(2), Secs(4))}
				Register(t, n, dead.At("10.0.0.1", 8080).With(metadata))
				Register(t, n, alive.At("10.0.0.2", 8080).With(metadata))
				down(t, n)
				n.Restart(t)
				text := FullBeat(t, Fields{"ip": "10.0.0.2", "port": 8080, "metadata": Fields{}})
				Beating(t, n, 300*time.Millisecond, alive.Params().With(Params{"beat": text}))
				began := time.Now()
				Eventually(t, Secs(15), HostsAre(t, n, dead))
				took := time.Since(began)
				Always(t, Secs(2), HostsAre(t, n, dead))
				RequireHosts(t, n, alive, "10.0.0.2:8080")
				return took
			})
		})
	}
}
