package fleet

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

// layout is how applications reach the nodes.
type layout int

const (
	ownIPs layout = iota
	oneIP
	balancer
)

// TestFleet has the longest events first.
func TestFleet(t *testing.T) {
	// With rebalancing, a connection could move to a node that has had its turn, and so escape an event.
	fixed := integration.WithArgs("--move-rate=0")
	runEvents(t, []event{
		{"kill", on(ownIPs, kill, fixed)},
		{"pause", on(ownIPs, pause, fixed)},
		{"upgrade", upgrade},
		{"all-down", on(ownIPs, killAll)},
		{"all-down-balancer", on(balancer, killAllAndQueue)},
		{"drain-balancer", on(balancer, drain, fixed)},
		{"drain-one-ip", on(oneIP, drain, fixed)},
		{"drain", on(ownIPs, drain, fixed)},
		{"drain-and-kill", on(ownIPs, drainAndKill, fixed)},
		{"stop-balancer", on(balancer, stop, fixed)},
		{"stop-one-ip", on(oneIP, stop, fixed)},
		{"stop", on(ownIPs, stop, fixed)},
		{"restart", on(ownIPs, restart)},
		{"rebalance-balancer", on(balancer, rebalance)},
		{"rebalance-one-ip", on(oneIP, rebalance)},
		{"rebalance", on(ownIPs, rebalance)},
		{"reset", on(balancer, reset, fixed)},
		{"start", on(ownIPs, start, fixed)},
		{"batch", on(oneIP, batch, fixed)},
	})
}

// on plays an event on a new cluster.
func on(l layout, play func(*scene), options ...integration.Option) func(*scene) {
	return func(s *scene) {
		if l != oneIP {
			options = append(options, integration.WithOwnAddresses())
		}
		s.cluster = integration.StartCluster(s.t, 3, options...)
		for _, n := range s.cluster.Nodes {
			s.servers = append(s.servers, n.Addr())
			s.t.Cleanup(func() {
				require.NoError(s.t, os.WriteFile(filepath.Join(s.dir, s.cluster.Name(n)+".log"), []byte(n.Logs()), 0o600))
			})
		}
		if l == balancer {
			s.balancer = startProxy(s.t, s.cluster.Nodes...)
			s.servers = []string{s.balancer.front.Addr()}
		}
		s.use(s.t, s.cluster.Nodes[0])
		play(s)
	}
}

// start starts each application during changes, of which the last follows its subscription at once.
func start(s *scene) {
	s.started()
	for _, kind := range s.sdks {
		s.changeDuring(func() { s.launch(kind) })
		s.change(s.t)
		s.stayQuiet(returned)
	}
	s.requireWhole()
	s.check(calm)
}

func batch(s *scene) {
	s.launchAll()
	for range 5 {
		s.change(s.t)
		s.stayQuiet(calm)
	}
	s.check(calm)
}

func stop(s *scene) {
	s.inTurn(moved, func(n *integration.Node) { n.Stop(s.t) }, s.startNode)
}

func kill(s *scene) {
	s.inTurn(crashed, func(n *integration.Node) { n.Kill(s.t) }, s.startNode)
}

func pause(s *scene) {
	s.inTurn(paused, func(n *integration.Node) { n.Pause(s.t) }, func(n *integration.Node) { n.Resume(s.t) })
}

func drain(s *scene) {
	s.inTurn(moved, s.drainNode, func(n *integration.Node) { n.RequireTool(s.t, "node", "undrain") })
}

// drainAndKill has the bounds of a drain, because the kill must have no effect.
func drainAndKill(s *scene) {
	s.inTurn(moved, func(n *integration.Node) {
		s.drainNode(n)
		n.Kill(s.t)
	}, s.startNode)
}

// restart replaces each node with the build under test at once, so that waits can succeed while clients recover.
func restart(s *scene) {
	s.inTurn(moved, func(n *integration.Node) {
		integration.WithProgram("")(n)
		n.Restart(s.t)
	}, func(*integration.Node) {})
}

func upgrade(s *scene) {
	on(ownIPs, restart, integration.WithProgram(integration.PreviousBuild(s.t)))(s)
}

// rebalance crowds each node with connections that it cannot move, so that it moves all that it can.
func rebalance(s *scene) {
	s.rebalances = true
	s.launchAll()
	s.keepQuerying()
	for k, n := range s.cluster.Nodes {
		s.use(s.t, s.cluster.Nodes[(k+1)%3])
		s.logf("crowding %s", s.cluster.Name(n))
		before := s.connections(n)
		maps.DeleteFunc(before, func(_, version string) bool { return !strings.HasPrefix(version, "Nacos-Java-Client") })
		var crowd []*integration.Conn
		for range 60 {
			crowd = append(crowd, connect(s.t, n))
		}
		// Clients that get no target can come back, and the node pauses unless its number of clients falls.
		for i, conn := range crowd[:30] {
			timer := time.AfterFunc(seconds(2*i), conn.Close)
			s.t.Cleanup(func() { timer.Stop() })
		}
		s.changeDuring(func() { <-time.After(seconds(7)) }) // a node tolerates an imbalance for 5 s
		s.requireGone(n, before)                            // listeners are moved only when they are idle
		for _, conn := range crowd {
			conn.Close()
		}
		s.check(moved)
	}
	s.check(calm)
}

