package server

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"rollcall/internal/problem"

	"github.com/stretchr/testify/require"

	"rollcall/client"
	"rollcall/internal/testing/simulation"
	"rollcall/naming"
	"rollcall/raftstore"
	"rollcall/server/internal/service/presence"
)

// startPair returns two started nodes of one simulated cluster.
func startPair(t *testing.T) (leader, follower *Node) {
	t.Helper()
	const network = "127.0.1."
	logs := new(bytes.Buffer)
	log := slog.New(slog.NewTextHandler(logs, &slog.HandlerOptions{Level: slog.LevelDebug}))
	t.Cleanup(func() { // after the end of both nodes
		for _, component := range []string{"distro", "grpc", "members", "peers", "presence", "raftstore"} {
			require.Contains(t, logs.String(), " component="+component+" ")
		}
		require.Contains(t, logs.String(), " version=test")
		for line := range strings.Lines(logs.String()) {
			if strings.Contains(line, "level=ERROR") && !strings.Contains(line, "component=raftstore") {
				require.Contains(t, line, "still counts for the majority")
			}
		}
	})
	nodes := make([]*Node, 2)
	for k := range nodes {
		cfg := DefaultConfig()
		cfg.Auth = "observe" // tests of logins change it
		cfg.Node, cfg.DataDir, cfg.Bind = fmt.Sprint("n", k+1), t.TempDir(), network+fmt.Sprint(k+1)
		cfg.BootstrapExpect, cfg.Join = 2, network+"1:7847,"+network+"2:7847"
		cfg.ShutdownTimeout, cfg.Linger = time.Second, time.Minute
		cfg.Grace = time.Second // after a pause of this process no client expires for this time
		n, err := New(cfg, "test", problem.NewReporter(log))
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, n.Close()) })
		require.NoError(t, n.Start())
		nodes[k] = n
	}
	for _, n := range nodes {
		wait(t, func() bool { return n.registry.AcceptsClients() == nil })
	}
	wait(t, func() bool { return nodes[0].persistent.State().LeaderName != "" })
	if nodes[0].persistent.State().LeaderName == "n2" {
		return nodes[1], nodes[0]
	}
	return nodes[0], nodes[1]
}

func wait(t *testing.T, until func() bool) {
	t.Helper()
	pause := 5 * time.Millisecond
	if simulation.Active() { // looking costs CPU time, and waiting does not
		pause = 100 * time.Millisecond
	}
	require.Eventually(t, until, nodeWait, pause)
}

func (n *Node) hosts(service string) int {
	return len(n.registry.ServiceInfo(naming.ServiceKey{Namespace: "public", Group: "DEFAULT_GROUP", Name: service}, naming.Filter{}).Hosts)
}

