//go:build linux && !race

package checks

import (
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"rollcall/api"
	. "rollcall/integration"
	"rollcall/internal/problem/problemtest"
)

// listenAt listens at an address; port 0: any.
func listenAt(tb testing.TB, ip string, port int) net.Listener {
	tb.Helper()
	l, err := new(net.ListenConfig).Listen(tb.Context(), "tcp", net.JoinHostPort(ip, strconv.Itoa(port)))
	require.NoError(tb, err)
	tb.Cleanup(func() { _ = l.Close() })
	return l
}

// acceptAt accepts connections at an address until the listener closes. Without it, the queue of the
// listener is full after 4096 connections.
func acceptAt(tb testing.TB, ip string, port int) net.Listener {
	tb.Helper()
	l := listenAt(tb, ip, port)
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			_ = conn.Close()
		}
	}()
	return l
}

func portOf(l net.Listener) int { return l.Addr().(*net.TCPAddr).Port }

// checkState is a row of GET /rollcall/v1/checks.
type checkState struct {
	IP, State, Node, Reason string
	SinceMs                 int64
	Passed, Failed          int
}

func checkStates(t *testing.T, n *Node, s Service) []checkState {
	t.Helper()
	r := n.Do(t, http.MethodGet, "/rollcall/v1/checks", s.Params())
	require.Equal(t, http.StatusOK, r.Status, r.Body)
	var all struct{ Checks []checkState }
	require.NoError(t, json.Unmarshal([]byte(r.Body), &all))
	return all.Checks
}

// sick returns the number of unhealthy instances in a list.
func sick(t *testing.T, n *Node, s Service) int {
	t.Helper()
	count := 0
	for _, h := range List(t, n, s.Params()).Hosts {
		if !h.Healthy {
			count++
		}
	}
	return count
}

// stayWell requires that nobody sees an unhealthy instance for some time.
func stayWell(t *testing.T, d time.Duration, s Service, nodes ...*Node) {
	t.Helper()
	for end := time.Now().Add(d); time.Now().Before(end); Pause(t, Secs(0.1)) {
		for _, n := range nodes {
			require.Zero(t, sick(t, n, s), "%s at %v before the end", n.Name, time.Until(end))
		}
	}
}

// The story of docs/use/health-checks.md.
func TestChecks_Database(t *testing.T) {
	t.Parallel()
	n := StartNode(t, WithArgs("--bind", "127.0.0.1"))
	s := NewService(t)
	db := listenAt(t, "127.0.0.1", 0)
	Register(t, n, Persistent(s.At("127.0.0.1", portOf(db))))
	up := checkIs(t, "up", n, s)
	require.Positive(t, up.Passed)
	require.NoError(t, db.Close())
	down := checkIs(t, "down", n, s)
	require.Equal(t, "connection refused", down.Reason)
	require.Equal(t, 1, sick(t, n, s))
	require.Greater(t, down.SinceMs, up.SinceMs)
	require.GreaterOrEqual(t, down.Failed, 2)
	require.Contains(t, n.Do(t, "GET", "/rollcall/v1/checks", Params{"state": "down"}).Body, s.Name)
	require.NotContains(t, n.Do(t, "GET", "/rollcall/v1/checks", Params{"state": "up"}).Body, s.Name)
	Register(t, n, Persistent(s.At("127.0.0.1", portOf(db)))) // by a job that does not know
	Pause(t, Secs(1))
	require.Equal(t, 1, sick(t, n, s))
	n.Kill(t)
	require.NoError(t, n.Start())
	require.Equal(t, 1, sick(t, n, s), "in the first list")
	listenAt(t, "127.0.0.1", portOf(db))
	Eventually(t, Secs(15), func() error {
		if sick(t, n, s) != 0 {
			return fmt.Errorf("%+v", checkStates(t, n, s))
		}
		return nil
	})
}

