package protocol

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// Register, deregister and update. Tests with several nodes are in packages ephemeral and persistent.

func TestRegistration_SecondRegistrationFromTheSameConnection(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		other := NewService(t)
		sub := Subscriber(t, n, s, "")
		c := Connect(t, n.GRPCAddr())
		c.Register(t, s, Instance("10.0.0.1", 8080)).OK(t)
		sub.PushUntil(t, Soon, Has("10.0.0.1:8080"))
		c.Register(t, s, Instance("10.0.0.2", 8080)).OK(t)
		require.Equal(t, []string{"10.0.0.2:8080"}, readEverywhere(t, n, s).Addrs())
		pushed := sub.NextPush(t, Soon)
		require.Equal(t, []string{"10.0.0.2:8080"}, pushed.Addrs(), "one push, that never shows both or none")
		sub.Quiet(t, Secs(1))

		// In another service and from another connection nothing is replaced.
		c.Register(t, other, Instance("10.0.0.3", 8080)).OK(t)
		Connect(t, n.GRPCAddr()).Register(t, s, Instance("10.0.0.4", 8080)).OK(t)
		RequireHosts(t, n, other, "10.0.0.3:8080")
		RequireHosts(t, n, s, "10.0.0.2:8080", "10.0.0.4:8080")
	})
}

func TestRegistration_BatchRegisterReplacesTheSet(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		sub := Subscriber(t, n, s, "")
		c := Connect(t, n.GRPCAddr())
		a, b, d := Instance("10.0.0.1", 1), Instance("10.0.0.1", 2), Instance("10.0.0.1", 3)
		c.Batch(t, s, a, b).OK(t)
		require.ElementsMatch(t, []string{"10.0.0.1:1", "10.0.0.1:2"}, readEverywhere(t, n, s).Addrs())
		sub.PushUntil(t, Soon, Has("10.0.0.1:1", "10.0.0.1:2"))
		c.Batch(t, s, d).OK(t)
		require.Equal(t, []string{"10.0.0.1:3"}, readEverywhere(t, n, s).Addrs())
		require.Equal(t, []string{"10.0.0.1:3"}, sub.NextPush(t, Soon).Addrs())

		// Instances that are in both sets are listed all the time.
		c.Batch(t, s, a, b, d).OK(t)
		sub.PushUntil(t, Soon, Has("10.0.0.1:1", "10.0.0.1:2", "10.0.0.1:3"))
		c.Batch(t, s, b, Instance("10.0.0.1", 4)).OK(t)
		pushed := sub.NextPush(t, Soon)
		require.Equal(t, []string{"10.0.0.1:2", "10.0.0.1:4"}, pushed.Addrs())
		c.Batch(t, s).OK(t)
		require.Empty(t, readEverywhere(t, n, s).Hosts)
		require.Empty(t, sub.NextPush(t, Soon).Hosts)
	})
}

func TestRegistration_DeregisterOneMemberOfABatch(t *testing.T) {
	t.Parallel()
	n := SharedNode(t)
	members := func() []Fields {
		return []Fields{Instance("10.0.0.1", 1), Instance("10.0.0.1", 2), Instance("10.0.0.1", 3)}
	}
	rest := []string{"10.0.0.1:1", "10.0.0.1:3"}
	for name, remove := range map[string]func(*testing.T, *Conn, Service){
		"the SDK's way": func(t *testing.T, c *Conn, s Service) {
			t.Helper()
			c.Batch(t, s, Instance("10.0.0.1", 1), Instance("10.0.0.1", 3)).OK(t)
		},
		"raw": func(t *testing.T, c *Conn, s Service) {
			t.Helper()
			c.Deregister(t, s, Instance("10.0.0.1", 2)).OK(t)
		},
		"raw with nothing but the address": func(t *testing.T, c *Conn, s Service) {
			t.Helper()
			c.Deregister(t, s, Fields{"ip": "10.0.0.1", "port": 2, "clusterName": "", "weight": 0, "metadata": nil}).OK(t)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := NewService(t)
			sub := Subscriber(t, n, s, "")
			c := Connect(t, n.GRPCAddr())
			c.Batch(t, s, members()...).OK(t)
			sub.PushUntil(t, Soon, Has("10.0.0.1:1", "10.0.0.1:2", "10.0.0.1:3"))
			remove(t, c, s)
			require.Equal(t, rest, readEverywhere(t, n, s).Addrs())
			require.Equal(t, rest, sub.NextPush(t, Soon).Addrs())
			sub.Quiet(t, Secs(1))
			// Single deregistrations remove the others, too.
			c.Deregister(t, s, Instance("10.0.0.1", 1)).OK(t)
			require.Equal(t, rest[1:], readEverywhere(t, n, s).Addrs())
			c.Deregister(t, s, Instance("10.0.0.1", 3)).OK(t)
			require.Empty(t, readEverywhere(t, n, s).Hosts)
		})
	}
}