// reset drains the providers, and has the balancer close their connections. No node may take an SDK that reconnects
// for a new process, which would end its drain.
func reset(s *scene) {
	s.launchAll()
	for _, a := range s.apps {
		a.outage = period{time.Now(), time.Now().Add(time.Hour)}
		s.node.RequireTool(s.t, "instance", "drain", s.service, fmt.Sprint("127.0.0.1:", a.port), "--force", "--wait=0")
	}
	instances := func(filter string) string {
		return s.node.RequireTool(s.t, "instance", "list", s.service, "--jq", "[.instances[] | "+filter+" | .port] | sort")
	}
	all, enabled := instances("."), instances("select(.enabled)")
	for range 3 {
		s.balancer.reset()
		s.logf("the connections are closed")
		<-time.After(seconds(5))
		require.True(s.t, await(time.Minute, func() bool { return instances(".") == all }), "not all providers are back")
		require.Equal(s.t, enabled, instances("select(.enabled)"))
	}
}

func killAll(s *scene) {
	s.outage(s.killNodes, func() { s.cluster.StartAll(s.t) })
}

// killAllAndQueue has the balancer queue connections until the nodes are ready. All attempts of a client then succeed
// at the same moment, at different nodes, which otherwise happens only by chance.
func killAllAndQueue(s *scene) {
	s.outage(s.killNodes, func() {
		s.balancer.queue.Lock()
		defer s.balancer.queue.Unlock()
		s.cluster.StartAll(s.t)
		<-time.After(seconds(3)) // the longest time between two attempts of the Python SDK
	})
}

func (s *scene) killNodes() {
	for _, n := range s.cluster.Nodes {
		n.Kill(s.t)
	}
}

// outage leaves the fleet without a server for 20 s.
func (s *scene) outage(begin, end func()) {
	s.launchAll()
	from := time.Now()
	markers := s.markers()
	s.changeDuring(begin)
	<-time.After(seconds(20))
	end()
	s.logf("the servers are back")
	for _, a := range s.apps {
		if seconds(a.backoff) > graceOver {
			a.outage = period{from, time.Now().Add(a.bound(listKey, allDown))}
		}
	}
	s.use(s.t, s.node)
	// The writer registers again, as an SDK does. Its last markers would otherwise stay for the grace period.
	for port := markers[0] + 1; port <= s.markers()[0]; port++ {
		markers = append(markers, port)
	}
	require.NoError(s.t, s.register(markers...))
	s.check(allDown)
	s.requireWhole()
	s.check(returned)
}

// inTurn hits and repairs each node. It goes backwards, because most SDKs take the next address and would be hit
// each time. The first address comes first: as the oldest node it would be the leader, whose slower stop hides races.
func (s *scene) inTurn(after condition, hit, repair func(*integration.Node)) {
	s.launchAll()
	if len(s.servers) == 1 {
		s.keepQuerying()
	}
	for _, k := range []int{0, 2, 1} {
		n := s.cluster.Nodes[k]
		s.use(s.t, s.cluster.Nodes[(k+1)%3])
		before := s.connections(n)
		s.logf("hitting %s with %v", s.cluster.Name(n), slices.Sorted(maps.Values(before)))
		s.changeDuring(func() { hit(n) })
		s.check(after)
		s.logf("repairing %s", s.cluster.Name(n))
		repair(n)
		s.change(s.t)
		s.stayQuiet(returned)
		if after != paused { // a pause hits every connection, and Rust leaves an abandoned one open
			s.requireGone(n, before)
		}
	}
	if after == paused { // the node takes its former clients for listeners until they fail to listen again
		<-time.After(seconds(85))
	}
	s.check(returned)
}

func (s *scene) startNode(n *integration.Node) { require.NoError(s.t, n.Start()) }

func (s *scene) drainNode(n *integration.Node) { n.RequireTool(s.t, "node", "drain", "--wait=5m") }

// connections returns the client versions of a node's gRPC connections by their IDs.
func (s *scene) connections(n *integration.Node) map[string]string {
	var all map[string]struct{ MetaInfo struct{ Version string } }
	n.Do(s.t, "GET", "/nacos/v2/core/loader/current", nil).JSON(s.t, &all)
	versions := make(map[string]string)
	for id, c := range all {
		require.NotEmpty(s.t, c.MetaInfo.Version)
		versions[id] = c.MetaInfo.Version
	}
	return versions
}

// requireGone fails the test if the event has missed one of these connections.
func (s *scene) requireGone(n *integration.Node, connections map[string]string) {
	gone := await(time.Minute, func() bool {
		now := s.connections(n)
		maps.DeleteFunc(connections, func(id, _ string) bool { return now[id] == "" })
		return len(connections) == 0
	})
	if !gone {
		s.t.Errorf("these connections of %s were never hit: %v", s.cluster.Name(n), connections)
	}
}
