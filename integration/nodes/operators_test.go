package nodes

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// onAll waits until every node answers a request so that ok holds.
func onAll(t *testing.T, c *Cluster, path string, p Params, ok func(body string) bool) {
	t.Helper()
	for _, n := range c.Nodes {
		require.Eventually(t, func() bool {
			return ok(n.Do(t, http.MethodGet, path, p).Body)
		}, 10*time.Second, 20*time.Millisecond, "%s of %s", path, n.Name)
	}
}

// Namespaces, switches and settings of clusters are written on one node and are those
// of all, also of one that was restarted.
func TestOperators_WhatOneNodeIsToldAllHave(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		n1, n2, n3 := c.Nodes[0], c.Nodes[1], c.Nodes[2]
		ok := func(r Response) {
			t.Helper()
			require.Equal(t, http.StatusOK, r.Status, r.Body)
		}
		svc := NewService(t)
		Register(t, n2, Persistent(svc.At("10.0.0.1", 80)))
		settings := svc.Params()
		ok(n1.Do(t, http.MethodPost, "/nacos/v1/console/namespaces", Params{"customNamespaceId": "dev", "namespaceName": "Dev"}))
		ok(n2.Do(t, http.MethodPut, "/nacos/v1/ns/operator/switches", Params{"entry": "clientBeatInterval", "value": "7000"}))
		settings["clusterName"], settings["checkPort"], settings["useInstancePort4Check"] = "DEFAULT", "81", "false"
		settings["healthChecker"], settings["metadata"] = `{"type":"NONE"}`, "zone=east"
		ok(n3.Do(t, http.MethodPut, "/nacos/v1/ns/cluster", settings))
		n1.Restart(t)

		onAll(t, c, "/nacos/v2/console/namespace/list", nil, func(body string) bool {
			var got struct {
				Data []struct{ Namespace, NamespaceShowName string }
			}
			return json.Unmarshal([]byte(body), &got) == nil && len(got.Data) == 2 && got.Data[1].Namespace == "dev" && got.Data[1].NamespaceShowName == "Dev"
		})
		onAll(t, c, "/nacos/v1/ns/operator/switches", nil, func(body string) bool {
			var got struct{ ClientBeatInterval int }
			return json.Unmarshal([]byte(body), &got) == nil && got.ClientBeatInterval == 7000
		})
		onAll(t, c, "/nacos/v1/ns/catalog/service", svc.Params(), func(body string) bool {
			var got struct {
				Clusters []struct {
					DefaultCheckPort int
					HealthChecker    struct{ Type string }
					Metadata         map[string]string
				}
			}
			return json.Unmarshal([]byte(body), &got) == nil && len(got.Clusters) == 1 && got.Clusters[0].DefaultCheckPort == 81 &&
				got.Clusters[0].HealthChecker.Type == "NONE" && got.Clusters[0].Metadata["zone"] == "east"
		})
		onAll(t, c, "/nacos/v1/core/cluster/nodes", nil, func(body string) bool {
			var got struct {
				Data []struct{ Address, State string }
			}
			if json.Unmarshal([]byte(body), &got) != nil || len(got.Data) != 3 {
				return false
			}
			for _, m := range got.Data {
				if m.State != "UP" || !slices.ContainsFunc(c.Nodes, func(n *Node) bool { return n.Addr() == m.Address }) {
					return false
				}
			}
			return true
		})
	})
}

// Any node has another one, which has more clients than its share, send some away.
func TestOperators_ClientsAreSpread(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3, WithArgs("--move-rate", "0"), WithOwnAddresses())
		crowded, asked := c.Nodes[0], c.Nodes[2]
		conns := make([]*Conn, 30)
		for k := range conns {
			conns[k] = Connect(t, crowded.GRPCAddr())
		}
		onAll(t, c, "/nacos/v2/core/loader/cluster", nil, func(body string) bool {
			var got struct{ Max, Total int }
			return json.Unmarshal([]byte(body), &got) == nil && got.Max == 30 && got.Total == 30
		})
		require.Eventually(t, func() bool { // clients are sent to nodes that were ready when they were asked last
			states, err := crowded.States()
			return err == nil && len(states) == 3 && !slices.ContainsFunc(states, func(s NodeState) bool { return !s.Ready })
		}, 10*time.Second, 20*time.Millisecond)
		r := asked.Do(t, http.MethodGet, "/nacos/v2/core/loader/smartReloadCluster", Params{"loaderFactor": "0"})
		require.Equal(t, http.StatusOK, r.Status, r.Body)
		told := make(map[string]int)
		for _, conn := range conns {
			for {
				m, any := conn.TryNext(time.Second)
				if !any {
					break
				}
				if m.Type != "ConnectResetRequest" {
					continue
				}
				var to struct{ ServerIP, ServerPort string }
				require.NoError(t, json.Unmarshal(m.Body, &to))
				told[net.JoinHostPort(to.ServerIP, to.ServerPort)]++
				break
			}
		}
		require.Equal(t, map[string]int{c.Nodes[1].Addr(): 10, c.Nodes[2].Addr(): 10}, told)
	})
}