func TestRegistration_SameAddressFromTwoConnections(t *testing.T) {
	t.Parallel()
	t.Run("gRPC twice", OnNode(func(t *testing.T, n *Node) {
		s := NewService(t)
		sub := Subscriber(t, n, s, "")
		a, b := Connect(t, n.GRPCAddr()), Connect(t, n.GRPCAddr())
		a.Register(t, s, Instance("10.0.0.1", 8080, Fields{"weight": 1})).OK(t)
		b.Register(t, s, Instance("10.0.0.1", 8080, Fields{"weight": 100})).OK(t)
		require.InDelta(t, 100, OnlyHost(t, readEverywhere(t, n, s)).Weight, 0)
		sub.PushUntil(t, Soon, func(i ServiceInfo) bool { return len(i.Hosts) == 1 && i.Hosts[0].Weight == 100 })
		a.Close()
		Always(t, Secs(2), HostsAre(t, n, s, "10.0.0.1:8080"))
		require.InDelta(t, 100, OnlyHost(t, readEverywhere(t, n, s)).Weight, 0)
		sub.Quiet(t, Secs(0.5)) // nothing changed for a subscriber
		b.Close()
		Eventually(t, Soon, HostsAre(t, n, s))
		sub.PushUntil(t, Soon, Has())
	}))
	t.Run("the newer one goes first", OnNode(func(t *testing.T, n *Node) {
		s := NewService(t)
		a, b := Connect(t, n.GRPCAddr()), Connect(t, n.GRPCAddr())
		a.Register(t, s, Instance("10.0.0.1", 8080, Fields{"weight": 1})).OK(t)
		b.Register(t, s, Instance("10.0.0.1", 8080, Fields{"weight": 100})).OK(t)
		b.Close()
		Eventually(t, Soon, func() error {
			info := List(t, n, s.Params())
			if len(info.Hosts) != 1 || info.Hosts[0].Weight != 1 {
				return fmt.Errorf("hosts %+v", info.Hosts)
			}
			return nil
		})
		a.Register(t, s, Instance("10.0.0.1", 8080, Fields{"weight": 3})).OK(t)
		require.InDelta(t, 3, OnlyHost(t, readEverywhere(t, n, s)).Weight, 0)
	}))
	t.Run("gRPC and HTTP", OnNode(func(t *testing.T, n *Node) {
		s := NewService(t)
		a := Connect(t, n.GRPCAddr())
		a.Register(t, s, Instance("10.0.0.1", 8080, Fields{"weight": 1})).OK(t)
		Register(t, n, s.At("10.0.0.1", 8080).With(Params{"weight": "7"}))
		require.InDelta(t, 7, OnlyHost(t, readEverywhere(t, n, s)).Weight, 0)
		Deregister(t, n, s.At("10.0.0.1", 8080))
		require.InDelta(t, 1, OnlyHost(t, readEverywhere(t, n, s)).Weight, 0)
		Register(t, n, s.At("10.0.0.1", 8080).With(Params{"weight": "7"}))
		a.Deregister(t, s, Instance("10.0.0.1", 8080)).OK(t)
		require.InDelta(t, 7, OnlyHost(t, readEverywhere(t, n, s)).Weight, 0)
		Deregister(t, n, s.At("10.0.0.1", 8080))
		RequireHosts(t, n, s)
	}))
	t.Run("in a batch and alone", OnNode(func(t *testing.T, n *Node) {
		s := NewService(t)
		a, b := Connect(t, n.GRPCAddr()), Connect(t, n.GRPCAddr())
		a.Batch(t, s, Instance("10.0.0.1", 1, Fields{"weight": 1}), Instance("10.0.0.1", 2)).OK(t)
		b.Register(t, s, Instance("10.0.0.1", 1, Fields{"weight": 9})).OK(t)
		info := readEverywhere(t, n, s)
		require.Equal(t, []string{"10.0.0.1:1", "10.0.0.1:2"}, info.Addrs())
		h, _ := info.Host("10.0.0.1:1")
		require.InDelta(t, 9, h.Weight, 0)
		a.Close()
		Eventually(t, Soon, HostsAre(t, n, s, "10.0.0.1:1"))
	}))
}

