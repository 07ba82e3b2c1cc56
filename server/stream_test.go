package server

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"rollcall/internal/problem"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/internal/system/socket"
	"rollcall/internal/testing/simulation"
	"rollcall/naming"
	"rollcall/server/internal/service/presence"
	"rollcall/server/internal/service/registry"
)

// startTrio returns three started nodes of one simulated cluster, the leader first.
func startTrio(t *testing.T, prepare func(*Node)) []*Node {
	t.Helper()
	const network = "127.0.1."
	nodes := make([]*Node, 3)
	for k := range nodes {
		cfg := DefaultConfig()
		cfg.Auth = "observe"
		cfg.Node, cfg.DataDir, cfg.Bind = fmt.Sprint("n", k+1), t.TempDir(), network+fmt.Sprint(k+1)
		cfg.BootstrapExpect, cfg.Join = 3, network+"1:7847,"+network+"2:7847,"+network+"3:7847"
		cfg.ShutdownTimeout, cfg.Grace, cfg.OverrideExpiry = time.Second, time.Second, 3*time.Second
		cfg.EmptyServiceExpiry = 3 * time.Second
		cfg.Idle = time.Hour // the raw connections of tests answer no health check
		n, err := New(cfg, "test", problem.NewReporter(nil))
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, n.Close()) })
		prepare(n)
		require.NoError(t, n.Start())
		nodes[k] = n
	}
	for _, n := range nodes {
		wait(t, func() bool { return n.registry.AcceptsClients() == nil })
	}
	wait(t, func() bool {
		leader := slices.IndexFunc(nodes, func(n *Node) bool { return n.persistent.State().LeaderName == n.cfg.Node })
		if leader > 0 {
			nodes[0], nodes[leader] = nodes[leader], nodes[0]
		}
		return leader >= 0
	})
	return nodes
}

// streamLog has the changes that one node has emitted.
type streamLog struct {
	mu      sync.Mutex
	changes []consistency.Change
}

func (l *streamLog) add(c consistency.Change) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.changes = append(l.changes, c)
}

// find returns the changes of a service with a cause.
func (l *streamLog) find(service string, cause consistency.Cause) []consistency.Change {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(l.changes), func(c consistency.Change) bool { return c.Service.Name != service || c.Cause != cause })
}