// Nodes die, stand still and start again. No client sees a change of health, but for an instance that
// dies together with the node that checks it.
func TestChecks_NodesFail(t *testing.T) {
	AloneAtFullSize(t)
	c := StartCluster(t, 3)
	s := NewService(t)
	hosts := 60
	during := Secs(8)
	if FullSize() {
		hosts = 10_000
		during = Secs(60)
	}
	RegisterHosts(t, s, portOf(acceptAt(t, "0.0.0.0", 0)), hosts, c.Nodes...)
	alone := listenAt(t, "127.0.2.1", 0)
	Register(t, c.Nodes[0], Persistent(s.At("127.0.2.1", portOf(alone))))
	var checker *Node
	Eventually(t, Secs(60), func() error {
		all := checkStates(t, c.Nodes[0], s)
		if len(all) != hosts+1 || slices.ContainsFunc(all, func(x checkState) bool { return x.State != "up" }) {
			return fmt.Errorf("%+v", all)
		}
		at := slices.IndexFunc(all, func(x checkState) bool { return x.IP == "127.0.2.1" })
		checker = c.Nodes[int(all[at].Node[1]-'1')]
		return nil
	})
	others := slices.DeleteFunc(slices.Clone(c.Nodes), func(n *Node) bool { return n == checker })

	if FullSize() { // too short for other nodes to take over
		others[0].Pause(t)
		stayWell(t, Secs(3), s, checker, others[1])
		others[0].Resume(t)
		stayWell(t, Secs(10), s, c.Nodes...)
	}
	others[0].Pause(t)
	stayWell(t, during, s, checker, others[1])
	others[0].Resume(t)
	stayWell(t, during, s, c.Nodes...)

	checker.Kill(t)
	require.NoError(t, alone.Close())
	began := time.Now()
	Eventually(t, Secs(20), func() error {
		if n := sick(t, others[0], s); n != 1 {
			return fmt.Errorf("%d are unhealthy", n)
		}
		return nil
	})
	t.Logf("the dead instance was noticed after %v", time.Since(began).Round(time.Millisecond))
	require.NoError(t, checker.Start())
	for end := time.Now().Add(during); time.Now().Before(end); Pause(t, Secs(0.1)) {
		require.Equal(t, 1, sick(t, others[1], s))
	}
	require.Equal(t, 1, unhealthyLines(c.Nodes...))
}

// checkIs waits until the only check of a service is in a state, and returns it.
func checkIs(t *testing.T, state string, n *Node, s Service) (found checkState) {
	t.Helper()
	Eventually(t, Secs(30), func() error {
		all := checkStates(t, n, s)
		if len(all) != 1 || all[0].State != state {
			return fmt.Errorf("%+v, want %s", all, state)
		}
		found = all[0]
		return nil
	})
	return found
}

// The node that checks an instance, and one of its peers, lose their route to it. The third node
// reaches the instance, and notices when it really dies and when it is back.
func TestChecks_BrokenRoute(t *testing.T) {
	t.Parallel()
	for name, command := range map[string]string{
		"dropped":  "iptables -w -A OUTPUT -d %s -p tcp --syn -j DROP",
		"rejected": "iptables -w -A OUTPUT -d %s -p tcp --syn -j REJECT --reject-with tcp-reset",
		"missing":  "ip route add throw %s",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			network := StartNetwork(t)
			c := StartCluster(t, 3, network.On())
			s := NewService(t)
			bridge := network.Address(TestHost)
			target := acceptAt(t, bridge, 0)
			Register(t, c.Nodes[0], Persistent(s.At(bridge, portOf(target))))
			checksAre(t, "up", 1, c.Nodes...)
			checker, others := checkerOf(t, c)
			for _, n := range []*Node{checker, others[0]} {
				require.NoError(t, RunCommand(strings.Fields("ip netns exec "+n.Netns+" "+fmt.Sprintf(command, bridge))...))
			}
			helper := others[1]
			require.Regexp(t, "^"+helper.Name+" reaches it; "+checker.Name+`: \w`, checkIs(t, "disputed", helper, s).Reason)
			problemtest.Await(t, helper.Status(t), api.ProblemCheckDisputed)
			stayWell(t, Secs(6), s, helper)
			require.Zero(t, unhealthyLines(c.Nodes...))
			require.NoError(t, target.Close())
			checkIs(t, "down", helper, s)
			problemtest.AwaitEnd(t, helper.Status(t), api.ProblemCheckDisputed)
			if !FullSize() { // peers probe an unhealthy instance once a minute
				return
			}
			acceptAt(t, bridge, portOf(target))
			Eventually(t, Secs(90), func() error {
				if sick(t, helper, s) != 0 {
					return fmt.Errorf("%+v", checkStates(t, helper, s))
				}
				return nil
			})
		})
	}
}

// A check verifies the certificate of an instance only on request, with the authorities of the machine.
func TestChecks_HTTPS(t *testing.T) {
	t.Parallel()
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	server.Config.ErrorLog = log.New(io.Discard, "", 0) // refused handshakes are expected
	server.StartTLS()
	t.Cleanup(server.Close)
	authority := filepath.Join(t.TempDir(), "ca.pem")
	require.NoError(t, os.WriteFile(authority, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600))
	n := StartNode(t, WithArgs("--bind", "127.0.0.1"), WithEnv("SSL_CERT_FILE="+authority))
	s := NewService(t)
	Register(t, n, Persistent(s.At("127.0.0.1", portOf(server.Listener))))
	checkIs(t, "up", n, s)
	for _, step := range []struct{ settings, state, reason string }{
		{`"serverName":"other.test","verify":true`, "down", "not other.test"},
		{`"serverName":"example.com","verify":true`, "up", ""},
		{`"tls":false`, "down", "HTTP status 400"},
		{`"serverName":"other.test"`, "up", ""},
	} {
		ConfigureChecks(t, n, s, `{"type":"HTTP","tls":true,`+step.settings+`}`)
		require.Contains(t, checkIs(t, step.state, n, s).Reason, step.reason)
	}
}