func TestRegistration_DeregisterAnUnknownInstance(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewNamespace(t)
		nosuch := Service{Namespace: s.Namespace, Name: "nosuch"}
		Register(t, n, s.At("10.0.0.1", 8080))
		subs := []*Conn{Subscriber(t, n, s, ""), Subscriber(t, n, nosuch, "")}
		c := Connect(t, n.GRPCAddr())
		for _, service := range []Service{s, nosuch} {
			p := service.At("10.9.9.9", 1)
			Deregister(t, n, p)
			RequireResultOK(t, n.Do(t, http.MethodDelete, V2Instance, p))
			Deregister(t, n, p.With(Params{"clusterName": "c9"}))
			reply := c.Deregister(t, service, Instance("10.9.9.9", 1)).OK(t)
			require.Equal(t, "InstanceResponse", reply.Type)
			c.DeregisterPersistent(t, service, Instance("10.9.9.9", 1)).OK(t)
		}
		for _, sub := range subs {
			sub.Quiet(t, Secs(2))
		}
		RequireHosts(t, n, s, "10.0.0.1:8080")
		require.Equal(t, []string{"svc-a"}, ServiceNames(t, n, s))
	})
}

func TestRegistration_DeleteWhileBeatsGoOn(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		p := s.At("10.0.0.1", 8080)
		Register(t, n, p)
		require.Equal(t, 10200, Beat(t, n, p).Code)
		Deregister(t, n, p)
		RequireHosts(t, n, s)
		for range 3 {
			answer := Beat(t, n, p)
			require.Equal(t, 20404, answer.Code)
			RequireHosts(t, n, s)
		}
		text := FullBeat(t, Fields{
			"ip": "10.0.0.1", "port": 8080, "weight": 1, "serviceName": "DEFAULT_GROUP@@" + s.Name, "cluster": "DEFAULT",
		})
		require.Equal(t, 10200, Beat(t, n, s.Params().With(Params{"beat": text})).Code)
		RequireHosts(t, n, s, "10.0.0.1:8080")
		require.Equal(t, 10200, Beat(t, n, p).Code, "light beats keep it alive from now on")
	})
}

func TestRegistration_DeleteAServiceThatHasInstances(t *testing.T) {
	t.Parallel()
	n := SharedNode(t)
	for name, ephemeral := range map[string]string{"ephemeral": "true", "persistent": "false"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := NewService(t)
			p := s.At("127.0.0.1", 8080).With(Params{"ephemeral": ephemeral})
			Register(t, n, p)
			resp := n.Do(t, http.MethodDelete, V1Service, s.Params())
			require.Equal(t, http.StatusBadRequest, resp.Status, resp.Body)
			require.NotEmpty(t, resp.Body)
			resp = n.Do(t, http.MethodDelete, V2Service, s.Params())
			require.Equal(t, http.StatusBadRequest, resp.Status, resp.Body)
			require.Equal(t, 21009, resp.Result(t).Code, resp.Body)
			RequireHosts(t, n, s, "127.0.0.1:8080")
			Deregister(t, n, p)
			RequireOK(t, n.Do(t, http.MethodDelete, V1Service, s.Params()))
			resp = n.Do(t, http.MethodDelete, V1Service, s.Params())
			require.Equal(t, http.StatusBadRequest, resp.Status, "it is gone: %s", resp.Body)
			resp = n.Do(t, http.MethodDelete, V2Service, s.Params())
			require.Equal(t, 21008, resp.Result(t).Code, resp.Body)
		})
	}
	t.Run("gRPC", func(t *testing.T) {
		t.Parallel()
		s := NewService(t)
		c := Connect(t, n.GRPCAddr())
		c.Register(t, s, Instance("10.0.0.1", 8080)).OK(t)
		resp := n.Do(t, http.MethodDelete, V1Service, s.Params())
		require.Equal(t, http.StatusBadRequest, resp.Status, resp.Body)
		RequireHosts(t, n, s, "10.0.0.1:8080")
		c.Deregister(t, s, Instance("10.0.0.1", 8080)).OK(t)
		RequireOK(t, n.Do(t, http.MethodDelete, V1Service, s.Params()))
	})
}

// serviceSettings is the answer of the service detail of v1.
type serviceSettings struct {
	Threshold float64           `json:"protectThreshold"`
	Metadata  map[string]string `json:"metadata"`
}

func settings(t *testing.T, n *Node, s Service) serviceSettings {
	t.Helper()
	resp := n.Do(t, http.MethodGet, V1Service, s.Params())
	require.Equal(t, http.StatusOK, resp.Status, resp.Body)
	var got serviceSettings
	resp.JSON(t, &got)
	return got
}