// Each cause happens in a service of its own. The slow ones run side by side.
func TestStream_EveryNodeEmitsEachCause(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		logs := make(map[*Node]*streamLog)
		nodes := startTrio(t, func(n *Node) {
			logs[n] = new(streamLog)
			n.router.Watch(logs[n].add)
		})
		leader, second, third := nodes[0], nodes[1], nodes[2]
		ctx := consistency.WithActor(t.Context(), "ann@127.0.0.9")
		svc := func(name string) naming.ServiceKey {
			return naming.ServiceKey{Namespace: "public", Group: "DEFAULT_GROUP", Name: name}
		}
		// emitted waits for the first change with a cause on each node. All have the same one, of one of the actors.
		seen, slow := make(map[consistency.Cause]bool), make(map[string]bool)
		const byLeader = "the leader"
		led := map[string]bool{leader.cfg.Node: true} // a busy machine can cause an election
		emitted := func(service string, cause consistency.Cause, actors ...string) (first consistency.Change) {
			t.Helper()
			for k, n := range nodes {
				require.Eventually(t, func() bool {
					found := len(logs[n].find(service, cause)) > 0
					if name := n.persistent.State().LeaderName; name != "" {
						led[name] = true
					}
					return found
				}, nodeWait, 5*time.Millisecond, "%s on %s", cause, n.cfg.Node)
				c := logs[n].find(service, cause)[0]
				if k == 0 {
					first = c
				}
				if cause == consistency.CauseNodeLost { // each node concludes that by itself
					actors, first.Actor = []string{n.cfg.Node}, n.cfg.Node
				}
				if slices.Contains(actors, byLeader) {
					actors = slices.Collect(maps.Keys(led))
				}
				if slow[service] { // the receiving node has stopped waiting for the owner, and both have written
					c.Version = first.Version
				}
				require.Contains(t, actors, c.Actor, "%s on %s", cause, n.cfg.Node)
				require.Equal(t, consistency.SourceLive, c.Source)
				require.Equal(t, first, c, "%s on %s", cause, n.cfg.Node)
			}
			seen[cause] = true
			return first
		}
		connect := func(n *Node, service, connection string, port int) {
			t.Helper()
			require.NoError(
				t, n.registry.Register(ctx, svc(service), connection, new(naming.NewRegistration("127.0.0.1", port))),
			)
		}
		// An HTTP client of the second node, whose requests come to the third.
		client := naming.NewRegistration("127.0.0.1", 1)
		for leader.registry.Responsible(client.IP, client.Port) != second.HTTPAddr() {
			client.Port++
		}
		address := client.Key().Address()
		forwarded := func(service string, call func()) {
			began := time.Now()
			call()
			slow[service] = slow[service] || time.Since(began) >= time.Second
		}
		register := func(service string, i *naming.Registration) {
			t.Helper()
			forwarded(service, func() { require.NoError(t, third.registry.RegisterAddress(ctx, svc(service), i)) })
			emitted(service, consistency.CauseRegistered, i.Key().Address())
		}

		require.NoError(t, third.registry.ChangeSwitch(ctx, "healthCheckTimes", "1", false))
		require.Equal(t, "switches", emitted("", consistency.CauseOperator, "ann@127.0.0.9").Collection)
		listener, err := socket.Listen("127.0.0.1:0")
		require.NoError(t, err)
		defer func() { _ = listener.Close() }()
		up := naming.NewRegistration("127.0.0.1", int(netip.MustParseAddrPort(listener.Addr().String()).Port()))
		down := naming.NewRegistration(third.cfg.Bind, 1)
		up.Ephemeral, down.Ephemeral = false, false
		register("up", &up)
		register("down", &down)
		register("silent", client.With(func(i *naming.Registration) {
			i.Metadata = naming.MetadataOf(map[string]string{
				naming.MetaBeatInterval: "500", naming.MetaBeatTimeout: "1000", naming.MetaDeleteTimeout: "600000",
			})
		}))
		register("expired", client.With(func(i *naming.Registration) {
			i.Metadata = naming.MetadataOf(map[string]string{
				naming.MetaBeatInterval: "500", naming.MetaBeatTimeout: "1000", naming.MetaDeleteTimeout: "1000",
			})
		}))

		// An override for a lost instance is accepted by a node that did not have its client, and the
		// leader lets it expire although the service has another instance.
		connect(second, "closed", "c0", 81)
		connect(second, "closed", "c1", 80)
		wait(t, func() bool { return leader.hosts("closed")+third.hosts("closed") == 4 })
		second.registry.ConnectionLost("c1", []naming.ServiceKey{svc("closed")}, presence.Disconnect{})
		lost := emitted("closed", consistency.CauseConnectionClosed, second.cfg.Node)
		require.NoError(t, third.registry.ChangeInstance(ctx, svc("closed"), lost.Instance, naming.Change{Enabled: new(false)}))
		var override naming.Override
		require.NoError(t, json.Unmarshal(emitted("closed", consistency.CauseOperator, "ann@127.0.0.9").New, &override))
		require.NotZero(t, override.At)
		require.Equal(t, naming.Override{Enabled: new(false), By: "ann@127.0.0.9", At: override.At, Stamp: override.Stamp}, override)

		kind := consistency.RecordKey{Collection: "ephemeral", Service: svc("grpc")} // it expires with the service
		require.NoError(t, third.router.Direct().Update(ctx, consistency.Update{RecordKey: kind, Value: []byte("{}")}))
		connect(second, "grpc", "c2", 80)
		emitted("grpc", consistency.CauseRegistered, "c2")
		connect(second, "grpc", "c2", 81)
		require.Equal(t, 80, emitted("grpc", consistency.CauseReplaced, "c2").Before.Port)
		require.NoError(t, second.registry.Deregister(ctx, svc("grpc"), "c2", naming.InstanceKey{}))
		emitted("grpc", consistency.CauseClient, "c2")

		connect(second, "moved", "c3", 80)
		emitted("moved", consistency.CauseRegistered, "c3")
		second.registry.ConnectionLost("c3", []naming.ServiceKey{svc("moved")}, presence.Disconnect{Moved: true})
		connect(third, "moved", "c4", 80)
		require.Equal(t, "c3", emitted("moved", consistency.CauseRegisteredElsewhere, second.cfg.Node).Publisher)

		register("http", &client)
		forwarded("http", func() {
			status, body := request(t, third, "DELETE", "/nacos/v1/ns/instance", url.Values{"serviceName": {"http"}, "ip": {client.IP}, "port": {fmt.Sprint(client.Port)}})
			require.Equal(t, 200, status, body)
		})
		emitted("http", consistency.CauseClient, "127.0.0.1")
		register("removed", &client)
		forwarded("removed", func() { require.NoError(t, third.registry.Remove(ctx, svc("removed"), client.Key())) })
		emitted("removed", consistency.CauseOperator, "ann@127.0.0.9")

		marked := emitted("silent", consistency.CauseHeartbeatExpired, second.cfg.Node)
		require.True(t, marked.Before.Healthy && !marked.After.Healthy)
		require.NotEqual(t, emitted("silent", consistency.CauseRegistered, address).Version, marked.Version)
		_, err = third.registry.Beat(ctx, svc("silent"), client.IP, client.Port, nil)
		require.NoError(t, err)
		emitted("silent", consistency.CauseHeartbeat, address)
		require.Nil(t, emitted("expired", consistency.CauseHeartbeatExpired, second.cfg.Node).After)

		emitted("up", consistency.CauseCheckPassed, "n1", "n2", "n3")
		prober := emitted("down", consistency.CauseCheckFailed, "n1", "n2", "n3").Actor
		require.NoError(t, third.registry.UpdateCluster(ctx, svc("down"), down.Cluster, naming.Cluster{Checker: naming.Checker{Type: naming.CheckNone}}, naming.TLSChoice{}))
		require.NoError(t, third.registry.Remove(ctx, svc("up"), up.Key()))
		emitted("up", consistency.CauseOperator, "ann@127.0.0.9")
		emitted("up", consistency.CauseInstanceGone, "n1", "n2", "n3")
		emitted("down", consistency.CauseChecksOff, prober)
		emitted("closed", consistency.CauseOverrideExpired, byLeader)
		emitted("grpc", consistency.CauseServiceExpired, byLeader)

		// The leader ends drains.
		drain := func(service string, k naming.InstanceKey, until time.Time) {
			t.Helper()
			ok, err := third.registry.Drain(ctx, third.router.Direct(), svc(service), k, registry.DrainOptions{Until: until})
			require.NoError(t, err)
			require.True(t, ok)
			emitted(service, consistency.CauseOperator, "ann@127.0.0.9")
		}
		register("timed", &client)
		drain("timed", client.Key(), time.Now().Add(time.Second))
		register("restarted", &client)
		drain("restarted", client.Key(), time.Time{})
		register("restarted", client.With(func(i *naming.Registration) {
			i.Metadata = naming.MetadataOf(map[string]string{naming.MetaStart: "2"})
		}))
		emitted("restarted", consistency.CauseProcessStarted, byLeader)
		drain("down", down.Key(), time.Time{})
		require.NoError(t, third.registry.SetHealth(ctx, svc("down"), down.Key(), false))
		require.NoError(t, third.registry.SetHealth(ctx, svc("down"), down.Key(), true))
		emitted("down", consistency.CauseReturned, byLeader)
		emitted("timed", consistency.CauseEndReached, byLeader)

		require.NoError(t, third.Close())
		nodes = nodes[:2]
		require.Equal(t, "c4", emitted("moved", consistency.CauseNodeLost).Publisher)
		for cause := consistency.CauseClient; !strings.HasPrefix(cause.String(), "cause "); cause++ {
			require.True(t, seen[cause], "%s has not happened", cause)
		}
	})
}