// Neither a registration, nor a name, nor a redirect makes a node contact a link-local address, where
// clouds have their metadata services. No cloud uses this one, and only the node's namespace has a route to it.
func TestChecks_ForbiddenAddress(t *testing.T) {
	t.Parallel()
	const forbidden = "169.254.77.77"
	network := StartNetwork(t)
	n := StartNode(t, network.On(), network.Named("node.test"))
	bridge := network.Address(TestHost)
	require.NoError(t, os.WriteFile(filepath.Join("/etc/netns", n.Netns, "hosts"), []byte(forbidden+" forbidden.test\n"),
		0o600))
	require.NoError(t, RunCommand("ip", "-n", n.Netns, "route", "add", forbidden, "dev", "eth0"))
	network.Rule(t, n, "-A OUTPUT -d "+forbidden+" -j DROP")
	packets := func() string {
		out, err := exec.CommandContext(t.Context(), "ip", "netns", "exec", n.Netns, "iptables", "-w", "-nvL", "OUTPUT",
			"1").Output()
		require.NoError(t, err)
		return strings.Fields(string(out))[0]
	}
	l := listenAt(t, bridge, 0)
	server := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.RedirectHandler("http://"+forbidden+"/", http.StatusFound)}
	go func() { _ = server.Serve(l) }()
	t.Cleanup(func() { _ = server.Close() })
	for _, target := range []struct{ host, state, reason string }{
		{forbidden, "misconfigured", "never probed"},
		{bridge, "down", "HTTP status 302"},
		{"forbidden.test", "misconfigured", "never probed"},
	} {
		s := NewService(t)
		Register(t, n, Persistent(s.At(target.host, portOf(l))))
		CheckWith(t, n, s, "HTTP")
		require.Contains(t, checkIs(t, target.state, n, s).Reason, target.reason)
	}
	require.Equal(t, "0", packets())
	require.Error(t, RunCommand("ip", "netns", "exec", n.Netns, "curl", "-s", "--noproxy", "*", "-m", "1",
		"http://"+forbidden))
	require.NotEqual(t, "0", packets(), "the rule must count")
}

// The node that checks some instances is partitioned from everything. Another one takes over, and nobody
// sees a change that did not happen.
func TestChecks_PartitionedNode(t *testing.T) {
	t.Parallel()
	const count = 20
	network := StartNetwork(t)
	c := StartCluster(t, 3, network.On())
	s := NewService(t)
	bridge := network.Address(TestHost)
	targets := make([]net.Listener, count)
	for k := range targets {
		targets[k] = listenAt(t, bridge, 0)
		Register(t, c.Nodes[0], Persistent(s.At(bridge, portOf(targets[k]))))
	}
	checksAre(t, "up", count, c.Nodes...)
	checker, others := checkerOf(t, c)
	network.Isolate(t, checker, c.Nodes...)
	network.CutTest(t, checker)
	began := time.Now()
	checksAre(t, "up", count, others...)
	t.Logf("other nodes took over after %v", time.Since(began).Round(time.Millisecond))
	stayWell(t, Secs(10), s, others...)
	require.Zero(t, unhealthyLines(c.Nodes...))
	require.NoError(t, targets[0].Close())
	Eventually(t, Secs(20), func() error {
		if n := sick(t, others[0], s); n != 1 {
			return fmt.Errorf("%d are unhealthy", n)
		}
		return nil
	})
	require.Zero(t, unhealthyLines(checker))
	network.Heal(t)
	for end := time.Now().Add(Secs(8)); time.Now().Before(end); Pause(t, Secs(0.1)) {
		require.Equal(t, 1, sick(t, others[0], s))
	}
}

// After a restart of all nodes, the first list of each shows the dead instances.
func TestChecks_VerdictsSurviveAFullStop(t *testing.T) {
	Long(t)
	t.Parallel()
	const dead = 100
	c := StartCluster(t, 3)
	s := NewService(t)
	RegisterHosts(t, s, portOf(acceptAt(t, "0.0.0.0", 0)), 1, c.Nodes...)
	RegisterHosts(t, s, 1, dead, c.Nodes...)
	checksAre(t, "down", dead, c.Nodes...)
	for _, n := range c.Nodes {
		n.Stop(t)
	}
	var started errgroup.Group
	for _, n := range c.Nodes {
		started.Go(n.Start)
	}
	require.NoError(t, started.Wait())
	for _, n := range c.Nodes {
		require.Equal(t, dead, sick(t, n, s))
	}
}