func TestRegistration_CreateAServiceTwice(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		first := s.Params().With(Params{"protectThreshold": "0.25", "metadata": MetadataJSON(t, "owner", "me")})
		second := s.Params().With(Params{"protectThreshold": "0.75", "metadata": MetadataJSON(t, "owner", "you")})
		RequireOK(t, n.Do(t, http.MethodPost, V1Service, first))
		resp := n.Do(t, http.MethodPost, V1Service, second)
		require.Equal(t, http.StatusBadRequest, resp.Status, resp.Body)
		resp = n.Do(t, http.MethodPost, V2Service, second)
		require.Equal(t, http.StatusBadRequest, resp.Status, resp.Body)
		require.Equal(t, 21007, resp.Result(t).Code, resp.Body)
		got := settings(t, n, s)
		require.InDelta(t, 0.25, got.Threshold, 1e-6)
		require.Equal(t, map[string]string{"owner": "me"}, got.Metadata)

		RequireOK(t, n.Do(t, http.MethodPut, V1Service, second))
		got = settings(t, n, s)
		require.InDelta(t, 0.75, got.Threshold, 1e-6)
		require.Equal(t, map[string]string{"owner": "you"}, got.Metadata)

		// The settings of a service that came into being by a registration can be set.
		registered := NewService(t)
		Register(t, n, registered.At("10.0.0.1", 8080))
		RequireOK(t, n.Do(t, http.MethodPut, V1Service,
			registered.Params().With(Params{"protectThreshold": "0.5", "metadata": MetadataJSON(t, "a", "b")})))
		got = settings(t, n, registered)
		require.InDelta(t, 0.5, got.Threshold, 1e-6)
		require.Equal(t, map[string]string{"a": "b"}, got.Metadata)
		RequireHosts(t, n, registered, "10.0.0.1:8080")
	})
}

func TestRegistration_KindMayChangeWhenEmpty(t *testing.T) {
	t.Parallel()
	n := SharedNode(t)
	persistent := Params{"ephemeral": "false"}
	t.Run("HTTP", func(t *testing.T) {
		t.Parallel()
		s := NewService(t)
		for range 3 { // there and back
			Register(t, n, s.At("127.0.0.1", 1))
			Deregister(t, n, s.At("127.0.0.1", 1))
			Register(t, n, s.At("127.0.0.1", 2).With(persistent))
			require.False(t, OnlyHost(t, List(t, n, s.Params())).Ephemeral)
			resp := n.Do(t, http.MethodPost, V1Instance, s.At("127.0.0.1", 1))
			require.Equal(t, http.StatusBadRequest, resp.Status, "not while it has a persistent one: %s", resp.Body)
			Deregister(t, n, s.At("127.0.0.1", 2).With(persistent))
		}
	})
	t.Run("gRPC", func(t *testing.T) {
		t.Parallel()
		s := NewService(t)
		c := Connect(t, n.GRPCAddr())
		one, two := Instance("127.0.0.1", 1), Instance("127.0.0.1", 2)
		for range 3 {
			c.Register(t, s, one).OK(t)
			c.Deregister(t, s, one).OK(t)
			c.RegisterPersistent(t, s, two).OK(t)
			c.Register(t, s, one).Refused(t, 400)
			c.Batch(t, s, one).Refused(t, 400)
			c.DeregisterPersistent(t, s, two).OK(t)
		}
		c.Batch(t, s, one).OK(t)
		c.Batch(t, s).OK(t)
		c.RegisterPersistent(t, s, two).OK(t)
		c.DeregisterPersistent(t, s, two).OK(t)
	})
	t.Run("after a lost connection", func(t *testing.T) {
		t.Parallel()
		s := NewService(t)
		c := Connect(t, n.GRPCAddr())
		c.Register(t, s, Instance("127.0.0.1", 1)).OK(t)
		c.Close()
		Eventually(t, Soon, HostsAre(t, n, s))
		Register(t, n, s.At("127.0.0.1", 2).With(persistent))
		Deregister(t, n, s.At("127.0.0.1", 2).With(persistent))
	})
}