// A console sends all settings that it shows. Out of traffic and back, an instance is again
// as its client registers it.
func TestOperators_OutOfTrafficAndBack(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		at := func(revision string, more Params) Params {
			return s.At("10.0.0.1", 80).With(Params{"metadata": MetadataJSON(t, "revision", revision)}).With(more)
		}
		Register(t, n, at("1", nil))
		Update(t, n, at("1", Params{"enabled": "false"}))
		RequireHosts(t, n, s)
		Update(t, n, at("1", Params{"enabled": "true"}))
		Register(t, n, at("2", Params{"weight": "3"})) // as after kill -9
		host := OnlyHost(t, List(t, n, s.Params()))
		require.Equal(t, "2", host.Metadata["revision"])
		require.InDelta(t, 3, host.Weight, 0)
	})
}

// Two operators change different fields of the same instances at the same moment.
func TestOperators_BothChangesSurvive(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		const instances = 30
		at := func(k int) Params { return s.At(fmt.Sprintf("10.0.0.%d", k), 80) }
		for k := range instances {
			Register(t, n, at(k))
		}
		var wg sync.WaitGroup
		answers := make([]Response, 2*instances)
		for k := range answers {
			wg.Go(func() {
				change := Params{"enabled": "false"}
				if k%2 == 0 {
					change = Params{"weight": "5"}
				}
				answers[k], _ = n.TryRaw(http.MethodPatch, V1Instance, at(k/2).With(change).Encode(), "")
			})
		}
		wg.Wait()
		for _, r := range answers {
			require.Equal(t, http.StatusOK, r.Status, r.Body)
		}
		var page struct {
			List []struct {
				Enabled bool
				Weight  float64
			}
		}
		n.Do(t, http.MethodGet, "/nacos/v1/ns/catalog/instances", s.Params().With(Params{"clusterName": "DEFAULT", "pageNo": "1", "pageSize": "100"})).JSON(t, &page)
		require.Len(t, page.List, instances)
		for _, i := range page.List {
			require.False(t, i.Enabled)
			require.InDelta(t, 5, i.Weight, 0)
		}
	})
}

// An application gets a new SDK: its old process over HTTP is dead, the new one connects over gRPC.
func TestOperators_FromHTTPToGRPC(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		Register(t, n, s.At("10.0.0.1", 80).With(Params{"metadata": BeatTimes(t, Secs(1), Secs(1), Secs(20))}))
		Connect(t, n.GRPCAddr()).Register(t, s, Instance("10.0.0.1", 80)).OK(t)
		Always(t, Secs(4), func() error {
			if info := List(t, n, s.Params()); len(info.Hosts) != 1 || !info.Hosts[0].Healthy {
				return fmt.Errorf("clients see %+v", info.Hosts)
			}
			return nil
		})
	})
}

// Operators get correct answers, without secrets.
func TestOperators_AnswersToBelieve(t *testing.T) {
	t.Parallel()
	n := StartNode(t)
	s := NewService(t)
	t.Run("deregistered", func(t *testing.T) {
		_, _, code := n.Tool(t, "instance", "deregister", s.Name, "--ip", "10.0.0.99", "--port", "80")
		require.NotZero(t, code, "there is no such instance")
	})
	t.Run("password", func(t *testing.T) {
		Register(t, n, Persistent(s.At("10.0.0.1", 80)))
		checker := Params{"clusterName": "DEFAULT", "checkPort": "80", "useInstancePort4Check": "true", "healthChecker": `{"type":"MYSQL","user":"u","pwd":"hidden-word","cmd":"select 1"}`}
		require.Equal(t, http.StatusOK, n.Do(t, http.MethodPut, "/nacos/v1/ns/cluster", s.Params().With(checker)).Status)
		require.NotContains(t, n.Do(t, http.MethodGet, "/nacos/v1/ns/service", s.Params()).Body, "hidden-word")
	})
	t.Run("redirect", func(t *testing.T) {
		client := &http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
		defer client.CloseIdleConnections()
		q, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+n.Addr()+"/nacos", http.NoBody)
		require.NoError(t, err)
		r, err := client.Do(q)
		require.NoError(t, err)
		require.NoError(t, r.Body.Close())
		require.Equal(t, "nacos/", r.Header.Get("Location"), "a proxy may serve HTTPS, or add a prefix")
	})
	t.Run("of a connection", func(t *testing.T) {
		other := NewService(t)
		Connect(t, n.GRPCAddr()).Register(t, other, Instance("10.0.0.2", 80)).OK(t)
		_, told, code := n.Tool(t, "instance", "deregister", other.Name, "--ip", "10.0.0.2", "--port", "80")
		require.Zero(t, code, told)
		require.Contains(t, told, "a living client may register")
		require.Empty(t, List(t, n, other.Params()).Hosts)
	})
}
