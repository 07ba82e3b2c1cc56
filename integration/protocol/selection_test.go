package protocol

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// The selection of instances for a list.

// lists returns the service's list as every road shows it: v1, v2, the query and a
// fresh subscription over gRPC. A push is among them unless healthyOnly is set,
// which exists for queries alone.
func lists(t *testing.T, n *Node, s Service, clusters string, healthyOnly bool) []ServiceInfo {
	t.Helper()
	only := Params{}
	if healthyOnly {
		only["healthyOnly"] = "true"
	}
	// The response to a subscription of Java would have no name and clusters.
	c := Connect(t, n.GRPCAddr(), WithSetup(Fields{"clientVersion": "Nacos-Go-Client:v2.2.7"}))
	all := []ServiceInfo{
		List(t, n, s.Params().With(Params{"clusters": clusters}).With(only)),
		ListV2(t, n, s.Params().With(Params{"clusterName": clusters}).With(only)),
		c.List(t, s, clusters, healthyOnly),
	}
	if !healthyOnly {
		all = append(all, c.Subscribe(t, s, clusters), c.NextPush(t, Soon))
	}
	return all
}

// Rule S1 of semantics.md.
func TestSelection_ClusterFilter(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		for port, cluster := range []string{"c1", "c2", "c11", "DEFAULT"} {
			Register(t, n, s.At("10.0.0.1", port).With(Params{"clusterName": cluster}))
		}
		for clusters, want := range map[string][]string{
			"": {"10.0.0.1:0", "10.0.0.1:1", "10.0.0.1:2", "10.0.0.1:3"}, "c1": {"10.0.0.1:0"}, "c2,c1": {"10.0.0.1:0", "10.0.0.1:1"},
			"c": {}, "C1": {}, "DEFAULT": {"10.0.0.1:3"}, "c1,c1": {"10.0.0.1:0"},
		} {
			for _, info := range lists(t, n, s, clusters, false) {
				require.ElementsMatch(t, want, info.Addrs(), "%q", clusters)
				require.Equal(t, clusters, info.Clusters)
			}
		}
		for _, bad := range []string{"a b", "a;b", "ä"} {
			resp := n.Do(t, http.MethodGet, V1List, s.Params().With(Params{"clusters": bad}))
			require.Equal(t, http.StatusBadRequest, resp.Status, "%q: %s", bad, resp.Body)
			c := Connect(t, n.GRPCAddr())
			reply := c.Call(t, "ServiceQueryRequest", s.Fields().With(Fields{"cluster": bad})).Refused(t, 400)
			require.NotNil(t, reply.ServiceInfo, "some clients need one in every answer")
			reply = c.Call(t, "SubscribeServiceRequest", s.Fields().With(Fields{"clusters": bad, "subscribe": true})).Refused(t,
				400)
			require.NotNil(t, reply.ServiceInfo)
		}
	})
}

// Rule S2 of semantics.md.
func TestSelection_DisabledIsNeverReturned(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		CreateService(t, n, s, Params{"protectThreshold": "1"})
		Register(t, n, s.At("10.0.0.1", 1).With(Params{"enabled": "false"}))
		Register(t, n, s.At("10.0.0.1", 2).With(Params{"enabled": "false", "healthy": "false"}))
		Register(t, n, s.At("10.0.0.1", 3))
		for _, healthyOnly := range []bool{false, true} {
			for _, info := range lists(t, n, s, "", healthyOnly) {
				require.Equal(t, []string{"10.0.0.1:3"}, info.Addrs())
				require.True(t, info.Hosts[0].Enabled)
			}
		}
	})
}

// Rule S3 of semantics.md.
func TestSelection_ProtectionThreshold(t *testing.T) {
	t.Parallel()
	n := SharedNode(t)
	for name, c := range map[string]struct {
		threshold       string // "": no settings record
		healthy, sick   int
		wantProtected   bool
		wantHealthySeen int
	}{
		"no record, none healthy":       {"", 0, 2, false, 0},
		"0, none healthy":               {"0", 0, 2, true, 2},
		"0, one healthy":                {"0", 1, 1, false, 1},
		"negative, none healthy":        {"-1", 0, 2, true, 2},
		"negative, one healthy":         {"-1", 1, 1, false, 1},
		"equal":                         {"0.5", 1, 1, true, 2},
		"just below":                    {"0.49", 1, 1, false, 1},
		"two of three":                  {"0.5", 2, 1, false, 2},
		"one of three":                  {"0.5", 1, 2, true, 3},
		"1, all healthy":                {"1", 2, 0, true, 2},
		"1, one sick":                   {"1", 1, 1, true, 2},
		"0.99, all healthy":             {"0.99", 2, 0, false, 2},
		"nothing to protect":            {"1", 0, 0, false, 0},
		"nothing to protect without it": {"", 0, 0, false, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := NewService(t)
			if c.threshold != "" {
				CreateService(t, n, s, Params{"protectThreshold": c.threshold})
			}
			for port := range c.healthy {
				Register(t, n, s.At("10.0.0.1", port))
			}
			for port := range c.sick {
				Register(t, n, s.At("10.0.0.2", port).With(Params{"healthy": "false"}))
			}
			for _, info := range lists(t, n, s, "", false) {
				require.Len(t, info.Hosts, c.healthy+c.sick)
				require.Equal(t, c.wantProtected, info.Protected)
				seen := 0
				for _, h := range info.Hosts {
					if h.Healthy {
						seen++
					}
				}
				require.Equal(t, c.wantHealthySeen, seen)
			}
			for port := range c.sick { // the stored state stays
				require.False(t, Detail(t, n, s.At("10.0.0.2", port)).Healthy)
			}
		})
	}
	t.Run("a cluster update sets no threshold", func(t *testing.T) {
		t.Parallel()
		s := NewService(t)
		Register(t, n, s.At("10.0.0.1", 1).With(Params{"healthy": "false"}))
		require.False(t, OnlyHost(t, List(t, n, s.Params())).Healthy)
		RequireOK(t, n.Do(t, http.MethodPut, V1Cluster, s.Params().With(Params{
			"clusterName": "DEFAULT", "checkPort": "80", "useInstancePort4Check": "true", "healthChecker": `{"type":"TCP"}`,
		})))
		require.False(t, OnlyHost(t, List(t, n, s.Params())).Healthy)
		RequireOK(t, n.Do(t, http.MethodPut, V1Service, s.Params().With(Params{"protectThreshold": "0"})))
		info := List(t, n, s.Params())
		require.True(t, info.Protected)
		require.True(t, OnlyHost(t, info).Healthy)
	})
}