// A provider that registers a persistent instance by mistake must not come first after a
// crash: then the others would be refused, also after further restarts.
func TestKind_WrongProviderAfterACrash(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		disputed := NewService(t)
		quiet := NewService(t)
		kept := NewService(t)
		wrong := func(s Service) int {
			return n.Do(t, http.MethodPost, V1Instance, Persistent(s.At("127.0.0.1", 2))).Status
		}
		right := func(s Service) { Register(t, n, s.At("127.0.0.1", 1)) }
		right(disputed)
		right(quiet)
		require.Equal(t, http.StatusBadRequest, wrong(disputed))
		require.Equal(t, http.StatusOK, wrong(kept))
		KillWithoutJournal(t, n)
		require.NoError(t, n.Launch())
		require.Eventually(t, n.Ready, Soon, 5*time.Millisecond)
		require.Equal(t, http.StatusServiceUnavailable, wrong(quiet), "it has not been refused before")
		require.Equal(t, http.StatusOK, wrong(kept), "an old persistent service")
		right(quiet)
		require.Equal(t, http.StatusBadRequest, wrong(quiet))
		require.Eventually(t, func() bool {
			return n.Do(t, http.MethodGet, V1List, quiet.Params()).Status == http.StatusOK
		}, Secs(20), 50*time.Millisecond)
		RequireHosts(t, n, quiet, "127.0.0.1:1")
		require.Equal(t, http.StatusBadRequest, wrong(disputed), "its client needs longer")
		right(disputed)
		RequireHosts(t, n, disputed, "127.0.0.1:1")
	})
}

func TestRegistration_EditDoesNotChangeTheKind(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		persistent := Params{"ephemeral": "false"}
		addrs := []string{"127.0.0.1:1", "127.0.0.1:2", "127.0.0.1:3"}
		for port := 1; port <= 3; port++ {
			Register(t, n, s.At("127.0.0.1", port).With(persistent))
		}
		threePersistent := func() {
			t.Helper()
			for _, info := range []ServiceInfo{List(t, n, s.Params()), ListV2(t, n, s.Params())} {
				require.ElementsMatch(t, addrs, info.Addrs())
				for _, h := range info.Hosts {
					require.False(t, h.Ephemeral, h.Addr())
				}
			}
		}
		// A console sends ephemeral=false, other tools omit it.
		Update(t, n, s.At("127.0.0.1", 1).With(persistent).With(Params{"weight": "4"}))
		threePersistent()
		Update(t, n, s.At("127.0.0.1", 2).With(Params{"weight": "5"}))
		threePersistent()
		RequireOK(t, n.Do(t, http.MethodPatch, V1Instance, s.At("127.0.0.1", 3).With(Params{"weight": "6"})))
		threePersistent()
		RequireResultOK(t, n.Do(t, http.MethodPut, V2Instance,
			s.At("127.0.0.1", 3).With(persistent).With(Params{"weight": "7"})))
		threePersistent()

		n.Stop(t)
		n.Restart(t)
		threePersistent()
		info := List(t, n, s.Params())
		for addr, weight := range map[string]float64{addrs[0]: 4, addrs[1]: 5, addrs[2]: 7} {
			h, _ := info.Host(addr)
			require.InDelta(t, weight, h.Weight, 0, addr)
		}
		n.Kill(t)
		n.Restart(t)
		threePersistent()

		// Disabled: hidden from clients, still persistent when it is back.
		Update(t, n, s.At("127.0.0.1", 1).With(persistent).With(Params{"enabled": "false"}))
		RequireHosts(t, n, s, addrs[1:]...)
		n.Kill(t)
		n.Restart(t)
		RequireHosts(t, n, s, addrs[1:]...)
		Update(t, n, s.At("127.0.0.1", 1).With(persistent).With(Params{"enabled": "true"}))
		threePersistent()
	})
}

func TestRegistration_UpdatingWhatIsNotThere(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewNamespace(t)
		unknown := Service{Namespace: s.Namespace, Name: "nosuch"}
		Register(t, n, s.At("10.0.0.1", 8080))
		subs := []*Conn{Subscriber(t, n, s, ""), Subscriber(t, n, unknown, "")}
		for name, p := range map[string]Params{
			"unknown service": unknown.At("10.0.0.1", 8080),
			"unknown address": s.At("10.9.9.9", 1),
			"unknown port":    s.At("10.0.0.1", 8081),
			"unknown cluster": s.At("10.0.0.1", 8080).With(Params{"clusterName": "c9"}),
		} {
			p = p.With(Params{"weight": "2", "metadata": MetadataJSON(t, "a", "b")})
			status, code := http.StatusNotFound, 21003
			if name == "unknown service" { // as in Nacos
				status, code = http.StatusBadRequest, 21004
			}
			for method, want := range map[string]int{http.MethodPut: status, http.MethodPatch: http.StatusNotFound} {
				resp := n.Do(t, method, V1Instance, p)
				require.Equal(t, want, resp.Status, "%s %s: %s", method, name, resp.Body)
				require.NotEmpty(t, resp.Body)
			}
			resp := n.Do(t, http.MethodPut, V2Instance, p)
			require.Equal(t, status, resp.Status, "%s: %s", name, resp.Body)
			require.Equal(t, code, resp.Result(t).Code, "%s: %s", name, resp.Body)
		}
		for _, sub := range subs {
			sub.Quiet(t, Secs(1))
		}
		require.Equal(t, []string{"svc-a"}, ServiceNames(t, n, s))
		h := OnlyHost(t, readEverywhere(t, n, s))
		require.InDelta(t, 1, h.Weight, 0)
		require.Empty(t, h.Metadata)

		// A refused update leaves nothing that a later registration could conflict with.
		Register(t, n, s.At("10.9.9.9", 1))
		Register(t, n, unknown.At("10.0.0.1", 8080))
		for _, info := range []ServiceInfo{List(t, n, s.Params()), List(t, n, unknown.Params())} {
			for _, h := range info.Hosts {
				require.InDelta(t, 1, h.Weight, 0, h.Addr())
				require.Empty(t, h.Metadata, h.Addr())
			}
		}
	})
}