// checkerOf returns the node that checks the only host of a cluster, and the other nodes.
func checkerOf(t *testing.T, c *Cluster) (checker *Node, others []*Node) {
	t.Helper()
	at := slices.IndexFunc(c.Nodes, func(n *Node) bool { return n.Metric(t, "rollcall_check_targets") > 0 })
	return c.Nodes[at], slices.Delete(slices.Clone(c.Nodes), at, at+1)
}

// A partitioned node has no peer to ask. Its results must not be stored when the partition ends.
func TestChecks_PartitionEnds(t *testing.T) {
	t.Parallel()
	const count = 20
	network := StartNetwork(t)
	c := StartCluster(t, 3, network.On())
	s := NewService(t)
	bridge := network.Address(TestHost)
	for range count {
		Register(t, c.Nodes[0], Persistent(s.At(bridge, portOf(acceptAt(t, bridge, 0)))))
	}
	checksAre(t, "up", count, c.Nodes...)
	checker, others := checkerOf(t, c)
	network.Isolate(t, checker, c.Nodes...)
	network.Rule(t, checker, "-A OUTPUT -d "+bridge+" -p tcp --syn -j REJECT")
	checksAre(t, "up", count, others...)
	stayWell(t, Secs(8), s, c.Nodes...)
	network.Heal(t)
	stayWell(t, Secs(6), s, c.Nodes...)
	require.Zero(t, unhealthyLines(c.Nodes...))
}

// A node without IPv6 abstains. Otherwise it would block the verdicts of its peers.
func TestChecks_NodeWithoutIPv6(t *testing.T) {
	t.Parallel()
	n := StartNode(t, StartNetwork(t).On())
	require.NoError(t, RunCommand("ip", "-n", n.Netns, "-6", "address", "flush", "up"))
	instance := Persistent(NewService(t).At("fd12::1", 80))
	Register(t, n, instance)
	checksAre(t, "unreachable", 1, n)
	problemtest.Await(t, n.Status(t), api.ProblemCheckUnreachable)
	n.Do(t, http.MethodDelete, "/nacos/v1/ns/instance", instance)
	problemtest.AwaitEnd(t, n.Status(t), api.ProblemCheckUnreachable)
}

// An instance that is deregistered and registered again at once is a new instance.
func TestChecks_DeregistrationEndsTheVerdict(t *testing.T) {
	t.Parallel()
	n := StartNode(t)
	s := NewService(t)
	instance := Persistent(s.At("127.0.0.1", 1))
	Register(t, n, instance)
	Register(t, n, Persistent(s.At("127.0.0.1", 2))) // if all were unhealthy, clients would see all as healthy
	CheckWith(t, n, s, "NONE")
	n.Do(t, http.MethodPut, "/nacos/v1/ns/health/instance", instance.With(Params{"healthy": "false"}))
	Register(t, n, instance)
	require.Equal(t, 1, sick(t, n, s))
	n.Do(t, http.MethodDelete, "/nacos/v1/ns/instance", instance)
	Register(t, n, instance)
	require.Zero(t, sick(t, n, s))
}

// A rolling upgrade takes no working instance out. Afterwards checks work, and a backup keeps their
// verdicts.
func TestChecks_Upgrade(t *testing.T) {
	Long(t)
	Alone(t)
	const count = 30
	previous := PreviousBuild(t)
	c := StartCluster(t, 3, WithProgram(previous))
	working := NewService(t)
	dead := NewService(t)
	c.AwaitLeader(t)
	port := portOf(acceptAt(t, "0.0.0.0", 0))
	for k, n := range c.Nodes {
		n.Stop(t)
		n.Program = ""
		require.NoError(t, n.Start())
		RegisterRange(t, working, port, k*count, (k+1)*count, n)
		RegisterRange(t, dead, 1, k*count, (k+1)*count, n)
		stayWell(t, Secs(6), working, n)
		t.Logf("%d nodes are upgraded: %d of %d dead instances are unhealthy", k+1, sick(t, n, dead), (k+1)*count)
	}
	checksAre(t, "up", 3*count, c.Nodes...)
	checksAre(t, "down", 3*count, c.Nodes...)

	leader := c.AwaitLeader(t)
	backup := filepath.Join(t.TempDir(), "backup")
	leader.RequireTool(t, "snapshot", "save", backup)
	restored := StartNode(t, WithArgs("--check-deny", "0.0.0.0/0"))
	restored.RequireTool(t, "snapshot", "restore", backup, "--yes")
	require.Equal(t, 3*count, sick(t, restored, dead))
	require.Zero(t, sick(t, restored, working))
}