// Rule S4 of semantics.md.
func TestSelection_HealthyOnlyUnderProtection(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		CreateService(t, n, s, Params{"protectThreshold": "0.5"})
		sick := Params{"healthy": "false"}
		// The list is filtered first; all remaining hosts are healthy, 1/1 > 0.5.
		Register(t, n, s.At("10.0.0.1", 1))
		Register(t, n, s.At("10.0.0.1", 2).With(sick))
		for _, info := range lists(t, n, s, "", true) {
			requireHealth(t, info, false, "10.0.0.1:1")
		}
		// Deviation: where not one is healthy, protection answers healthyOnly, too (cases.md C041);
		// on Nacos the list is empty then.
		Register(t, n, s.At("10.0.0.1", 1).With(sick))
		for _, info := range lists(t, n, s, "", true) {
			requireHealth(t, info, true, "10.0.0.1:1", "10.0.0.1:2")
		}
		// A threshold of 1 protects always.
		always := NewService(t)
		CreateService(t, n, always, Params{"protectThreshold": "1"})
		Register(t, n, always.At("10.0.0.1", 1))
		Register(t, n, always.At("10.0.0.1", 2).With(sick))
		for _, info := range lists(t, n, always, "", true) {
			requireHealth(t, info, true, "10.0.0.1:1")
		}
	})
}

// Rule S5 of semantics.md.
func TestSelection_WeightRange(t *testing.T) {
	t.Parallel()
	// Deviation: every protocol checks the weight, not only HTTP. A valid weight is stored
	// unchanged, also 0.
	eachWay(t, func(t *testing.T, n *Node, w way) {
		s := NewService(t)
		for port, weight := range []float64{0, 0.0001, 0.01, 0.5, 1, 99.75, 10000} {
			w.send(t, n, s, Instance("127.0.0.1", port, Fields{"weight": weight})).accepted(t)
			h, ok := List(t, n, s.Params()).Host(Host{IP: "127.0.0.1", Port: port}.Addr())
			require.True(t, ok)
			require.InDelta(t, weight, h.Weight, 0)
		}
		for _, weight := range []float64{-0.01, 10000.01, 1e300} {
			w.send(t, n, s, Instance("127.0.0.1", 99, Fields{"weight": weight})).refused(t)
		}
		require.Len(t, List(t, n, s.Params()).Hosts, 7)
	})
}

// Rule S7 of semantics.md.
func TestSelection_HealthyOnly(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		for _, info := range lists(t, n, s, "", true) { // unknown service: empty, no error
			require.Empty(t, info.Hosts)
		}
		Register(t, n, s.At("10.0.0.1", 1).With(Params{"healthy": "false"}))
		for _, info := range lists(t, n, s, "", true) {
			require.Empty(t, info.Hosts)
		}
		Register(t, n, s.At("10.0.0.1", 2))
		for _, info := range lists(t, n, s, "", true) {
			require.Equal(t, []string{"10.0.0.1:2"}, info.Addrs())
		}
		for _, text := range []string{"yes", "1", "on", "TRUE"} {
			require.Len(t, List(t, n, s.Params().With(Params{"healthyOnly": text})).Hosts, 1, text)
		}
		require.Len(t, List(t, n, s.Params().With(Params{"healthyOnly": "0"})).Hosts, 2)
		// Python's misspelling has no effect.
		c := Connect(t, n.GRPCAddr())
		reply := c.Call(t, "ServiceQueryRequest", s.Fields().With(Fields{"cluster": "", "healthOnly": true})).OK(t)
		require.Len(t, reply.ServiceInfo.Hosts, 2)
	})
}