func TestRegistration_SetHealthWhereTheServerChecks(t *testing.T) {
	t.Parallel()
	n := SharedNode(t)
	refuse := func(t *testing.T, p Params) {
		t.Helper()
		for _, path := range []string{V1Health, "/nacos/v1/ns/health"} {
			resp := n.Do(t, http.MethodPut, path, p)
			require.Equal(t, http.StatusBadRequest, resp.Status, resp.Body)
			require.NotEmpty(t, resp.Body)
		}
		for _, path := range []string{V2Health, "/nacos/v2/ns/health"} {
			resp := n.Do(t, http.MethodPut, path, p)
			require.Equal(t, http.StatusBadRequest, resp.Status, resp.Body)
			require.Equal(t, 21011, resp.Result(t).Code, resp.Body)
		}
	}
	t.Run("ephemeral", func(t *testing.T) {
		t.Parallel()
		s := NewService(t)
		Register(t, n, s.At("10.0.0.1", 8080))
		refuse(t, s.At("10.0.0.1", 8080).With(Params{"healthy": "false"}))
		require.True(t, OnlyHost(t, List(t, n, s.Params())).Healthy)
	})
	t.Run("gRPC", func(t *testing.T) {
		t.Parallel()
		s := NewService(t)
		Connect(t, n.GRPCAddr()).Register(t, s, Instance("10.0.0.1", 8080)).OK(t)
		refuse(t, s.At("10.0.0.1", 8080).With(Params{"healthy": "false"}))
		require.True(t, OnlyHost(t, List(t, n, s.Params())).Healthy)
	})
	t.Run("TCP", func(t *testing.T) {
		t.Parallel()
		s := NewService(t)
		p := s.At("127.0.0.1", 8080).With(Params{"ephemeral": "false"})
		Register(t, n, p)
		refuse(t, p.With(Params{"healthy": "false"})) // no record: checked by TCP
		RequireOK(t, n.Do(t, http.MethodPut, V1Cluster, s.Params().With(Params{
			"clusterName": "DEFAULT", "checkPort": "80", "useInstancePort4Check": "true", "healthChecker": `{"type":"TCP"}`,
		})))
		refuse(t, p.With(Params{"healthy": "false"}))
		Deregister(t, n, p)
	})
	t.Run("NONE", func(t *testing.T) {
		t.Parallel()
		// Here it is the operator's word that counts.
		s := NewService(t)
		p := s.At("127.0.0.1", 8080).With(Params{"ephemeral": "false"})
		Register(t, n, p)
		RequireOK(t, n.Do(t, http.MethodPut, V1Cluster, s.Params().With(Params{
			"clusterName": "DEFAULT", "checkPort": "80", "useInstancePort4Check": "true", "healthChecker": `{"type":"NONE"}`,
		})))
		RequireOK(t, n.Do(t, http.MethodPut, V1Health, p.With(Params{"healthy": "false"})))
		require.False(t, Detail(t, n, p).Healthy)
		RequireResultOK(t, n.Do(t, http.MethodPut, V2Health, p.With(Params{"healthy": "true"})))
		require.True(t, Detail(t, n, p).Healthy)

		resp := n.Do(t, http.MethodPut, V1Health, p)
		require.Equal(t, http.StatusBadRequest, resp.Status, resp.Body)
		require.Contains(t, resp.Body, "healthy")
		resp = n.Do(t, http.MethodPut, V2Health, p)
		require.Equal(t, http.StatusBadRequest, resp.Status, resp.Body)
		require.Equal(t, 21010, resp.Result(t).Code, resp.Body)
		Deregister(t, n, p)
	})
}