// Each connection between the parts of a node is used once, through the requests of clients and
// operators, so that a missing one fails a check.
func TestNode_PartsOfACluster(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		leader, follower := startPair(t)
		ok := func(n *Node, method, path string, params url.Values) string {
			t.Helper()
			status, body := request(t, n, method, path, params)
			require.Equal(t, 200, status, "%s %s: %s", method, path, body)
			return body
		}
		shows := func(n *Node, path, part string) {
			t.Helper()
			for begun := time.Now(); !strings.Contains(ok(n, "GET", path, nil), part); {
				require.Less(t, time.Since(begun), nodeWait, "%s shows %s", path, part)
			}
		}

		// gRPC clients that know only the follower. One subscribes there, and receives the changes
		// that are made on the leader.
		cfg := client.DefaultConfig()
		cfg.Servers = []string{"registry"}
		var addresses atomic.Pointer[[]string] // of the registry
		addresses.Store(&[]string{follower.cfg.Bind})
		cfg.Lookup = func(context.Context, string) ([]string, error) { return *addresses.Load(), nil }
		clients := make([]*client.Client, 24)
		for k := range clients {
			c, err := client.New(t.Context(), cfg)
			require.NoError(t, err)
			defer func() { require.NoError(t, c.Close()) }()
			clients[k] = c
		}
		moved := func() (n int) {
			for _, c := range clients {
				if strings.Contains(c.Server(), leader.cfg.Bind) {
					n++
				}
			}
			return n
		}
		hosts := make(chan int, 16)
		_, err := clients[0].Subscribe(t.Context(), naming.ServiceKey{Name: "pushed"}, naming.Filter{}, func(change client.Change) {
			hosts <- len(change.Service.Instances)
		})
		require.NoError(t, err)
		require.Zero(t, <-hosts)
		ok(leader, "POST", "/nacos/v1/ns/instance", url.Values{"serviceName": {"pushed"}, "ip": {"10.0.0.1"}, "port": {"80"}})
		require.Equal(t, 1, <-hosts)
		require.Contains(t, ok(leader, "GET", "/nacos/v1/ns/service/subscribers", url.Values{"serviceName": {"pushed"}}), `"count":1`,
			"the leader asks the follower for its subscribers")
		addresses.Store(&[]string{follower.cfg.Bind, leader.cfg.Bind}) // the follower asks some to move

		// Persistent data is written through the follower and shown by both.
		ok(follower, "POST", "/nacos/v1/ns/instance", url.Values{"serviceName": {"kept"}, "ip": {"10.0.0.1"}, "port": {"80"}, "ephemeral": {"false"}})
		require.Equal(t, 1, follower.hosts("kept"))
		wait(t, func() bool { return leader.hosts("kept") == 1 })
		require.Contains(t, ok(follower, "GET", "/nacos/v1/ns/instance/list", url.Values{"serviceName": {"kept"}, "consistent": {"true"}}), "10.0.0.1")

		// The nodes share the HTTP clients. Whichever node owns one, it expires unless any node
		// receives its heartbeats. The instances of a lost connection stay for the grace period.
		owned := make(map[string]string) // an address by its owner
		for k := range 64 {
			ip := fmt.Sprint("10.0.1.", k)
			owned[leader.registry.Responsible(ip, 80)] = ip
		}
		require.ElementsMatch(t, []string{leader.HTTPAddr(), follower.HTTPAddr()}, slices.Collect(maps.Keys(owned)))
		lost := naming.ServiceKey{Namespace: "public", Group: "DEFAULT_GROUP", Name: "lost"}
		i := naming.NewRegistration("10.0.0.1", 80)
		require.NoError(t, follower.registry.Register(t.Context(), lost, "connection", &i))
		follower.registry.ConnectionLost("connection", []naming.ServiceKey{lost}, presence.Disconnect{})
		const timeouts = `{"preserved.heart.beat.interval":"500","preserved.heart.beat.timeout":"1000","preserved.ip.delete.timeout":"2000"}`
		for _, ip := range owned {
			for _, service := range []string{"silent", "alive"} {
				ok(leader, "POST", "/nacos/v1/ns/instance", url.Values{"serviceName": {service}, "ip": {ip}, "port": {"80"}, "metadata": {timeouts}})
			}
		}
		for begun := time.Now(); leader.hosts("silent")+follower.hosts("silent") > 0; {
			require.Less(t, time.Since(begun), nodeWait)
			for _, ip := range owned {
				ok(leader, "PUT", "/nacos/v1/ns/instance/beat", url.Values{"serviceName": {"alive"}, "ip": {ip}, "port": {"80"}})
			}
		}
		require.Equal(t, 2, follower.hosts("alive"))
		require.Equal(t, 1, follower.hosts("lost"))

		// Operators see both nodes, and their settings count on both.
		for _, n := range []*Node{leader, follower} {
			shows(follower, "/rollcall/v1/nodes", fmt.Sprintf(`{"name":%q,"address":%q`, n.cfg.Node, n.HTTPAddr()))
		}
		shows(follower, "/rollcall/v1/nodes", `"role":"leader"`)
		wait(t, func() bool { // the leader, which can be the other node now, asks each server by its id
			return slices.ContainsFunc([]*Node{leader, follower}, func(n *Node) bool {
				return !slices.ContainsFunc(n.persistent.State().Servers, func(s raftstore.Server) bool { return !s.Healthy })
			})
		})
		for _, part := range []string{"members_alive", "distro_", "raft_", "push_sent_total"} {
			shows(follower, "/metrics", "\nrollcall_"+part)
		}
		ok(leader, "PUT", "/nacos/v1/ns/operator/switches", url.Values{"entry": {"pushEnabled"}, "value": {"false"}})
		wait(t, func() bool { return !follower.registry.Switches().PushEnabled })

		// Clients move: some to balance the nodes, then as an operator says, and all when their node
		// is drained.
		wait(t, func() bool { return moved() > 0 })
		ok(leader, "GET", "/nacos/v2/core/loader/smartReloadCluster", nil)
		ok(follower, "POST", "/rollcall/v1/drain", nil)
		status, _ := request(t, follower, "GET", "/readyz", nil)
		require.Equal(t, 503, status)
		wait(t, func() bool { return moved() == len(clients) })

		// A node leaves the cluster permanently, if the others can go on without it.
		status, body := request(t, leader, "DELETE", "/rollcall/v1/nodes/"+follower.cfg.Node, nil)
		require.Equal(t, 400, status, "it is alive: %s", body)
		ok(follower, "POST", "/rollcall/v1/leave", nil)
		<-follower.Left()
		require.NoError(t, follower.Close())
		require.Len(t, leader.persistent.State().Servers, 1)
		leader.cfg.LeaveOnStop = true
		require.ErrorContains(t, leader.Close(), "leave the cluster")
	})
}