func TestRegistration_SeveralEndpointsOfOneProcess(t *testing.T) {
	t.Parallel()
	n := SharedNode(t)
	want := map[string]string{"10.0.0.1:8000": "http", "10.0.0.1:9000": "grpc"}
	check := func(t *testing.T, s Service, pushed ServiceInfo) {
		t.Helper()
		for _, info := range []ServiceInfo{readEverywhere(t, n, s), pushed} {
			require.Len(t, info.Hosts, 2)
			for addr, kind := range want {
				h, ok := info.Host(addr)
				require.True(t, ok, addr)
				require.Equal(t, map[string]string{"kind": kind}, h.Metadata, addr)
			}
		}
	}
	both := Has("10.0.0.1:8000", "10.0.0.1:9000")
	t.Run("batch", func(t *testing.T) {
		t.Parallel()
		s := NewService(t)
		sub := Subscriber(t, n, s, "")
		c := Connect(t, n.GRPCAddr())
		c.Batch(t, s, Instance("10.0.0.1", 8000, Fields{"metadata": Fields{"kind": "http"}}),
			Instance("10.0.0.1", 9000, Fields{"metadata": Fields{"kind": "grpc"}})).OK(t)
		check(t, s, sub.PushUntil(t, Soon, both))
	})
	t.Run("HTTP", func(t *testing.T) {
		t.Parallel()
		s := NewService(t)
		sub := Subscriber(t, n, s, "")
		Register(t, n, s.At("10.0.0.1", 8000).With(Params{"metadata": MetadataJSON(t, "kind", "http")}))
		Register(t, n, s.At("10.0.0.1", 9000).With(Params{"metadata": MetadataJSON(t, "kind", "grpc")}))
		check(t, s, sub.PushUntil(t, Soon, both))
	})
	t.Run("two connections", func(t *testing.T) {
		t.Parallel()
		s := NewService(t)
		sub := Subscriber(t, n, s, "")
		Connect(t, n.GRPCAddr()).Register(t, s, Instance("10.0.0.1", 8000, Fields{"metadata": Fields{"kind": "http"}})).OK(t)
		Connect(t, n.GRPCAddr()).Register(t, s, Instance("10.0.0.1", 9000, Fields{"metadata": Fields{"kind": "grpc"}})).OK(t)
		check(t, s, sub.PushUntil(t, Soon, both))
	})
	t.Run("one address in two clusters over HTTP", func(t *testing.T) {
		t.Parallel()
		// Over HTTP the publisher is ip:port, so the newer one replaces the older (semantics.md O9).
		s := NewService(t)
		Register(t, n, s.At("10.0.0.1", 8000).With(Params{"clusterName": "c1"}))
		Register(t, n, s.At("10.0.0.1", 8000).With(Params{"clusterName": "c2"}))
		require.Equal(t, "c2", OnlyHost(t, readEverywhere(t, n, s)).ClusterName)
	})
}

func TestOverride_Expires(t *testing.T) {
	t.Parallel()
	n := StartNode(t, WithEnv("ROLLCALL_OVERRIDE_EXPIRY=3s"))
	one := Instance("10.0.0.1", 8080, Fields{"weight": 1})
	comeBack := func(t *testing.T, s Service, after time.Duration) float64 {
		t.Helper()
		a := Connect(t, n.GRPCAddr())
		a.Register(t, s, one).OK(t)
		Update(t, n, s.At("10.0.0.1", 8080).With(Params{"weight": "0"}))
		require.InDelta(t, 0, OnlyHost(t, readEverywhere(t, n, s)).Weight, 0)
		a.Close()
		Eventually(t, Soon, HostsAre(t, n, s))
		Pause(t, after)
		Connect(t, n.GRPCAddr()).Register(t, s, one).OK(t)
		return OnlyHost(t, readEverywhere(t, n, s)).Weight
	}
	t.Run("back within it", func(t *testing.T) {
		t.Parallel()
		s := NewService(t)
		require.Zero(t, comeBack(t, s, 0))
		// Being back, it doesn't expire.
		Always(t, Secs(6), func() error {
			if w := OnlyHost(t, List(t, n, s.Params())).Weight; w != 0 {
				return fmt.Errorf("weight %v", w)
			}
			return nil
		})
	})
	t.Run("back after it", func(t *testing.T) {
		t.Parallel()
		require.InDelta(t, 1, comeBack(t, NewService(t), Secs(3+6)), 0)
	})
}

func TestRegistration_NewInstanceOnAnOldAddress(t *testing.T) {
	t.Parallel()
	// An explicit deregistration ends the override. The next instance on the same address
	// has its registered values.
	t.Run("gRPC", OnNode(func(t *testing.T, n *Node) {
		s := NewService(t)
		a, b := Connect(t, n.GRPCAddr()), Connect(t, n.GRPCAddr())
		a.Register(t, s, Instance("10.0.0.1", 8080)).OK(t)
		Update(t, n, s.At("10.0.0.1",
			8080).With(Params{"weight": "0", "enabled": "true", "metadata": MetadataJSON(t, "by", "operator")}))
		require.InDelta(t, 0, OnlyHost(t, readEverywhere(t, n, s)).Weight, 0)
		a.Deregister(t, s, Instance("10.0.0.1", 8080)).OK(t)
		b.Register(t, s, Instance("10.0.0.1", 8080)).OK(t)
		h := OnlyHost(t, readEverywhere(t, n, s))
		require.InDelta(t, 1, h.Weight, 0)
		require.Empty(t, h.Metadata)
	}))
	t.Run("HTTP", OnNode(func(t *testing.T, n *Node) {
		s := NewService(t)
		Register(t, n, s.At("10.0.0.1", 8080))
		Update(t, n, s.At("10.0.0.1", 8080).With(Params{"enabled": "false"}))
		RequireHosts(t, n, s)
		Deregister(t, n, s.At("10.0.0.1", 8080))
		Register(t, n, s.At("10.0.0.1", 8080).With(Params{"weight": "2"}))
		require.InDelta(t, 2, OnlyHost(t, readEverywhere(t, n, s)).Weight, 0)
	}))
	t.Run("one of a batch", OnNode(func(t *testing.T, n *Node) {
		s := NewService(t)
		c := Connect(t, n.GRPCAddr())
		c.Batch(t, s, Instance("10.0.0.1", 1), Instance("10.0.0.1", 2)).OK(t)
		for _, port := range []int{1, 2} {
			Update(t, n, s.At("10.0.0.1", port).With(Params{"weight": "5"}))
		}
		c.Deregister(t, s, Instance("10.0.0.1", 1)).OK(t)
		c.Batch(t, s, Instance("10.0.0.1", 1), Instance("10.0.0.1", 2)).OK(t)
		info := readEverywhere(t, n, s)
		for addr, weight := range map[string]float64{"10.0.0.1:1": 1, "10.0.0.1:2": 5} {
			h, ok := info.Host(addr)
			require.True(t, ok, addr)
			require.InDelta(t, weight, h.Weight, 0, addr)
		}
	}))
	t.Run("persistent", OnNode(func(t *testing.T, n *Node) {
		s := NewService(t)
		p := s.At("127.0.0.1", 8080).With(Params{"ephemeral": "false"})
		Register(t, n, p)
		Update(t, n, p.With(Params{"weight": "5"}))
		require.InDelta(t, 5, OnlyHost(t, List(t, n, s.Params())).Weight, 0)
		Deregister(t, n, p)
		Register(t, n, p)
		require.InDelta(t, 1, OnlyHost(t, List(t, n, s.Params())).Weight, 0)
		Deregister(t, n, p)
	}))
}

// Overrides written one by one and by a batch have the same effect.
func TestRegistration_MetadataBatch(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		Register(t, n, s.At("10.0.0.1", 1).With(Params{"metadata": MetadataJSON(t, "a", "1")}))
		resp := n.Do(t, http.MethodPut, "/nacos/v1/ns/instance/metadata/batch", s.Params().With(Params{
			"metadata":  MetadataJSON(t, "b", "x,y"),
			"instances": `[{"ip":"10.0.0.1","port":"1","ephemeral":"true"},{"ip":"10.0.0.1","port":"9"}]`,
		}))
		require.Equal(t, http.StatusOK, resp.Status, resp.Body)
		var body struct {
			Updated []string `json:"updated"`
		}
		require.NoError(t, json.Unmarshal([]byte(resp.Body), &body), resp.Body)
		require.Equal(t, []string{"10.0.0.1:1:unknown:DEFAULT:ephemeral"}, body.Updated)
		require.Equal(t, map[string]string{"a": "1", "b": "x,y"}, OnlyHost(t, readEverywhere(t, n, s)).Metadata)
		Deregister(t, n, s.At("10.0.0.1", 1))
		Register(t, n, s.At("10.0.0.1", 1).With(Params{"metadata": MetadataJSON(t, "a", "1")}))
		require.Equal(t, map[string]string{"a": "1"}, OnlyHost(t, readEverywhere(t, n, s)).Metadata)
	})
}
